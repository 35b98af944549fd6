/**
 * Reads and replaces rows (`protocol/rules/rows.ts`) in the program's `SnapshotStore`.
 */
import { Effect, Exit, Latch, Queue } from "effect"
import type { WrittenName } from "../../model/rows/nameRecords.ts"
import type { RowBase } from "../../model/rows/rowCursor.ts"
import { ITEMS, type ItemWrite, type RangeEntry, type StoredParts } from "../../model/rows/transactions.ts"
import type { Core } from "../../node/core.ts"
import { withBlocksInlined } from "../../process/image/packedState.ts"
import { union } from "../../protocol/rules/claims.ts"
import type { DurableName } from "../../protocol/rules/durableNames.ts"
import { hash32 } from "../../protocol/rules/hash.ts"
import {
  isEmptyRow,
  NO_HEAD,
  type Precondition,
  preconditionOf,
  type ProcessRow,
  type RowHead
} from "../../protocol/rules/rows.ts"
import type { Snapshot } from "../../protocol/rules/snapshots.ts"
import { keyOf } from "../../protocol/table/keyOf.ts"
import { decodeRow, encodeRow } from "../../protocol/wire/rows.ts"
import type { SnapshotStore } from "../../SnapshotStore.ts"
import { Signal } from "../../util/concurrency/signal.ts"
import { isSuccessExit } from "../../util/effect/exits.ts"
import { LateBound } from "../../util/lateBound.ts"
import { PageCache } from "../collections/pageCache.ts"
import { isOldRow, upgradeRow } from "../migrations/upgradeRow.ts"
import { encodeMarker } from "../projections/rules.ts"
import { collectionItems, directoryKey } from "./housekeeping.ts"
import { indexWrites } from "./indexEntries.ts"
import { referencesOf } from "./ownedItems.ts"
import { ServerWatch } from "./serverWatch.ts"
import { blockKey, blockRefsInState, decodeBlock, type NamedProcess } from "./storedResponses.ts"
import { type DescribedOperation, type StoreRequestFailure, StoreRequests } from "./storeRequests.ts"
import * as Fiberless from "../../util/effect/fiberless.ts"

/**
 * The maximum number of attempts to load a process's row if other nodes replace its blocks of remembered responses
 * during the read.
 */
const MAX_LOAD_ATTEMPTS = 3
const CONCURRENCY = { concurrency: 16 }
const NONE: ReadonlyArray<never> = []

export interface RowChange {
  readonly snapshot: Snapshot
  /** The new row's header. `RowStore` sets its `version` and `garbage`. */
  readonly head: RowHead
  /** The separately stored items that the row refers to. */
  readonly items: ReadonlyArray<ItemWrite>
  /** Items that must not be written unless the row is, such as the parts of logs. */
  readonly parts: ReadonlyArray<ItemWrite>
  /** The keys of the items that only the previous row needed. */
  readonly unused: ReadonlyArray<string>
  /** The name's record, to be written together with the row. */
  readonly record?: WrittenName | undefined
  /** The server to which the writing instance is bound. */
  readonly server?: number | undefined
}

export interface Committed {
  readonly head: RowHead
}

/** A process's stored row, together with its older remembered responses, which are stored in separate blocks. */
export interface LoadedRow extends ProcessRow {
  /** The store keys of the blocks of remembered responses. */
  readonly blocks: ReadonlyArray<string>
}

type RowRead<Row> = Effect.Effect<Row | undefined, StoreRequestFailure>
type RowCommitted = Effect.Effect<Committed | undefined, StoreRequestFailure>

const removalOf = (key: string): ItemWrite => [key, undefined]

const MAX_QUEUED_SWEEP_TASKS = 10_000

/**
 * The store request that replaces a process's row. Its descriptions are built on demand, since only a late or failed
 * write needs them.
 */
class RowWrite implements DescribedOperation<boolean, unknown> {
  readonly isWrite = true
  readonly #rows: RowStore
  readonly #process: NamedProcess
  readonly #base: RowBase
  readonly #change: RowChange
  /** The row's header as it is stored, with its version. */
  readonly head: RowHead
  #hasMarker = false

  constructor(rows: RowStore, process: NamedProcess, base: RowBase, change: RowChange) {
    this.#rows = rows
    this.#process = process
    this.#base = base
    this.#change = change
    this.head = { ...change.head, version: base.over.version, garbage: NONE }
  }

