// A copy that has gone on without the store's answer reads the store before its first write: it may have a newer state.
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { Supervisor, SwormError } from "@sworm/sworm"
import { Account, AccountCluster, NAME, Periodic } from "./accounts.ts"
import { decodeRow } from "../../../../src/protocol/wire/rows.ts"

/** Books whose store only "a" can reach while `link.isCut`. */
const withLink = (merges: boolean) => {
  const link = { isCut: false }
  const away = Effect.fail(new SwormError.SnapshotStoreError({ detail: "it is away" }))
  const books = new AccountCluster({
    merges,
    names: "memory",
    store: ({ fenced, ...store }) => ({
      ...store,
      get: (...args) => link.isCut ? away : store.get(...args),
      fenced: {
        fence: (...args) => link.isCut ? away : fenced!.fence(...args),
        put: (...args) => link.isCut && !decodeRow(args[2]).holder.endsWith("/a") ? away : fenced!.put(...args)
      }
    })
  })
  return { books, link }
}

describe("a process with periodic snapshots that has started from a replica while the store was unavailable", () => {
  const started = async (merges: boolean, others: ReadonlyArray<string>, steps: ReadonlyArray<string>) => {
    const { books, link } = withLink(merges)
    await books.open(Periodic, ["a", ...others])
    await books.done("a", "+replicated")
    await books.cluster.pass(500)
    link.isCut = true
    await books.cluster.part(["a"], others)
    await books.done("a", ...steps)
    await books.cluster.pass(8000)
    books.cluster.world.crash("a")
    await books.done("b", "+since")
    return { books, link }
  }

  it.each([
    [false, ["replicated", "stored"], 1],
    [true, ["replicated", "since", "stored"], 0]
  ])("picks up a newer stored state (resolveConflict: %s)", async (merges, lines, dropped) => {
    const { books, link } = await started(merges, ["b"], ["+stored"])
    link.isCut = false
    await books.cluster.pass(3000)
    assert.deepStrictEqual([await books.lines("b"), books.told("StateDropped").length], [lines, dropped])
    await books.restart()
    await books.register("a")
    assert.deepStrictEqual(await books.lines("a"), lines)
  })

  it("keeps its changes if the replica was not stale", async () => {
    const { books, link } = await started(false, ["b"], [])
    link.isCut = false
    await books.cluster.pass(3000)
    assert.deepStrictEqual([await books.lines("b"), books.told("StateDropped")], [["replicated", "since"], []])
  })

  it("keeps its changes if the store has only the state that the previous instance began with", async () => {
    let isReadOnly = false
    const away = Effect.fail(new SwormError.SnapshotStoreError({ detail: "it is read-only" }))
    const books = await new AccountCluster({
      names: "memory",
      store: ({ get, put, remove }) => ({ get, remove, put: (...args) => isReadOnly ? away : put(...args) })
    }).open(Periodic)
    await books.done("a", "+stored")
    await books.cluster.pass(500)
    await books.restart()
    await books.cluster.form("b")
    isReadOnly = true
    await books.register("a")
    await books.done("a", "+replicated")
    await books.cluster.pass(500)
    books.stores.cut.add("all")
    books.cluster.world.crash("a")
    await books.cluster.until("it runs again", () => books.cluster.whereis("b", NAME) === "b")
    books.stores.cut.clear()
    isReadOnly = false
    await books.cluster.pass(3000)
    assert.deepStrictEqual(await books.lines("b"), ["stored", "replicated"])
  })

  it("picks up the stored state even if its node leaves first", async () => {
    const { books, link } = await started(true, ["b", "c"], ["+stored"])
    const [holder, other] = books.cluster.whereis("b", NAME) === "b" ? ["b", "c"] as const : ["c", "b"] as const
    await books.cluster.leave(holder)
    link.isCut = false
    await books.cluster.pass(3000)
    assert.sameMembers([...await books.lines(other)], ["replicated", "since", "stored"])
  })
})

it("an instance that conflicts with a dead instance during a store outage merges the stored state after the outage", async () => {
  const { books, link } = withLink(true)
  const { cluster } = books
  await books.open(Account, ["a", "b", "c", "d"])
  await books.done("a", "+both")
  await cluster.part(["a"], ["b", "c", "d"])
  await books.done("b", "+stored")
  await cluster.pass(1000)
  const keepers = await cluster.get(
    "b",
    () => Effect.flatMap(Supervisor.Supervisor, (one) => one.explain("Bank", NAME))
  )
  link.isCut = true
  // the node that is left has the claim of the dead copy, and no snapshot
  for (const id of [cluster.whereis("b", NAME)!, ...keepers.keptBy]) cluster.world.crash(id)
  cluster.world.network.heal()
  await cluster.pass(15_000)
  link.isCut = false
  await cluster.pass(3000)
  assert.deepStrictEqual(await books.lines("a"), ["both", "stored"])
})
