/** Opens a SQLite file with the runtime's built-in SQLite module. */
import { Effect, type Scope } from "effect"
import { randomUUID } from "node:crypto"
import { existsSync, writeFileSync } from "node:fs"
import { link, mkdir, realpath, rm, writeFile } from "node:fs/promises"
import { dirname, join } from "node:path"
import { Worker } from "node:worker_threads"
import type { SnapshotStoreError } from "../../src/SwormError.ts"
import { checkRuntime } from "../../src/util/runtime.ts"
import type { Database, SqlRows } from "./database.ts"
import { type Failure, storeError } from "./errors.ts"
import { type PackedStatements, packStatements, program } from "./sqliteThread.ts"

const RESPONSE_MS_MAX = 15_000

/**
 * The permissions of a new store file. Only the owner may read the file, since it contains process states. SQLite gives
 * its `-wal` and `-shm` files the same permissions.
 */
export const FILE_MODE = 0o600
const DIRECTORY_MODE = 0o700

const setup: ReadonlyArray<string> = [
  // The worker thread implements its own waiting for locks.
  "PRAGMA busy_timeout = 0",
  "PRAGMA journal_mode = WAL",
  // On macOS, a flush reaches the physical disk only with this setting.
  "PRAGMA fullfsync = ON",
  // Without this setting, the state of a deleted process would remain in free pages.
  "PRAGMA secure_delete = ON",
  // The write-ahead log grows while a backup reads, and shrinks to this many bytes afterwards.
  "PRAGMA journal_size_limit = 67108864"
]

type ThreadRequest =
  | { readonly open: { readonly file: string; readonly setup: ReadonlyArray<string> } }
  | { readonly read: PackedStatements }
  | { readonly write: PackedStatements & { readonly isFlushed: boolean } }
  | { readonly lockForNode: { readonly lockFile: string; readonly isStandalone: boolean } }
  | { readonly close: true }

type ThreadResponse =
  | { readonly id: number; readonly value: unknown }
  | { readonly id: number; readonly error: Failure }

export const LOCK_FILE_SUFFIX = "-lock"

export interface SqliteDatabase extends Database {
  /**
   * Shows other programs that a node uses this file, until the file closes. Returns `false`, and takes no lock, if
   * another node uses the file and one of the two is standalone.
   *
   * Each node locks an empty database beside the store, the _lock file_. The operating system releases that lock however
   * the program ends, so the result depends on neither process ids nor clocks. Readers of the store, such as a backup,
   * don't open the lock file. The lock file is never deleted, because a starting node may have just opened it.
   */
  readonly lockForNode: (isStandalone: boolean) => Effect.Effect<boolean, SnapshotStoreError>
}

/** Opens the file, and creates it if it is missing. The file closes with the scope, after all pending requests. */
export const openSqlite = (path: string): Effect.Effect<SqliteDatabase, SnapshotStoreError, Scope.Scope> =>
  Effect.gen(function* () {
    yield* tryOnFile(path, createIfMissing)
    if (yield* tryOnFile(path, isMountPoint)) return yield* storeError(path, { message: MOUNTED_FILE })
    return yield* openExisting(path, setup, RESPONSE_MS_MAX)
  })

const MOUNTED_FILE =
  "this file is mounted on its own. SQLite keeps the latest commits beside it, in a file that ends " +
  "with -wal, and that file would be lost with the container. Mount the folder instead. If this container has such a " +
  "file, copy it to that folder first"

const tryOnFile = <A>(path: string, work: (path: string) => Promise<A>): Effect.Effect<A, SnapshotStoreError> =>
  Effect.tryPromise({ try: () => work(path), catch: (error) => storeError(path, { message: String(error) }) })

/** Opens an existing file, and runs the `setup` statements. Each request times out after `limitMs`. */
export const openExisting = (
  path: string,
  setup: ReadonlyArray<string>,
  limitMs: number
): Effect.Effect<SqliteDatabase, SnapshotStoreError, Scope.Scope> =>
  Effect.gen(function* () {
    // A program can open a store without a node, and an old Deno would truncate the integers that it reads.
    yield* Effect.orDie(checkRuntime)
    // SQLite gives some relative names a special meaning, such as ":memory:", and on Deno it follows no symbolic link.
    const file = yield* tryOnFile(path, (path) => realpath(path))
    const toStoreError = (failure: Failure): SnapshotStoreError => storeError(file, failure)
    const thread = yield* Effect.acquireRelease(
      // Node's permission model can forbid threads.
      Effect.try({ try: () => new SqliteThread(limitMs), catch: (error) => toStoreError({ message: String(error) }) }),
      (thread) => Effect.ignore(Effect.andThen(thread.request({ close: true }), thread.end))
    )
    const request = (threadRequest: ThreadRequest) => Effect.mapError(thread.request(threadRequest), toStoreError)
    yield* request({ open: { file, setup } })
    return {
      dialect: "sqlite",
      canRepeat: true,
      read: (statement) => request({ read: packStatements([statement]) }) as Effect.Effect<SqlRows, SnapshotStoreError>,
      write: (statements, isVolatile = false) =>
        request({ write: { ...packStatements(statements), isFlushed: !isVolatile } }) as Effect.Effect<
          ReadonlyArray<SqlRows>,
          SnapshotStoreError
        >,
      lockForNode: Effect.fnUntraced(function* (isStandalone: boolean) {
        const lockFile = file + LOCK_FILE_SUFFIX
        yield* tryOnFile(lockFile, createIfMissing)
        const response = thread.request({ lockForNode: { lockFile, isStandalone } })
        return (yield* Effect.mapError(response, (failure) => storeError(lockFile, failure))) === true
      })
    }
  })

