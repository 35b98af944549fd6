/**
 * The collections of one process (`durable/collections/rules.ts`). A turn reads the store and its pending writes;
 * other code reads the store alone. Each read also returns the id of the process's stored snapshot, so an instance
 * never mixes its state with the entries of another instance.
 *
 * An operation that fails interrupts the calling code, so that no fallback runs, and passes the error to its turn or
 * reader (`collectionReaders.ts`). Other code, such as `run`, has no caller that could get the error. Such code waits
 * while the store is unavailable, and dies of any other error.
 */
import { Deferred, Effect, Exit, Fiber } from "effect"
import { collectionsOf, type EntryAccess, type EntryScan } from "../../model/hosted/declaredCollections.ts"
import type { NodeMemory } from "../../model/hosted/selfInternals.ts"
import { bytesIn, queryAfter } from "../../model/rows/pages.ts"
import type { FoundItems, ItemQuery, RangeEntry } from "../../model/rows/transactions.ts"
import {
  entryPrefix,
  findEmptied,
  type Generations,
  isExpiring,
  isPending,
  type ItemRange,
  keyAfter,
  MAX_TURN_BYTES,
  MAX_TURN_WRITES,
  pendingItems,
  type PendingWrite,
  withWrite
} from "../../durable/collections/rules.ts"
import { isBefore, isCommitInRanges } from "../../protocol/rules/rows.ts"
import { CallError } from "../../SwormError.ts"
import { compareUtf8 } from "../../util/compareUtf8.ts"
import { StreamWriter } from "../messages/streamWriter.ts"
import type { ProcessBase } from "../processBase.ts"
import { CurrentReader, type EntryReader } from "./collectionReaders.ts"
import { CurrentWriter, type Writer } from "./processImage.ts"
import type { ItemAccess } from "./storage.ts"

/** The collections as one turn, stream or reader sees them. */
interface EntryView {
  readonly access: ItemAccess
  readonly turn: Writer | undefined
  readonly reader: EntryReader | undefined
  readonly lastWrite: PendingWrite | undefined
  readonly generations: Generations
}

/**
 * One attempt to read from a collection. It fails with `"overtaken"` if the store's response reflects another commit
 * than the one that the reading code has seen.
 */
type ReadAttempt<A> = Effect.Effect<A, CallError | "overtaken">

const STALE_READ_FAILURE = Exit.fail("overtaken" as const)
const isOvertaken = (error: unknown): error is "overtaken" => error === "overtaken"

const RETRY_MS = 1000
/** Results below this size are returned even if the node is short of memory. */
const LARGE_BYTES = 1024 * 1024
const NO_MEMORY_DETAIL = "this node has too little memory for the result of a read: ask for fewer entries at once"
const UNCHANGED_NOTE = ". This message has changed nothing"
const NOT_CONFIRMED_DETAIL = "the snapshot store has not confirmed that this is the latest instance of the process"
const contains = ({ from, to }: ItemRange, key: string): boolean =>
  compareUtf8(from, key) <= 0 && compareUtf8(key, to) < 0

/**
 * Returns the part of a key range that comes before `first` in reading order, and that is therefore known to be empty.
 */
const rangeBeforeFirstKey = (range: ItemRange, first: string | undefined, isReversed: boolean): ItemRange =>
  first === undefined ? range : isReversed ? { ...range, from: keyAfter(first) } : { ...range, to: first }

const covers = (outer: ItemRange, inner: ItemRange): boolean =>
  compareUtf8(outer.from, inner.from) <= 0 && compareUtf8(inner.to, outer.to) <= 0

/**
 * Returns the part of `range` that remains to be read after skipping `emptyRange`, or `undefined` if the read doesn't
 * begin within `emptyRange`.
 */
const rangeAfterEmptyRange = (range: ItemRange, emptyRange: ItemRange, isReversed: boolean): ItemRange | undefined => {
  const { from, to } = range
  if (covers(emptyRange, range)) return { from, to: from }
  if (!isReversed) return contains(emptyRange, from) ? { from: emptyRange.to, to } : undefined
  return compareUtf8(emptyRange.from, to) < 0 && compareUtf8(to, emptyRange.to) <= 0
    ? { from, to: emptyRange.from }
    : undefined
}

/** Reads and writes the entries of one process's collections. */
export class ProcessCollections implements EntryAccess {
  readonly #process: ProcessBase

  constructor(process: ProcessBase) {
    this.#process = process
  }

