// A copy behind a split may outlive its registration. It must not take the state of the name's next registration with it.
import { assert, describe, it } from "@effect/vitest"
import { Account, AccountCluster, NAME } from "./accounts.ts"

const registerAgain = async (books: AccountCluster): Promise<void> => {
  await books.cluster.get("a", (bank) => bank.unregister(NAME))
  await books.cluster.get("a", (bank) => bank.register(NAME, Account, { init: [] }))
  await books.done("a", "+anew")
}

describe("a name that is registered again on one side of a partition keeps its state", () => {
  it.each([false, true])(
    "if the other side restarts the earlier process of that name in a failover (row of an earlier release: %s)",
    async (isEarlier) => {
      const books = await new AccountCluster().open()
      await books.done("a", "+first")
      books.cluster.world.network.partition(["a"], ["b"])
      books.cluster.world.hold("b", true)
      await books.cluster.until("a is alone", () => books.cluster.isTogether(["a"]))
      await registerAgain(books)
      books.cluster.world.crash("a")
      if (isEarlier) books.dropHead()
      books.cluster.world.hold("b", false)
      await books.cluster.pass(30_000)
      assert.deepStrictEqual(await books.lines("b"), ["anew"])
    }
  )

  it.each([0, 1, 2, 3])(
    "if an instance of its earlier registration crashes %i times on the other side",
    async (crashes) => {
      const books = await new AccountCluster().open()
      await books.done("a", "+first")
      books.cluster.world.network.partition(["a"], ["b"])
      await books.cluster.until("b has taken it over", () => books.cluster.whereis("b", NAME) === "b")
      await books.done("b", "+second")
      books.stores.cut.add("b")
      await registerAgain(books)
      books.cluster.world.crash("a")
      for (let crash = 0; crash < crashes; crash++) await books.do("b", "die")
      books.stores.cut.clear()
      await books.do("b", "+late")
      await books.cluster.pass(60_000)
      assert.deepStrictEqual((await books.lines("b")).filter((line) => line !== "late"), ["anew"])
    }
  )
})
