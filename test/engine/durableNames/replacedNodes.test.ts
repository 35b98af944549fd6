// Durable names that leave memory while a member still has an older claim, in the section of a node that was replaced.
import { assert, describe, it } from "@effect/vitest"
import { afterEach, vi } from "vitest"
import { Replica } from "../../../src/protocol/rules/replica.ts"
import { TIMEOUT_MS } from "../support.ts"
import { type Room, type RoomTown, Sleeper, Stores, townOn } from "./rooms.ts"

const sleeper = Sleeper as unknown as typeof Room
/** "b" drops dead sections this rarely. */
const SLOW_MS = 20_000

/** Replaces "c", whose process "a" continues. "b" keeps the section of "c" for longer than "a". */
const replaced = async (how: "leaves" | "crashes"): Promise<{ town: RoomTown; name: string }> => {
  const town = townOn(new Stores(), { settings: (id) => id === "b" ? { syncInterval: SLOW_MS } : {} })
  await town.form("a", "b", "c")
  const name = "one@a"
  await town.get("a", (rooms) => rooms.register(name, sleeper, {}))
  await town.get("a", (rooms) => rooms.client(sleeper, name).Say({ line: "1" }))
  await town.ended(town.moving(name, "c", "a"))
  assert.strictEqual(town.whereis("a", name), "c")
  if (how === "leaves") await town.leave("c")
  else {
    town.world.crash("c")
    town.start("c")
  }
  await town.until("it has come back", () => town.whereis("a", name) === "a")
  return { town, name }
}

const linesOn = (town: RoomTown, id: string, name: string) =>
  town.get(id, (rooms) => rooms.client(sleeper, name).Lines())

afterEach(() => void vi.restoreAllMocks())

describe.each(["leaves", "crashes"] as const)("a durable name whose node %s", { timeout: TIMEOUT_MS }, (how) => {
  it("stays in memory until every member has dropped that node's section", async () => {
    const { name, town } = await replaced(how)
    await town.until("it leaves memory", () => !town.isRegistered("a", name), 2 * SLOW_MS)
    assert.deepStrictEqual(await linesOn(town, "b", name), ["1"])
  })

  it("answers on all nodes if its holder does not wait for that, like one of an earlier release", async () => {
    vi.spyOn(Replica.prototype, "hasBurialMarks", "get").mockReturnValue(false)
    const { name, town } = await replaced(how)
    await town.until("it leaves memory", () => !town.isRegistered("a", name))
    await town.pass(100)
    assert.isTrue(town.isRegistered("b", name), "the older claim is left")
    await town.pass(SLOW_MS)
    for (const id of ["b", "a"]) assert.deepStrictEqual(await linesOn(town, id, name), ["1"])
  })
})
