/** Tests the deploy of a small sworm in which one process can't start anywhere. */
import { Effect, Layer, Schedule } from "effect"
import { expect, it } from "vitest"
import { Process, Sworm } from "@sworm/sworm"
import * as Observe from "@sworm/sworm/observe"
import { TestCluster } from "@sworm/sworm/testing"
import { times } from "../../support/stubs.ts"
import { TIMEOUT_MS } from "../support.ts"

const Lamp = Process.make("Lamp", {
  protocol: [],
  restartLimit: { max: Infinity, within: "1 minute" },
  backoff: Schedule.spaced("2 seconds")
})
class Lamps extends Sworm.Service<Lamps>()("Lamps", { processes: [Lamp], durable: false }) {}

it.each(TestCluster.backends)(
  "on %s, a new node is ready within 30 seconds although the first device that it tries is offline",
  (backend) => {
    let offlineLamp: string | undefined
    const connectFrom = (node: string) => ({ name }: { readonly name: string }) =>
      Effect.suspend(() => {
        if (node === "new") offlineLamp ??= name
        return name === offlineLamp ? Effect.delay(Effect.fail("no route to the lamp"), 3000) : Effect.sleep(200)
      })
    const program = (node: string) =>
      Layer.provide(Lamps.layer, Lamps.toLayer(Lamp, connectFrom(node), { init: () => Effect.void, handlers: {} }))
    return TestCluster.run(program, { backend }, function* (cluster) {
      const lamps = cluster.client(Lamps, "a")
      yield* Effect.all(times(60, (index) => lamps.register(`lamp-${index}`, Lamp, {})), { concurrency: "unbounded" })
      yield* cluster.add("new")
      yield* cluster.advance("30 seconds")
      expect(offlineLamp).toBeDefined()
      expect(yield* cluster.on("new", Observe.ready)).toMatchObject({ isWell: true })
      expect(yield* lamps.running().count("new")).toBeGreaterThan(1)
    })
  },
  TIMEOUT_MS
)
