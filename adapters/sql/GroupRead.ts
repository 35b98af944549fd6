/**
 * Batches reads: the reads that arrive while a statement runs share the next statement. This helps when many processes
 * wake.
 */
import { Cause, Effect, Exit } from "effect"
import type { SnapshotStoreError } from "../../src/SwormError.ts"
import * as Fiberless from "../../src/util/effect/fiberless.ts"
import { BatchSize, TIMEOUT_DIVISOR } from "./BatchSize.ts"
import { isRowError, isTimedOut } from "./errors.ts"

const ROWS_MAX = 64

/** Marks a row that didn't fit into the response. The row is requested again. */
export const OMITTED: unique symbol = Symbol("left out")

export type BatchResults<Out> = Effect.Effect<ReadonlyArray<Out | typeof OMITTED>, SnapshotStoreError>

interface WaitingRead<In, Out> {
  readonly row: In
  readonly requester: Fiberless.Requester<Out, SnapshotStoreError>
  isRepeated?: boolean
  isCancelled?: boolean
}

/** Queues reads of single rows, and combines the waiting reads into shared statements. */
export class GroupRead<In, Out> {
  readonly #read: (rows: ReadonlyArray<In>) => BatchResults<Out>
  #queuedReads: Array<WaitingRead<In, Out>> = []
  #isReading = false
  /** The current limit of rows per batch. It falls when a read times out, and rises by one after each success. */
  #maxRows = ROWS_MAX
  readonly #batchSize = new BatchSize()
  /** The mean size of the rows in the last batch, which serves as the estimate for the next batch. */
  #meanRowBytes = 0
  readonly #bytesOf: (result: Out) => number
  readonly #nowMs: () => number

  /** `read` returns the results in the order of the rows. */
  constructor(
    read: (rows: ReadonlyArray<In>) => BatchResults<Out>,
    bytesOf: (result: Out) => number = () => 0,
    nowMs: () => number = () => performance.now()
  ) {
    this.#bytesOf = bytesOf
    this.#nowMs = nowMs
    this.#read = read
  }

  get(row: In): Effect.Effect<Out, SnapshotStoreError> {
    return Fiberless.request(this, this.#enqueue, row)
  }

  #enqueue(requester: Fiberless.Requester<Out, SnapshotStoreError>, row: In): Fiberless.Interruptible {
    const pendingRead: WaitingRead<In, Out> = { row, requester }
    this.#queuedReads.push(pendingRead)
    if (!this.#isReading) {
      this.#isReading = true
      // The microtask lets other reads that begin in this turn of the event loop join the batch.
      queueMicrotask(() => this.#readNextBatch())
    }
    const cancel = (): void => {
      pendingRead.isCancelled = true
      this.#queuedReads = this.#queuedReads.filter((other) => other !== pendingRead)
    }
    return { interrupt: () => Effect.sync(cancel) }
  }

  #readNextBatch(): void {
    const batch = this.#queuedReads.splice(
      0,
      Math.min(this.#maxRows, Math.ceil(this.#batchSize.maxBytes / this.#meanRowBytes))
    )
    this.#isReading = batch.length > 0
    if (!this.#isReading) return
    Effect.runFork(this.#readBatch(batch)).addObserver(() => this.#readNextBatch())
  }

  #measure(results: ReadonlyArray<Out | typeof OMITTED>, tookMs: number): void {
    const sizes = results.flatMap((result) => result === OMITTED ? [] : [this.#bytesOf(result)])
    const bytes = sizes.reduce((sum, size) => sum + size, 0)
    this.#batchSize.recordDuration(sizes.length, bytes, tookMs)
    this.#meanRowBytes = bytes / sizes.length
    this.#maxRows = Math.min(ROWS_MAX, this.#maxRows + 1)
  }

  /** Reads a batch. If one row causes an error, each row is read separately, so that only that row fails. */
  #readBatch(batch: ReadonlyArray<WaitingRead<In, Out>>): Effect.Effect<void> {
    const startMs = this.#nowMs()
    const read = Effect.suspend(() => this.#read(batch.map(({ row }) => row)))
    return Effect.flatMap(Effect.exit(read), (exit) => {
      const isCausedByRow = exit._tag === "Failure" &&
        exit.cause.reasons.some((reason) => Cause.isFailReason(reason) && isRowError(reason.error))
      if (isCausedByRow && batch.length > 1) {
        return Effect.forEach(batch, (pendingRead) => this.#readBatch([pendingRead]), { discard: true })
      }
      if (exit._tag === "Success") this.#measure(exit.value, this.#nowMs() - startMs)
      else if (batch.length > 1 && isTimedOut(Cause.squash(exit.cause))) {
        this.#maxRows = Math.ceil(batch.length / TIMEOUT_DIVISOR)
        if (batch.every(({ isRepeated }) => isRepeated !== true)) {
          for (const pendingRead of batch) pendingRead.isRepeated = true
          this.#queuedReads.unshift(...batch.filter(({ isCancelled }) => isCancelled !== true))
          return Effect.void
        }
      }
      const omittedReads: Array<WaitingRead<In, Out>> = []
      for (const [at, pendingRead] of batch.entries()) {
        if (exit._tag === "Failure") pendingRead.requester.answer(Exit.failCause(exit.cause))
        else if (exit.value[at] !== OMITTED) pendingRead.requester.answer(Exit.succeed(exit.value[at] as Out))
        else if (pendingRead.isCancelled !== true) omittedReads.push(pendingRead)
      }
      return omittedReads.length === 0 ? Effect.void : this.#readBatch(omittedReads)
    })
  }
}
