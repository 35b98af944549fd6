/** The command's connection to PostgreSQL. It is the backend's own, so an address means the same to both. */
import { Effect, type Scope } from "effect"
import { Buffer } from "node:buffer"
import { SnapshotStoreError } from "../../src/SwormError.ts"
import { connectionsTo } from "../postgres/connections.ts"
import type { Database, Statement } from "../sql/database.ts"
import { settingsOf } from "../sql/postgresSessions.ts"

/** How long a statement may take: a batch of some megabytes, on a slow link. */
const STATEMENT_MS_MAX = 5 * 60_000

const SETTINGS = settingsOf({ lockMs: 60_000, statementMs: STATEMENT_MS_MAX, idleMs: STATEMENT_MS_MAX })

const failure = ({ message }: Error): SnapshotStoreError => new SnapshotStoreError({ detail: message })

/** One session, for one fiber. It connects with the first statement. */
export const databaseAt = (address: string): Effect.Effect<Database, SnapshotStoreError, Scope.Scope> =>
  Effect.mapBoth(connectionsTo([address]), {
    onFailure: failure,
    onSuccess: ({ changes }): Database => {
      const run = ({ params, sql }: Statement, isRepeatable = false) => {
        let last = 0
        return changes.run({
          operation: "copy the store",
          sql: sql.replaceAll("?", () => `$${++last}`),
          params: params.map((value) =>
            value instanceof Uint8Array
              ? `\\x${Buffer.from(value).toString("hex")}`
              : value === null
              ? null
              : `${value}`
          ),
          limitMs: STATEMENT_MS_MAX,
          isRepeatable
        })
      }
      const plain = (sql: string) => run({ sql, params: [] })
      // The server may have ended the idle session. Within a transaction, a new session would lack the earlier statements.
      const begin = run({ sql: "BEGIN ISOLATION LEVEL READ COMMITTED", params: [] }, true)
      return {
        dialect: "pg",
        read: (statement) => Effect.mapError(run(statement, true), failure),
        write: (statements) =>
          begin.pipe(
            Effect.andThen(run(SETTINGS)),
            Effect.andThen(Effect.forEach(statements, (statement) => run(statement))),
            Effect.tap(() => plain("COMMIT")),
            Effect.tapError(() => Effect.ignore(plain("ROLLBACK"))),
            Effect.mapError(failure)
          )
      }
    }
  })

export const isAddress = (text: string | undefined): text is string => /^postgres(ql)?:\/\//i.test(text ?? "")

/** The part of an address between its scheme and its last `@` before the query. */
const userOf = (address: string): string => /^[^:]*:\/\/(.*)@/s.exec(address.replace(/\?\w+=.*/s, ""))?.[1] ?? ""

/** Whether parts of the password would be read as the host or the database, which errors name. */
export const isAmbiguous = (address: string): boolean => /[/?#]/.test(userOf(address))

const decoded = (text: string): string => {
  try {
    return decodeURIComponent(text)
  } catch {
    return text
  }
}

/** Removes the passwords of an address from a text of the driver or the server. */
export const withoutPassword = (text: string, address: string): string => {
  const inQuery = Array.from(address.matchAll(/[?&]\w*password=([^&]*)/g), ([, password]) => password!)
  return [/:(.*)/s.exec(userOf(address))?.[1] ?? "", ...inQuery]
    .flatMap((password) => password === "" ? [] : [password, decoded(password)])
    .reduce((rest, password) => rest.replaceAll(password, "…"), text)
}
