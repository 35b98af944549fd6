// A merge lets its process serve again, and then stores the merged image.
import { assert, it } from "@effect/vitest"
import { Account, AccountCluster } from "./accounts.ts"

it.each(["a", "b"])(
  "a merge during a handler that is later interrupted stores none of its changes (called on %s)",
  async (id) => {
    const books = await new AccountCluster({ merges: true }).open(Account)
    const { cluster } = books
    await books.done("a", "+before")
    await cluster.part(["a"], ["b"])
    await cluster.until("both run it", () => cluster.running().length === 2)
    await books.done("b", "+apart")
    // each turn delays the merge, and has others waiting behind it
    for (let n = 1; n <= 20; n++) {
      cluster.begin(id, (bank) => books.client(bank, 400 * n).Do({ steps: ["+half", "sleep 60000"] }))
    }
    await cluster.heal()
    await cluster.pass(10_000)
    assert.sameMembers([...await books.lines("a")], ["before", "apart"])
  }
)
