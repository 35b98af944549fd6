/** The position of one copy of a process in the history of its row: what it has read or written, and has yet to write. */
import type { PartsOfLog } from "../../protocol/rules/logs.ts"
import {
  commitId,
  commitOf,
  type CommitRange,
  isAmong,
  type Order,
  type Precondition,
  type RowHead,
  withOrder
} from "../../protocol/rules/rows.ts"
import { type Generations, NO_GENERATIONS } from "../../protocol/rules/collections.ts"
import type { HolderState } from "../../protocol/rules/snapshots.ts"

/** A row without its image, as the next commit needs it. */
export interface RowBase {
  readonly over: Precondition
  readonly head: RowHead
  readonly continuity: number
  /** The image of a row that was read. Its writer may commit that again, as when it gets other replicas. */
  readonly state?: Uint8Array | undefined
  /** The snapshot in a row that was read, if its holder acknowledges changes only after a conditional write. */
  readonly snapshot?: HolderState | undefined
  /** Keys of the blocks of answers that it refers to. */
  readonly blocks: ReadonlyArray<string>
  readonly logs: ReadonlyArray<PartsOfLog>
  /** Keys of the stored parts of logs whose entries the state still has. */
  readonly parts: ReadonlyArray<string>
  /** The key of the task that this copy has queued for the expiry of its answers. */
  readonly expiry?: string | undefined
}

/** A cursor as it travels with an image. */
export interface MovedCursor {
  readonly included: ReadonlyArray<CommitRange> | undefined
  readonly orders: ReadonlyArray<Order>
  readonly isAnew: boolean
  readonly collections: Generations | undefined
  readonly version?: number | undefined
}

const NONE: ReadonlyArray<never> = []
/** Limit of remembered copies through which an image has moved without a commit. */
const MAX_RANGES = 16

export class RowCursor {
  /** `undefined` if the next commit has to read the row first. */
  base: RowBase | undefined
  /** The orders that its claim has, and its row may lack. */
  orders: ReadonlyArray<Order> = NONE
  /** Set while `reset` waits for its commit, which replaces any image. */
  isReset = false
  /** Whether its state is from its args, and not committed: that commit drops the logs and collections of the row. */
  isAnew = false
  /** Whether an end without an answer may be in the store, or on its way there. The next commit settles that. */
  mayHaveEnded = false
  #collections: Generations | undefined
  /** When it last took a change of another copy from the row, which may have renewed its lease. */
  otherChangedMs = -Infinity
  /** The fence for its next refusal, if an outdated copy has won the last race; otherwise 0. */
  fence = 0
  /** The time of the earliest timer that it last gave to the record of its name. */
  recordedMs = Infinity
  /** The time that the store took for its last commit. */
  storeMs = 0
  #version = 0
  #writer: string | undefined
  #lastSeq = 0
  /** The id of its last commit, unless that is void. */
  #lastId: string | undefined
  #answered = 0
  /** The first of its own commits that is not void. */
  #firstSeq = 1
  /** The commits from which its image descends, or the id of one; `undefined` if that is unknown. */
  #origin: ReadonlyArray<CommitRange> | string | undefined
  #hasMovedHere = false
  #hasDetails = false

  /** Its stored collections; `undefined` if it has come from an earlier release, and has not seen its row. */
  get collections(): Generations | undefined {
    return this.isAnew ? NO_GENERATIONS : this.#collections
  }

  /** The version of the last row that its image is known to include; 0 if there is none. */
  get version(): number {
    return this.#version
  }

  /** Whether it has come by a move, and has not seen its row since. */
  get hasMovedHere(): boolean {
    return this.#hasMovedHere
  }

  /** Whether it knows from which row its image descends. */
  get hasOrigin(): boolean {
    return this.#origin !== undefined
  }

  /** Whether its metadata, groups and aliases come from a row. */
  get hasDetails(): boolean {
    return this.#hasDetails
  }

  /** The commits that its image includes: also those whose answers were lost. */
  get included(): ReadonlyArray<CommitRange> {
    const origin = typeof this.#origin === "string" ? [commitOf({ id: this.#origin })] : this.#origin ?? NONE
    return this.#writer === undefined ? origin : [...origin, [this.#writer, this.#firstSeq, this.#lastSeq]]
  }

  includes(head: RowHead): boolean {
    return head.id === this.#lastId || isAmong(this.included, head)
  }

  isWriterOf({ head }: { readonly head: RowHead }): boolean {
    return commitOf(head)[0] === this.#writer
  }

  /** Whether a commit may yet arrive in the store. */
  get isInDoubt(): boolean {
    return this.#answered < this.#lastSeq
  }

  answered(): void {
    this.#answered++
  }

  /** Returns the id of a new commit. `ids` makes texts that are unique in the cluster. */
  nextId(ids: { newId(): string }): string {
    return this.#lastId = commitId(this.#writer ??= ids.newId(), ++this.#lastSeq)
  }

  /** Called when its image includes a row that it has read or written. */
  advance(base: RowBase): void {
    this.base = base
    this.#version = base.head.version
    // a row that has gone missing is written again
    if (base.head.id !== "" || this.#collections === undefined) this.#collections = base.head.collections
    this.#origin = base.head.id === "" ? NONE : base.head.id
    this.#hasMovedHere = false
    this.#hasDetails = base.head.details !== undefined
  }

  /** Called when it has replaced its image: commits that may yet arrive have another. */
  voidCommits(): void {
    this.#firstSeq = this.#lastSeq + 1
    this.#lastId = undefined
  }

  /** Makes it treat every commit as another copy's, so that it takes the row. */
  disown(): void {
    this.voidCommits()
    this.#origin = NONE
  }

  /** Takes over the orders of a copy that has lost a conflict; returns all that are pending. */
  inherit(theirs: ReadonlyArray<Order>): ReadonlyArray<Order> {
    return this.orders = this.orders.reduce(withOrder, theirs)
  }

  settle(stored: ReadonlyArray<Order>): void {
    if (stored.length > 0) this.orders = this.orders.filter((order) => !stored.includes(order))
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

  /** Called at the target of a move. Earlier releases send no cursor. */
  arrive(moved: MovedCursor | undefined): void {
    this.#hasMovedHere = true
    this.#origin = moved?.included
    this.#collections = moved?.collections
    this.#version = moved?.version ?? 0
    this.isAnew ||= moved?.isAnew === true
    this.orders = moved?.orders ?? NONE
  }
}
