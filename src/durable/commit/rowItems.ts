/**
 * Splits the data of a process into its row and its separately stored items (responses, log parts and collection
 * entries), and finds the items that only the previous row needed.
 */
import { Effect } from "effect"
import { type LogParts, typesWithLogs } from "../../model/hosted/selfInternals.ts"
import { queryAfter } from "../../model/rows/pages.ts"
import type { RowBase } from "../../model/rows/rowCursor.ts"
import { type ItemQuery, ITEMS, type ItemWrite, type RangeEntry } from "../../model/rows/transactions.ts"
import type { Image } from "../../process/image/image.ts"
import { bytesOf, type PackedState, packWithReferences } from "../../process/image/packedState.ts"
import type { LocalProcess } from "../../process/localProcess.ts"
import type { TakenSnapshot } from "../../process/state/storage.ts"
import {
  entryPrefix,
  type Generations,
  isExpiring,
  isPending,
  NO_GENERATIONS,
  pendingItems,
  withoutExpired
} from "../collections/rules.ts"
import { fullParts, logsInState, partKey, partKeysOf, storedPartsOf } from "../../protocol/rules/logs.ts"
import type { ResponseBlock } from "../../protocol/rules/responseCache.ts"
import { SnapshotStoreError } from "../../SwormError.ts"
import { sweepResponses } from "../store/housekeeping.ts"
import type { RowChange, RowStore } from "../store/rowStore.ts"
import { blockKey, type BlockRef, encodeBlock, type NamedProcess, newBlockRef } from "../store/storedResponses.ts"
import type { StoreRequestFailure } from "../store/storeRequests.ts"

export interface SplitImage extends Pick<RowChange, "items" | "parts" | "unused"> {
  readonly state: Uint8Array
  readonly collections: Generations
  /** The items that the row will own once it is committed. */
  readonly owned: Pick<RowBase, "blocks" | "expiry" | "logs" | "parts">
}

const NONE: ReadonlyArray<never> = []
const NO_ENTRIES = { collections: NO_GENERATIONS, writes: NONE }
const NO_LOGS = { logs: NONE, keys: NONE, writes: NONE }

/**
 * The storage location of each block of remembered responses that has been sent to the store, so that a later commit
 * reuses the stored block.
 */
const blockRefs = new WeakMap<ResponseBlock, BlockRef>()

const responseItemsOf = (rows: RowStore, process: NamedProcess, base: RowBase, state: PackedState) => {
  if (state instanceof Uint8Array || state.blocks.length === 0) {
    return { state: bytesOf(state), keys: NONE, writes: NONE }
  }
  const storedKeys = new Set(base.blocks)
  const blocksWithKeys = state.blocks.map((block) => {
    if (!blockRefs.has(block)) blockRefs.set(block, newBlockRef(rows.newId()))
    const ref = blockRefs.get(block)!
    return { block, ref, key: blockKey(process, ref) }
  })
  return {
    state: packWithReferences(state, blocksWithKeys.map(({ ref }) => ref)),
    keys: blocksWithKeys.map(({ key }) => key),
    writes: blocksWithKeys.filter(({ key }) => !storedKeys.has(key)).map((
      { block, key, ref }
    ): ItemWrite => [key, encodeBlock(ref, block)])
  }
}

const logWritesOf = (base: RowBase, { state }: Image) => {
  const logs = logsInState(state)
  const parts = logs.flatMap((log) =>
    fullParts(log).map((entries, at) => ({ key: partKey(log, log.parts + at), entries }))
  )
  const writes = parts.filter(({ key }) => !base.parts.includes(key))
    .map(({ entries, key }): ItemWrite => [key, new TextEncoder().encode(JSON.stringify(entries))])
  return { logs: storedPartsOf(logs), keys: parts.map(({ key }) => key), writes }
}

const collectionWritesOf = (process: LocalProcess, { lastWrite }: Image) => {
  const generations = isPending(lastWrite) ? lastWrite!.generations : process.snapshots!.row!.collections!
  if (generations.size === 0) return NO_ENTRIES
  // Expiry uses the current `rememberKeys`, which may have been shorter when the responses were moved into entries.
  const collections = withoutExpired(generations, process.wallMs() - process.type.options.rememberKeysMs)
  const prefixes = [...collections.values()].map(entryPrefix)
  return {
    collections,
    writes: [...pendingItems(lastWrite, (key) => prefixes.some((prefix) => key.startsWith(prefix)))]
  }
}

const withoutKeys = (keys: ReadonlyArray<string>, excluded: ReadonlyArray<string>): ReadonlyArray<string> => {
  if (keys.length === 0) return NONE
  const excludedKeys = new Set(excluded)
  return keys.filter((key) => !excludedKeys.has(key))
}

export const splitImage = (
  rows: RowStore,
  process: LocalProcess,
  base: RowBase,
  taken: TakenSnapshot
): SplitImage => {
  const answers = responseItemsOf(rows, process, base, taken.state)
  const { keys, logs, writes } = typesWithLogs().has(process.type.declared.views)
    ? logWritesOf(base, taken.image)
    : NO_LOGS
  const entries = collectionWritesOf(process, taken.image)
  const hasResponses = (taken.image.answers?.bytes ?? 0) > 0 ||
    (entries.collections.size > 0 && [...entries.collections.keys()].some(isExpiring))
  const expiry = hasResponses ? sweepResponses(process, taken.takenMs, process.type.options.rememberKeysMs) : undefined
  const { isFromArgs } = process.snapshots!.row!
  const unused = withoutKeys(base.blocks, answers.keys)
  return {
    state: answers.state,
    collections: entries.collections,
    items: entries.writes.length === 0 ? answers.writes : [...answers.writes, ...entries.writes],
    parts: expiry === undefined || expiry[0] === base.expiry ? writes : [...writes, expiry],
    unused: isFromArgs ? [...unused, ...withoutKeys(base.logs.flatMap(partKeysOf), logs.flatMap(partKeysOf))] : unused,
    // The previous list of logs stays, because the state may have a log that this program doesn't declare.
    owned: {
      blocks: answers.keys,
      logs: logs === NONE && !isFromArgs ? base.logs : logs,
      parts: keys,
      expiry: expiry?.[0]
    }
  }
}

export const logPartsOfStore = (rows: RowStore): LogParts => {
  const withStoreError = Effect.mapError(({ detail }: StoreRequestFailure) => new SnapshotStoreError({ detail }))
  const read = (query: ItemQuery | undefined): Effect.Effect<ReadonlyArray<RangeEntry>, StoreRequestFailure> => {
    const { requests, store } = rows
    if (query === undefined) return Effect.succeed([])
    // The read ignores the version of the process's row, because a stored log part never changes.
    const page = requests.run("read a log", () => store.items(ITEMS, "", query))
    return Effect.flatMap(page, ({ items }) => Effect.map(read(queryAfter(query, items)), (rest) => items.concat(rest)))
  }
  return {
    get: (key) => withStoreError(rows.item(key)),
    getMany: (keys) => Effect.map(withStoreError(read({ keys })), (items) => new Map(items)),
    remove: (key) => withStoreError(rows.writeItems([[key, undefined]])),
    newId: () => rows.newId()
  }
}
