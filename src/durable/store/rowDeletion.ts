/**
 * Replaces the row of a deleted process in the snapshot store by a small row without data, and removes the items that
 * belong to the row.
 */
import { Effect, Schedule } from "effect"
import type { WrittenName } from "../../model/rows/nameRecords.ts"
import type { RowBase } from "../../model/rows/rowCursor.ts"
import type { Core } from "../../node/core.ts"
import { sweepRow } from "./housekeeping.ts"
import { itemsOf } from "./ownedItems.ts"
import type { RowChange, RowStore } from "./rowStore.ts"
import { keepingSpentKeys, type SpentKeysChange } from "./spentKeyItems.ts"
import type { NamedProcess } from "./storedResponses.ts"
import { orMissing, type StoreRequestFailure } from "./storeRequests.ts"
import * as Rows from "../../protocol/rules/rows.ts"

/**
 * The maximum number of reads in one attempt to replace a stored row, since an outdated instance may keep rewriting the
 * row. One attempt must also get past a fence that another writer has abandoned, because the next attempt repeats the
 * same guesses (`preconditionOf`). Each guess takes two reads, and the steps reach their full size at the eighth guess.
 */
export const MAX_READS = 24
/**
 * The retries of the transaction that deletes a durable process. They use the same commit id, so that a lost response
 * leaves no doubt about who has deleted the process.
 */
const DELETION_RETRY_POLICY = { times: 2, schedule: Schedule.spaced(50) }

/**
 * Replaces the stored row that `base` describes by an empty row, and removes the old row's items. Returns the base for
 * the next commit, or `undefined` if the store has rejected this commit.
 */
export const commitEmptyRow = Effect.fnUntraced(function* (
  rows: RowStore,
  process: NamedProcess,
  base: RowBase,
  row: Rows.ProcessRow,
  { items, record, server }: Pick<RowChange, "items" | "record" | "server">
): Effect.fn.Return<RowBase | undefined, StoreRequestFailure> {
  const { collections, keys: unused } = yield* itemsOf((key) => orMissing(rows.item(key)), process, base)
  const baseWithAllCollections = { ...base, head: { ...base.head, collections } }
  const change = { snapshot: row, head: row.head, items, parts: [], unused, record, server }
  const committed = yield* rows.commit(process, baseWithAllCollections, change)
  return committed && rows.baseOf(process, { ...row, head: committed.head })
})

export interface StoredDeletion extends Rows.RowDeletion {
  /** Returns what becomes of the name's spent keys. By default, they stay until they expire. */
  readonly changeSpentKeys?: ((head: Rows.RowHead, wallMs: number) => SpentKeysChange) | undefined
}

/**
 * Commits the deletion of a process, provided that the store still has the row `base`. If the name's `record` is given,
 * the same transaction writes it. The result is as for `commitEmptyRow`.
 */
export const writeDeletion = (
  { parts: { node, wallMs } }: Core,
  rows: RowStore,
  process: NamedProcess,
  base: RowBase,
  end: StoredDeletion,
  record?: WrittenName,
  server?: number
): Effect.Effect<RowBase | undefined, StoreRequestFailure> =>
  Effect.suspend(() => {
    const id = Rows.commitId(rows.newId(), 0)
    const { generations: spent, items: spentItems } = (end.changeSpentKeys ?? keepingSpentKeys)(base.head, wallMs())
    const row = Rows.endedRow({ ...base.head, spent }, end, { holder: node.section, id, wallMs: wallMs() })
    const items = [sweepRow(process, id, wallMs(), Math.max(0, ...spent.map(([, untilMs]) => untilMs))), ...spentItems]
    const written = commitEmptyRow(rows, process, base, row, { items, record, server })
    const committed = spent.length < base.head.spent.length ? Effect.tap(written, rows.sweepTasksLatch.open) : written
    return record === undefined ? committed : Effect.retry(committed, DELETION_RETRY_POLICY)
  })

/**
 * Commits a deletion over the current row, and reads the row again after each rejection. Returns the base for the next
 * commit, or `undefined` if the deletion doesn't apply to the row. The effect `record` is run for each commit.
 */
export const erase = <E = never>(
  core: Core,
  rows: RowStore,
  process: NamedProcess,
  end: StoredDeletion,
  knownBase?: RowBase,
  record?: Effect.Effect<WrittenName, E>
): Effect.Effect<RowBase | undefined, E | StoreRequestFailure> =>
  Effect.gen(function* () {
    for (let base = knownBase, epoch = end.epoch, fence = 0, reads = 0; reads < MAX_READS; reads++) {
      const nextBase = base &&
        (yield* writeDeletion(core, rows, process, base, { ...end, epoch }, record && (yield* record)))
      if (nextBase !== undefined) return nextBase
      const over = base && Rows.raiseVersionAboveEpoch(base.over, fence)
      const row = yield* orMissing(rows.read(process, over))
      if (!Rows.isRowErasedByDeletion(row, end)) return undefined
      fence = row === undefined || row.head.id === over?.id ? 0 : Rows.fencingVersionOfRow(row)
      base = rows.baseOf(process, row, over)
      epoch = Math.max(epoch, row?.epoch ?? 0)
    }
    return yield* Effect.fail({ detail: `another copy keeps writing "${process.name}"` })
  })
