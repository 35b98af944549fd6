/** An index and a cron timer, after a release without either has changed their rows and left the index entries behind. */
import { Cron, Effect, Layer, Schema } from "effect"
import { Rpc } from "effect/rpc"
import assert from "node:assert/strict"
import { Process, Sworm } from "@sworm/sworm"
import { declareDevices, generationOf } from "../devices.ts"
import { defineSample } from "../sample.ts"

/** Each node runs in a program of its own, and the package of "old" can't declare an index. */
let devices: ReturnType<typeof declareDevices> | undefined
const devicesOn = (node: string) => devices ??= declareDevices("RolledBack", { hasIndex: node !== "old" })

const Alarm = Process.make("Alarm", {
  state: Schema.Int,
  protocol: [Rpc.make("Schedule"), Rpc.make("Remind"), Rpc.make("Ring", { payload: { bell: Schema.String } })]
})
class Alarms extends Sworm.Service<Alarms>()("Alarms", { processes: [Alarm], durable: true }) {}

const alarm = Effect.map(Alarms, (alarms) => alarms.ensure(Alarm, "alarm", {}))

export const sample = defineSample({
  layer: (scene) =>
    Layer.merge(
      devicesOn(scene.node).layer,
      Layer.provide(
        Alarms.layer,
        Alarms.toLayer(Alarm, {
          init: () => Effect.succeed(0),
          handlers: {
            Schedule: (_, { timers }) =>
              timers.cron("Ring", Cron.parseUnsafe("4 0 * * *", "UTC"), { bell: "daily" }, { id: "daily" }),
            Remind: (_, { timers }) => timers.after("Ring", 0, { bell: "single" }),
            Ring: ({ bell }) => Effect.asVoid(scene.step(bell))
          }
        })
      )
    ),
  *prepare({ node }) {
    const { lists, move } = devicesOn(node)
    for (const name of ["ended", "kept", "moved"]) yield* move(name, "oslo")
    yield* lists("ended oslo 1", "kept oslo 1", "moved oslo 1")
    yield* (yield* alarm).Schedule()
  },
  *write(scene) {
    const { move, unregister } = devicesOn(scene.node)
    // The single timer makes this release write its own list of timers.
    yield* (yield* alarm).Remind()
    yield* scene.haveBegun("single")
    yield* Effect.all([unregister("ended"), move("moved", "rome"), move("added", "bern")])
  },
  *read(scene) {
    yield* devicesOn(scene.node).lists("added bern 1", "kept oslo 1", "moved rome 2")
    assert.ok((yield* generationOf("RolledBack")) > 0)
    yield* scene.haveBegun("daily")
  }
})
