/** The database of a bank, and the ways in which it fails. */
import { Effect, type Scope } from "effect"
import { mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { startServer } from "../../adapters/postgres/servers.ts"
import { lockSqlite } from "../sqliteLock.ts"
import type { Setup } from "./commands.ts"

export interface Database {
  /** A file or a URL. */
  readonly address: string
  /** Each fault lasts until its scope closes. */
  readonly faults: Readonly<Record<string, Effect.Effect<void, never, Scope.Scope>>>
  /** Kills the server and starts it at once, if there is one. */
  readonly restart?: Effect.Effect<void>
}

const sqlite: Effect.Effect<Database, never, Scope.Scope> = Effect.gen(function* () {
  const folder = yield* Effect.acquireRelease(
    Effect.sync(() => mkdtempSync(join(tmpdir(), "sworm-bank-"))),
    (folder) => Effect.sync(() => rmSync(folder, { recursive: true, force: true }))
  )
  const address = join(folder, "bank.db")
  return { address, faults: { databaseLocked: lockSqlite(address) } }
})

const postgres: Effect.Effect<Database, never, Scope.Scope> = Effect.map(Effect.orDie(startServer()), (server) => {
  const start = Effect.orDie(server.start)
  return {
    address: server.url,
    faults: {
      databaseDown: Effect.acquireRelease(server.kill, () => start),
      databaseFrozen: Effect.acquireRelease(server.pause, () => server.resume)
    },
    restart: Effect.andThen(server.kill, start)
  }
})

export const startDatabase = (setup: Setup): Effect.Effect<Database, never, Scope.Scope> =>
  setup === "sqlite" ? sqlite : postgres
