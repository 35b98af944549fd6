/** Reads that arrive while others are under way share the next statement: a thousand names wake at once. */
import { Cause, Effect, Exit } from "effect"
import type { SnapshotStoreError } from "../../src/SwormError.ts"
import { TIMEOUT_DIVISOR } from "./BatchSize.ts"
import { isAboutRows, isTimedOut } from "./errors.ts"

/** Limit of one read: states of 100 KB then take some megabytes at a time. */
const ROWS_MAX = 64

type ResumeRead<Out> = (result: Exit.Exit<Out, SnapshotStoreError>) => void

interface WaitingRead<In, Out> {
  readonly row: In
  readonly resume: ResumeRead<Out>
  isRepeated?: boolean
}

export class GroupRead<In, Out> {
  readonly #read: (rows: ReadonlyArray<In>) => Effect.Effect<ReadonlyArray<Out>, SnapshotStoreError>
  #waiting: Array<WaitingRead<In, Out>> = []
  #isReading = false
  /** Falls when a read times out, and rises by one with each that succeeds. */
  #rows = ROWS_MAX

  /** `read` returns the results in the order of the rows. */
  constructor(read: (rows: ReadonlyArray<In>) => Effect.Effect<ReadonlyArray<Out>, SnapshotStoreError>) {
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
      return Effect.sync(() => void (this.#waiting = this.#waiting.filter((other) => other !== one)))
    })
  }

  #next(): void {
    const batch = this.#waiting.slice(0, this.#rows)
    this.#waiting = this.#waiting.slice(this.#rows)
    this.#isReading = batch.length > 0
    if (!this.#isReading) return
    Effect.runFork(this.#answer(batch)).addObserver(() => this.#next())
  }

  /** Reads a batch. If a row can't be read, each is read alone, so that only that one fails. */
  #answer(batch: ReadonlyArray<WaitingRead<In, Out>>): Effect.Effect<void> {
    const read = Effect.suspend(() => this.#read(batch.map(({ row }) => row)))
    return Effect.flatMap(Effect.exit(read), (exit) => {
      const isOfOneRow = exit._tag === "Failure" &&
        exit.cause.reasons.some((reason) => Cause.isFailReason(reason) && isAboutRows(reason.error))
      if (isOfOneRow && batch.length > 1) return Effect.forEach(batch, (one) => this.#answer([one]), { discard: true })
      if (exit._tag === "Success") this.#rows = Math.min(ROWS_MAX, this.#rows + 1)
      else if (batch.length > 1 && isTimedOut(Cause.squash(exit.cause))) {
        this.#rows = Math.ceil(batch.length / TIMEOUT_DIVISOR)
        if (batch.every(({ isRepeated }) => isRepeated !== true)) {
          for (const one of batch) one.isRepeated = true
          this.#waiting.unshift(...batch)
          return Effect.void
        }
      }
      for (const [at, { resume }] of batch.entries()) {
        resume(exit._tag === "Success" ? Exit.succeed(exit.value[at]!) : Exit.failCause(exit.cause))
      }
      return Effect.void
    })
  }
}
