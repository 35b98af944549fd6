/** Finds and drops the processes that a store has for a sworm. These functions need no running node. */
import { Clock, Effect, Option, Stream } from "effect"
import type { StoredName } from "../model/rows/nameRecords.ts"
import { ITEMS, type ItemWrite } from "../model/rows/transactions.ts"
import { union } from "../protocol/rules/claims.ts"
import { applyWrite, decodeDurableName, deletionOf, type DurableName } from "../protocol/rules/durableNames.ts"
import { headShowsDeleted, isEmptyRow, isRowErasedByDeletion, NO_HEAD } from "../protocol/rules/rows.ts"
import type { SnapshotStore } from "../SnapshotStore.ts"
import { SnapshotStoreError } from "../SwormError.ts"
import { orUndefined } from "../util/orUndefined.ts"
import { endOfPrefix, entryPrefix } from "./collections/rules.ts"
import { recordOf } from "./names/nameWriter.ts"
import { encodeMarker } from "./projections/rules.ts"
import { directoryKey } from "./store/housekeeping.ts"
import { indexWrites } from "./store/indexEntries.ts"
import { itemsOf, referencesOf } from "./store/ownedItems.ts"
import { scanned, type ScannedRow, scanRows, type StoreScan } from "./store/storeScan.ts"

const NAMES_PER_PAGE = 100
const ENTRIES_PER_DELETE = 1000
const CONCURRENTLY = { concurrency: 32 } as const

/** A name whose row has a state or is damaged, or whose record is listed. `row` is `undefined` if it can't be read. */
interface StoredProcess extends ScannedRow {
  readonly stored: StoredName | undefined
}

const decoded = (stored: StoredName | undefined): DurableName | undefined =>
  stored && orUndefined(() => decodeDurableName(stored.data))

const processesWithState = (store: SnapshotStore, sworm: string): StoreScan<StoredProcess> =>
  Stream.mapArrayEffect(scanRows(store, sworm), (page) =>
    Effect.map(
      store.names.read(sworm, page.map(({ name }) => name)),
      (records) => page.map((row, at) => ({ ...row, stored: records[at] })) as [StoredProcess, ...Array<StoredProcess>]
    ))

const processesWithoutState = (store: SnapshotStore, sworm: string): StoreScan<StoredProcess> =>
  Stream.paginate(undefined as string | undefined, (after) =>
    Effect.map(
      store.names.list(sworm, { after, limit: NAMES_PER_PAGE }),
      (page) => [page, Option.fromUndefinedOr(page.at(-1)?.name)] as const
    )).pipe(
      Stream.mapEffect((stored) =>
        Effect.map(store.get(sworm, stored.name), (bytes): ReadonlyArray<StoredProcess> => {
          const row = bytes && scanned([stored.name, bytes]).row
          return bytes === undefined || (row !== undefined && isEmptyRow(row))
            ? [{ name: stored.name, row, stored }]
            : []
        }), CONCURRENTLY),
      Stream.flattenIterable
    )

const storedProcesses = (store: SnapshotStore, sworm: string): StoreScan<StoredProcess> =>
  Stream.concat(processesWithState(store, sworm), processesWithoutState(store, sworm))

/** A deletion that was stored in two steps may show in only one of the row and the record. */
const isDeleted = ({ row, stored }: StoredProcess): boolean => {
  const record = decoded(stored)
  // A record without any registration only reserves its name.
  if (record === undefined || deletionOf(record).registrations.length === 0) return false
  return record.claim === undefined
    ? row === undefined || isEmptyRow(row) || isRowErasedByDeletion(row, deletionOf(record))
    : row !== undefined && isEmptyRow(row) && headShowsDeleted(row.head, record.claim.registrations)
}

/** Streams the names of the sworm's undeleted processes. If the store has nothing of the sworm, this takes one read. */
export const undeletedNames = (store: SnapshotStore, sworm: string): StoreScan<string> =>
  Stream.unwrap(
    Effect.map(store.firstSworm(sworm), (first) =>
      first !== sworm ? Stream.empty : storedProcesses(store, sworm).pipe(
        Stream.filter((process) => !isDeleted(process)),
        Stream.map(({ name }) => name)
      ))
  )

/**
 * Writes the deletion to the name's record, so that an instance that is still running can't store the process again.
 */
const endRecord = Effect.fnUntraced(function* (store: SnapshotStore, sworm: string, process: StoredProcess) {
  const { name, row, stored } = process
  const before = decoded(stored)
  const write = {
    holder: before?.holder ?? row?.holder ?? "",
    atMs: yield* Clock.currentTimeMillis,
    claim: undefined,
    ended: union(row?.head.registrations ?? [], before?.claim?.registrations ?? []),
    deletedEpoch: Math.max(before?.epoch ?? 0, row?.epoch ?? 0)
  }
  const [isWritten] = yield* store.names.write([recordOf({ sworm, name, write }, applyWrite(before, write)[0], stored)])
  if (isWritten !== true) {
    const detail =
      `a node has just changed "${name}". Stop the nodes that host "${sworm}" with durable: true, and try again`
    return yield* new SnapshotStoreError({ detail })
  }
})

/** The row is removed last, so that another attempt finds the items that an interrupted attempt has left. */
const removeData = Effect.fnUntraced(function* (store: SnapshotStore, sworm: string, { name, row }: StoredProcess) {
  const process = { sworm, name }
  const references = row === undefined ? { head: NO_HEAD, blocks: [], logs: [] } : referencesOf(process, row)
  const { collections, keys } = yield* itemsOf((key) => store.get(ITEMS, key), process, references)
  for (const prefix of Array.from(collections.values(), entryPrefix)) {
    for (let from: string | undefined = prefix; from !== undefined;) {
      from = yield* store.removeRange({ sworm: ITEMS, from, to: endOfPrefix(prefix), limit: ENTRIES_PER_DELETE })
    }
  }
  const wallMs = yield* Clock.currentTimeMillis
  const markerOf = (prefix: string): ItemWrite => encodeMarker(prefix, name, `drop${wallMs.toString(36)}`, wallMs)
  const removals = [...references.head.garbage, ...keys, directoryKey(process)].map((
    key
  ): ItemWrite => [key, undefined])
  yield* Effect.forEach(
    [...indexWrites(references.head, NO_HEAD, { markerOf }), ...removals],
    ([key, value]) => value === undefined ? store.remove(ITEMS, key) : store.put(ITEMS, key, value),
    CONCURRENTLY
  )
  yield* store.remove(sworm, name)
})

/** Deletes all processes of a sworm with their data, and returns how many of them were undeleted. */
export const dropProcesses = (store: SnapshotStore, sworm: string): Effect.Effect<number, SnapshotStoreError> =>
  storedProcesses(store, sworm).pipe(
    Stream.mapEffect(
      (process) =>
        Effect.as(Effect.andThen(endRecord(store, sworm, process), removeData(store, sworm, process)), process),
      CONCURRENTLY
    ),
    Stream.filter((process) => !isDeleted(process)),
    Stream.runCount
  )