  get #garbage(): ReadonlyArray<string> {
    const { garbage } = this.#base.head
    return garbage.length === 0 ? this.#change.unused : union(garbage, this.#change.unused)
  }

  get what(): string {
    const { head, snapshot } = this.#change
    return `${isEmptyRow(snapshot) && head.registrations.length === 0 ? "forget" : "write"} "${this.#process.name}"`
  }

  get record(): string {
    const { name, sworm } = this.#process
    return `${this.#change.snapshot.epoch} ${keyOf(sworm, name)}`
  }

  /** Whether the commit keeps waiting for a slow store. Only a commit of a state does. */
  get isAwaited(): boolean {
    return this.#change.snapshot.isComplete
  }

  onLate(why: string): void {
    this.#rows.requests.reportLate(this.what, why)
  }

  begin(): Effect.Effect<boolean, unknown> {
    const { store } = this.#rows
    const { name, sworm } = this.#process
    const { id, version } = this.head
    const data = encodeRow(this.#change.snapshot, this.head)
    const { fence, id: replacedId } = this.#base.over
    const over = fence === "none" && replacedId !== "" ? replacedId : undefined
    return store.commit({
      sworm,
      name,
      version,
      id,
      over,
      data,
      items: this.#items,
      record: this.#change.record,
      server: this.#change.server
    })
  }

  /**
   * A host without the projection leaves no marker, since the projection may have been removed, and a marker contains a
   * name. Such a host voids the build instead.
   */
  markerOf(prefix: string): ItemWrite | undefined {
    const { name, sworm } = this.#process
    if (this.#rows.lacksIndex.connected?.(sworm, prefix)) return undefined
    this.#hasMarker = true
    return this.#rows.newMarker(prefix, name)
  }

  onStored(): void {
    if (this.#hasMarker) this.#rows.markerStored.emit()
  }

  /** The items that a transaction writes and removes together with the row. */
  get #items(): ReadonlyArray<ItemWrite> {
    const { items, parts } = this.#change
    const indexed = indexWrites(this.#base.head, this.head, this)
    const garbage = this.#garbage
    if (parts.length + indexed.length + garbage.length === 0) return items
    return items.concat(parts, indexed, garbage.map(removalOf))
  }
}

const toCommitResult = (isWritten: boolean, write: RowWrite): RowCommitted => {
  if (isWritten) write.onStored()
  return Exit.succeed(isWritten ? { head: write.head } : undefined)
}

/**
 * Reads and conditionally replaces the rows of processes in the snapshot store. A row is a process's stored snapshot
 * with a header.
 */
export class RowStore {
  readonly requests: StoreRequests
  readonly servers: ServerWatch
  readonly cache: PageCache = new PageCache()
  /** The sweeper tasks that this node's commits have stored. This queue saves the sweeper from searching for them. */
  readonly sweepTasks: Queue.Queue<RangeEntry> = Effect.runSync(Queue.dropping(MAX_QUEUED_SWEEP_TASKS))
  /** Opens when the store may have tasks for the sweeper that are not in `sweepTasks`. */
  readonly sweepTasksLatch: Latch.Latch = Latch.makeUnsafe(false)
  /** Is called with the id of the sworm whenever `read` can't decode a stored row, which its caller may then replace. */
  readonly onDamaged: LateBound<(sworm: string) => void> = new LateBound()
  /** Returns an effect that must succeed before a row with this head is replaced, or `undefined` if none is needed. */
  readonly beforeCommit: LateBound<
    (sworm: string, head: RowHead) => Effect.Effect<void, StoreRequestFailure> | undefined
  > = new LateBound()
  /** Tells whether this node hosts the sworm without the index that has this prefix. */
  readonly lacksIndex: LateBound<(sworm: string, prefix: string) => boolean> = new LateBound()
  /** Reads the record of a name, which the upgrade of an old row needs. */
  readonly readRecord: LateBound<
    (process: NamedProcess) => Effect.Effect<DurableName | undefined, StoreRequestFailure>
  > = new LateBound()
  /** Is emitted after this node has stored a marker of a projection. */
  readonly markerStored: Signal = new Signal()
  readonly #core: Core
  readonly store: SnapshotStore
  readonly #nonce: string
  #idCount = 0

  constructor(core: Core, store: SnapshotStore) {
    const { node, random } = core.parts
    this.#core = core
    this.requests = new StoreRequests(core, store)
    this.servers = new ServerWatch(core, this.requests, store)
    this.store = store
    this.#nonce = [hash32(node.section), random() * 2 ** 32].map((n) => (n >>> 0).toString(36).padStart(7, "0")).join(
      ""
    )
  }

  /** Returns an alphanumeric id that is unique across all nodes. */
  newId(): string {
    return this.#nonce + (++this.#idCount).toString(36)
  }

  // ---- reading

  /**
   * Reads a process's row without its older remembered responses. If `over` demands a fence, the read also makes the
   * store reject the writes of outdated instances. If `prefetched` is given, it is used instead of a request to the
   * store.
   */
  read({ name, sworm }: NamedProcess, over?: Precondition, prefetched?: StoredParts["row"]): RowRead<ProcessRow> {
    const { requests } = this
    const readBytes = (store: SnapshotStore) =>
      over?.fence === "due" ? store.fence(sworm, name, over.version) : store.get(sworm, name)
    return Effect.flatMap(
      requests.unlessLockedOut(
        prefetched === undefined ? requests.run(`read "${name}"`, readBytes) : Exit.succeed(prefetched.data)
      ),
      (bytes) =>
        Effect.flatMapEager(
          requests.decoded(`a snapshot of "${name}"`, () => bytes && this.#decode(sworm, bytes), { sworm, name }),
          (row) => this.upgraded({ sworm, name }, row)
        )
    )
  }

  /** Reads a process's state for a caller that never replaces the row. A damaged row therefore voids no index. */
  peek(process: NamedProcess): RowRead<ProcessRow> {
    return Effect.flatMap(this.#readAsStored(process), (row) => this.upgraded(process, row))
  }

  #readAsStored({ name, sworm }: NamedProcess): RowRead<ProcessRow> {
    const { requests } = this
    return Effect.flatMap(
      requests.unlessLockedOut(requests.run(`read "${name}"`, (store) => store.get(sworm, name))),
      (bytes) => requests.decoded(`a snapshot of "${name}"`, () => bytes && decodeRow(bytes), { sworm, name })
    )
  }

  /** Returns a decoded row in the current form. A row of an old form is read again, and may have changed by then. */
  upgraded(process: NamedProcess, row: ProcessRow | undefined): RowRead<ProcessRow> {
    return row === undefined || !isOldRow(row) ? Exit.succeed(row) : this.#readOldRow(process)
  }

  readonly #readOldRow = Effect.fnUntraced({ self: this }, function* (this: RowStore, process: NamedProcess) {
    const [record, directory] = yield* Effect.all([this.readRecord.part(process), this.item(directoryKey(process))], {
      concurrency: 2
    })
    const row = yield* this.#readAsStored(process)
    const upgrade = () => row && upgradeRow(row, { directory, record })
    return yield* this.requests.decoded(`the collections of "${process.name}"`, upgrade, process)
  })

  #decode(sworm: string, bytes: Uint8Array): ProcessRow {
    try {
      return decodeRow(bytes)
    } catch (error) {
      this.onDamaged.connected?.(sworm)
      throw error
    }
  }

  /** Reads a process's row together with the separately stored blocks of its older remembered responses. */
  load(process: NamedProcess, prefetched?: StoredParts["row"], attemptsLeft = MAX_LOAD_ATTEMPTS): RowRead<LoadedRow> {
    return Effect.flatMap(
      this.read(process, undefined, prefetched),
      (row) =>
        row === undefined
          ? Effect.undefined
          : Effect.mapError(this.#loadBlocks(process, row, attemptsLeft), (failure) => ({ row, ...failure }))
    )
  }

  readonly #loadBlocks = Effect.fnUntraced({ self: this }, function* (
    this: RowStore,
    process: NamedProcess,
    row: ProcessRow,
    attemptsLeft: number
  ): Effect.fn.Return<LoadedRow | undefined, StoreRequestFailure> {
    const what = `the answers of "${process.name}"`
    const refs = yield* this.requests.decoded(what, () => blockRefsInState(row.state), process)
    if (refs.length === 0) return { ...row, blocks: NONE }
    const blocks = refs.map((ref) => blockKey(process, ref))
    const items = yield* Effect.forEach(blocks, (key) => this.item(key), CONCURRENCY)
    const decodedBlocks = yield* this.requests.decoded(
      what,
      () => refs.flatMap((ref, at) => decodeBlock(ref, items[at]) ?? []),
      process
    )
    if (decodedBlocks.length < refs.length) {
      if (attemptsLeft > 1) return yield* this.load(process, undefined, attemptsLeft - 1)
      this.#core.reports.warnAbout(
        process,
        `The snapshot store lacks answers to messages with a key to "${process.name}", or replaces them while they are read`
      )
    }
    return { ...row, state: withBlocksInlined(row.state, decodedBlocks), blocks }
  })

  item(key: string): Effect.Effect<Uint8Array | undefined, StoreRequestFailure> {
    return this.requests.run("read an item", (store) => store.get(ITEMS, key))
  }

  /**
   * Returns what a commit needs in order to replace a row that has just been read: the write's precondition, and the
   * row's items. `before` is the precondition of the previous attempt, if any.
   */
  baseOf(process: NamedProcess, row: ProcessRow | LoadedRow | undefined, before?: Precondition): RowBase {
    const head = row?.head ?? NO_HEAD
    const over = preconditionOf(row, before, this.#core.parts.wallMs())
    if (row === undefined || isEmptyRow(row)) {
      return { over, head, continuity: 0, blocks: NONE, logs: NONE, parts: NONE }
    }
    const { blocks, logs } = referencesOf(process, row)
    return { over, head, continuity: row.continuity, blocks, logs, parts: NONE }
  }

  // ---- writing

  /**
   * Replaces the stored row that `base` describes. Returns `undefined` if the store rejects the commit because it has a
   * different row.
   */
  commit(process: NamedProcess, base: RowBase, change: RowChange): RowCommitted {
    const hasCollections = base.head.collections.size + change.head.collections.size > 0
    return hasCollections ? this.#commitWithCollections(process, base, change) : this.#commit(process, base, change)
  }

  #commitWithCollections(process: NamedProcess, base: RowBase, change: RowChange): RowCommitted {
    const { directory, sweepTasks } = collectionItems(process, base, change)
    const committed = this.#commit(process, base, { ...change, parts: [...change.parts, ...directory, ...sweepTasks] })
    return sweepTasks.length === 0 ? committed : Effect.onExit(committed, (exit) => {
      const isStored = Exit.isSuccess(exit) && exit.value !== undefined
      return isStored && Queue.offerAllUnsafe(this.sweepTasks, sweepTasks).length === 0
        ? Effect.void
        : this.sweepTasksLatch.open
    })
  }

  #commit(process: NamedProcess, base: RowBase, change: RowChange): RowCommitted {
    if (base.over.fence === "due") return Effect.undefined
    const write = new RowWrite(this, process, base, change)
    const written = this.requests.send(write)
    const guardedWrite = this.beforeCommit.connected?.(process.sworm, base.head)?.pipe(Effect.andThen(written)) ??
      written
    return Fiberless.andThen(this.requests.unlessLockedOut(guardedWrite), undefined, toCommitResult, write)
  }

  /** Runs a request that acquires a name, unless this node must not write now. `mayInsertRow` counts it as a commit. */
  guardAcquisition<A>(
    sworm: string,
    mayInsertRow: boolean,
    acquire: Effect.Effect<A, string>
  ): Effect.Effect<A, string> {
    const guard = this.requests.unlessLockedOut(
      (mayInsertRow && this.beforeCommit.connected?.(sworm, NO_HEAD)) || Exit.void
    )
    return isSuccessExit(guard) ? acquire : Effect.andThen(Effect.mapError(guard, ({ detail }) => detail), acquire)
  }

  /** Returns an item that makes the projection with this prefix write the row of a name. */
  newMarker(prefix: string, name: string): ItemWrite {
    return encodeMarker(prefix, name, this.newId(), this.#core.parts.wallMs())
  }

  /** Stores such an item outside of a commit. */
  addMarker(prefix: string, name: string): Effect.Effect<void, StoreRequestFailure> {
    return Effect.map(this.writeItems([this.newMarker(prefix, name)]), this.markerStored.emit)
  }

  writeItems(
    items: ReadonlyArray<ItemWrite>,
    concurrency: number = CONCURRENCY.concurrency
  ): Effect.Effect<void, StoreRequestFailure> {
    const write = ([key, value]: ItemWrite): Effect.Effect<void, StoreRequestFailure> =>
      value === undefined
        ? this.requests.run("remove an item", (store) => store.remove(ITEMS, key))
        : this.requests.run("write an item", (store) => store.put(ITEMS, key, value))
    return items.length === 0 ? Exit.void : Effect.forEach(items, write, { concurrency, discard: true })
  }
}
