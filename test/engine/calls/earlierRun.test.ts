// Responses are addressed to a node's id, so one for a run that has ended reaches the next run with that id.
import { assert, it } from "@effect/vitest"
import { Books } from "../process/turns/accounts.ts"

it("a node that has restarted doesn't take the answer to a call of its earlier run for that of its own", async () => {
  const books = await new Books().open()
  const { town } = books
  town.begin("b", (bank) => books.client(bank, 30_000).Insist({ steps: ["sleep 10000", "+earlier"] }))
  await town.until("the handler runs", () => books.count("sleep 10000") === 1)
  town.world.crash("b")
  await town.pass(100)
  await town.form("b")
  assert.strictEqual(books.count("+earlier"), 0)
  const answer = await town.get("b", (bank) => books.client(bank, 30_000).Do({ steps: ["+later"] }))
  assert.deepStrictEqual(answer, ["earlier", "later"])
})
