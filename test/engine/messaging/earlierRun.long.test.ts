// Responses are addressed to a node's id, so one for a run that has ended reaches the next run with that id.
import { assert, it } from "@effect/vitest"
import { AccountCluster } from "../process/turns/accounts.ts"

it("a restarted node ignores the response to a call from before its restart", async () => {
  const books = await new AccountCluster().open()
  const { cluster } = books
  cluster.begin("b", (bank) => books.client(bank, 30_000).Insist({ steps: ["sleep 10000", "+earlier"] }))
  await cluster.until("the handler runs", () => books.count("sleep 10000") === 1)
  cluster.world.crash("b")
  await cluster.pass(100)
  await cluster.form("b")
  assert.strictEqual(books.count("+earlier"), 0)
  const answer = await cluster.get("b", (bank) => books.client(bank, 30_000).Do({ steps: ["+later"] }))
  assert.deepStrictEqual(answer, ["earlier", "later"])
})
