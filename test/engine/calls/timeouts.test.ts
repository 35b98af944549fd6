import { assert, it } from "@effect/vitest"
import { Books } from "../process/turns/accounts.ts"

it("a call that has first waited for its process to wake names its whole timeout", async () => {
  const books = await new Books().open(undefined, ["a"])
  const { town } = books
  town.world.crash("a")
  await town.pass(100)
  await town.form("a")
  const call = town.begin("a", (bank) => books.client(bank, 3000).Do({ steps: ["sleep 10000"] }))
  await town.until("the handler runs", () => books.count("sleep 10000") === 1)
  // after a stall, the timer of this earlier deadline ends both calls
  town.begin("a", (bank) => books.client(bank, 1000).Do({ steps: [] }))
  await town.pass(100)
  town.world.hold("a", true)
  await town.pass(4000)
  town.world.hold("a", false)
  assert.include(String(await town.ended(call)), "no answer within 3000 ms")
})
