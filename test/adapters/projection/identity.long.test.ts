// A projection catches up with a large backlog.
import { Effect } from "effect"
import { describe, expect, it } from "vitest"
import { TIMEOUT_MS } from "../../engine/support.ts"
import { billing, namesOf } from "./billing.ts"
import { withRows } from "./identityFixtures.ts"

describe("a projection", { timeout: TIMEOUT_MS }, () => {
  it.each([30, 300])(
    "writes a backlog of %i rows in batches after an outage",
    (count) =>
      withRows("postgres", function* (cluster, table) {
        table.before = () => Effect.fail("down")
        yield* cluster.on("a", billing.add(...namesOf(count)))
        yield* cluster.advance("2 minutes")
        let writeCount = 0
        table.before = () => Effect.sync(() => writeCount++)
        yield* cluster.advance("1 minute")
        yield* cluster.on("a", billing.caughtUp)
        expect([table.rows.size, writeCount <= 2 * Math.log2(count)]).toEqual([count, true])
      })
  )
})
