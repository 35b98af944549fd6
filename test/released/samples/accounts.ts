/** Durable names with args, metadata, groups, aliases, timers and responses. The first releases store them without a life. */
import { Effect, Layer, Option, Ref, Schema, Stream } from "effect"
import { Rpc } from "effect/rpc"
import assert from "node:assert/strict"
import { Process, Sworm } from "@sworm/sworm"
import { becomes, waitUntil } from "../../cluster/wait.ts"
import { WITH_DURABLE_NAMES } from "../kinds.ts"
import { defineSample, DELAY_MS, failureOf, NAMES } from "../sample.ts"

class Overdrawn extends Schema.TaggedError<Overdrawn>()("Overdrawn", { balance: Schema.Int }) {}

const args = { owner: Schema.String, since: Schema.Date }
/** `lines` has each execution of `Pay`, even one that failed, and each single timer that has fired. */
const state = Schema.Struct({ balance: Schema.Int, lines: Schema.Array(Schema.String) })
const protocol = [
  Rpc.make("Pay", {
    payload: { order: Schema.String, cents: Schema.Int },
    success: Schema.Struct({ balance: Schema.Int, node: Schema.String }),
    error: Overdrawn,
    primaryKey: ({ order }) => order
  }),
  Rpc.make("Remind", { payload: { inMs: Schema.Int, bell: Schema.String } }),
  Rpc.make("Ring", { payload: { bell: Schema.String } }),
  Rpc.make("Repeat"),
  Rpc.make("Tick"),
  Rpc.make("Read", { success: Schema.Struct({ ...args, ...state.fields }) })
] as const
const Awake = Process.make("Awake", { args, state, protocol, snapshot: "eachCall" })
const Sleepy = Process.make("Sleepy", { args, state, protocol, snapshot: "eachCall", idleTimeout: "200 millis" })
class Accounts extends Sworm.Service<Accounts>()("Accounts", { processes: [Awake, Sleepy], ...WITH_DURABLE_NAMES }) {}

const accounts = NAMES.map((name, at) => ({
  name,
  type: (at % 2 === 0 ? Awake : Sleepy) as typeof Awake,
  args: { owner: `owner of ${name}`, since: new Date(Date.UTC(2026, 0, 1)) },
  metadata: { shelf: at, tags: ["a", "b"] },
  alias: `alias ${at}`,
  group: `group ${at % 2}`,
  cents: 100 + at,
  hasTimer: at >= 2
}))

/** Sends two keyed calls, of which one gets a result and the other a declared error. */
const payBoth = Effect.fnUntraced(function* ({ cents, name, type }: typeof accounts[number]) {
  const account = (yield* Accounts).client(type, name)
  assert.deepEqual(yield* account.Pay({ order: "in", cents }), { balance: cents, node: "old" })
  const error = yield* Effect.flip(account.Pay({ order: "out", cents: -1000 }))
  assert.ok(error instanceof Overdrawn && error.balance === cents)
})

export const sample = defineSample({
  layer: (scene) => {
    const layerOf = (type: typeof Awake | typeof Sleepy) =>
      Accounts.toLayer(type, {
        init: () => Effect.succeed({ balance: 0, lines: [] }),
        handlers: {
          Pay: Effect.fnUntraced(function* ({ cents, order }, { state }) {
            const before = yield* Ref.updateAndGet(state, (now) => ({ ...now, lines: [...now.lines, order] }))
            const balance = before.balance + cents
            if (balance < 0) return yield* new Overdrawn({ balance: before.balance })
            yield* Ref.set(state, { ...before, balance })
            return { balance, node: scene.node }
          }),
          Remind: ({ bell, inMs }, { timers }) => timers.after("Ring", inMs, { bell }),
          Ring: ({ bell }, { name, state }) =>
            Effect.andThen(
              scene.step(`account ${name}: ${bell}`),
              Ref.update(state, (now) => ({ ...now, lines: [...now.lines, bell] }))
            ),
          Repeat: (_, { timers }) => timers.every("Tick", "500 millis"),
          Tick: () => Effect.asVoid(scene.step("tick")),
          Read: (_, { args, state }) => Effect.map(Ref.get(state), (now) => ({ ...args, ...now }))
        }
      })
    return Layer.provide(Accounts.layer, [layerOf(Awake), layerOf(Sleepy)])
  },
  *write() {
    const sworm = yield* Accounts
    for (const account of accounts) {
      const { alias, args, group, hasTimer, metadata, name, type } = account
      yield* sworm.register(name, type, args, { metadata })
      yield* sworm.join(group, name)
      yield* sworm.alias(alias, name)
      yield* payBoth(account)
      if (!hasTimer) continue
      // Some releases store a postponed timer only in the row, and leave the earlier one in the record.
      yield* sworm.client(type, name).Remind({ inMs: DELAY_MS / 2, bell: "replaced" })
      yield* sworm.client(type, name).Remind({ inMs: DELAY_MS, bell: "postponed" })
    }
    for (const name of ["ticking", "unused", "closed"]) yield* sworm.register(name, Awake, accounts[0]!.args)
    yield* sworm.client(Awake, "ticking").Repeat()
    yield* sworm.unregister("closed")
    for (const { name } of accounts.filter((_, at) => at % 2 === 1)) {
      const isAsleep = Effect.map(
        sworm.explain(name),
        ({ status }) => status === "passive" || status === "not registered"
      )
      yield* waitUntil(`"${name}" sleeps`, isAsleep)
    }
  },
  *read(scene) {
    const sworm = yield* Accounts
    yield* scene.haveBegun(...accounts.flatMap(({ hasTimer, name }) => hasTimer ? [`account ${name}: postponed`] : []))
    yield* waitUntil("the periodic timer repeats", () => scene.begun.filter((step) => step === "tick").length > 1)
    for (const group of ["group 0", "group 1"]) {
      const entries = Stream.map(sworm.list({ group }), ({ metadata, names }) => [names[1], { metadata, names }])
      yield* becomes(
        "the names of a group are listed",
        Effect.map(Stream.runCollect(entries), Object.fromEntries),
        Object.fromEntries(
          accounts.filter((account) => account.group === group)
            .map(({ alias, metadata, name }) => [alias, { metadata, names: [name, alias] }])
        )
      )
    }
    for (const account of accounts) {
      const { alias, args, cents, hasTimer, name, type } = account
      yield* payBoth(account)
      const lines = hasTimer ? ["in", "out", "postponed"] : ["in", "out"]
      assert.deepEqual(yield* sworm.client(type, alias).Read(), { ...args, balance: cents, lines })
      const paid = yield* sworm.client(type, name).Pay({ order: "new", cents: 1 })
      assert.deepEqual(paid, { balance: cents + 1, node: "new" })
      assert.equal(yield* failureOf(sworm.register(name, type, args)), "NameTaken")
    }
    const blank = { ...accounts[0]!.args, balance: 0, lines: [] }
    assert.deepEqual(yield* sworm.client(Awake, "unused").Read(), blank)
    assert.deepEqual(yield* sworm.running().whereis("closed"), Option.none())
    assert.equal(yield* failureOf(sworm.client(Awake, "closed").Read()), "NotRegistered")
    // A deletion must end the stored state, whatever form its row has.
    for (const name of ["closed", ...NAMES.slice(0, 2)]) {
      if (name !== "closed") yield* sworm.unregister(name)
      yield* sworm.register(name, Awake, accounts[0]!.args)
      assert.deepEqual(yield* sworm.client(Awake, name).Read(), blank)
    }
  }
})
