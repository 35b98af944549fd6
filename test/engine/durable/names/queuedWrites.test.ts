// A change of a name is queued behind a write that fails. The store must end up with the later change.
import { Effect, Stream } from "effect"
import { describe, expect, it } from "vitest"
import { EngineCluster } from "../../engineCluster.ts"
import { layer, Room, Rooms, type RoomsClient } from "./rooms.ts"

type Change = (rooms: RoomsClient) => Effect.Effect<unknown, unknown>

const cases: Record<string, readonly [first: Change, second: Change, stored: object]> = {
  "new metadata": [(rooms) => rooms.setMetadata("x", "old"), (rooms) => rooms.setMetadata("x", "new"), {
    metadata: "new"
  }],
  "a second group": [(rooms) => rooms.join("one", "x"), (rooms) => rooms.join("two", "x"), { groups: ["one", "two"] }],
  "leaving the group": [(rooms) => rooms.join("one", "x"), (rooms) => rooms.leave("one", "x"), { groups: [] }]
}

describe.each(
  [["is not executed", { failures: 1 }], ["loses its response", { lostAnswers: 1 }]] as const
)("behind a write that %s", (_, fault) => {
  it.each(Object.entries(cases))("%s is stored", async (_, [first, second, stored]) => {
    const cluster = new EngineCluster<Rooms, RoomsClient>({ service: Rooms, layer }, { database: true })
    await cluster.form("a")
    await cluster.get("a", (rooms) => rooms.register("x", Room, {}))
    cluster.world.stores.change({ ...fault, delay: { minMs: 50, maxMs: 50 } })
    cluster.begin("a", first)
    await cluster.pass(50)
    const queued = cluster.begin("a", second)
    await cluster.pass(200)
    cluster.world.stores.heal()
    expect((await cluster.ended(queued))._tag).toBe("Success")
    await cluster.pass(5000)
    cluster.world.crash("a")
    await cluster.form("b")
    expect(await cluster.get("b", (rooms) => Stream.runCollect(rooms.list()))).toMatchObject([stored])
  })
})
