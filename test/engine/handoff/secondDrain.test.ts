import { expect, it } from "@effect/vitest"
import { Handoff, Process, Sworm } from "@sworm/sworm"
import { Effect, Layer, Schema, Stream } from "effect"
import { steer } from "../support.ts"
import { EngineCluster } from "../engineCluster.ts"

const Room = Process.make("Room", { state: Schema.Int, protocol: [] })
class Rooms extends Sworm.Service<Rooms>()("Rooms", { processes: [Room], maxChildren: 1, placement: steer }) {}

it("a second drain retries a node that has rejected an earlier move, while the other node is full", async () => {
  let isBroken = true
  const cluster = new EngineCluster((id) => {
    const init = () => id === "b" && isBroken ? Effect.die("no route to the service") : Effect.succeed(0)
    return { service: Rooms, layer: Layer.provide(Rooms.layer, Rooms.toLayer(Room, { init, handlers: {} })) }
  })
  await cluster.form("a", "b", "c")
  for (const name of ["x@a", "y@c"]) await cluster.get("a", (rooms) => rooms.register(name, Room, {}))
  await cluster.pass(2000)
  const drain = () => Handoff.Handoff.use((handoff) => Stream.runCollect(handoff.drain({ deadline: "5 seconds" })))
  expect((await cluster.get("a", drain)).at(-1)!.left).toBe(1)
  isBroken = false
  expect((await cluster.get("a", drain)).at(-1)!.left).toBe(0)
})
