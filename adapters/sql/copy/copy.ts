/**
 * Copies a store from a SQLite file to PostgreSQL, in two passes over each table in the order of its primary key.
 *
 * The first pass skips the batches that an earlier, interrupted copy has already written, deletes the target's rows
 * after them, and appends the rest. The second pass reads both tables again and compares every value. Only then can
 * nodes use the target.
 */
import { Effect, type Scope } from "effect"
import { SnapshotStoreError } from "../../../src/SwormError.ts"
import type { Database } from "../database.ts"
import { tablesOf } from "../tables.ts"
import { areSame, type CopiedRow, type StoreTable } from "./rows.ts"
import { type CopySource, openSource } from "./source.ts"
import { CopyTarget, OTHER_TARGET_ADVICE } from "./target.ts"

export interface CopyProgress {
  readonly step: "copying" | "verifying"
  readonly table: string
  readonly rows: number
  readonly total: number
}

export interface CopyOptions {
  readonly file: string
  /** Prefix of the tables in the file. */
  readonly fromPrefix: string
  readonly database: Database
  /** Prefix of the tables in the database. */
  readonly prefix: string
  /** The schema of the tables in the database. Default: that of the `search_path`. */
  readonly schema?: string | undefined
  /** Runs after each batch. */
  readonly onProgress: (progress: CopyProgress) => Effect.Effect<void>
}

export interface CopyResult {
  readonly names: number
  readonly endedNames: number
  /**
   * The number of stored states, and of the parts of their stored responses to idempotent calls. The number includes the
   * empty state that a deleted process leaves until Sworm's periodic cleanup removes it.
   */
  readonly snapshots: number
  /** Whether the database already had the complete copy before this call. */
  readonly wasComplete: boolean
}

/** A table of the SQLite source, the matching table of the PostgreSQL target, and the number of rows in the source. */
interface TablePair {
  readonly from: StoreTable
  readonly to: StoreTable
  readonly total: number
}

type BatchHandler = (
  rows: ReadonlyArray<CopiedRow>,
  after: CopiedRow | undefined
) => Effect.Effect<void, SnapshotStoreError>

const failWith = (detail: string): Effect.Effect<never, SnapshotStoreError> =>
  Effect.fail(new SnapshotStoreError({ detail }))

export const copyStore = (options: CopyOptions): Effect.Effect<CopyResult, SnapshotStoreError> =>
  Effect.scoped(Effect.gen(function* (): Effect.fn.Return<CopyResult, SnapshotStoreError, Scope.Scope> {
    const { database, file, fromPrefix, prefix, schema } = options
    if (![fromPrefix, prefix].every((candidate) => /^[a-z_][a-z0-9_]{0,29}$/.test(candidate))) {
      return yield* failWith("a prefix can't begin the names of tables: use up to 30 of a-z, 0-9 and _")
    }
    if (schema !== undefined && !/^[a-z_][a-z0-9_]{0,62}$/.test(schema)) {
      return yield* failWith("the schema can't be used: use up to 63 of a-z, 0-9 and _")
    }
    const source = yield* openSource(file, fromPrefix)
    const target = yield* CopyTarget.open(database, tablesOf(prefix, schema), source.about)
    const pairs = yield* Effect.forEach(
      source.tables,
      (from, at) => Effect.map(from.count(), (total): TablePair => ({ from, to: target.tables[at]!, total }))
    )
    if (!target.isComplete) {
      yield* target.begin(source.about)
      for (const pair of pairs) yield* forEachBatch(options, source, pair, "copying", batchWriter(target, pair))
    }
    for (const pair of pairs) yield* forEachBatch(options, source, pair, "verifying", batchVerifier(target, pair))
    const [names, , snapshots] = pairs
    const endedNames = yield* names!.from.count("ended IS NOT NULL")
    const result = {
      names: names!.total - endedNames,
      endedNames,
      // Rows with an empty `sworm` column are not counted, since they are not snapshots. One example is the row that
      // identifies the cluster that uses the store.
      snapshots: yield* snapshots!.from.count("data IS NOT NULL AND length(sworm) > 0"),
      wasComplete: target.isComplete
    }
    if (!target.isComplete) yield* target.analyze
    yield* source.failIfChanged
    if (!target.isComplete) yield* target.finish
    return result
  }))

/** Runs `use` for each batch of the source, including the final empty batch. */
const forEachBatch = Effect.fnUntraced(function* (
  { file, onProgress }: CopyOptions,
  source: CopySource,
  { from, to, total }: TablePair,
  step: CopyProgress["step"],
  use: BatchHandler
) {
  let rows = 0
  let after: CopiedRow | undefined
  do {
    const batch = yield* from.batch(after)
    yield* source.failIfChanged
    yield* use(batch, after)
    rows += batch.length
    if (batch.length > 0) yield* onProgress({ step, table: to.name, rows, total })
    after = batch.at(-1)
  } while (after !== undefined)
  if (rows === total) return
  return yield* failWith(`${from.name} has ${total} rows, and its index ${rows}: ${file} is damaged, copy a backup`)
})

const batchWriter = (target: CopyTarget, { to }: TablePair): BatchHandler => {
  let isAppending = false
  return Effect.fnUntraced(function* (rows, after) {
    if (!isAppending) {
      if (areSame(rows, yield* to.batch(after))) return
      yield* target.deleteFollowingRows(to, after)
      isAppending = true
    }
    if (rows.length > 0) yield* target.append(to, rows)
  })
}

const batchVerifier = ({ isComplete }: CopyTarget, { to }: TablePair): BatchHandler => (rows, after) =>
  Effect.flatMap(to.batch(after), (copied) => {
    if (areSame(rows, copied)) return Effect.void
    return failWith(
      isComplete
        ? `the database has this store already, but ${to.name} differs: nodes have used one of the two since. Nothing ` +
          `was changed. Keep the database as it is, or ${OTHER_TARGET_ADVICE}`
        : `${to.name} differs from what was written: stop all programs that use the database's tables, and copy again`
    )
  })
