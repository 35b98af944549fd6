// Nightly only.
// A role without special rights tells a standby from a program that reads logical changes.
import { assert } from "@effect/vitest"
import { Effect } from "effect"
import { connectToServer } from "../../../adapters/postgres/connections.ts"
import { checkServer } from "../../../adapters/postgres/serverChecks.ts"
import { waitUntil } from "../../cluster/wait.ts"
import { needing } from "../../support/needs.ts"
import { administrator, logging } from "./databases.ts"
import { startProgram, startServer, withPostgres } from "./servers.ts"
import { startStandby } from "./standby.ts"

needing(withPostgres).describe("the check of a server", () => {
  logging("warns about its standby, and not about a reader of logical changes", (logged) =>
    Effect.gen(function* () {
      const server = yield* startServer({ settings: ["wal_level=logical"] })
      const administer = yield* administrator(server.url)
      yield* administer("create role app login")
      const { reads } = yield* connectToServer({ url: server.url.replace("postgres@", "app@") })
      const checkWith = (readers: number) =>
        waitUntil(
          "they read",
          Effect.map(
            administer("select from pg_stat_replication where state = 'streaming'"),
            (all) => all.length === readers
          )
        ).pipe(Effect.andThen(checkServer(reads, 20_000)))
      yield* startProgram("pg_recvlogical", ["-d", server.url, "--slot=s", "--create-slot", "--start", "-n", "-f", "-"])
      yield* checkWith(1)
      assert.deepStrictEqual(logged, [])
      yield* startStandby(server, "s1", { settings: ["wal_level=logical"] })
      yield* checkWith(2)
      assert.match(logged.join(), /has a standby that is not synchronous.*'ANY 1 \("s1"\)'/)
    }))
})
