// Nightly only.
// The probes of `@effect/sql-pg`, with a real server and with connections that hide what Sworm reads from them.
import { Effect } from "effect"
import type { SqlConnection } from "effect/sql"
import { expect } from "vitest"
import { CurrentServer } from "../../adapters/postgres/CurrentServer.ts"
import { loadPg, type PgModule } from "../../adapters/postgres/driver.ts"
import { makeCommit } from "../../adapters/postgres/driverInternals.ts"
import { makePrimaryPool } from "../../adapters/postgres/primaryPool.ts"
import { resolveServers } from "../../adapters/postgres/servers.ts"
import { logging, onOneServer } from "../adapters/postgres/databases.ts"
import { withPostgres } from "../adapters/postgres/servers.ts"
import { needing } from "../support/needs.ts"

type Alter = (connection: SqlConnection.Connection) => object

const failureOf = (probe: string): unknown => expect.stringContaining(`probe "${probe}" has failed`)

needing(withPostgres).describe("a failed transaction is reported", () => {
  const aDatabase = onOneServer()

  /** Runs four transactions, of which two fail. Returns the statements that Sworm has added, other than commits. */
  const runTransactions = Effect.fnUntraced(function* (alter: Alter) {
    const pg = yield* loadPg
    const added = { roleChecks: 0, selects: 0 }
    const altered = (connection: SqlConnection.Connection): SqlConnection.Connection => {
      const executeUnprepared: typeof connection.executeUnprepared = (
        ...args
      ) => (added.roleChecks++, connection.executeUnprepared(...args))
      const executeRaw = connection.executeRaw.bind(connection)
      return Object.assign(Object.create(connection), { executeRaw, executeUnprepared }, alter(connection))
    }
    const make: PgModule["make"] = (config) =>
      Effect.map(pg.make(config), (client) => Object.assign(client, { reserve: Effect.map(client.reserve, altered) }))
    const current = new CurrentServer(yield* resolveServers({ url: (yield* aDatabase()).url }))
    const [reserve, commit] = [yield* makePrimaryPool({ pg: { ...pg, make }, current }, 1), makeCommit()]
    for (const divisor of [0, 1, 0, 1]) {
      yield* Effect.scoped(Effect.gen(function* () {
        const connection = yield* reserve
        yield* connection.executeRaw("BEGIN", [])
        yield* Effect.ignore(connection.executeRaw(`SELECT 1 / ${divisor}`, []))
        const executeRaw = (sql: string) => (sql !== "COMMIT" && added.selects++, connection.executeRaw(sql, []))
        expect(yield* Effect.isFailure(commit({ ...connection, executeRaw }))).toBe(divisor === 0)
      }))
    }
    return added
  })

  logging("with the installed driver, which needs extra statements only once", (logged) =>
    Effect.gen(function* () {
      expect(yield* runTransactions(() => ({}))).toEqual({ roleChecks: 1, selects: 1 })
      expect(logged).toEqual([])
    }))

  logging(
    "if the driver hides its sessions, in which case the server's role is checked each time",
    (logged) =>
      Effect.gen(function* () {
        expect(yield* runTransactions(() => ({ connection: undefined }))).toEqual({ roleChecks: 4, selects: 1 })
        expect(logged).toEqual([failureOf("driver session")])
      })
  )

  logging("if the driver hides command tags", (logged) =>
    Effect.gen(function* () {
      const withoutTags: Alter = (connection) => ({
        executeRaw: (sql: string) => Effect.as(connection.executeRaw(sql, []), [])
      })
      expect(yield* runTransactions(withoutTags)).toEqual({ roleChecks: 1, selects: 4 })
      expect(logged).toEqual([failureOf("command tag")])
    }))
})
