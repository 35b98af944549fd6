/** Tests a projection whose pending changes fill more than one page. */
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { encodeMarker, projectionPrefix } from "../../../src/durable/projections/rules.ts"
import { putItems, upTo } from "../../engine/durable/data/shelves.ts"
import { MemoryTable, namesOf } from "./billing.ts"
import { open, REPORT } from "./cluster.ts"
import { add, caughtUp, writingTo } from "./clusterFixtures.ts"

/** Opens a cluster whose table lacks the rows of the accounts "busy" and "quiet". */
const withEmptyTable = async () => {
  const table = new MemoryTable()
  const cluster = await open("gossip", writingTo(table), ["a"])
  await cluster.run(Effect.andThen(add("busy", "quiet"), caughtUp))
  table.rows.clear()
  /** Stores a pending change for each of the names. */
  const mark = (names: ReadonlyArray<string>) =>
    cluster.run(putItems(names.map((name, at) => encodeMarker(projectionPrefix(REPORT), name, `${at}`, 0))))
  return { ...cluster, table, mark }
}

it("`caughtUp` also waits for a change that follows a full page of other changes", async () => {
  const { mark, run, table } = await withEmptyTable()
  let attempts = 0
  table.before = (changes) =>
    changes.some(({ name }) => name === "quiet") && ++attempts <= 3 ? Effect.fail("a constraint") : Effect.void
  await mark([...upTo(500).map(() => "busy"), "quiet"])
  assert.deepStrictEqual(await run(Effect.map(caughtUp, () => table.totals)), { busy: 1, quiet: 1 })
})

it("a row is written although it follows a full page of changes that the table rejects", async () => {
  const { mark, table, until } = await withEmptyTable()
  table.before = (changes) => changes.some(({ name }) => name !== "quiet") ? Effect.fail("a constraint") : Effect.void
  await mark([...namesOf(5000), "quiet"])
  await until(() => table.rows.has("quiet"), 10_000)
})
