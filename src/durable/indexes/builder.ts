/**
 * Builds an index page by page, while turns maintain their own entries. A build has three phases:
 *
 * - `"entries"` removes the index entries that no row lists in its head, such as those of a damaged row. The
 *   removals are in the transaction that stores the progress, so a builder that is late removes nothing.
 * - `"rows"` amends each row with its entries. That also makes the store reject a late commit from a host without the
 *   index.
 * - `"names"` wakes the processes that have never stored a state (`awaitFirstStates.ts`).
 */
import { Effect, Result } from "effect"
import { type DeclaredIndex, indexKeyOf, isProjection } from "../../model/hosted/declaredIndexes.ts"
import type { HostedType } from "../../model/hosted/hostedSworm.ts"
import type { RowBase } from "../../model/rows/rowCursor.ts"
import type { ItemWrite } from "../../model/rows/transactions.ts"
import type { Build } from "../../protocol/rules/builds.ts"
import { endOfPrefix } from "../collections/rules.ts"
import { decodeIndexEntry, encodeIndexEntry } from "./rules.ts"
import { amendmentId, isEmptyRow, type ProcessRow } from "../../protocol/rules/rows.ts"
import type { DurableParts } from "../durable.ts"
import { MAX_READS } from "../store/rowDeletion.ts"
import type { RowStore } from "../store/rowStore.ts"
import { orMissing, type StoreRequestFailure } from "../store/storeRequests.ts"
import { nextPageKey, scanned, type ScannedRow, stateIn } from "../store/storeScan.ts"
import { failureOf, readItems, writeBuild } from "./buildProgress.ts"

export const BUILD_PAGE_SIZE = 100
/**
 * The number of rows that an index build reads concurrently. The number is small, because each row is read with its
 * whole state.
 */
export const MAX_CONCURRENT_READS = 16

export interface BuiltIndex extends Pick<DurableParts, "durable" | "waker"> {
  readonly rows: RowStore
  readonly sworm: string
  readonly type: HostedType
  readonly declared: DeclaredIndex
  readonly prefix: string
}

export const removeOrphans = Effect.fnUntraced(function* (
  { prefix, rows, sworm }: BuiltIndex,
  build: Build
): Effect.fn.Return<Build, StoreRequestFailure> {
  const page = yield* readItems(rows, build.from || prefix, endOfPrefix(prefix), BUILD_PAGE_SIZE)
  const orphans = yield* Effect.filter(page, ([entry]) => {
    const read = orMissing(rows.read({ sworm, name: decodeIndexEntry(prefix, entry).name }))
    return Effect.map(read, (row) => row?.head.indexed.includes(entry) !== true)
  }, { concurrency: MAX_CONCURRENT_READS })
  const next = nextPageKey(page, BUILD_PAGE_SIZE)
  // A step that removes entries never ends the phase. The store may apply a commit again until the next commit, and
  // must not repeat the removals during the next phase.
  const isPhaseDone = next._tag === "None" && orphans.length === 0
  const from = next._tag === "Some" ? next.value : build.from
  const removals = orphans.map(([entry]): ItemWrite => [entry, undefined])
  return yield* writeBuild(
    rows,
    prefix,
    isPhaseDone ? { ...build, phase: "rows", from: "" } : { ...build, from },
    removals
  )
})

/** Returns the entry that a row should have, if any, or the reason why the entry can't be computed. */
export const entryOf = (index: BuiltIndex, name: string, row: ProcessRow): Result.Result<string | undefined, string> =>
  isEmptyRow(row) ? Result.succeed(undefined) : Result.flatMap(stateIn(row, index.type), (state) => {
    const key = indexKeyOf(index.type, index.declared, state)
    return typeof key === "string" ? Result.fail(key) : Result.succeed(key && encodeIndexEntry(index.prefix, key, name))
  })

/** Writes a row's index entry. Returns `null` on success, or the reason why the row can't be indexed. */
const amendRow = Effect.fnUntraced(function* (
  index: BuiltIndex,
  { name, row: storedRow }: ScannedRow
): Effect.fn.Return<string | null, StoreRequestFailure> {
  if (storedRow === undefined) return "its snapshot is damaged"
  const { prefix, rows, sworm, type } = index
  const scannedRow = yield* rows.upgraded({ sworm, name }, storedRow)
  if (scannedRow === undefined) return null
  let base: RowBase | undefined
  for (let reads = 0; reads < MAX_READS; reads++) {
    const row: ProcessRow | undefined = reads === 0 ? scannedRow : yield* rows.read({ sworm, name }, base?.over)
    if (row === undefined || (isEmptyRow(row) ? row.head.registrations.length === 0 : row.type !== type.name)) {
      return null
    }
    const expectedEntry = entryOf(index, name, row)
    // A projection's writer retries a row that can't be computed, so that row needn't stop the backfill.
    if (expectedEntry._tag === "Failure" && !isProjection(index.declared)) return expectedEntry.failure
    const [entry, listedEntry] = [
      Result.getOrElse(expectedEntry, () => encodeIndexEntry(prefix, "invalid", name)),
      row.head.indexed.find((candidate) => candidate.startsWith(prefix))
    ]
    // The row needs no write if the process has committed the right entry itself since the scan, and the entry is
    // stored. Without this check, a busy process would win every race to write.
    if (row.head.id !== scannedRow.head.id && listedEntry === entry) {
      // A rebuild must also write the projected rows that have not changed.
      if (isProjection(index.declared)) return yield* Effect.as(rows.addMarker(prefix, name), null)
      if (entry === undefined || !scannedRow.head.indexed.includes(entry) || (yield* rows.item(entry))) return null
    }
    base = rows.baseOf({ sworm, name }, row, base?.over)
    const indexed = row.head.indexed.filter((candidate) => candidate !== listedEntry).concat(entry ?? [])
    const head = { ...row.head, id: amendmentId(row.head, rows.newId()), indexed }
    // The index entry is written even if the row already lists it, because a turn may have added the entry just before
    // the build removed it as an orphan.
    const baseWithoutEntry = {
      ...base,
      head: { ...row.head, indexed: row.head.indexed.filter((candidate) => candidate !== entry) }
    }
    const change = { snapshot: row, head, items: [], parts: [], unused: [] }
    if ((yield* rows.commit({ sworm, name }, baseWithoutEntry, change)) !== undefined) return null
  }
  return yield* Effect.fail({ detail: `"${name}" keeps changing` })
})

/** Writes the index entries for the next page of rows, and returns the build's new progress. */
export const amendRows = Effect.fnUntraced(
  function* (index: BuiltIndex, build: Build): Effect.fn.Return<Build, StoreRequestFailure> {
    const { rows, sworm } = index
    const range = { sworm, from: build.from, to: undefined, limit: build.failure === null ? BUILD_PAGE_SIZE : 1 }
    const page = yield* rows.requests.run("build an index", () => rows.store.range(range))
    const failures = yield* Effect.forEach(page, (entry) => amendRow(index, scanned(entry)), {
      concurrency: BUILD_PAGE_SIZE
    })
    const at = failures.findIndex((failure) => failure !== null)
    if (at >= 0) {
      return { ...build, from: page[at]![0], failure: failureOf(index.declared, page[at]![0], failures[at]!) }
    }
    const next = nextPageKey(page, range.limit)
    const progress = next._tag === "Some" ? { from: next.value } : { from: "", phase: "names" as const }
    return { ...build, ...progress, failure: null }
  }
)
