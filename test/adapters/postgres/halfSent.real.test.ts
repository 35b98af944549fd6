// Nightly only.
// A proxy loses a node within a request, and keeps its connection to the server open. The node that meets its locks ends it.
import { assert, describe } from "@effect/vitest"
import { Effect } from "effect"
import { connectToServer } from "../../../adapters/postgres/connections.ts"
import { waitUntil } from "../../cluster/wait.ts"
import { needing } from "../../support/needs.ts"
import { administrator, logging, ownClient, storesOn } from "./databases.ts"
import { startRelay } from "./relay.ts"
import { startServer, withPostgres } from "./servers.ts"

/** The last message of a request, without which the server neither commits nor counts as idle. */
const SYNC_BYTES = 5

type Write = Effect.Effect<unknown, unknown>

const writers = {
  stores: (url: string) =>
    Effect.map(storesOn(ownClient({ url })), ({ snapshots }): Write => snapshots.put("S", "shared", Uint8Array.of(1))),
  backend: (url: string) =>
    Effect.map(
      connectToServer({ url }),
      ({ changes }): Write =>
        changes.run({ operation: "write", sql: "update shared set n = 2", params: [], limitMs: 2000 })
    )
}

const cases = (): void => {
  for (const [part, writerAt] of Object.entries(writers)) {
    logging(`in the ${part} loses its locks, and the program's transactions survive`, () =>
      Effect.gen(function* () {
        const { url } = yield* startServer()
        const [relay, administer, program] = yield* Effect.all([
          startRelay(url),
          administrator(url),
          administrator(url)
        ])
        yield* administer("create table shared as select 1 as n")
        yield* Effect.forEach(["begin", "create table own ()"], program)
        const [lost, next] = [yield* writerAt(relay.url), yield* writerAt(url)]
        relay.silenceAt("shared", SYNC_BYTES)
        yield* Effect.forkScoped(lost)
        yield* Effect.addFinalizer(() => relay.cut)
        const halfSent = administer(`select 1 from pg_stat_activity
          where state = 'active' and wait_event = 'ClientRead' and backend_xid is not null`)
        yield* waitUntil("the row is locked", Effect.map(halfSent, ({ length }) => length === 1))
        yield* waitUntil("the row is free", Effect.isSuccess(next), "45 seconds")
        assert.isEmpty(yield* program("table own"))
      }))
  }
}

needing(withPostgres).describe("a half-sent request", () => void describe.concurrent("from a node", cases))
