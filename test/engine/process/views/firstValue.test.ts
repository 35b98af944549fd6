// Followers see only replicated states, and the state of `init` is replicated only if something needs it.
import { describe, expect, it } from "@effect/vitest"
import { Effect, Exit, Layer, Schema, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { Handoff, Process, Sworm, View } from "@sworm/sworm"
import { EngineCluster } from "../../engineCluster.ts"
import { Stage, steer } from "../../support.ts"

const NAME = "room@a"
const Room = Process.make("Room", { state: Schema.String, protocol: [Rpc.make("Abandon")] })
const Where = View.of(Room, "Where", Schema.String, (node) => node)
class Rooms
  extends Sworm.Service<Rooms>()("Rooms", { processes: [Room], placement: steer, redistribution: "passive" }) {}

/** Registers a room whose state is the node on which `init` has run. Its handler, and `init` on b, wait at a door. */
const openRoom = async () => {
  const stage = new Stage()
  const codeOn = (node: string) =>
    Rooms.toLayer(Room, {
      init: () => Effect.as(node === "b" ? stage.pass("door") : Effect.void, node),
      beginHandoff: () => Effect.succeed(Handoff.restart),
      stop: () => Effect.void,
      handlers: { Abandon: () => Effect.andThen(stage.pass("door"), Effect.interrupt) }
    })
  const cluster = new EngineCluster((node) => ({ service: Rooms, layer: Layer.provide(Rooms.layer, codeOn(node)) }))
  await cluster.form("a", "b")
  await cluster.get("a", (rooms) => rooms.register(NAME, Room, {}))
  /** Follows the room while its code waits at the door, and returns the first value. */
  const followAtDoor = async () => {
    await cluster.until("the code waits", () => stage.count("at door") === 1)
    const following = cluster.begin("b", (rooms) => Stream.runCollect(Stream.take(rooms.follow(Where, NAME), 1)))
    await cluster.pass(500)
    await cluster.get("b", () => stage.open("door"))
    return cluster.ended(following)
  }
  return { cluster, followAtDoor }
}

describe("a follower gets the state of init as its first value", () => {
  it("if it arrives while init runs after a move", async () => {
    const { cluster, followAtDoor } = await openRoom()
    await cluster.ended(cluster.moving(NAME, "b", "a"))
    expect(await followAtDoor()).toEqual(Exit.succeed(["b"]))
  })

  it("if it arrives during a first turn that is rolled back", async () => {
    const { cluster, followAtDoor } = await openRoom()
    cluster.begin("a", (rooms) => rooms.client(Room, NAME).Abandon())
    expect(await followAtDoor()).toEqual(Exit.succeed(["a"]))
  })
})
