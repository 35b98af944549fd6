/** Divides an image into its row and its items, and finds the items that only the row before has needed. */
import { Effect } from "effect"
import { SnapshotStoreError } from "../../SwormError.ts"
import { type LogParts, typesWithLogs } from "../../model/hosted/ownCode.ts"
import type { Image } from "../../process/image/image.ts"
import { bytesOf, type PackedState, packReferring } from "../../process/image/packedState.ts"
import type { LocalProcess } from "../../process/localProcess.ts"
import type { RowBase } from "../../model/rows/rowCursor.ts"
import type { Taken } from "../../process/storage.ts"
import type { ResponseBlock } from "../../protocol/rules/keyedAnswers.ts"
import { fullParts, logsIn, partKey, partKeysOf, storedPartsOf } from "../../protocol/rules/logs.ts"
import type { ProcessRow } from "../../protocol/rules/rows.ts"
import { queryAfter } from "../../model/rows/pages.ts"
import { type ItemQuery, ITEMS, type ItemWrite, type RangeEntry } from "../../model/rows/transactions.ts"
import type { RowChange, RowStore } from "../snapshots/rowStore.ts"
import { sweepAnswers } from "../snapshots/housekeeping.ts"
import type { Unstored } from "../snapshots/storeRequests.ts"
import { blockKey, type BlockRef, encodeBlock, type NamedProcess, newBlockRef } from "../snapshots/storedAnswers.ts"
import {
  entryPrefix,
  type Generations,
  isExpiring,
  isPending,
  NO_GENERATIONS,
  pendingItems,
  withoutExpired
} from "../../protocol/rules/collections.ts"

export interface DividedImage extends Pick<RowChange, "items" | "parts" | "unused"> {
  readonly state: Uint8Array
  readonly collections: Generations
  /** The items of the row, once it is committed. */
  readonly owned: Pick<RowBase, "blocks" | "expiry" | "logs" | "parts">
}

const NONE: ReadonlyArray<never> = []
const NO_ENTRIES = { collections: NO_GENERATIONS, writes: NONE }
const NO_LOGS = { logs: NONE, keys: NONE, writes: NONE }

/** The slots of blocks that have been on their way to the store. */
const refs = new WeakMap<ResponseBlock, BlockRef>()

const blocksOf = (state: PackedState): ReadonlyArray<ResponseBlock> => state instanceof Uint8Array ? NONE : state.blocks

const answersOf = (rows: RowStore, process: NamedProcess, base: RowBase, state: PackedState) => {
  if (state instanceof Uint8Array || state.blocks.length === 0) {
    return { state: bytesOf(state), keys: NONE, writes: NONE }
  }
  const stored = new Set(base.blocks)
  const placed = state.blocks.map((block) => {
    if (!refs.has(block)) refs.set(block, newBlockRef(rows.newId()))
    const ref = refs.get(block)!
    return { block, ref, key: blockKey(process, ref) }
  })
  return {
    state: packReferring(state, placed.map(({ ref }) => ref)),
    keys: placed.map(({ key }) => key),
    writes: placed.filter(({ key }) => !stored.has(key)).map((
      { block, key, ref }
    ): ItemWrite => [key, encodeBlock(ref, block)])
  }
}

const logsOf = (base: RowBase, { state }: Image) => {
  const logs = logsIn(state)
  const parts = logs.flatMap((log) =>
    fullParts(log).map((entries, at) => ({ key: partKey(log, log.parts + at), entries }))
  )
  const writes = parts.filter(({ key }) => !base.parts.includes(key))
    .map(({ entries, key }): ItemWrite => [key, new TextEncoder().encode(JSON.stringify(entries))])
  return { logs: storedPartsOf(logs), keys: parts.map(({ key }) => key), writes }
}

