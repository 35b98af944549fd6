// A process can move to a node that has just started, and is not synced yet.
import { expect } from "@effect/vitest"
import { Handoff, Membership, Memory, Placement, Process, Sworm } from "@sworm/sworm"
import { VirtualNetwork } from "@sworm/sworm/testing"
import { Context, Effect, Layer, Schema } from "effect"
import { itVirtual } from "../../support/virtualTime.ts"

const Room = Process.make("Room", { state: Schema.Int, protocol: [] })
// With a majority, the registration would wait until the target has a vote, and is therefore synced.
class Rooms extends Sworm.Service<Rooms>()("Rooms", {
  processes: [Room],
  placement: Placement.keepAll(),
  redistribution: "passive"
}) {}

for (const [how, first] of [["at once", Effect.void], ["later", Effect.yieldNow]] as const) {
  const RoomLayer = Rooms.toLayer(Room, { init: () => Effect.as(first, 0), handlers: {} })

  itVirtual(
    `a process can move to a node that is not synced yet (its init ends ${how})`,
    () =>
      Effect.gen(function* () {
        const network = Layer.succeedContext(yield* Layer.build(VirtualNetwork.layer()))
        const start = (id: string, seeds: ReadonlyArray<string>) =>
          Layer.build(Layer.fresh(Rooms.layer.pipe(
            Layer.provide(RoomLayer),
            Layer.provideMerge(Memory.layerNode({ id, seeds })),
            Layer.provide(network)
          )))
        const [target, source] = [yield* start("b", []), yield* start("a", ["b"])]
        yield* Context.get(source, Membership.Membership).awaitSynced
        yield* Context.get(source, Rooms).register("room", Room, {})
        const members = yield* Context.get(target, Membership.Membership).members
        expect(members.find(({ id }) => id === "b")?.synced).toBe(false)
        const moved = yield* Context.get(source, Handoff.Handoff).move("Rooms", "room", "b")
        expect(moved.node).toBe("b")
      })
  )
}
