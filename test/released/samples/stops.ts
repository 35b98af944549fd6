/** Processes that have stopped themselves in a keyed call. One is deleted, and the others wait for their sends. */
import { Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import assert from "node:assert/strict"
import { Process, Sends, Sworm } from "@sworm/sworm"
import { becomes } from "../../cluster/wait.ts"
import { defineSample, failureOf } from "../sample.ts"

const text = Schema.String
const lines = Schema.Array(text)

const Checkout = Process.make("Checkout", {
  state: lines,
  protocol: [
    Rpc.make("Note", { payload: { line: text }, success: lines, primaryKey: ({ line }) => line }),
    Rpc.make("Close", { payload: { key: text, to: Schema.optionalKey(text) }, primaryKey: ({ key }) => key }),
    Rpc.make("Credit", { payload: { from: text } })
  ]
})
class Checkouts extends Sworm.Service<Checkouts>()("Checkouts", { processes: [Checkout], durable: true }) {}

/** For each process that stops, the receiver of its last send. No process has the name "nobody". */
const CLOSED = { deleted: {}, sending: { to: "bank" }, returning: { to: "nobody" } } as const
type Closed = keyof typeof CLOSED
const CLOSED_NAMES = Object.keys(CLOSED) as Array<Closed>
const SETTLEMENTS = ["bank is credited by sending", "returning gets its send back"]

const note = (name: string, line: string) =>
  Checkouts.use((checkouts) => checkouts.client(Checkout, name).Note({ line }))
const close = (name: Closed) =>
  Checkouts.use((checkouts) => checkouts.client(Checkout, name).Close({ key: "close", ...CLOSED[name] }))

export const sample = defineSample({
  layer: (scene) =>
    Layer.provide(
      Checkouts.layer,
      Checkouts.toLayer(Sends.from(Checkout, [Checkout]), {
        init: () => Effect.succeed([]),
        handlers: {
          Note: ({ line }, { state }) => Ref.updateAndGet(state, (before) => [...before, line]),
          Close: Effect.fnUntraced(function* ({ to }, self) {
            yield* scene.step(`${self.name} closes`)
            if (to !== undefined) yield* self.send(Checkout, to, "Credit", { from: self.name })
            yield* self.stop
          }),
          Credit: ({ from }, { name, state }) =>
            Effect.andThen(
              scene.step(`${name} is credited by ${from}`),
              Ref.update(state, (before) => [...before, `from ${from}`])
            )
        },
        returned: (_, { name }) => Effect.asVoid(scene.step(`${name} gets its send back`))
      })
    ),
  *write(scene) {
    const checkouts = yield* Checkouts
    for (const name of ["bank", ...CLOSED_NAMES]) {
      yield* checkouts.register(name, Checkout, {})
      yield* note(name, "old")
    }
    yield* close("deleted")
    scene.hold(...SETTLEMENTS)
    for (const name of ["sending", "returning"] as const) yield* Effect.forkScoped(Effect.ignore(close(name)))
    yield* scene.haveBegun(...SETTLEMENTS)
  },
  *read(scene) {
    const checkouts = yield* Checkouts
    yield* scene.haveBegun(...SETTLEMENTS)
    for (const name of CLOSED_NAMES) {
      yield* becomes(`"${name}" is deleted`, failureOf(note(name, "too late")), "NotRegistered")
      yield* Effect.exit(close(name))
      assert.ok(!scene.begun.includes(`${name} closes`), `The last call to "${name}" has run again.`)
      yield* checkouts.register(name, Checkout, {})
      assert.deepEqual(yield* note(name, "new"), ["new"])
    }
    assert.deepEqual(yield* note("bank", "new"), ["old", "from sending", "new"])
  }
})