  get(
    collection: string,
    keys: ReadonlyArray<string>
  ): Effect.Effect<ReadonlyArray<Uint8Array | undefined>> {
    return this.#withView((view) => {
      const generation = view.generations.get(collection)
      if (generation === undefined) return Exit.succeed(keys.map(() => undefined))
      return this.#get(view, keys.map((key) => entryPrefix(generation) + key), collection)
    })
  }

  /**
   * Looks each key up in all expiring collections (which hold remembered responses), with a single read of the store.
   */
  getExpiring(keys: ReadonlyArray<string>): Effect.Effect<ReadonlyArray<ReadonlyArray<Uint8Array>>> {
    return this.#withView((view) => {
      const prefixes = [...view.generations].flatMap(([name, generation]) =>
        isExpiring(name) ? entryPrefix(generation) : []
      )
      const { length } = prefixes
      return Effect.map(
        this.#get(view, keys.flatMap((key) => prefixes.map((prefix) => prefix + key))),
        (values) =>
          keys.map((_, index) =>
            values.slice(index * length, (index + 1) * length).filter((value) => value !== undefined)
          )
      )
    })
  }

  #get(view: EntryView, keys: ReadonlyArray<string>, collection?: string): ReadAttempt<Array<Uint8Array | undefined>> {
    const requestedKeys = new Set(keys)
    const values = pendingItems(view.lastWrite, (key) => requestedKeys.has(key))
    const missing = [...requestedKeys].filter((key) => !values.has(key))
    return Effect.map(
      missing.length === 0 ? Exit.succeed([]) : this.#read(view, { keys: missing }, collection),
      (items) => {
        for (const [key, value] of items) values.set(key, value)
        return keys.map((key) => values.get(key))
      }
    )
  }

  list(
    collection: string,
    range: Parameters<EntryAccess["list"]>[1],
    scan: EntryScan
  ): ReturnType<EntryAccess["list"]> {
    const { last: previousPage } = scan
    return this.#withView((view) => {
      const generation = view.generations.get(collection)
      const reader = view.turn ?? view.reader
      const isOutsideTurn = view.turn?.kind !== "turn"
      if (
        isOutsideTurn && previousPage !== undefined && previousPage.reader === reader &&
        previousPage.generation !== generation
      ) {
        const detail = `"${collection}" was cleared between two of its pages: read it again`
        return Exit.fail(new CallError({ name: this.#process.name, code: "Stopped", detail }))
      }
      if (generation === undefined) return Exit.succeed([])
      scan.last = { reader, generation }
      const prefix = entryPrefix(generation)
      const items = { from: prefix + range.from, to: prefix + range.to }
      return Effect.map(
        this.#list(view, collection, items, range.isReversed === true, range.limit),
        (found) => found.map(([key, value]): RangeEntry => [key.slice(prefix.length), value])
      )
    })
  }

  /** Returns the first stored items of a range, with the pending writes applied. */
  #list(
    view: EntryView,
    collection: string,
    range: ItemRange,
    isReversed: boolean,
    limit: number
  ): ReadAttempt<ReadonlyArray<RangeEntry>> {
    const { lastWrite } = view
    // A key range that the pending writes are known to have emptied is skipped. Otherwise, a loop that removes page
    // after page would read all earlier pages again each time.
    const writeWithEmptyRange = findEmptied(
      lastWrite,
      (emptyRange) => rangeAfterEmptyRange(range, emptyRange, isReversed) !== undefined
    )
    const remainingRange = writeWithEmptyRange === undefined
      ? range
      : rangeAfterEmptyRange(range, writeWithEmptyRange.emptied!, isReversed)!
    const summarizingWrite =
      writeWithEmptyRange?.summarized !== undefined && covers(writeWithEmptyRange.summarized, range)
        ? writeWithEmptyRange
        : undefined
    const pending = pendingItems(lastWrite, (key) => contains(range, key), summarizingWrite)
    const writtenEntries: Array<RangeEntry> = []
    let removedCount = 0
    for (const [key, value] of pending) {
      if (value !== undefined) writtenEntries.push([key, value])
      else if (contains(remainingRange, key)) removedCount++
    }
    return Effect.map(
      this.#read(view, { ...remainingRange, isReversed, limit: limit + removedCount }, collection),
      (stored) => {
        if (pending.size === 0) return stored.slice(0, limit)
        const mergedEntries = [...stored.filter(([key]) => !pending.has(key)), ...writtenEntries]
          .sort(([a], [b]) => isReversed ? compareUtf8(b, a) : compareUtf8(a, b))
        const emptyPrefix = lastWrite!.emptied = rangeBeforeFirstKey(range, mergedEntries[0]?.[0], isReversed)
        lastWrite!.summarized = [...pending.keys()].every((key) => contains(emptyPrefix, key)) ? range : undefined
        return mergedEntries.slice(0, limit)
      }
    )
  }

  write(collection: string, key?: string, value?: Uint8Array): Effect.Effect<void> {
    return this.#withView(({ turn }) => {
      if (turn === undefined) {
        return this.reject(`only a handler that may change the state, or Process.commit, can write to "${collection}"`)
      }
      turn.image.write(turn, collection, () => this.append(collection, key, value))
      const [{ bytes = 0, count = 0 } = {}, before] = [turn.image.parts.lastWrite, turn.checkpoint.image.lastWrite]
      return count - (before?.count ?? 0) <= MAX_TURN_WRITES && bytes - (before?.bytes ?? 0) <= MAX_TURN_BYTES
        ? Exit.void
        : this.reject(
          `one turn may make ${MAX_TURN_WRITES} writes, of ${MAX_TURN_BYTES} bytes together: spread them over several`
        )
    })
  }

  /**
   * The current generation of each collection: an id that prefixes its keys, and changes when the collection is
   * cleared. Pending writes are included. This is `undefined` until the process has read its stored snapshot.
   */
  get generations(): Generations | undefined {
    const lastWrite = this.#process.image.parts.lastWrite
    return isPending(lastWrite) ? lastWrite!.generations : this.#process.snapshots!.row!.collections
  }

  /** Adds a write to the running turn. Call this method only once `generations` is defined. */
  append(collection: string, key: string | undefined, value: Uint8Array | undefined): void {
    let generations = this.generations!
    if (!generations.has(collection) && value === undefined) return
    if (key === undefined) generations = new Map([...generations].filter(([name]) => name !== collection))
    else if (!generations.has(collection)) {
      generations = new Map(generations).set(collection, this.#process.snapshots!.items!.newId())
    }
    const item = key && entryPrefix(generations.get(collection)!) + key
    this.#process.image.setLastWrite(withWrite(this.#process.image.parts.lastWrite, generations, item, value))
  }

  get owner(): object {
    return this.#process
  }

  get turn(): object | undefined {
    const writer = this.#process.image.ifOpen(Fiber.getCurrent()?.getRef(CurrentWriter))
    return writer?.kind === "turn" ? writer : undefined
  }

  get declared(): EntryAccess["declared"] {
    return collectionsOf(this.#process.type.declared)
  }

  get memory(): NodeMemory {
    return this.#process.snapshots!.items!.memory
  }

  decode<A, B>(
    found: ReadonlyArray<A>,
    sizeOf: (entry: A) => number,
    decode: (entry: A, index: number) => B
  ): Effect.Effect<Array<B>> {
    let remainingBytes = found.reduce((sum, entry) => sum + sizeOf(entry), 0)
    if (remainingBytes < LARGE_BYTES) return Exit.succeed(found.map(decode))
    const { memory } = this
    // A decoded value can take many times its bytes, so the memory is measured along the way.
    return Effect.forEach(found, (entry, index) => {
      if (memory.isFull(remainingBytes)) return this.reject(NO_MEMORY_DETAIL)
      remainingBytes -= sizeOf(entry)
      return Exit.succeed(decode(entry, index))
    })
  }

  reject(detail: string, operation: string = "use a collection"): Effect.Effect<never> {
    const { name, sworm } = this.#process
    // The error is also logged, since a cast or a timer has no caller that would get it.
    this.#process.warn(`"${name}" of "${sworm}" can't ${operation}: ${detail}`, `${operation} ${sworm}`)
    return this.#fail(new CallError({ name, code: "Encoding", detail: detail + UNCHANGED_NOTE }))
  }

  #unavailable(detail: string): Effect.Effect<never, CallError> {
    return Exit.fail(
      new CallError({ name: this.#process.name, code: "StoreUnavailable", detail: detail + UNCHANGED_NOTE })
    )
  }

  /**
   * Fails the message of the running code with an error. Code that doesn't belong to a message runs `otherwise`
   * instead.
   */
  #fail<A = never>(error: CallError, otherwise: Effect.Effect<A> = Effect.die(error)): Effect.Effect<A> {
    return Effect.withFiber((fiber) => {
      const [turn, reader] = [this.#process.image.ifOpen(fiber.getRef(CurrentWriter)), fiber.getRef(CurrentReader)]
      turn?.abort(error)
      if (turn?.kind === "turn") return Effect.interrupt
      if (reader === undefined) return otherwise
      Deferred.doneUnsafe(reader, Exit.fail(error))
      return Effect.flatMap(
        Effect.isFailure(Deferred.await(reader)),
        (hasReaderFailed) => hasReaderFailed ? Effect.interrupt : otherwise
      )
    })
  }

  /**
   * Runs an operation on a consistent view of the collections. If a commit happens during the operation, the operation
   * is retried while new commits wait. If that fails too, the store must first confirm that this is the latest
   * instance.
   */
  #withView<A>(use: (view: EntryView) => ReadAttempt<A>): Effect.Effect<A> {
    const { snapshots } = this.#process
    const attempt = this.#attempt(use)
    const attemptUnderLock = () => snapshots!.lock.read(attempt)
    const failAsUnconfirmed = () => this.#unavailable(NOT_CONFIRMED_DETAIL)
    return attempt.pipe(
      Effect.catchIf(isOvertaken, attemptUnderLock),
      // `confirm` makes a commit. That commit makes a process that has moved here read its stored snapshot, and closes
      // an outdated instance.
      Effect.catchIf(
        isOvertaken,
        () => Effect.flatMap(snapshots!.confirm, (isLatest) => isLatest ? attemptUnderLock() : failAsUnconfirmed())
      ),
      Effect.catchIf(isOvertaken, failAsUnconfirmed),
      Effect.catch((error) =>
        error instanceof CallError && error.code === "StoreUnavailable" && this.#process.isResident
          ? this.#fail(error, Effect.delay(this.#withView(use), RETRY_MS))
          : this.#fail(error)
      )
    )
  }

  #attempt<A>(use: (view: EntryView) => ReadAttempt<A>): ReadAttempt<A> {
    return Effect.withFiber((fiber) => {
      const { snapshots } = this.#process
      const access = snapshots?.items
      if (access === undefined) {
        return this.reject("it was declared after the layer of its sworm was built")
      }
      const current = fiber.getRef(CurrentWriter)
      if (current?.isVoid === true) return Effect.interrupt
      const [turn, reader] = [this.#process.image.ifOpen(current), fiber.getRef(CurrentReader)]
      const seesPendingWrites = turn instanceof StreamWriter ? turn.hasWrittenEntries : turn !== undefined
      const generations = seesPendingWrites ? this.generations : snapshots!.row!.collections
      if (generations === undefined) return STALE_READ_FAILURE
      return use({
        access,
        turn,
        reader,
        generations,
        lastWrite: seesPendingWrites ? this.#process.image.parts.lastWrite : undefined
      })
    })
  }

  #read(view: EntryView, query: ItemQuery, collection = ""): ReadAttempt<ReadonlyArray<RangeEntry>> {
    const { access, generations, lastWrite } = view
    const cursor = this.#process.snapshots!.row!
    if (cursor.status === "deleted") return this.#unavailable("its collections have been deleted with the process")
    // Before its first commit a process has only the entries that are pending.
    if (cursor.isFromArgs) return Exit.succeed([])
    const head = cursor.base?.head
    // A read is valid only if the collection still has the same generation. The entries of a cleared collection are
    // deleted in the background, possibly before the response to the clearing commit has arrived.
    const hasSameGeneration = (otherGenerations: Generations | undefined): boolean =>
      otherGenerations?.get(collection) === generations.get(collection)
    // The cache is bypassed for code outside a turn while a commit is pending. That code may already have read the
    // commit's result from the store, and must not then get an older page.
    const mayHaveReadNewerCommit = "keys" in query && lastWrite === undefined &&
      isPending(this.#process.image.parts.lastWrite)
    const cachedPage = head === undefined || mayHaveReadNewerCommit ? undefined : access.cache.get(head, query)
    return Effect.flatMap(cachedPage ? Exit.succeed(cachedPage) : this.#readPages(access, query), ({ id, items }) => {
      // The read is rejected if the store responds with an earlier commit of this instance, which happens if the store
      // has lost commits.
      if (id === undefined || (head !== undefined && isBefore({ id }, head))) return STALE_READ_FAILURE
      const isConsistent = (id === head?.id && hasSameGeneration(head.collections)) ||
        (isCommitInRanges(cursor.included, { id }) && hasSameGeneration(this.generations))
      return isConsistent ? Exit.succeed(items) : STALE_READ_FAILURE
    })
  }

  /** Reads all pages of a query. The read fails as overtaken unless all pages come from the same commit. */
  #readPages(access: ItemAccess, query: ItemQuery, earlierPages?: FoundItems): ReadAttempt<FoundItems> {
    return Effect.matchEffect(access.read(query), {
      onFailure: ({ detail }) => this.#unavailable(detail),
      onSuccess: ({ id, items }) => {
        access.cache.put(this.#process.snapshots!.row!.base?.head, query, { id, items })
        if (earlierPages !== undefined && earlierPages.id !== id) return STALE_READ_FAILURE
        const [found, nextQuery] = [{ id, items: earlierPages?.items.concat(items) ?? items }, queryAfter(query, items)]
        if (nextQuery === undefined) return Exit.succeed(found)
        return access.memory.isFull(bytesIn(found.items))
          ? this.reject(NO_MEMORY_DETAIL)
          : this.#readPages(access, nextQuery, found)
      }
    })
  }
}
