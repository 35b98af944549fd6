/** Versioned states and collections of a sworm with `durable: true`, and names that were deleted and used again. */
import { Effect, Layer, Option, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import assert from "node:assert/strict"
import { Collection, Process, Sworm, Versions } from "@sworm/sworm"
import { waitUntil } from "../../cluster/wait.ts"
import { defineSample, failureOf } from "../sample.ts"

const Ints = Schema.Array(Schema.Int)

// States and entries are stored in the second of three versions, so their reader has to find the tag and convert them.
const State = Schema.Struct({ life: Schema.Int, values: Ints })
const stateVersions = Versions.from(Schema.Int)
  .to(Schema.Tuple([Schema.Int, Ints]), (life) => [life, []] as const)
  .to(State, ([life, values]) => ({ life, values }), ({ life, values }) => [life, values] as const)
const entryVersions = Versions.from(Schema.Boolean).to(Schema.String, String).to(Schema.Int, Number, String)

/** `life` is the argument from which the state has begun, and `args` is the one that the process has now. */
const Contents = Schema.Struct({ ...State.fields, args: Schema.Int, byNumber: Ints, byText: Ints })

const Box = Process.make("Box", {
  args: { life: Schema.Int },
  state: State,
  versions: stateVersions,
  restart: "transient",
  idleTimeout: "300 millis",
  protocol: [
    Rpc.make("Append", { payload: { value: Schema.Int }, success: Contents }),
    Rpc.make("Clear"),
    Rpc.make("Stop")
  ]
})
const byNumber = Collection.of(Box, "byNumber", Schema.Int, { keys: "integer", versions: entryVersions })
const byText = Collection.of(Box, "byText", Schema.Int)
class Depot extends Sworm.Service<Depot>()("Depot", { processes: [Box], durable: true }) {}

const valuesOf = ({ entries }: { readonly entries: ReadonlyArray<{ readonly value: number }> }) =>
  entries.map(({ value }) => value)

const BoxLayer = Depot.toLayer(Box, {
  init: ({ args: { life } }) => Effect.succeed({ life, values: [] }),
  handlers: {
    Append: Effect.fnUntraced(function* ({ value }, self) {
      const state = yield* Ref.updateAndGet(self.state, ({ life, values }) => ({ life, values: [...values, value] }))
      // The first key is negative.
      yield* byNumber.set(self, state.values.length - 2, value)
      yield* byText.set(self, `🔑 ${state.values.length}`, value)
      return {
        ...state,
        args: self.args.life,
        byNumber: valuesOf(yield* byNumber.list(self, { limit: 10 })),
        byText: valuesOf(yield* byText.list(self, { limit: 10 }))
      }
    }),
    Clear: Effect.fnUntraced(function* (_, self) {
      yield* Effect.all([byNumber.clear(self), byText.clear(self)])
      yield* Ref.update(self.state, ({ life }) => ({ life, values: [] }))
    }),
    Stop: (_, self) => self.stop
  }
})

const boxOf = (life: number, ...values: ReadonlyArray<number>): typeof Contents.Type => ({
  ...{ life, args: life },
  ...{ values, byNumber: values, byText: values }
})

const DELETED = ["stopped", "unregistered"]
/** The life and the values of each box that the writer leaves. */
const LIVING: Readonly<Record<string, readonly [life: number, ...values: Array<number>]>> = {
  asleep: [1, 1, 2],
  cleared: [1, 3],
  again: [3, 3],
  unused: [3],
  awake: [3, 3]
}

const ensure = (name: string, value: number) =>
  Depot.use((depot) => depot.ensure(Box, name, { life: value }).Append({ value }))

export const sample = defineSample({
  layer: () => Layer.provide(Depot.layer, BoxLayer),
  *write() {
    const depot = yield* Depot
    for (const name of ["asleep", "cleared", "again", ...DELETED]) yield* Effect.all([ensure(name, 1), ensure(name, 2)])
    yield* depot.client(Box, "cleared").Clear()
    yield* depot.client(Box, "stopped").Stop()
    for (const name of ["unregistered", "again"]) yield* depot.unregister(name)
    yield* depot.register("unused", Box, { life: 3 })
    yield* waitUntil("a box sleeps", Effect.map(depot.running().whereis("asleep"), Option.isNone))
    for (const name of ["cleared", "again", "awake"]) yield* ensure(name, 3)
  },
  *read() {
    const depot = yield* Depot
    for (const [name, contents] of Object.entries(LIVING)) {
      assert.equal(yield* failureOf(depot.register(name, Box, { life: 4 })), "NameTaken")
      assert.deepEqual(yield* depot.client(Box, name).Append({ value: 4 }), boxOf(...contents, 4))
      yield* depot.unregister(name)
    }
    for (const name of [...DELETED, ...Object.keys(LIVING)]) {
      assert.equal(yield* failureOf(depot.client(Box, name).Clear()), "NotRegistered")
      assert.deepEqual(yield* ensure(name, 5), boxOf(5, 5))
    }
  }
})
