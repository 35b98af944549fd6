/** Reads, lists and removes the files of a snapshot folder. They are spread over 256 subdirectories. */
import { Effect, Stream } from "effect"
import { open, readdir, readFile, unlink } from "node:fs/promises"
import { dirname, join } from "node:path"
import process from "node:process"
import { textOf } from "../../src/protocol/wire/failureText.ts"
import { SnapshotStoreError } from "../../src/SwormError.ts"
import { warn } from "../../src/util/log.ts"
import type { OldSnapshotStore } from "../sql/import/options.ts"
import { decodeFile, keyOf, ownerOf } from "./format.ts"

const SUFFIX = ".snapshot"

const MISSING_CODES: ReadonlyArray<unknown> = ["ENOENT"]
/** The error codes of file systems that can't open a directory. PostgreSQL's `fsync_fname_ext` ignores them too. */
const CANNOT_OPEN_CODES: ReadonlyArray<unknown> = ["EACCES", "EISDIR"]
/** The error codes of file systems that can't flush a directory. */
const CANNOT_FLUSH_CODES: ReadonlyArray<unknown> = ["EBADF", "EINVAL", "ENOSYS", "ENOTSUP", "EOPNOTSUPP"]

const ignoreCodes = (codes: ReadonlyArray<unknown>) => (error: unknown): undefined => {
  if (!codes.includes((error as { readonly code?: unknown } | undefined)?.code)) throw error
}

/** Flushes a directory, so that a removed file doesn't return after a crash. Windows can't flush directories. */
const flush = async (directory: string): Promise<void> => {
  if (process.platform === "win32") return
  const handle = await open(directory, "r").catch(ignoreCodes(CANNOT_OPEN_CODES))
  try {
    await handle?.sync().catch(ignoreCodes(CANNOT_FLUSH_CODES))
  } finally {
    await handle?.close()
  }
}

const removeFile = (path: string): Promise<void> =>
  unlink(path).then(() => flush(dirname(path)), ignoreCodes(MISSING_CODES))

const attempt = <A>(work: () => Promise<A>, advice: string): Effect.Effect<A, SnapshotStoreError> =>
  Effect.tryPromise({ try: work, catch: (error) => new SnapshotStoreError({ detail: `${textOf(error)}. ${advice}` }) })

const NEEDS_ACCESS = "To import a snapshot folder, this program must be able to read and delete its files"
const NEEDS_FOLDER =
  "Correct the folder of Snapshots.fromDirectory, or remove the option importFrom if the import is complete"

const read = (path: string): Effect.Effect<Uint8Array | undefined, SnapshotStoreError> =>
  attempt(() => readFile(path).catch(ignoreCodes(MISSING_CODES)), NEEDS_ACCESS)

const pathsIn = (directory: string, pattern: RegExp, advice: string): Stream.Stream<string, SnapshotStoreError> =>
  Stream.fromIterableEffect(attempt(() => readdir(directory), advice)).pipe(
    Stream.filter((entry) => pattern.test(entry)),
    Stream.map((entry) => join(directory, entry))
  )

const describeDamage = (path: string): string =>
  `${path} is damaged. If you have a backup of it, put that in its place. Otherwise delete the file, and its data is lost`

/** Returns the key of a file. A file that another node has just imported has none. */
const keysOfFile = (path: string): Effect.Effect<ReadonlyArray<readonly [string, string]>, SnapshotStoreError> =>
  Effect.flatMap(read(path), (file) => {
    const owner = file && ownerOf(file)
    if (owner !== undefined && path.endsWith(keyOf(...owner) + SUFFIX)) return Effect.succeed([owner])
    return Effect.as(file === undefined ? Effect.void : warn(describeDamage(path)), [])
  })

export const readDirectory = (root: string): OldSnapshotStore => {
  const pathOf = (sworm: string, name: string): string => {
    const key = keyOf(sworm, name)
    return join(root, key.slice(0, 2), key + SUFFIX)
  }
  return {
    // A damaged file must not count as missing, or its process would start from its args, without its state.
    get: (sworm, name) =>
      Effect.flatMap(read(pathOf(sworm, name)), (file) => {
        const snapshot = file && decodeFile(sworm, name, file)
        return file !== undefined && snapshot === undefined
          ? Effect.fail(new SnapshotStoreError({ detail: describeDamage(pathOf(sworm, name)), isDamaged: true }))
          : Effect.succeed(snapshot)
      }),
    remove: (sworm, name) => attempt(() => removeFile(pathOf(sworm, name)), NEEDS_ACCESS),
    keys: pathsIn(root, /^[0-9a-f]{2}$/, NEEDS_FOLDER).pipe(
      Stream.flatMap((directory) => pathsIn(directory, /\.snapshot$/, NEEDS_ACCESS)),
      Stream.mapEffect(keysOfFile, { concurrency: 8 }),
      Stream.flattenIterable
    )
  }
}
