/**
 * Cases about nodes that can't run a process type, or can't yet. Such nodes get no processes, but can call those of
 * other nodes.
 */
import { Context, Effect, Exit, Option, Scope } from "effect"
import { check, equal, eventually, eventuallyEqual, eventuallyThat, fails, show } from "./assertions.ts"
import { groupHosting } from "./caseGroups.ts"
import type { TestNode } from "./cluster.ts"
import type { ConformanceCase } from "./Harness.ts"
import { Closet, olderRoomsLayer, Room, Rooms, roomsLayer } from "./roomFixture.ts"

/**
 * In these cases, node a hosts all types of the sworm `Rooms`. Node b runs an older program that lacks the type `Room`,
 * and node c is only a client of the sworm.
 */
const { build, define, on } = groupHosting(
  "readiness",
  (node) =>
    node === "c" ? Rooms.layerClient : node === "b" ? olderRoomsLayer as unknown as typeof roomsLayer : roomsLayer
)

/** Returns the nodes that run processes of a type, according to `node`. */
const nodesRunningType = (node: TestNode, type: "Room" | "Closet"): Effect.Effect<ReadonlyArray<string>> =>
  Effect.map(
    on(node, Rooms).running().select({ type }),
    (entries) => [...new Set(entries.map(({ ref }) => ref.node))].sort()
  )

const processCountOnNode = (node: TestNode): Effect.Effect<number> =>
  Effect.map(node.supervisor.which("conformance/Rooms", node.id), ({ length }) => length)

export const cases: ReadonlyArray<ConformanceCase> = [
  define(
    3,
    "[D27] a process runs only on nodes that implement its type, never on a client or an older program",
    function* (nodes, cluster) {
      const [a, b, c] = nodes
      for (let floor = 0; floor < 30; floor++) {
        const rooms = on(floor % 2 === 0 ? a : c, Rooms)
        const room = yield* rooms.register({ floor, door: "room" }, Room, {})
        yield* equal(room.node, "a", "the only node that knows rooms")
        const closet = yield* rooms.register({ floor, door: "closet" }, Closet, {})
        yield* check(closet.node === "a" || closet.node === "b", `a closet on ${closet.node}`)
        yield* equal(yield* cluster.retry(on(c, Rooms).client(Room, { floor, door: "room" }).Where()), "a", "a call")
      }
      for (const node of nodes) {
        yield* eventuallyEqual(nodesRunningType(node, "Room"), ["a"], `rooms, as ${node.id} knows them`)
        yield* eventuallyEqual(nodesRunningType(node, "Closet"), ["a", "b"], `closets, as ${node.id} knows them`)
      }
      yield* equal(yield* processCountOnNode(c), 0, "processes of a client")
      const d = yield* cluster.start("d")
      const runsRoomsOnD = Effect.map(nodesRunningType(c, "Room"), (all) => all.includes("d"))
      yield* eventually(runsRoomsOnD, "a node that knows rooms gets its share")
      yield* a.stop
      for (const node of [b, c, d]) {
        yield* eventuallyEqual(
          nodesRunningType(node, "Room"),
          ["d"],
          `rooms after a has left, as ${node.id} knows them`
        )
        yield* eventuallyEqual(nodesRunningType(node, "Closet"), ["b", "d"], `closets, as ${node.id} knows them`)
      }
    }
  ),

  define(
    3,
    "[D27] a process waits or is refused while no node knows its type, and runs once one does",
    function* ([a, b, c], cluster) {
      const key = { floor: 1, door: "red" }
      yield* on(a, Rooms).register(key, Room, {})
      yield* eventuallyThat(on(c, Rooms).running().whereis(key), Option.isSome, "c knows it")
      yield* a.stop
      yield* eventuallyThat(on(c, Rooms).running().whereis(key), Option.isNone, "nobody can run it")
      const call = on(c, Rooms).client(Room, key, { timeout: "100 millis" }).Where()
      yield* fails(call, { _tag: "CallError" }, "a call while it waits")
      yield* equal(yield* processCountOnNode(b), 0, "processes of the older program")
      const d = yield* cluster.start("d")
      for (const node of [b, c, d]) {
        const readNodeId = Effect.map(on(node, Rooms).running().whereis(key), (ref) => Option.getOrUndefined(ref)?.node)
        yield* eventuallyEqual(readNodeId, "d", `where it runs, as ${node.id} knows it`)
      }
      yield* equal(yield* cluster.retry(on(c, Rooms).client(Room, key).Where()), "d", "a call")
    }
  ),

  define(
    3,
    "[D27] a node gets processes once its layer is built, and hands them over when that closes",
    function* ([a, b, c]) {
      const keys = Array.from({ length: 30 }, (_, floor) => ({ floor, door: "room" }))
      yield* Effect.forEach(keys, (key) => on(c, Rooms).register(key, Room, {}), { concurrency: 8 })
      const initialNodes = yield* nodesRunningType(c, "Room")
      yield* equal(initialNodes, ["a"], "before c implements it")
      const layerScope = yield* Scope.make()
      const hostClient = Context.get(yield* Scope.provide(build(c, roomsLayer), layerScope), Rooms)
      for (const node of [a, b, c]) {
        yield* eventuallyEqual(nodesRunningType(node, "Room"), ["a", "c"], `with c, as ${node.id} knows it`)
      }
      yield* check((yield* processCountOnNode(c)) > 0, show(yield* hostClient.running().registered))
      yield* Scope.close(layerScope, Exit.void)
      for (const node of [a, b, c]) {
        yield* eventuallyEqual(nodesRunningType(node, "Room"), ["a"], `without c, as ${node.id} knows it`)
        yield* eventuallyEqual(on(node, Rooms).running().count(), keys.length, "none is lost")
      }
    }
  )
]
