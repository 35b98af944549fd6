// The sweeper passes no deleted row again: beside a long transaction, PostgreSQL would have to step over each.
import { assert, it } from "@effect/vitest"
import type { RowRange } from "../../../../src/model/rows/transactions.ts"
import { itemKeys, openDepot, plainProgram, upTo } from "./shelves.ts"

it("a cleared collection is deleted in batches, each continuing where the last one ended", async () => {
  const program = plainProgram()
  const depot = await openDepot(program)
  await depot.run(program.fill(upTo(2001), ""))
  const keys = await depot.run(itemKeys("entry"))
  const requests = await depot.requests(async () => {
    await depot.run(program.turn((self) => program.numbers.clear(self)))
    await depot.eventually(itemKeys("entry"), ({ length }) => length === 0)
  })
  const startsOf = (wanted: string) =>
    requests.filter(({ method }) => method === wanted).map(({ args }) => (args[0] as RowRange).from)
  assert.deepStrictEqual(startsOf("removeRange").slice(1, 3), [keys[999], keys[1999]])
  assert.isEmpty(startsOf("range").filter((from) => from.startsWith("sweep")))
})
