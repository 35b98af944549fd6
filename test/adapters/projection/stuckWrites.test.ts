// A SQL client can't interrupt `BEGIN` or `COMMIT`, so a write on a connection that has fallen silent may never end.
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { billing, MemoryTable } from "./billing.ts"
import { open } from "./cluster.ts"

it("a write that ignores its interruption is retried after its timeout, and is logged", async () => {
  const table = new MemoryTable()
  const { matches, run, until, warnings } = await open("strict", billing.writingTo(table), ["a"])
  let writes = 0
  table.before = () => writes++ === 0 ? Effect.uninterruptible(Effect.never) : Effect.void
  await run(billing.add("ada"))
  await until(() => table.rows.has("ada"))
  await matches(table)
  assert.include(warnings(), `can't write the row of "ada"`)
})
