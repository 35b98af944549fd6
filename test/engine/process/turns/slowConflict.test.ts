// A conflict may take long, as when the surviving copy waits for its store.
import { assert, it } from "@effect/vitest"
import { Account, Books, NAME } from "./accounts.ts"

it("a conflict that takes most of settleTimeout keeps the answers of the superseded copy", async () => {
  const settings = { settleTimeout: "5 seconds" } as const
  const books = await new Books({ names: "memory", merges: true, store: () => undefined, town: { settings } })
    .open(Account, ["a", "b"], ["sleep 4000"])
  const { town } = books
  const pay = () => town.get("a", (bank) => books.client(bank, 30_000).Pay({ steps: ["+paid"] }))
  await books.done("a", "+first")
  town.world.network.partition(["a"], ["b"])
  await town.until("both run it", () => town.whereis("b", NAME) === "b" && town.isTogether(["a"]))
  await pay()
  // the surviving copy merges nothing while it restarts
  await books.do("b", "die")
  town.world.network.heal()
  await town.pass(10_000)
  await pay()
  assert.deepStrictEqual([await books.lines("a"), books.count("+paid")], [["first", "paid"], 1])
})