const NEW_FILE = { flag: "wx", mode: FILE_MODE } as const

const temporaryNameBeside = (file: string): string => join(dirname(file), `.sworm-${randomUUID()}`)

/**
 * Whether a file is on another mount than its folder, which no hard link can cross. Device numbers don't tell: they are
 * equal for a bind mount within one file system, and differ for the ordinary files of an overlay.
 */
const isMountPoint = async (path: string): Promise<boolean> => {
  const file = await realpath(path)
  const tempFile = temporaryNameBeside(file)
  return await link(file, tempFile).then(() => rm(tempFile).then(() => false), ({ code }) => code === "EXDEV")
}

/**
 * Creates a missing store as an empty file, so that it gets `FILE_MODE` instead of SQLite's default mode.
 *
 * This function must never open an existing store. Closing any descriptor of a file drops all POSIX locks that this
 * program holds on the file, including SQLite's, and the next program to close the store would delete its log. The new
 * file is therefore closed before it gets its final name, under which another thread may open it immediately.
 */
const createIfMissing = async (file: string): Promise<void> => {
  if (existsSync(file)) return
  await mkdir(dirname(file), { recursive: true, mode: DIRECTORY_MODE })
  const tempFile = temporaryNameBeside(file)
  await writeFile(tempFile, "", NEW_FILE)
  try {
    // Some file systems have no hard links.
    await link(tempFile, file).catch(() => writeFileSync(file, "", NEW_FILE))
  } catch (error) {
    if ((error as { readonly code?: string }).code !== "EEXIST") throw error
  } finally {
    await rm(tempFile)
  }
}

/** The worker thread and its pending requests. An idle thread doesn't keep the program running. */
class SqliteThread {
  readonly #worker = new Worker(program, { eval: true })
  readonly #pendingRequests = new Map<number, (response: Effect.Effect<unknown, Failure>) => void>()
  readonly #limitMs: number
  #lastId = 0
  #exitFailure: Failure | undefined

  constructor(limitMs: number) {
    this.#limitMs = limitMs
    this.#worker.unref()
    this.#worker.on("message", (response: ThreadResponse) => {
      this.#pendingRequests.get(response.id)?.(
        "error" in response ? Effect.fail(response.error) : Effect.succeed(response.value)
      )
    })
    this.#worker.on("error", (error) => this.#failAllRequests(String(error)))
    this.#worker.on("exit", () => this.#failAllRequests("it was ended"))
  }

  #failAllRequests(reason: string): void {
    this.#exitFailure ??= { message: `the thread that writes it has ended, restart this program: ${reason}` }
    for (const respond of this.#pendingRequests.values()) respond(Effect.fail(this.#exitFailure))
  }

  /**
   * Sends a request to the worker thread, and waits for the response. The thread executes the request even if the
   * caller is interrupted.
   */
  request(request: ThreadRequest): Effect.Effect<unknown, Failure> {
    return Effect.callback<unknown, Failure>((resume) => {
      if (this.#exitFailure !== undefined) return resume(Effect.fail(this.#exitFailure))
      const id = ++this.#lastId
      this.#worker.postMessage({ id, ...request })
      const cleanUp = (): void => {
        clearTimeout(timer)
        this.#pendingRequests.delete(id)
      }
      const respond = (response: Effect.Effect<unknown, Failure>): void => {
        cleanUp()
        resume(response)
      }
      // The timer also keeps the program running while the request is pending.
      const timer = setTimeout(
        () => respond(Effect.fail({ message: `the disk has not responded for ${this.#limitMs / 1000} seconds` })),
        this.#limitMs
      )
      this.#pendingRequests.set(id, respond)
      return Effect.sync(cleanUp)
    })
  }

  get end(): Effect.Effect<void> {
    return Effect.asVoid(Effect.promise(() => this.#worker.terminate()))
  }
}
