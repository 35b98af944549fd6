/**
 * Detects a standalone node that shares its SQLite file with another node, so that both would run every process. A
 * second standalone node in one program, as after a hot reload, is rejected. A second program only gets a warning,
 * because scripts and development servers work as long as they use different processes.
 */
import { Effect, Layer, type Scope } from "effect"
import { realpathSync, statSync } from "node:fs"
import type { SnapshotStore } from "../../src/SnapshotStore.ts"
import { InvalidInput, type SnapshotStoreError } from "../../src/SwormError.ts"
import { info, warn } from "../../src/util/log.ts"
import type { ImportOptions } from "../sql/import/options.ts"
import { shownFile } from "../sql/location.ts"
import { openSqlite } from "../sql/sqlite.ts"
import { DEFAULT_PREFIX, makeStores } from "../sql/stores.ts"

const FILES_IN_USE = Symbol.for("sworm/setup/filesInUse")

/**
 * Returns the SQLite files on which this program runs a standalone node. The set is stored on `globalThis`, since a hot
 * reload may evaluate this module again.
 */
const filesInUse = (): Set<string> => (globalThis as { [FILES_IN_USE]?: Set<string> })[FILES_IN_USE] ??= new Set()

/**
 * Identifies a file. The identity is the same through symbolic links, and changes if the file is deleted and created
 * again.
 */
const identityOf = (file: string): string => `${statSync(file).ino} ${realpathSync(file)}`

const inUseError = (file: string): InvalidInput =>
  new InvalidInput({
    what: "option database of Setup",
    detail: `this program already runs a node on "${shownFile(file)}", and both would run the same names. ` +
      "Use that node, or wait for its close() before you start the next. " +
      'After a hot reload, see "Reload in a development server" in docs/frameworks.md'
  })

/** Reserves a file within this program until the scope closes. The store must already have opened the file. */
const reserveInProgram = (file: string): Effect.Effect<void, InvalidInput, Scope.Scope> =>
  Effect.asVoid(Effect.acquireRelease(
    Effect.suspend(() => {
      const identity = identityOf(file)
      if (filesInUse().has(identity)) return Effect.fail(inUseError(file))
      filesInUse().add(identity)
      return Effect.succeed(identity)
    }),
    (identity) => Effect.sync(() => filesInUse().delete(identity))
  ))

const secondProgramWarning = (file: string): string =>
  `Another program already runs a node on "${shownFile(file)}", and the two nodes don't form a cluster. If both use ` +
  "the same process, they read stale states, and some of their writes fail. Stop the other program first, call it " +
  "over HTTP, or give both programs the options listen and peers. To only read states, use Setup.layerStore"

/** Provides the stores of a node in a SQLite file, and checks which other nodes use that file. */
export const layerSqliteOfNode = (
  file: string,
  isStandalone: boolean,
  imports: ImportOptions
): Layer.Layer<SnapshotStore, InvalidInput | SnapshotStoreError> =>
  Layer.effectContext(Effect.gen(function* () {
    const database = yield* openSqlite(file)
    const stores = yield* makeStores(database, DEFAULT_PREFIX, undefined, imports)
    if (isStandalone) yield* reserveInProgram(file)
    yield* Effect.matchEffect(database.announceNode(isStandalone), {
      onSuccess: (hasConflict) => hasConflict ? warn(secondProgramWarning(file)) : Effect.void,
      onFailure: ({ detail }) => info(`Sworm can't check whether another program uses its database: ${detail}`)
    })
    return stores
  }))
