/** The `SnapshotStore` service over a directory, with errors that say what to do. */
import { Clock, Effect } from "effect"
import type { SnapshotStore } from "../../src/SnapshotStore.ts"
import { SnapshotStoreError } from "../../src/SwormError.ts"
import { DamagedFile, type Files, isMissing, SnapshotDirectory } from "./SnapshotDirectory.ts"

export const makeFileSystem = (directory: string, files: Files): Effect.Effect<SnapshotStore, SnapshotStoreError> =>
  Effect.gen(function* () {
    const snapshots = new SnapshotDirectory(directory, files)
    const tryOperation = <A>(operation: string, work: () => Promise<A>): Effect.Effect<A, SnapshotStoreError> =>
      Effect.tryPromise({
        try: work,
        catch: (error) =>
          new SnapshotStoreError(
            error instanceof DamagedFile
              ? { detail: error.message, isDamaged: true }
              : { detail: `cannot ${operation} in ${directory}: ${explain(error)}` }
          )
      })
    const now = yield* Clock.currentTimeMillis
    yield* tryOperation("keep snapshots", () => snapshots.open(now))
    return {
      put: (sworm, name, snapshot) => tryOperation(`write "${name}"`, () => snapshots.put(sworm, name, snapshot)),
      get: (sworm, name) => tryOperation(`read "${name}"`, () => snapshots.get(sworm, name)),
      remove: (sworm, name) => tryOperation(`remove "${name}"`, () => snapshots.remove(sworm, name))
    }
  })

const adviceByErrorCode: Readonly<Record<string, string>> = {
  ENOSPC: "the disk is full, make room on it",
  EDQUOT: "the quota is used up, make room or raise it",
  EACCES: "this program may not write there, give its user the rights",
  EPERM: "this program may not write there, give its user the rights",
  EROFS: "the file system is read-only"
}

const explain = (error: unknown): string => {
  const text = error instanceof Error ? error.message : String(error)
  const { code } = error as { readonly code?: unknown }
  if (isMissing(error)) return `${text}: was the directory removed?`
  const suggestion = typeof code === "string" ? adviceByErrorCode[code] : undefined
  return suggestion === undefined ? text : `${suggestion} (${text})`
}
