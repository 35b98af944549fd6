// A statement of PostgreSQL that has waited for a lock still reads its earlier snapshot, and must take no name by it.
import { assert } from "@effect/vitest"
import { Effect, Fiber } from "effect"
import type { Acquisition } from "../../../src/model/rows/transactions.ts"
import type { StoredName } from "../../../src/model/rows/nameRecords.ts"
import { needing } from "../../support/needs.ts"
import { logging, onOneServer, ownClient, storesOn } from "../postgres/databases.ts"
import { withPostgres } from "../postgres/servers.ts"
import { startOf, wakeOf } from "./acquisitions.ts"
import { nameOf } from "./suite.ts"
import { commitOf } from "./transactions.ts"

/** The server polls, because a statement waits only briefly before it is sent again with a new snapshot. */
const AWAIT_WAITER =
  "do $$ begin while not exists (select from pg_locks where not granted) loop perform pg_sleep(0.001); end loop; end $$"

const TAKE = "update sworm_names set revision = 2, owner = '1/y', writer = 0"
const INSERT = "insert into sworm_names values ('S', 'a', 1, 'new', null, null, null, 0, '1/y')"
const INSERT_ROW = "insert into sworm_snapshots values ('S', 'a', 'new', 1, 'y.1')"

/** The record before, the waiting request, and the statements of the other transaction. */
const cases: Record<string, readonly [StoredName | undefined, Acquisition, ReadonlyArray<string>]> = {
  "registers the name": [undefined, startOf("1/x"), [INSERT, INSERT_ROW]],
  "wakes the process": [nameOf("a"), wakeOf("1/x"), [TAKE]],
  "reserves the name of a deleted process": [nameOf("a", 1, { endedMs: 5 }), startOf("1/x"), [TAKE]],
  "replaces the same ended owner": [
    nameOf("a", 1, { owner: "1/ended" }),
    wakeOf("1/x", { replaces: { revision: 1, epoch: 50 } }),
    [TAKE]
  ],
  "registers a forgotten name again": [
    nameOf("a", 1, { endedMs: 5 }),
    startOf("1/x"),
    ["delete from sworm_names", INSERT]
  ],
  "stores a new state, and leaves no owner": [nameOf("a"), wakeOf("1/x"), [
    "update sworm_names set revision = 2, data = 'new', writer = 0",
    "update sworm_snapshots set data = 'new'"
  ]]
}

needing(withPostgres).describe("an acquisition that waits for a lock", () => {
  const aDatabase = onOneServer()

  for (const [title, [record, request, statements]] of Object.entries(cases)) {
    logging(
      `gets neither another's name nor an outdated state if a transaction ${title}`,
      () =>
        Effect.gen(function* () {
          const { administer, url } = yield* aDatabase()
          const { acquire, commit, lookUp } = (yield* storesOn(ownClient({ url }))).snapshots
          if (record !== undefined) assert.isTrue(yield* commit(commitOf(1, { record })))
          yield* Effect.forEach(["begin", ...statements], administer)
          const waiting = yield* Effect.forkScoped(acquire(request))
          yield* Effect.forEach([AWAIT_WAITER, "commit"], administer)
          // A refusal may have the parts from before the wait, so a node repeats it.
          const first = yield* Fiber.join(waiting)
          const { outcome, ...parts } = first.outcome === "refused" ? yield* acquire(request) : first
          const expected = title.endsWith("no owner") ? ["acquired", "1/x"] : ["refused", "1/y"]
          assert.deepStrictEqual([outcome, parts.own?.owner], expected)
          assert.deepStrictEqual(parts, yield* lookUp("S", "a", true))
        })
    )
  }
})
