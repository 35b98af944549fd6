// Timers of names that only the store knows, if these can't be woken at first.
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import type { NameStore } from "@sworm/sworm"
import { TIMEOUT_MS } from "../support.ts"
import { leaveBehind, namesOf, warningsOf, withLine } from "./crowds.ts"
import { startLater, Stores, townOn } from "./rooms.ts"

describe("due names", { timeout: TIMEOUT_MS }, () => {
  it.each(["a", "b"])("are tried again if a node can't reach the store for a minute: %s", async (id) => {
    const stores = new Stores()
    const names = namesOf(10)
    await leaveBehind(stores, names, 60_000)
    const town = townOn(stores, { seed: 2 })
    await town.form("a", "b")
    stores.cut.add(id)
    await town.pass(120_000)
    assert.isBelow(withLine(stores, names, "rang").length, names.length)
    stores.cut.clear()
    await town.pass(8000)
    assert.deepStrictEqual(withLine(stores, names, "rang"), names)
  })

  it("don't wait for those whose records can't be read in time", async () => {
    const stores = new Stores()
    const names = namesOf(260)
    await leaveBehind(stores, names.slice(0, -1), 60_000)
    await leaveBehind(stores, names.slice(-1), 70_000)
    const last = names.at(-1)!
    const read: NameStore.NameStore["read"] = (sworm, wanted) =>
      wanted.includes(last) ? stores.names.read(sworm, wanted) : Effect.never
    const town = townOn(stores, { seed: 2, names: { ...stores.names, read } })
    await startLater(town, 3_600_000, "a")
    await town.until("the last one has rung", () => withLine(stores, [last], "rang").length === 1, 3000)
    await town.pass(5000)
    assert.match(warningsOf(town), /"room 1\d+" of "Rooms" is due and can't be woken: .* It is tried again/)
  })
})
