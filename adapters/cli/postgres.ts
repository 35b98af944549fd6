/**
 * The command's connection to PostgreSQL. It uses the backend's client, so the command and the backend interpret an
 * address in the same way.
 */
import { Effect, type Scope } from "effect"
import { Buffer } from "node:buffer"
import { SnapshotStoreError } from "../../src/SwormError.ts"
import { connectToServer } from "../postgres/connections.ts"
import type { Database, Statement } from "../sql/database.ts"
import { settingsOf } from "../sql/postgresSessions.ts"

/** The timeout of a statement, which allows for a batch of several megabytes over a slow link. */
const STATEMENT_MS_MAX = 5 * 60_000

const SETTINGS = settingsOf({ lockMs: 60_000, statementMs: STATEMENT_MS_MAX, idleMs: STATEMENT_MS_MAX })

const toStoreError = ({ message }: Error): SnapshotStoreError => new SnapshotStoreError({ detail: message })

/** Opens a session for use by a single fiber. The first statement establishes the connection, which may lead to a standby. */
export const openDatabaseSession = (address: string): Effect.Effect<Database, SnapshotStoreError, Scope.Scope> =>
  Effect.mapBoth(connectToServer({ url: address }, "standby"), {
    onFailure: toStoreError,
    onSuccess: ({ changes }): Database => {
      const run = ({ params, sql }: Statement, isRepeatable = false) => {
        let parameterCount = 0
        return changes.run({
          operation: "copy the store",
          sql: sql.replaceAll("?", () => `$${++parameterCount}`),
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
      const runSql = (sql: string) => run({ sql, params: [] })
      // `BEGIN` is retried on a new session, because the server may have closed the idle session. Later statements of
      // the transaction are not retried, since a new session would lack the earlier statements.
      const begin = run({ sql: "BEGIN ISOLATION LEVEL READ COMMITTED", params: [] }, true)
      return {
        dialect: "pg",
        read: (statement) => Effect.mapError(run(statement, true), toStoreError),
        write: (statements) =>
          begin.pipe(
            Effect.andThen(run(SETTINGS)),
            Effect.andThen(Effect.forEach(statements, (statement) => run(statement))),
            Effect.tap(() => runSql("COMMIT")),
            Effect.tapError(() => Effect.ignore(runSql("ROLLBACK"))),
            Effect.mapError(toStoreError)
          )
      }
    }
  })

export const isAddress = (text: string | undefined): text is string => /^postgres(ql)?:\/\//i.test(text ?? "")

/** Returns the credentials of an address: the part between the scheme and the last `@` before the query. */
const credentialsOf = (address: string): string => /^[^:]*:\/\/(.*)@/s.exec(address.replace(/\?\w+=.*/s, ""))?.[1] ?? ""

/** Whether part of the password would be parsed as the host or the database, both of which appear in error messages. */
export const isAmbiguous = (address: string): boolean => /[/?#]/.test(credentialsOf(address))

const percentDecode = (text: string): string => {
  try {
    return decodeURIComponent(text)
  } catch {
    return text
  }
}

/** Removes the passwords of an address from a message of the driver or the server. */
export const withoutPassword = (text: string, address: string): string => {
  const queryPasswords = Array.from(address.matchAll(/[?&]\w*password=([^&]*)/g), ([, password]) => password!)
  return [/:(.*)/s.exec(credentialsOf(address))?.[1] ?? "", ...queryPasswords]
    .flatMap((password) => password === "" ? [] : [password, percentDecode(password)])
    .reduce((rest, password) => rest.replaceAll(password, "…"), text)
}
