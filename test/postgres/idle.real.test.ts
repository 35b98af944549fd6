// Servers, poolers and restarts end sessions that are idle. The next request works.
import { assert } from "@effect/vitest"
import { Effect } from "effect"
import { waitUntil } from "../cluster/wait.ts"
import { needing } from "../support/needs.ts"
import { type Administer, clientAt, fencedOn, logging, onOneServer, sharedOn, storesOn, TOKEN } from "./databases.ts"
import { withPostgres } from "./servers.ts"

const OTHERS = "from pg_stat_activity where datname = current_database() and pid <> pg_backend_pid()"

const noSessions = (administer: Administer, condition = "true") =>
  waitUntil("they have ended", Effect.map(administer(`select ${OTHERS} and ${condition}`), (all) => all.length === 0))

needing(withPostgres).describe("after PostgreSQL has ended a session", () => {
  const aDatabase = onOneServer()

  logging("for idle_session_timeout, all stores write at the first attempt", () =>
    Effect.gen(function* () {
      const { administer, name, url } = yield* aDatabase()
      yield* administer(`alter database ${name} set idle_session_timeout = '1s'`)
      const client = clientAt(url)
      const [{ snapshots }, fenced, store] = [yield* storesOn(client), yield* fencedOn(client), yield* sharedOn(client)]
      const writeAll = (value: number) =>
        Effect.all([
          snapshots.put("S", "a", Uint8Array.of(value)),
          fenced.write("a", { token: TOKEN, value }),
          store.txn({ then: [{ put: "a", value: `${value}` }] })
        ])
      yield* writeAll(1)
      // the backend's reading goes on
      yield* noSessions(administer, "query ~* 'commit$|transact1|sworm_fenced'")
      yield* writeAll(2)
    }))

  logging("a moment ago, fenced values are read and written", () =>
    Effect.gen(function* () {
      const { administer, url } = yield* aDatabase()
      const fenced = yield* fencedOn(clientAt(url))
      const end = Effect.andThen(administer(`select pg_terminate_backend(pid) ${OTHERS}`), noSessions(administer))
      yield* fenced.write("a", { token: TOKEN, value: 1 })
      yield* end
      assert.strictEqual((yield* fenced.write("a", { token: TOKEN, value: 2 })).value, 2)
      yield* end
      assert.strictEqual((yield* fenced.read("a"))?.value, 2)
    }))
})
