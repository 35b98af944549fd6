/** Reads that arrive while others are under way share the next statement: a thousand names wake at once. */
import { Cause, Effect, Exit } from "effect"
import type { SnapshotStoreError } from "../../src/SwormError.ts"
import { BatchSize, TIMEOUT_DIVISOR } from "./BatchSize.ts"
import { isAboutRows, isTimedOut } from "./errors.ts"

const ROWS_MAX = 64

/** The result for a row that an answer had no room for. It is asked for again. */
export const LEFT_OUT: unique symbol = Symbol("left out")

export type BatchResults<Out> = Effect.Effect<ReadonlyArray<Out | typeof LEFT_OUT>, SnapshotStoreError>

type ResumeRead<Out> = (result: Exit.Exit<Out, SnapshotStoreError>) => void

interface WaitingRead<In, Out> {
  readonly row: In
  readonly resume: ResumeRead<Out>
  isRepeated?: boolean
  isCancelled?: boolean
}

export class GroupRead<In, Out> {
  readonly #read: (rows: ReadonlyArray<In>) => BatchResults<Out>
  #waiting: Array<WaitingRead<In, Out>> = []
  #isReading = false
  /** Falls when a read times out, and rises by one with each that succeeds. */
  #rows = ROWS_MAX
  readonly #size = new BatchSize()
  /** The mean size of the rows that were read last, which is the estimate for the next ones. */
  #rowBytes = 0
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
    return Effect.callback<Out, SnapshotStoreError>((resume) => {
      const one: WaitingRead<In, Out> = { row, resume }
      this.#waiting.push(one)
      if (!this.#isReading) {
        this.#isReading = true
        // others that begin in this turn join in
        queueMicrotask(() => this.#next())
      }
      return Effect.sync(() => {
        one.isCancelled = true
        this.#waiting = this.#waiting.filter((other) => other !== one)
      })
    })
  }

  #next(): void {
    const batch = this.#waiting.splice(0, Math.min(this.#rows, Math.ceil(this.#size.maxBytes / this.#rowBytes)))
    this.#isReading = batch.length > 0
    if (!this.#isReading) return
    Effect.runFork(this.#answer(batch)).addObserver(() => this.#next())
  }

  #measure(results: ReadonlyArray<Out | typeof LEFT_OUT>, tookMs: number): void {
    const sizes = results.flatMap((result) => result === LEFT_OUT ? [] : [this.#bytesOf(result)])
    const bytes = sizes.reduce((sum, size) => sum + size, 0)
    this.#size.took(sizes.length, bytes, tookMs)
    this.#rowBytes = bytes / sizes.length
    this.#rows = Math.min(ROWS_MAX, this.#rows + 1)
  }

  /** Reads a batch. If a row can't be read, each is read alone, so that only that one fails. */
  #answer(batch: ReadonlyArray<WaitingRead<In, Out>>): Effect.Effect<void> {
    const sinceMs = this.#nowMs()
    const read = Effect.suspend(() => this.#read(batch.map(({ row }) => row)))
    return Effect.flatMap(Effect.exit(read), (exit) => {
      const isOfOneRow = exit._tag === "Failure" &&
        exit.cause.reasons.some((reason) => Cause.isFailReason(reason) && isAboutRows(reason.error))
      if (isOfOneRow && batch.length > 1) return Effect.forEach(batch, (one) => this.#answer([one]), { discard: true })
      if (exit._tag === "Success") this.#measure(exit.value, this.#nowMs() - sinceMs)
      else if (batch.length > 1 && isTimedOut(Cause.squash(exit.cause))) {
        this.#rows = Math.ceil(batch.length / TIMEOUT_DIVISOR)
        if (batch.every(({ isRepeated }) => isRepeated !== true)) {
          for (const one of batch) one.isRepeated = true
          this.#waiting.unshift(...batch.filter(({ isCancelled }) => isCancelled !== true))
          return Effect.void
        }
      }
      const rest: Array<WaitingRead<In, Out>> = []
      for (const [at, one] of batch.entries()) {
        if (exit._tag === "Failure") one.resume(Exit.failCause(exit.cause))
        else if (exit.value[at] !== LEFT_OUT) one.resume(Exit.succeed(exit.value[at] as Out))
        else if (one.isCancelled !== true) rest.push(one)
      }
      return rest.length === 0 ? Effect.void : this.#answer(rest)
    })
  }
}
