// A conflict may take long, as when the surviving copy restarts.
import { assert, it } from "@effect/vitest"
import { Account, AccountCluster, NAME } from "./accounts.ts"

it("a conflict whose resolution takes most of settleTimeout keeps the remembered responses of the losing instance", async () => {
  const settings = { settleTimeout: "5 seconds" } as const
  const books = await new AccountCluster({
    merges: true,
    cluster: { settings }
  })
    .open(Account, ["a", "b"], ["sleep 4000"])
  const { cluster } = books
  const pay = () => cluster.get("a", (bank) => books.client(bank, 30_000).Pay({ steps: ["+paid"] }))
  await books.done("a", "+first")
  cluster.world.network.partition(["a"], ["b"])
  await cluster.until("both run it", () => cluster.whereis("b", NAME) === "b" && cluster.isTogether(["a"]))
  await pay()
  // the surviving copy merges nothing while it restarts
  await books.do("b", "die")
  cluster.world.network.heal()
  await cluster.pass(10_000)
  await pay()
  assert.deepStrictEqual([await books.lines("a"), books.count("+paid")], [["first", "paid"], 1])
})
