/** A SQLite file, by the module that the runtime brings. */
import { Effect, type Scope } from "effect"
import { randomUUID } from "node:crypto"
import { existsSync, writeFileSync } from "node:fs"
import { link, mkdir, rm, writeFile } from "node:fs/promises"
import { dirname, join, resolve } from "node:path"
import { Worker } from "node:worker_threads"
import { SnapshotStoreError } from "../../src/SwormError.ts"
import type { Database, SqlRows } from "./database.ts"
import { type Failure, storeError } from "./errors.ts"
import { type PackedStatements, packStatements, program } from "./thread.ts"

const RESPONSE_MS_MAX = 15_000

/** Only the owner may read the file, since it contains process states. SQLite gives the files beside it the same mode. */
export const FILE_MODE = 0o600
const DIRECTORY_MODE = 0o700

const setup: ReadonlyArray<string> = [
  // the thread waits for locks itself
  "PRAGMA busy_timeout = 0",
  "PRAGMA journal_mode = WAL",
  // on a Mac flushes go down to the disk itself only with this
  "PRAGMA fullfsync = ON",
  // otherwise the state of a name that has ended stays in free pages
  "PRAGMA secure_delete = ON",
  // the log grows while a backup reads, and shrinks to this many bytes afterwards
  "PRAGMA journal_size_limit = 67108864"
]

const NO_MODULE = "this runtime has no SQLite of its own. Use Node 22.13 or later, Deno 2.2 or later, or Bun; " +
  'or use "Sql.layer" with a SqlClient'

type ThreadRequest =
  | { readonly open: { readonly file: string; readonly setup: ReadonlyArray<string> } }
  | { readonly read: PackedStatements }
  | { readonly write: PackedStatements & { readonly isFlushed: boolean } }
  | { readonly close: true }

type ThreadResponse =
  | { readonly id: number; readonly value: unknown }
  | { readonly id: number; readonly error: Failure }

/** Opens the file, and creates it if it is missing. It is closed with the scope, after all that was requested. */
export const openSqlite = (path: string): Effect.Effect<Database, SnapshotStoreError, Scope.Scope> => {
  const created = Effect.tryPromise({
    try: () => create(path),
    catch: (error) => storeError(path, { message: String(error) })
  })
  return Effect.andThen(created, openExisting(path, setup, RESPONSE_MS_MAX))
}

/** Opens a file as it is. Each request may take `limitMs`. */
export const openExisting = (
  path: string,
  setup: ReadonlyArray<string>,
  limitMs: number
): Effect.Effect<Database, SnapshotStoreError, Scope.Scope> =>
  Effect.gen(function* () {
    // absolute, since SQLite gives some names another meaning, like ":memory:"
    const file = resolve(path)
    const failing = (failure: Failure): SnapshotStoreError =>
      failure.code === "NoModule"
        ? new SnapshotStoreError({ detail: `${NO_MODULE} (${failure.message})` })
        : storeError(file, failure)
    const thread = yield* Effect.acquireRelease(
      // Node's permission model can forbid threads
      Effect.try({ try: () => new SqliteThread(limitMs), catch: (error) => failing({ message: String(error) }) }),
      (thread) => Effect.ignore(Effect.andThen(thread.request({ close: true }), thread.end))
    )
    const request = (one: ThreadRequest) => Effect.mapError(thread.request(one), failing)
    yield* request({ open: { file, setup } })
    return {
      dialect: "sqlite",
      canRepeat: true,
      read: (statement) => request({ read: packStatements([statement]) }) as Effect.Effect<SqlRows, SnapshotStoreError>,
      write: (statements, isForPrograms = false) =>
        request({ write: { ...packStatements(statements), isFlushed: !isForPrograms } }) as Effect.Effect<
          ReadonlyArray<SqlRows>,
          SnapshotStoreError
        >
    }
  })

const NEW_FILE = { flag: "wx", mode: FILE_MODE } as const

/**
 * Creates a missing store as an empty file, so that it has our mode and not SQLite's. A store is never opened here: closing
 * any descriptor of a file drops all POSIX locks that this program holds on it, SQLite's included, and the next program to
 * close the store would delete its log. So the file is closed before it gets its name, under
 * which another thread may open it at once.
 */
const create = async (file: string): Promise<void> => {
  if (existsSync(file)) return
  await mkdir(dirname(file), { recursive: true, mode: DIRECTORY_MODE })
  const empty = join(dirname(file), `.sworm-${randomUUID()}`)
  await writeFile(empty, "", NEW_FILE)
  try {
    // some file systems have no hard links
    await link(empty, file).catch(() => writeFileSync(file, "", NEW_FILE))
  } catch (error) {
    if ((error as { readonly code?: string }).code !== "EEXIST") throw error
  } finally {
    await rm(empty)
  }
}

/** The thread, and the requests that it has not responded to. It doesn't keep the program running. */
class SqliteThread {
  readonly #worker = new Worker(program, { eval: true })
  readonly #waiting = new Map<number, (response: Effect.Effect<unknown, Failure>) => void>()
  readonly #limitMs: number
  #lastId = 0
  #ended: Failure | undefined

  constructor(limitMs: number) {
    this.#limitMs = limitMs
    this.#worker.unref()
    this.#worker.on("message", (response: ThreadResponse) => {
      this.#waiting.get(response.id)?.(
        "error" in response ? Effect.fail(response.error) : Effect.succeed(response.value)
      )
    })
    this.#worker.on("error", (error) => this.#end(String(error)))
    this.#worker.on("exit", () => this.#end("it was ended"))
  }

  #end(why: string): void {
    this.#ended ??= { message: `the thread that writes it has ended, restart this program: ${why}` }
    for (const respond of this.#waiting.values()) respond(Effect.fail(this.#ended))
  }

  /** A request that is interrupted is executed nevertheless. */
  request(request: ThreadRequest): Effect.Effect<unknown, Failure> {
    return Effect.callback<unknown, Failure>((resume) => {
      if (this.#ended !== undefined) return resume(Effect.fail(this.#ended))
      const id = ++this.#lastId
      this.#worker.postMessage({ id, ...request })
      const forget = (): void => {
        clearTimeout(timer)
        this.#waiting.delete(id)
      }
      const respond = (response: Effect.Effect<unknown, Failure>): void => {
        forget()
        resume(response)
      }
      // the timer keeps the program running, too
      const timer = setTimeout(
        () => respond(Effect.fail({ message: `the disk has not responded for ${this.#limitMs / 1000} seconds` })),
        this.#limitMs
      )
      this.#waiting.set(id, respond)
      return Effect.sync(forget)
    })
  }

  get end(): Effect.Effect<void> {
    return Effect.asVoid(Effect.promise(() => this.#worker.terminate()))
  }
}
