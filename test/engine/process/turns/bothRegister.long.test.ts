// Both sides of a split register one name at the same time. Whichever copy is older, no acknowledged call is lost.
import { assert, describe, it } from "@effect/vitest"
import { Account, AccountCluster, NAME, textOf } from "./accounts.ts"

/** A split in which the slow side has registered the name, and lost the stores before it wrote. The epochs of "b" are higher. */
const withSlowRecord = async (
  slow: string
): Promise<{ readonly books: AccountCluster; readonly release: () => void }> => {
  let isArmed = false
  const books: AccountCluster = new AccountCluster({
    store: (store) => ({
      ...store,
      acquire: (acquisition) => {
        if (isArmed) books.stores.cut.add(slow)
        isArmed = false
        return store.acquire(acquisition)
      }
    })
  })
  const { stores, cluster } = books
  await cluster.form("a", "b")
  await cluster.leave("b")
  cluster.world.network.partition(["a"], ["b"])
  cluster.start("b")
  await cluster.until("b has formed a cluster", () => cluster.isTogether(["b"]))
  isArmed = true
  cluster.begin(slow, (bank) => bank.register(NAME, Account, { init: [] }))
  await cluster.until("the slow side has lost the stores", () => stores.cut.has(slow))
  await cluster.pass(100)
  return { books, release: () => stores.cut.clear() }
}

describe.each([["a", "b"], ["b", "a"]])(
  "a process that both sides of a partition register (first on %s, stored first by %s)",
  (slow, fast) => {
    const acknowledged = async () => {
      const { books, release } = await withSlowRecord(slow)
      await books.register(fast)
      await books.done(fast, "+paid")
      return { books, release }
    }
    const heal = async (books: AccountCluster): Promise<void> => {
      books.cluster.world.network.heal()
      await books.cluster.together()
      await books.cluster.until("one copy is left", () => books.cluster.running().length === 1)
    }
    const insist = async (books: AccountCluster, step: string): Promise<void> => {
      for (let tries = 0; textOf(await books.do(slow, step)) !== ""; tries++) {
        assert.isBelow(tries, 60)
        await books.cluster.pass(1000)
      }
    }

    it.each([0, 10_000])("keeps its acknowledged calls if the other name record arrives %i ms late", async (lateMs) => {
      const { books, release } = await acknowledged()
      await books.cluster.pass(lateMs)
      release()
      await insist(books, "+late")
      await heal(books)
      assert.deepStrictEqual(await books.lines(fast), ["paid", "late"])
    })

    it("keeps its acknowledged calls if the partition heals before the other record arrives", async () => {
      const { books, release } = await acknowledged()
      await books.cluster.pass(10_000)
      books.cluster.world.network.heal()
      await books.cluster.together()
      await books.cluster.pass(1000)
      release()
      await heal(books)
      assert.deepStrictEqual(await books.lines(fast), ["paid"])
    })

    it("keeps its acknowledged calls if the other instance is called, and its own node is lost", async () => {
      const { books, release } = await acknowledged()
      assert.match(textOf(await books.do(slow, "+unanswered")), /CallError/)
      await books.cluster.pass(5000)
      books.cluster.world.crash(fast)
      release()
      await insist(books, "+late")
      assert.deepStrictEqual(await books.lines(slow), ["paid", "late"])
    })
  }
)
