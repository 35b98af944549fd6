/**
 * Keeps a standalone node from sharing its SQLite file with another node, since both would run every process. A second
 * standalone node in one program, as after a hot reload, is rejected at once. A second program first waits, because the
 * other one may be shutting down.
 */
import { Effect, Layer, Schedule, type Scope } from "effect"
import { realpathSync, statSync } from "node:fs"
import type { SnapshotStore } from "../../src/SnapshotStore.ts"
import { InvalidInput, type SnapshotStoreError } from "../../src/SwormError.ts"
import { info } from "../../src/util/log.ts"
import { TIMINGS } from "../../src/util/time/defaultTimings.ts"
import { millisOfOption } from "../../src/util/time/durations.ts"
import type { ImportOptions } from "../sql/import/options.ts"
import { shownFile } from "../sql/location.ts"
import { openSqlite } from "../sql/sqlite.ts"
import { DEFAULT_PREFIX, makeStores } from "../sql/stores.ts"
import type { ClusterOptions } from "./options.ts"

const RETRY_MS = 50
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

/** Reserves a file within this program until the scope closes. The file must exist. */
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

const secondProgramError = (file: string, waitedMs: number): InvalidInput =>
  new InvalidInput({
    what: "option database of Setup",
    detail: `another program runs a node on "${shownFile(file)}", and has not stopped within ${waitedMs} ms. The two ` +
      "nodes would form no cluster, and would run the same names. Stop the other program, call it over HTTP, or give " +
      "both programs the options listen and peers. To only read states, use Setup.layerStore"
  })

/** Locks the file for this node, and waits up to `waitMs` for a program that has locked it. */
const awaitLock = Effect.fnUntraced(
  function* (tryLock: Effect.Effect<boolean, SnapshotStoreError>, file: string, waitMs: number) {
    if (yield* tryLock) return
    yield* info(
      `Another program runs a node on "${shownFile(file)}". This node waits up to ${waitMs} ms for it to stop`
    )
    const schedule = Schedule.upTo(Schedule.jittered(Schedule.spaced(RETRY_MS)), { duration: waitMs })
    const attempt = Effect.filterOrFail(tryLock, (isLocked) => isLocked, () => secondProgramError(file, waitMs))
    yield* Effect.retry(attempt, { schedule, while: ({ _tag }) => _tag === "InvalidInput" })
  }
)

/** Provides the stores of a node in a SQLite file, unless another node uses that file outside a common cluster. */
export const layerSqliteOfNode = (
  file: string,
  isStandalone: boolean,
  options: ImportOptions & Pick<ClusterOptions, "shutdownTimeout">
): Layer.Layer<SnapshotStore, InvalidInput | SnapshotStoreError> =>
  Layer.effectContext(Effect.gen(function* () {
    const database = yield* openSqlite(file)
    if (isStandalone) yield* reserveInProgram(file)
    const waitMs = millisOfOption("shutdownTimeout", options.shutdownTimeout ?? TIMINGS.shutdownTimeout)
    yield* awaitLock(database.lockForNode(isStandalone), file, waitMs)
    return yield* makeStores(database, DEFAULT_PREFIX, undefined, options)
  }))
