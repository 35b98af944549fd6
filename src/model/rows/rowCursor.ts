/**
 * Tracks the position of one instance of a process in the history of its row: what the instance has read or written,
 * and what it still has to write.
 */
import type { PartsOfLog } from "../../protocol/rules/logs.ts"
import {
  commitId,
  commitOf,
  type CommitRange,
  isCommitAmong,
  type Order,
  type Precondition,
  type RowHead,
  withOrder
} from "../../protocol/rules/rows.ts"
import { type Generations, NO_GENERATIONS } from "../../protocol/rules/collections.ts"
import type { HolderState } from "../../protocol/rules/snapshots.ts"

/** The facts about the stored row that the next commit needs. */
export interface RowBase {
  readonly over: Precondition
  readonly head: RowHead
  readonly continuity: number
  /**
   * The encoded image, if the row was read from the store. The row's writer may commit the same image again, for
   * example when its replicas change.
   */
  readonly state?: Uint8Array | undefined
  /** The snapshot of a row that was read, if the row's holder acknowledges changes only after a conditional write. */
  readonly snapshot?: HolderState | undefined
  /** The keys of the blocks of stored responses to which the row refers. */
  readonly blocks: ReadonlyArray<string>
  readonly logs: ReadonlyArray<PartsOfLog>
  /** The keys of the log parts that are already stored, but whose entries are still in the state. */
  readonly parts: ReadonlyArray<string>
  /** The key of the task that this instance has queued to expire its stored responses. */
  readonly expiry?: string | undefined
}

/** The part of a cursor that is sent with the image when a process moves. */
export interface MovedCursor {
  readonly included: ReadonlyArray<CommitRange> | undefined
  readonly orders: ReadonlyArray<Order>
  readonly isAnew: boolean
  readonly collections: Generations | undefined
  readonly version?: number | undefined
}

const EMPTY: ReadonlyArray<never> = []
/** An image may move through many instances without a commit. A move carries the commit ranges of at most this many. */
const MAX_RANGES = 16

export class RowCursor {
  /** The row that the next commit replaces, or `undefined` if the next commit has to read the row first. */
  base: RowBase | undefined
  /** The changes of metadata, groups, aliases and lease that the claim already has, and that the row may still lack. */
  orders: ReadonlyArray<Order> = EMPTY
  /** Set while `reset` waits for its commit, which overwrites any stored image. */
  isReset = false
  /**
   * Whether the state was freshly built from the args and is not committed yet. The first commit of such a state drops
   * the logs and collections of the row.
   */
  isAnew = false
  /**
   * Whether a commit that deletes the process got no response, so that the store may have applied it or may still apply
   * it. The next successful commit clears the flag.
   */
  mayHaveEnded = false
  #collections: Generations | undefined
  /**
   * The time when this instance last loaded another instance's change from the row. That change may have renewed the
   * lease.
   */
  otherChangedMs = -Infinity
  /** The fence to write after the next rejected commit, if an outdated instance has won the last race. Otherwise 0. */
  fence = 0
  /** The due time of the earliest timer, as this instance last wrote it to the name's record. */
  recordedTimerMs = Infinity
  /** The time that the store took for this instance's last commit. */
  storeMs = 0
  #version = 0
  #writer: string | undefined
  #lastSeq = 0
  /** The id of this instance's last commit, or `undefined` if `voidCommits` has disowned that commit. */
  #lastId: string | undefined
  #responseCount = 0
  /** The sequence number of this instance's first commit after the last call of `voidCommits`. */
  #firstSeq = 1
  /** The commits from which the image descends, as ranges or as one commit id. `undefined` if the origin is unknown. */
  #origin: ReadonlyArray<CommitRange> | string | undefined
  #hasMovedHere = false
  #hasDetails = false

  /**
   * The generations of the stored collections. `undefined` if the process has moved here from a node of an earlier
   * release, and has not read its row yet.
   */
  get collections(): Generations | undefined {
    return this.isAnew ? NO_GENERATIONS : this.#collections
  }

  /** The version of the latest row that the image is known to include, or 0 if there is no such row. */
  get version(): number {
    return this.#version
  }

  /** Whether the process has moved to this node, and has neither read nor written its row since. */
  get hasMovedHere(): boolean {
    return this.#hasMovedHere
  }

  /** Whether the row from which the image descends is known. */
  get hasOrigin(): boolean {
    return this.#origin !== undefined
  }

  /** Whether the metadata, groups and aliases of the process come from a row. */
  get hasDetails(): boolean {
    return this.#hasDetails
  }

  /** The commits that the image includes. Commits whose responses were lost count as included. */
  get included(): ReadonlyArray<CommitRange> {
    const origin = typeof this.#origin === "string" ? [commitOf({ id: this.#origin })] : this.#origin ?? EMPTY
    return this.#writer === undefined ? origin : [...origin, [this.#writer, this.#firstSeq, this.#lastSeq]]
  }

  includes(head: RowHead): boolean {
    return head.id === this.#lastId || isCommitAmong(this.included, head)
  }

  isWriterOf({ head }: { readonly head: RowHead }): boolean {
    return commitOf(head)[0] === this.#writer
  }

  /** Whether a commit has had no response, so that the store may still apply it. */
  get isInDoubt(): boolean {
    return this.#responseCount < this.#lastSeq
  }

  recordResponse(): void {
    this.#responseCount++
  }

  /** Returns the id of a new commit. `ids` generates strings that are unique in the cluster. */
  nextId(ids: { newId(): string }): string {
    return this.#lastId = commitId(this.#writer ??= ids.newId(), ++this.#lastSeq)
  }

  /** Records that the image includes a row that this instance has read or written. */
  advance(base: RowBase): void {
    this.base = base
    this.#version = base.head.version
    // An empty id means that the row is missing. The known collections then stay, because the row will be written
    // again.
    if (base.head.id !== "" || this.#collections === undefined) this.#collections = base.head.collections
    this.#origin = base.head.id === "" ? EMPTY : base.head.id
    this.#hasMovedHere = false
    this.#hasDetails = base.head.details !== undefined
  }

  /**
   * Disowns all earlier commits after the image has been replaced, because commits still in flight contain the old
   * image.
   */
  voidCommits(): void {
    this.#firstSeq = this.#lastSeq + 1
    this.#lastId = undefined
  }

  /** Treats every commit as that of another instance, so that this instance loads its image from the row. */
  disown(): void {
    this.voidCommits()
    this.#origin = EMPTY
  }

  /** Adds the pending orders of an instance that has lost a conflict, and returns all pending orders. */
  inherit(loserOrders: ReadonlyArray<Order>): ReadonlyArray<Order> {
    return this.orders = this.orders.reduce(withOrder, loserOrders)
  }

  removeStoredOrders(storedOrders: ReadonlyArray<Order>): void {
    if (storedOrders.length > 0) this.orders = this.orders.filter((order) => !storedOrders.includes(order))
  }

  get moved(): MovedCursor {
    return {
      included: this.hasOrigin ? this.included.slice(-MAX_RANGES) : undefined,
      orders: this.orders,
      isAnew: this.isAnew,
      collections: this.#collections,
      version: this.#version
    }
  }

  /** Restores the cursor on the target node of a move. Nodes of earlier releases send no cursor. */
  arrive(moved: MovedCursor | undefined): void {
    this.#hasMovedHere = true
    this.#origin = moved?.included
    this.#collections = moved?.collections
    this.#version = moved?.version ?? 0
    this.isAnew ||= moved?.isAnew === true
    this.orders = moved?.orders ?? EMPTY
  }
}
