/** Creates backups of a store's SQLite file while nodes are using it. */
import { Effect, type Scope } from "effect"
import { access, open, realpath, rename, rm } from "node:fs/promises"
import { dirname, resolve } from "node:path"
import process from "node:process"
import { SnapshotStoreError } from "../../src/SwormError.ts"
import * as Known from "../../src/util/options/knownOptions.ts"
import { checkedOptions } from "../../src/util/options/checks.ts"
import { FILE_MODE, LOCK_FILE_SUFFIX, openExisting } from "./sqlite.ts"

/**
 * How long each statement of a backup may take. The limit is high, because a store with millions of names takes
 * minutes.
 */
const STEP_MS_MAX = 6 * 60 * 60 * 1000

/** The options of `Sql.backup`. */
export interface BackupOptions {
  /** The path of the SQLite file to back up, as passed to `layerSqlite`. */
  readonly file: string
  /** The path of the backup. The file must not exist yet. */
  readonly copy: string
}

/** Contents of a backup. */
export interface BackupContent {
  /** The number of registered names, excluding those of deleted processes. */
  readonly names: number
  /**
   * The number of stored states, and of the parts of their stored responses to idempotent calls. The number includes the
   * empty state that a deleted process leaves until Sworm's periodic cleanup removes it.
   */
  readonly snapshots: number
}

/**
 * Creates and verifies a consistent backup of a SQLite store while nodes are using it. The backup file appears only
 * when it is complete.
 *
 * To restore a backup, stop all nodes, delete the store's file and its `-wal` and `-shm` files, and copy the backup to
 * the store's path.
 */
export const backup = (options: BackupOptions): Effect.Effect<BackupContent, SnapshotStoreError> => {
  const { copy, file } = checkedOptions("Sql.backup", Known.backup, options)
  const partialPath = `${copy}.partial`
  const errorOf = (detail: string) => new SnapshotStoreError({ detail })
  const tryWriting = <A>(work: () => Promise<A>) =>
    Effect.tryPromise({ try: work, catch: (error) => errorOf(`cannot write ${copy}: ${String(error)}`) })
  const exists = (path: string) => Effect.promise(() => access(path).then(() => true, () => false))
  const write = Effect.gen(function* () {
    const target = yield* tryWriting(() => createEmpty(partialPath))
    yield* Effect.scoped(Effect.flatMap(
      openExisting(file, [], STEP_MS_MAX),
      (store) => store.read({ sql: "VACUUM INTO ?", params: [target] })
    ))
    const content = yield* Effect.scoped(verifyAndCount(partialPath))
    yield* tryWriting(() => publish(partialPath, copy))
    return content
  })
  return Effect.gen(function* () {
    if (!(yield* exists(file))) return yield* errorOf(`there is no ${file}`)
    if (isFileOfStore(file, copy) || isFileOfStore(file, partialPath)) {
      return yield* errorOf(`the copy would overwrite a file of the store ${file}: give it another name`)
    }
    if (yield* exists(copy)) return yield* errorOf(`${copy} exists already: give the copy another name`)
    return yield* Effect.onError(write, () => Effect.promise(() => rm(partialPath, { force: true })))
  })
}

/** True if `path` is the store's file, or one of the log, journal and lock files beside it. */
const isFileOfStore = (store: string, path: string): boolean =>
  ["", "-wal", "-shm", "-journal", LOCK_FILE_SUFFIX].some((suffix) => resolve(store + suffix) === resolve(path))

/**
 * Creates the file with restricted permissions before SQLite fills it, so that other users can never read it. Returns its
 * real path, since SQLite follows no symbolic link on Deno.
 */
const createEmpty = async (path: string): Promise<string> => {
  // An earlier backup that was killed may have left this file behind.
  await rm(path, { force: true })
  await (await open(path, "wx", FILE_MODE)).close()
  return realpath(path)
}

const verifyAndCount = (path: string): Effect.Effect<BackupContent, SnapshotStoreError, Scope.Scope> =>
  Effect.gen(function* () {
    const { read } = yield* openExisting(path, [], STEP_MS_MAX)
    const [result] = yield* read({ sql: "PRAGMA integrity_check(1)", params: [] })
    const integrity = Object.values(result ?? {})[0]
    if (integrity !== "ok") {
      const detail = `the file of the store is damaged, put an earlier backup in its place: ${String(integrity)}`
      return yield* new SnapshotStoreError({ detail })
    }
    const count = (rows: string) =>
      Effect.map(read({ sql: `SELECT count(*) AS count FROM ${rows}`, params: [] }), ([row]) => Number(row?.["count"]))
    return {
      names: yield* count("sworm_names WHERE ended IS NULL"),
      snapshots: yield* count("sworm_snapshots WHERE data IS NOT NULL AND length(sworm) > 0")
    }
  })

/** Flushes the backup to disk, and then renames it to its final path. */
const publish = async (partialPath: string, copy: string): Promise<void> => {
  const file = await open(partialPath, "r+")
  await file.sync().finally(() => file.close())
  await rename(partialPath, copy)
  // Windows can't flush folders.
  if (process.platform === "win32") return
  const folder = await open(dirname(copy), "r")
  await folder.sync().catch(() => {}).finally(() => folder.close())
}
