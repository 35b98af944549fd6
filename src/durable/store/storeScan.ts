/**
 * Reads the stored states of a sworm and their collections from a snapshot store, page by page. These functions need no
 * running node, and change nothing.
 */
import { Effect, Option, Result, Stream } from "effect"
import type { HostedType } from "../../model/hosted/hostedSworm.ts"
import type { SnapshotStore } from "../../SnapshotStore.ts"
import { SnapshotStoreError } from "../../SwormError.ts"
import { unpackState } from "../../process/image/packedState.ts"
import { endOfPrefix, entryPrefix, isExpiring, keyAfter } from "../collections/rules.ts"
import { isEmptyRow, type ProcessRow } from "../../protocol/rules/rows.ts"
import { decodeRow } from "../../protocol/wire/rows.ts"
import { isFullPage } from "../../model/rows/pages.ts"
import { ITEMS, type RangeEntry } from "../../model/rows/transactions.ts"
import { describe } from "../../util/describe.ts"
import { isOldRow, upgradeRow } from "../migrations/upgradeRow.ts"
import { directoryKey } from "./housekeeping.ts"
import { orUndefined } from "../../util/orUndefined.ts"

const ROWS_PER_PAGE = 100
const ENTRIES_PER_PAGE = 500
const MAX_RESTARTS = 5

type StoreRead<A> = Effect.Effect<A, SnapshotStoreError>
export type StoreScan<A> = Stream.Stream<A, SnapshotStoreError>

export interface ScannedRow {
  readonly name: string
  /** The decoded row, or `undefined` if the row is damaged. */
  readonly row: ProcessRow | undefined
}

/** Returns the key at which the next page begins, or `None` if this page is the last. */
export const nextPageKey = (page: ReadonlyArray<RangeEntry>, limit: number): Option.Option<string> =>
  page.length < limit && !isFullPage(page) ? Option.none() : Option.some(keyAfter(page.at(-1)![0]))

const scan = (store: SnapshotStore, sworm: string, prefix: string): StoreScan<RangeEntry> => {
  return Stream.paginate(prefix, (from) =>
    Effect.map(
      store.range({ sworm, from, to: endOfPrefix(prefix), limit: ROWS_PER_PAGE }),
      (page) => [page, nextPageKey(page, ROWS_PER_PAGE)] as const
    ))
}

/** Decodes a row as it is stored. Code that uses more of the head than `indexed` must upgrade the row first. */
export const scanned = ([name, bytes]: RangeEntry): ScannedRow => ({ name, row: orUndefined(() => decodeRow(bytes)) })

const isDamagedOrNonEmpty = ({ row }: ScannedRow): boolean => row === undefined || !isEmptyRow(row)

/** Upgrades a row of an old form. The name's record isn't read, since nobody uses the registrations of a scanned row. */
const upgraded = (store: SnapshotStore, sworm: string) => ({ name, row }: ScannedRow): StoreRead<ScannedRow> =>
  row === undefined || !isOldRow(row) ? Effect.succeed({ name, row }) : Effect.map(
    store.get(ITEMS, directoryKey({ sworm, name })),
    (directory) => ({ name, row: orUndefined(() => upgradeRow(row, { directory, record: undefined })) })
  )

export const scanRows = (store: SnapshotStore, sworm: string, prefix = ""): StoreScan<ScannedRow> =>
  scan(store, sworm, prefix).pipe(
    Stream.map(scanned),
    Stream.filter(isDamagedOrNonEmpty),
    Stream.mapArrayEffect((page) => Effect.forEach(page, upgraded(store, sworm), { concurrency: ROWS_PER_PAGE }))
  )

/** Streams the ids of the sworms that have data in the store, from `from` on, with one request for each sworm. */
export const scanSworms = (store: SnapshotStore, from: string = keyAfter(ITEMS)): StoreScan<string> => {
  return Stream.unfold(
    from,
    (next) => Effect.map(store.firstSworm(next), (id) => id === undefined ? undefined : [id, keyAfter(id)] as const)
  )
}

export const findRow = (store: SnapshotStore, sworm: string, name: string): StoreRead<ScannedRow | undefined> =>
  Effect.flatMap(store.get(sworm, name), (bytes) => {
    const found = bytes && scanned([name, bytes])
    return found !== undefined && isDamagedOrNonEmpty(found) ? upgraded(store, sworm)(found) : Effect.undefined
  })

/**
 * Streams the entries of a collection, starting at the encoded key `first`. If the collection is cleared before the
 * first page is read, the scan restarts with the new entries. If it is cleared later, the stream fails, since the
 * sweeper deletes the remaining old entries.
 */
export const scanEntries = (
  store: SnapshotStore,
  sworm: string,
  { name, row }: ScannedRow,
  collection: string,
  first = ""
): StoreScan<RangeEntry> => {
  return Stream.paginate(
    { head: row?.head, from: first, restarts: 0 },
    Effect.fnUntraced(function* ({ from, head, restarts }) {
      const generation = head?.collections.get(collection)
      if (generation === undefined) return [[], Option.none()]
      const prefix = entryPrefix(generation)
      const range = { from: prefix + from, to: endOfPrefix(prefix), limit: ENTRIES_PER_PAGE }
      const { id, items } = yield* store.items(sworm, name, range)
      if (id !== head!.id) head = (yield* findRow(store, sworm, name))?.row?.head
      if (head?.collections.get(collection) !== generation) {
        if (from === first && restarts < MAX_RESTARTS) return [[], Option.some({ head, from, restarts: restarts + 1 })]
        const detail = `"${collection}" of "${name}" in "${sworm}" was cleared while it was read: read it again`
        return yield* new SnapshotStoreError({ detail })
      }
      const page = items.map(([key, value]): RangeEntry => [key.slice(prefix.length), value])
      return [page, Option.map(nextPageKey(page, ENTRIES_PER_PAGE), (from) => ({ head, from, restarts }))]
    })
  )
}

/** Returns the names of the collections that programs have declared, without Sworm's internal expiring ones. */
export const collectionNamesInRow = ({ head }: ProcessRow): ReadonlyArray<string> =>
  [...head.collections.keys()].filter((name) => !isExpiring(name))

/** Decodes the state in a process's stored row, or returns the reason why that fails. */
export const stateIn = (
  row: Pick<ProcessRow, "state" | "type"> | undefined,
  type: HostedType | undefined
): Result.Result<unknown, string> => {
  if (row === undefined) return Result.fail("its snapshot is damaged")
  if (type === undefined) return Result.fail(`it is a "${row.type}", which this program doesn't declare`)
  const decoded = orUndefined(() => type.state.decode(unpackState(row.state)))
  if (decoded === undefined) return Result.fail("its snapshot is damaged")
  return decoded._tag === "Success" ? Result.succeed(decoded.value) : Result.fail(describe(decoded))
}
