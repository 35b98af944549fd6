/** A call and a timer whose handlers had committed half of their changes, by a reentrant call. */
import { Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import assert from "node:assert/strict"
import { Process, Sworm } from "@sworm/sworm"
import { waitUntil } from "../../cluster/wait.ts"
import { WITH_DURABLE_NAMES } from "../kinds.ts"
import { defineSample, failureOf } from "../sample.ts"

const keyed = { key: Schema.String }
const Errand = Process.make("Errand", {
  state: Schema.Array(Schema.String),
  snapshot: "eachCall",
  reentrant: true,
  protocol: [
    Rpc.make("Run", { payload: keyed, primaryKey: ({ key }) => key }),
    Rpc.make("RunByTimer", { payload: keyed }),
    Rpc.make("Nested"),
    Rpc.make("Read", { success: Schema.Array(Schema.String) })
  ]
})
class Errands extends Sworm.Service<Errands>()("Errands", { processes: [Errand], ...WITH_DURABLE_NAMES }) {}

export const sample = defineSample({
  layer: (scene) =>
    Layer.provide(
      Errands.layer,
      Errands.toLayer(Errand, {
        init: () => Effect.succeed([]),
        handlers: {
          Run: Effect.fnUntraced(function* ({ key }, { name, state }) {
            yield* Ref.update(state, (lines) => [...lines, `${key} begun`])
            yield* Effect.orDie((yield* Errands).client(Errand, name).Nested())
            yield* scene.step(`errand ${name}`)
            yield* Ref.update(state, (lines) => [...lines, `${key} finished`])
          }),
          RunByTimer: ({ key }, { timers }) => timers.after("Run", 0, { key }),
          Nested: () => Effect.void,
          Read: (_, { state }) => Ref.get(state)
        }
      })
    ),
  *write(scene) {
    const errands = yield* Errands
    for (const name of ["called", "timed"]) yield* errands.register(name, Errand, {})
    scene.hold("errand called", "errand timed")
    yield* Effect.forkScoped(Effect.ignore(errands.client(Errand, "called").Run({ key: "old" })))
    yield* errands.client(Errand, "timed").RunByTimer({ key: "old" })
    yield* scene.haveBegun("errand called", "errand timed")
  },
  *read(scene) {
    const errands = yield* Errands
    assert.equal(yield* failureOf(errands.client(Errand, "called").Run({ key: "old" })), "OutcomeUnknown")
    const isReport = (line: string): boolean => /Timer "Run" of .*"timed".* is not tried again/.test(line)
    yield* waitUntil("the timer is reported", () => scene.warnings.some(isReport))
    for (const name of ["called", "timed"]) {
      yield* errands.client(Errand, name).Run({ key: "new" })
      assert.deepEqual(yield* errands.client(Errand, name).Read(), ["old begun", "new begun", "new finished"])
    }
  }
})
