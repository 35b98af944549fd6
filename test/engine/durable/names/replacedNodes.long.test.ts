// Durable names that leave memory while a member still has an older claim, in the section of a node that was replaced.
import { assert, describe, it } from "@effect/vitest"
import { afterEach, vi } from "vitest"
import { Replica } from "../../../../src/protocol/rules/replica.ts"
import { TIMEOUT_MS } from "../../support.ts"
import { clusterOn, type Room, type RoomCluster, Sleeper, Stores } from "./rooms.ts"

const sleeper = Sleeper as unknown as typeof Room
/** "b" drops dead sections this rarely. */
const SLOW_MS = 20_000

/** Replaces "c", whose process "a" continues. "b" keeps the section of "c" for longer than "a". */
const replaced = async (how: "leaves" | "crashes"): Promise<{ cluster: RoomCluster; name: string }> => {
  const cluster = clusterOn(new Stores(), { settings: (id) => id === "b" ? { syncInterval: SLOW_MS } : {} })
  await cluster.form("a", "b", "c")
  const name = "one@a"
  await cluster.get("a", (rooms) => rooms.register(name, sleeper, {}))
  await cluster.get("a", (rooms) => rooms.client(sleeper, name).Say({ line: "1" }))
  await cluster.ended(cluster.moving(name, "c", "a"))
  assert.strictEqual(cluster.whereis("a", name), "c")
  if (how === "leaves") await cluster.leave("c")
  else {
    cluster.world.crash("c")
    cluster.start("c")
  }
  await cluster.until("it has come back", () => cluster.whereis("a", name) === "a")
  return { cluster, name }
}

const linesOn = (cluster: RoomCluster, id: string, name: string) =>
  cluster.get(id, (rooms) => rooms.client(sleeper, name).Lines())

afterEach(() => void vi.restoreAllMocks())

describe.each(["leaves", "crashes"] as const)("a durable process whose node is replaced (the node %s)", {
  timeout: TIMEOUT_MS
}, (how) => {
  it("stays in memory until every member has dropped that node's registry data", async () => {
    const { name, cluster } = await replaced(how)
    await cluster.until("it leaves memory", () => !cluster.isRegistered("a", name), 2 * SLOW_MS)
    assert.deepStrictEqual(await linesOn(cluster, "b", name), ["1"])
  })

  it("can be called from all nodes even if it falls asleep too early", async () => {
    vi.spyOn(Replica.prototype, "mayPeersHaveDroppedSections", "get").mockReturnValue(false)
    const { name, cluster } = await replaced(how)
    await cluster.until("it leaves memory", () => !cluster.isRegistered("a", name))
    await cluster.pass(100)
    assert.isTrue(cluster.isRegistered("b", name), "the older claim is left")
    await cluster.pass(SLOW_MS)
    for (const id of ["b", "a"]) assert.deepStrictEqual(await linesOn(cluster, id, name), ["1"])
  })
})
