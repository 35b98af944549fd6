import { assert, it } from "@effect/vitest"
import { AccountCluster } from "../process/turns/accounts.ts"

it("a call that times out after waiting for a wake reports its whole timeout", async () => {
  const books = await new AccountCluster().open(undefined, ["a"])
  const { cluster } = books
  cluster.world.crash("a")
  await cluster.pass(100)
  await cluster.form("a")
  const call = cluster.begin("a", (bank) => books.client(bank, 3000).Do({ steps: ["sleep 10000"] }))
  await cluster.until("the handler runs", () => books.count("sleep 10000") === 1)
  // after a stall, the timer of this earlier deadline ends both calls
  cluster.begin("a", (bank) => books.client(bank, 1000).Do({ steps: [] }))
  await cluster.pass(100)
  cluster.world.hold("a", true)
  await cluster.pass(4000)
  cluster.world.hold("a", false)
  assert.include(String(await cluster.ended(call)), "no answer within 3000 ms")
})