const entriesOf = (process: LocalProcess, { lastWrite }: Image) => {
  const all = isPending(lastWrite) ? lastWrite!.generations : process.snapshots!.row.collections!
  if (all.size === 0) return NO_ENTRIES
  // `rememberKeys` may have been shorter when answers were spilled
  const collections = withoutExpired(all, process.wallMs() - process.type.options.rememberKeysMs)
  const prefixes = [...collections.values()].map(entryPrefix)
  return {
    collections,
    writes: [...pendingItems(lastWrite, (key) => prefixes.some((prefix) => key.startsWith(prefix)))]
  }
}

const without = (all: ReadonlyArray<string>, excluded: ReadonlyArray<string>): ReadonlyArray<string> => {
  if (all.length === 0) return NONE
  const set = new Set(excluded)
  return all.filter((key) => !set.has(key))
}

export const divide = (
  rows: RowStore,
  process: LocalProcess,
  base: RowBase,
  taken: Taken
): DividedImage => {
  const answers = answersOf(rows, process, base, taken.state)
  const { keys, logs, writes } = typesWithLogs.has(process.type.declared.views) ? logsOf(base, taken.image) : NO_LOGS
  const entries = entriesOf(process, taken.image)
  const hasAnswers = (taken.image.answers?.bytes ?? 0) > 0 ||
    (entries.collections.size > 0 && [...entries.collections.keys()].some(isExpiring))
  const expiry = hasAnswers && rows.transactions !== undefined
    ? sweepAnswers(process, taken.takenMs, process.type.options.rememberKeysMs)
    : undefined
  const { isAnew } = process.snapshots!.row
  const unused = without(base.blocks, answers.keys)
  return {
    state: answers.state,
    collections: entries.collections,
    items: entries.writes.length === 0 ? answers.writes : [...answers.writes, ...entries.writes],
    parts: expiry === undefined || expiry[0] === base.expiry ? writes : [...writes, expiry],
    unused: isAnew ? [...unused, ...without(base.logs.flatMap(partKeysOf), logs.flatMap(partKeysOf))] : unused,
    // the state may have a log that this program doesn't declare
    owned: { blocks: answers.keys, logs: logs === NONE && !isAnew ? base.logs : logs, parts: keys, expiry: expiry?.[0] }
  }
}

/** Removes the blocks of a refused commit that the row doesn't refer to. They get new slots, since a removal may be late. */
export const withdrawBlocks = (
  rows: RowStore,
  process: NamedProcess,
  { state }: Taken,
  row: ProcessRow | undefined
): Effect.Effect<void> => {
  if (rows.transactions !== undefined || blocksOf(state).length === 0) return Effect.void
  const stored = new Set(rows.baseOf(process, row).blocks)
  const removals = blocksOf(state).flatMap((block): ReadonlyArray<ItemWrite> => {
    const ref = refs.get(block)
    if (ref === undefined || stored.has(blockKey(process, ref))) return []
    refs.delete(block)
    return [[blockKey(process, ref), undefined]]
  })
  return Effect.ignore(rows.writeItems(removals))
}

export const logPartsIn = (rows: RowStore): LogParts => {
  const typed = Effect.mapError(({ detail }: Unstored) => new SnapshotStoreError({ detail }))
  const read = (query: ItemQuery | undefined): Effect.Effect<ReadonlyArray<RangeEntry>, Unstored> => {
    const { requests, transactions } = rows
    if (transactions === undefined || query === undefined) return Effect.succeed([])
    // a part never changes, so the commit of its row doesn't matter
    const page = requests.run("read a log", () => transactions.items(ITEMS, "", query))
    return Effect.flatMap(page, ({ items }) => Effect.map(read(queryAfter(query, items)), (rest) => items.concat(rest)))
  }
  return {
    get: (key) => typed(rows.item(key)),
    getMany: (keys) => Effect.map(typed(read({ keys })), (items) => new Map(items)),
    remove: (key) => typed(rows.writeItems([[key, undefined]])),
    newId: () => rows.newId()
  }
}
