// A store may have a state without the record of its name, for example after an import. A registration finds that state.
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { decodeRow } from "../../../../src/protocol/wire/rows.ts"
import { Account, AccountCluster, NAME, Sleeper } from "./accounts.ts"

/** Returns a cluster without nodes, whose store has only the row of an `Account` with the line "old". */
const withRow = async () => {
  const earlier = await new AccountCluster().open(Account, ["a"])
  await earlier.done("a", "+old")
  const data = Effect.runSync(earlier.stores.snapshots.get("Bank", NAME))!
  const { epoch, head: { id, version } } = decodeRow(data)
  const books = new AccountCluster()
  Effect.runSync(
    books.stores.snapshots.commit({ sworm: "Bank", name: NAME, version, id, over: undefined, data, items: [] })
  )
  return { books, epoch }
}

it("a registration continues a stored state at a higher epoch, and only then reports a restore", async () => {
  const { books, epoch } = await withRow()
  await books.open(Account, ["a"])
  await books.cluster.get("a", (bank) => bank.register("new", Account, { init: [] }))
  assert.deepStrictEqual(await books.lines("a"), ["old"])
  const restored = books.events.flatMap((event) => event._tag === "Restored" ? [event.ref] : [])
  assert.deepStrictEqual(restored.map((ref) => [ref.name, ref.epoch > epoch]), [[NAME, true]])
})

it("the loss of a stored state is reported if its name is registered with another process type", async () => {
  const { books } = await withRow()
  await books.open(Sleeper, ["a"])
  assert.deepStrictEqual([await books.lines("a"), books.told("StateDropped")], [[], [
    'it was stored by a "Account", and its name is registered as a "Sleeper" now'
  ]])
})
