// The state of a name that has ended stays removed, and its removal takes nothing from the next registration.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Fiber } from "effect"
import type { SnapshotStore } from "@sworm/sworm"
import { AccountCluster, NAME, textOf } from "./accounts.ts"
import { isEmptyRow } from "../../../../src/protocol/rules/rows.ts"
import { decodeRow } from "../../../../src/protocol/wire/rows.ts"

/** Books whose store takes `delays` for its operations, and performs them even if their caller has left, as a server does. */
const withDelays = () => {
  const delays = { commit: 0, removal: 0 }
  const late = <A, E>(operation: keyof typeof delays, work: Effect.Effect<A, E>): Effect.Effect<A, E> =>
    Effect.flatMap(Effect.forkDetach(Effect.delay(work, delays[operation])), Fiber.join)
  const store = (store: SnapshotStore.SnapshotStore): SnapshotStore.SnapshotStore => ({
    ...store,
    commit: (commit) => late("commit", store.commit(commit)),
    removeRow: (...args) => late("removal", store.removeRow(...args)),
    removeRange: (range) => late("removal", store.removeRange(range))
  })
  return { books: new AccountCluster({ store }), delays }
}

const close = (books: AccountCluster, id: string): Promise<void> =>
  books.cluster.get(id, (bank) => bank.unregister(NAME))

const reopened = async (books: AccountCluster): Promise<ReadonlyArray<string>> => {
  await books.restart()
  await books.register("a")
  return books.lines("a")
}

describe("when a durable process is deleted", () => {
  it("a write in flight during a deletion does not bring the state back", async () => {
    const { books, delays } = withDelays()
    await books.open()
    await books.done("a", "+old")
    delays.commit = 500
    const deposit = books.cluster.begin("a", (bank) => books.client(bank).Do({ steps: ["+late"] }))
    await books.cluster.pass(100)
    delays.commit = 0
    await close(books, "a")
    assert.notStrictEqual(textOf(await books.cluster.ended(deposit)), "")
    await books.cluster.pass(1000)
    assert.deepStrictEqual(await reopened(books), [])
  })

  it("no state is left in the store a minute after a deletion that raced with a write", async () => {
    const { books, delays } = withDelays()
    await books.open()
    delays.commit = 500
    books.cluster.begin("a", (bank) => books.client(bank).Do({ steps: ["+late"] }))
    await books.cluster.pass(100)
    await close(books, "a")
    await books.cluster.pass(65_000)
    const left = await Effect.runPromise(books.stores.snapshots.get("Bank", NAME))
    assert.isTrue(left === undefined || isEmptyRow(decodeRow(left)))
  })

  it("an instance behind a partition acknowledges nothing after the deletion", async () => {
    const { books } = withDelays()
    await books.open()
    await books.done("a", "+old")
    await books.cluster.part(["a"], ["b"])
    await books.done("b", "+taken")
    await close(books, "b")
    assert.notStrictEqual(textOf(await books.do("a", "+posthumous")), "")
    // After a rejected write the copy reads the row, and only the marker tells it of the end.
    await books.cluster.pass(5000)
    assert.notStrictEqual(textOf(await books.do("a", "+again")), "")
    assert.deepStrictEqual(books.cluster.running("a"), [])
  })

  it.each(["unregister", "stop"])(
    "a slow removal of its state deletes no data of the name's next registration (after %s)",
    async (how) => {
      const { books, delays } = withDelays()
      await books.open()
      await books.done("a", "+old")
      delays.removal = 1000
      await (how === "stop" ? books.done("a", "stop") : close(books, "a"))
      await books.cluster.pass(100)
      await books.register("b")
      await books.done("b", "+new")
      await books.cluster.pass(2000)
      await books.restart()
      assert.deepStrictEqual(await books.lines("a"), ["new"])
    }
  )

  it("the state has been removed by the time `unregister` returns", async () => {
    const { books, delays } = withDelays()
    await books.open()
    await books.done("a", "+old")
    delays.commit = 1000
    await close(books, "b")
    assert.deepStrictEqual(await reopened(books), [])
  })
})
