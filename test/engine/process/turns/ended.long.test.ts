// The state of a name that has ended stays removed, and its removal takes nothing from the next registration.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Fiber } from "effect"
import type { SnapshotStore } from "@sworm/sworm"
import { Account, AccountCluster, NAME, textOf } from "./accounts.ts"
import { isEmptyRow } from "../../../../src/protocol/rules/rows.ts"
import { decodeRow } from "../../../../src/protocol/wire/rows.ts"

type Operation = "put" | "remove" | "fence"

/** Books whose store takes `delays` for its operations, and performs them even if their caller has left, as a server does. */
const withDelays = (names: "memory" | "durable", isFenced: boolean) => {
  const delays: Record<Operation, number> = { put: 0, remove: 0, fence: 0 }
  const late = <A, E>(operation: Operation, work: Effect.Effect<A, E>): Effect.Effect<A, E> =>
    Effect.flatMap(Effect.forkDetach(Effect.delay(work, delays[operation])), Fiber.join)
  const store = ({ fenced, get, put, remove }: SnapshotStore.SnapshotStore): SnapshotStore.SnapshotStore => ({
    get,
    put: (...args) => late("put", put(...args)),
    remove: (...args) => late("remove", remove(...args)),
    fenced: isFenced
      ? {
        fence: (...args) => late("fence", fenced!.fence(...args)),
        put: (...args) => late("put", fenced!.put(...args))
      }
      : undefined
  })
  return { books: new AccountCluster({ names, store }), delays }
}

const close = (books: AccountCluster, id: string): Promise<void> =>
  books.cluster.get(id, (bank) => bank.unregister(NAME))

const reopened = async (books: AccountCluster): Promise<ReadonlyArray<string>> => {
  await books.restart()
  await books.register("a")
  return books.lines("a")
}

describe.each([true, false])("when a process is deleted (conditional writes: %s)", (isFenced) => {
  it("a write in flight during a deletion does not bring the state back", async () => {
    const { books, delays } = withDelays("memory", isFenced)
    await books.open()
    await books.done("a", "+old")
    delays.put = 500
    const deposit = books.cluster.begin("a", (bank) => books.client(bank).Do({ steps: ["+late"] }))
    await books.cluster.pass(100)
    delays.put = 0
    await close(books, "a")
    assert.notStrictEqual(textOf(await books.cluster.ended(deposit)), "")
    // without conditional writes the state is there until it is removed again
    await books.cluster.pass(isFenced ? 1000 : 6000)
    assert.deepStrictEqual(await reopened(books), [])
  })

  it("no state is left in the store a minute after a deletion that raced with a write", async () => {
    const { books, delays } = withDelays("memory", isFenced)
    await books.open()
    delays.put = 500
    books.cluster.begin("a", (bank) => books.client(bank).Do({ steps: ["+late"] }))
    await books.cluster.pass(100)
    await close(books, "a")
    await books.cluster.pass(65_000)
    const left = await Effect.runPromise(books.stores.snapshots.get("Bank", NAME))
    assert.strictEqual(left && isEmptyRow(decodeRow(left)), isFenced ? true : undefined)
  })

  it("an instance behind a partition acknowledges nothing after the deletion", async () => {
    const { books, delays } = withDelays("durable", isFenced)
    await books.open()
    await books.done("a", "+old")
    await books.cluster.part(["a"], ["b"])
    await books.done("b", "+taken")
    // longer than `unregister` waits for the removal
    Object.assign(delays, { remove: 1000, fence: 1900 })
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
      const { books, delays } = withDelays("memory", isFenced)
      await books.open()
      await books.done("a", "+old")
      delays.remove = 1000
      await (how === "stop" ? books.done("a", "stop") : close(books, "a"))
      await books.cluster.pass(100)
      await books.register("b")
      await books.done("b", "+new")
      await books.cluster.pass(2000)
      assert.deepStrictEqual(await reopened(books), ["new"])
    }
  )

  it("the state has been removed by the time `unregister` returns", async () => {
    const { books, delays } = withDelays("memory", isFenced)
    await books.open()
    await books.done("a", "+old")
    delays.remove = 1000
    await close(books, "b")
    assert.deepStrictEqual(await reopened(books), [])
  })

  it("during a store outage, the state is removed once the store is available again", async () => {
    const { books } = withDelays("memory", isFenced)
    await books.open()
    await books.done("a", "+old")
    books.stores.cut.add("all")
    await close(books, "a")
    await books.cluster.pass(5000)
    books.stores.cut.clear()
    await books.cluster.pass(10_000)
    assert.deepStrictEqual(await reopened(books), [])
  })

  it("a leftover state is not restored for the next registration of a durable name", async () => {
    const { books } = withDelays("durable", isFenced)
    await books.open(Account, ["a"])
    await books.done("a", "+old")
    books.stores.cut.add("all")
    await close(books, "a")
    await books.restart()
    books.stores.cut.clear()
    await books.register("a")
    await books.restart()
    assert.deepStrictEqual(await books.lines("a"), [])
  })
})
