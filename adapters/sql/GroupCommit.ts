/**
 * Group commit: writes that arrive while a transaction runs share the next transaction and its disk flush, so each
 * write costs less under load.
 *
 * If the database rejects a transaction because of one row, the batch is split in halves until that row fails alone. If
 * the row is locked, the halves are retried in the background, so that the queue keeps moving. The rows of a
 * transaction that times out are retried in smaller transactions.
 */
import { Cause, Effect, type Scope, Semaphore } from "effect"
import { SnapshotStoreError } from "../../src/SwormError.ts"
import * as Plain from "../../src/util/effect/fiberless.ts"
import { BatchSize } from "./BatchSize.ts"
import { type Database, SHARED_LOCK_MS, type SqlRows, type Statement } from "./database.ts"
import { isLocked, isRowError, isTimedOut } from "./errors.ts"

/** Describes how to write rows of one kind, such as snapshots or name records. */
export interface WriteKind<In, Out> {
  /**
   * Returns a key for the database row that a write changes. A transaction never contains two writes with the same key.
   */
  readonly rowKeyOf: (row: In) => string
  readonly bytesOf: (row: In) => number
  readonly plan: (rows: ReadonlyArray<In>) => PlannedWrites<Out>
  /** Whether the write is conditional, so that a late or repeated attempt does no harm. */
  readonly isConditional?: boolean
  /**
   * Writes rows with a single statement instead of a transaction, or returns `undefined` if these rows need a
   * transaction. If the statement fails, the rows are written in a transaction.
   */
  readonly shortcut?: ((rows: ReadonlyArray<In>) => Effect.Effect<ReadonlyArray<Out>, unknown> | undefined) | undefined
  /** Whether the write matters only to running programs, so that it needn't survive a power failure. */
  readonly isVolatile?: boolean
}

export interface PlannedWrites<Out> {
  readonly statements: ReadonlyArray<Statement>
  /** Computes the result for each row from the rows that the statements have returned. */
  readonly results: (returnedRows: ReadonlyArray<SqlRows>) => ReadonlyArray<Out>
}

/** The maximum number of rows in one transaction, so that later writes don't wait for long. */
const ROWS_MAX = 1_000
/** The maximum total size of the queued writes. */
const WAITING_BYTES_MAX = 256 * 1024 * 1024
/** The maximum size of a row in PostgreSQL. A message of 1 GB ends the session, which would fail the whole batch. */
const POSTGRES_ROW_BYTES_MAX = 256 * 1024 * 1024
/** The number of concurrent transactions in PostgreSQL, so that a write needn't wait for another write's round trip. */
const POSTGRES_WRITERS = 3
/**
 * The write of a locked row is retried this many times before it fails. Later writes of that row get a single attempt
 * each, until one of them succeeds.
 */
const LOCKED_RETRIES = 10
const LOCKED_KEYS_MAX = 10_000

/**
 * When writes arrive one at a time, the writer yields to the event loop once per this many writes. A synchronous driver
 * would otherwise starve the event loop.
 */
const SINGLE_WRITES_PER_YIELD = 16

interface Write {
  readonly kind: WriteKind<unknown, unknown>
  readonly row: unknown
  readonly place: string
  readonly bytes: number
  readonly call: PendingCall
  /** The index of this write's result among the results of its `call`. */
  readonly at: number
  /** Whether the write is being retried after its transaction has timed out. */
  readonly isRepeated?: boolean
}

/** The rows of one call of `write` or `writeOne`. */
interface Submission {
  readonly kind: WriteKind<never, unknown>
  readonly rows: ReadonlyArray<unknown>
  /** Whether the caller expects the result of its only row, instead of an array. */
  readonly isSingle: boolean
}

/** A call of `write` or `writeOne` that waits until all its rows are written. */
class PendingCall implements Plain.Interruptible {
  readonly #requester: Plain.Requester<unknown, SnapshotStoreError>
  readonly #results: Array<unknown> | undefined
  #remainingRows: number
  /** True if the caller has received its response, or was interrupted. */
  isSettled = false

  constructor(requester: Plain.Requester<unknown, SnapshotStoreError>, { isSingle, rows }: Submission) {
    this.#requester = requester
    this.#results = isSingle ? undefined : new Array(rows.length)
    this.#remainingRows = rows.length
  }

  succeed(at: number, result: unknown): void {
    if (this.#results !== undefined) this.#results[at] = result
    if (--this.#remainingRows === 0) this.end(Effect.succeed(this.#results ?? result))
  }

  end(response: Effect.Effect<unknown, SnapshotStoreError>): void {
    if (this.isSettled) return
    this.isSettled = true
    this.#requester.answer(response)
  }

  interrupt(): Effect.Effect<void> {
    this.isSettled = true
    return Effect.void
  }
}

/** Queues writes to the database, and combines the waiting writes into shared transactions. */
export class GroupCommit {
  readonly #database: Database
  /** The callbacks that resume the idle writer fibers. */
  readonly #idleWriters: Array<(pause: Effect.Effect<void>) => void> = []
  /** Whether a writer fiber has been woken, and is about to take the queued writes. */
  #isWakingWriter = false
  /** The number of consecutive transactions, up to the latest, that contained a single write. */
  #singleWriteStreak = 0
  readonly #batchSize = new BatchSize()
  readonly #nowMs: () => number
  #queuedWrites: Array<Write> = []
  #queuedBytes = 0
  /**
   * The keys of the rows whose writes have hit a lock, and are being retried in the background. `#backgroundLock`
   * allows one such transaction at a time.
   */
  readonly #backgroundKeys = new Set<string>()
  readonly #backgroundLock = Semaphore.makeUnsafe(1)
  /** The keys of the rows whose last write failed because another transaction held the row's lock. */
  readonly #lockedKeys = new Set<string>()
  /** The keys of the rows that the running transactions change. */
  readonly #inFlightKeys = new Set<string>()
  #isClosed = false

  constructor(database: Database, nowMs: () => number = () => performance.now()) {
    this.#nowMs = nowMs
    this.#database = database
  }

  /** Writes rows, and returns their results once they are durable. Rows may end up in several transactions. */
  write<In, Out>(
    kind: WriteKind<In, Out>,
    rows: ReadonlyArray<In>
  ): Effect.Effect<ReadonlyArray<Out>, SnapshotStoreError> {
    return this.#submit({ kind, rows, isSingle: false })
  }

  /** Writes one row, and returns its result once the row is durable. */
  writeOne<In, Out>(kind: WriteKind<In, Out>, row: In): Effect.Effect<Out, SnapshotStoreError> {
    return this.#submit({ kind, rows: [row], isSingle: true })
  }

  #submit<Result>(submission: Submission): Effect.Effect<Result, SnapshotStoreError> {
    return Plain.request(this, this.#enqueue, submission) as Effect.Effect<Result, SnapshotStoreError>
  }

  #enqueue(requester: Plain.Requester<unknown, SnapshotStoreError>, submission: Submission): PendingCall | undefined {
    const { kind, rows } = submission as Submission & { readonly kind: WriteKind<unknown, unknown> }
    let largestRowBytes = 0
    for (const row of rows) largestRowBytes = Math.max(largestRowBytes, kind.bytesOf(row))
    const rejection = this.#rejectionReason(largestRowBytes)
    if (rejection !== undefined) {
      return void requester.answer(Effect.fail(new SnapshotStoreError({ detail: rejection })))
    }
    if (rows.length === 0) return void requester.answer(Effect.succeed([]))
    const call = new PendingCall(requester, submission)
    for (let at = 0; at < rows.length; at++) {
      const row = rows[at]
      const bytes = rows.length === 1 ? largestRowBytes : kind.bytesOf(row)
      this.#queuedBytes += bytes
      const place = kind.rowKeyOf(row)
      this.#queuedWrites.push({ kind, row, place, bytes, call, at })
      if (!this.#isWakingWriter && this.#isRowAvailable(place)) this.#wakeWriter()
    }
    return call
  }

  #rejectionReason(rowBytes: number): string | undefined {
    if (this.#isClosed) return CLOSED
    if (this.#database.dialect === "pg" && rowBytes > POSTGRES_ROW_BYTES_MAX) {
      return `a value of ${rowBytes} bytes is more than the ${
        POSTGRES_ROW_BYTES_MAX / 1024 / 1024
      } MiB that are stored ` +
        "in PostgreSQL: keep less in the state"
    }
    if (this.#queuedBytes < WAITING_BYTES_MAX) return undefined
    return `more than ${WAITING_BYTES_MAX / 1024 / 1024} MB wait to be written: the database is too slow`
  }

  /** Starts the writer fibers, which run until the scope closes. */
  get run(): Effect.Effect<void, never, Scope.Scope> {
    const awaitWakeUp = Effect.callback<void>((resume) => {
      this.#idleWriters.push(resume)
      this.#wakeWriter()
    })
    const loop = Effect.forever(Effect.flatMap(awaitWakeUp, () => this.#writeBatch()), { disableYield: true })
    const loops = Effect.replicateEffect(loop, this.#database.dialect === "pg" ? POSTGRES_WRITERS : 1, {
      concurrency: "unbounded"
    })
    return Effect.asVoid(Effect.forkScoped(Effect.ensuring(loops, Effect.sync(() => this.#close()))))
  }

  /**
   * Wakes an idle writer fiber if a queued write can start. The writer first waits one event loop iteration for further
   * writes, unless writes have been arriving one at a time.
   */
  #wakeWriter(): void {
    if (
      this.#isWakingWriter || this.#idleWriters.length === 0 ||
      !this.#queuedWrites.some(({ place }) => this.#isRowAvailable(place))
    ) return
    this.#isWakingWriter = true
    queueMicrotask(() => {
      const isSingleWrite = this.#queuedWrites.length === 1 && this.#inFlightKeys.size === 0
      this.#idleWriters.pop()!(
        isSingleWrite && this.#singleWriteStreak % SINGLE_WRITES_PER_YIELD > 0 ? Effect.void : Effect.yieldNow
      )
    })
  }

  #isRowAvailable(place: string): boolean {
    return !this.#inFlightKeys.has(place) && (this.#backgroundKeys.size === 0 || !this.#backgroundKeys.has(place))
  }

  #writeBatch(): Effect.Effect<void, never, Scope.Scope> {
    const batch = this.#takeBatch()
    this.#isWakingWriter = false
    if (batch.length === 0) return Effect.void
    this.#singleWriteStreak = this.#inFlightKeys.size === 1 ? this.#singleWriteStreak + 1 : 0
    this.#wakeWriter()
    const startMs = this.#nowMs()
    const commitBatch = Effect.onInterrupt(this.#commit(batch), () => Effect.sync(() => fail(batch, closedError())))
    return Effect.map(commitBatch, () => {
      for (const { place } of batch) this.#inFlightKeys.delete(place)
      this.#batchSize.recordDuration(batch.length, bytesOf(batch), this.#nowMs() - startMs)
    })
  }

  #close(): void {
    this.#isClosed = true
    fail(this.#queuedWrites, closedError())
    this.#queuedWrites = []
  }

  /**
   * Takes the next batch from the queue, in order. A write stays queued while an earlier write of the same row is in
   * progress.
   */
  #takeBatch(): ReadonlyArray<Write> {
    const batch: Array<Write> = []
    const deferredWrites: Array<Write> = []
    let bytes = 0
    let at = 0
    while (at < this.#queuedWrites.length && batch.length < ROWS_MAX && bytes < this.#batchSize.maxBytes) {
      const write = this.#queuedWrites[at++]!
      if (write.call.isSettled) {
        this.#queuedBytes -= write.bytes
      } else if (!this.#isRowAvailable(write.place)) {
        deferredWrites.push(write)
      } else {
        this.#inFlightKeys.add(write.place)
        batch.push(write)
        bytes += write.bytes
      }
    }
    this.#queuedWrites = [...deferredWrites, ...this.#queuedWrites.slice(at)]
    this.#queuedBytes -= bytes
    return batch
  }

  #commit(batch: ReadonlyArray<Write>): Effect.Effect<void, never, Scope.Scope> {
    const lockedWrites = this.#lockedKeys.size === 0 ? [] : batch.filter(({ place }) => this.#lockedKeys.has(place))
    if (lockedWrites.length > 0) {
      const unlockedWrites = batch.filter(({ place }) => !this.#lockedKeys.has(place))
      return Effect.andThen(
        Effect.forEach(lockedWrites, (write) => this.#retryInBackground([write])),
        () => this.#commit(unlockedWrites)
      )
    }
    if (batch.length === 0) return Effect.void
    // On PostgreSQL, each kind of write gets its own transaction, and the transactions run concurrently. Only within
    // one kind are rows locked in a consistent order, which prevents deadlocks.
    const transactions = this.#database.dialect === "sqlite" || batch.length === 1 ? [batch] : groupByKind(batch)
    if (transactions.length === 1) return this.#send(batch)
    return Effect.forEach(transactions, (writes) => this.#send(writes), { concurrency: "unbounded", discard: true })
  }

  #send(writes: ReadonlyArray<Write>): Effect.Effect<void, never, Scope.Scope> {
    const { shortcut } = writes[0]!.kind
    if (shortcut === undefined) return this.#transact(writes)
    return Effect.matchCauseEffect(
      Effect.suspend(() => shortcut(writes.map(({ row }) => row)) ?? Effect.fail("none")),
      {
        onFailure: (cause) => {
          const error = Cause.squash(cause)
          return isTimedOut(error) && writes.length > 1
            ? this.#retryInSmallerBatches(writes, error)
            : this.#transact(writes)
        },
        onSuccess: (results) => Effect.sync(() => writes.forEach((write, at) => succeed(write, results[at])))
      }
    )
  }

  #transact(writes: ReadonlyArray<Write>): Effect.Effect<void, never, Scope.Scope> {
    return Effect.catch(this.#attempt(writes, SHARED_LOCK_MS), ({ error, isCausedByRows }) => {
      if (isLocked(error)) return this.#retryInBackground(writes)
      if (isTimedOut(error) && writes.length > 1) return this.#retryInSmallerBatches(writes, error)
      return isCausedByRows && writes.length > 1
        ? Effect.forEach(splitInHalves(writes), (half) => this.#transact(half), { discard: true })
        : Effect.sync(() => fail(writes, error))
    })
  }

  /**
   * Queues the rows of a timed-out transaction again. Each row is retried only once, so that writes fail while the
   * database is unavailable. Only conditional writes are retried, because the first attempt may still arrive.
   */
  #retryInSmallerBatches(writes: ReadonlyArray<Write>, error: SnapshotStoreError): Effect.Effect<void> {
    return Effect.sync(() => {
      this.#batchSize.recordTimeout(bytesOf(writes))
      fail(writes.filter(({ isRepeated, kind }) => isRepeated === true || kind.isConditional !== true), error)
      const retriedWrites = writes.filter(({ call }) => !call.isSettled).map((write) => ({
        ...write,
        isRepeated: true
      }))
      this.#queuedWrites.unshift(...retriedWrites)
      this.#queuedBytes += bytesOf(retriedWrites)
    })
  }

  /**
   * Retries, in the background, a batch that has failed because some of its rows are locked. Later writes of the same
   * rows wait for the retry.
   */
  #retryInBackground(writes: ReadonlyArray<Write>): Effect.Effect<void, never, Scope.Scope> {
    for (const { place } of writes) this.#backgroundKeys.add(place)
    const writeEffect = Effect.onInterrupt(
      this.#writeLockedRows(writes),
      () => Effect.sync(() => fail(writes, closedError()))
    )
    return Effect.asVoid(Effect.forkScoped(writeEffect, { startImmediately: true }))
  }

  #writeLockedRows(writes: ReadonlyArray<Write>, retries = LOCKED_RETRIES): Effect.Effect<void> {
    const finishRetry = (error?: SnapshotStoreError): void => {
      if (this.#lockedKeys.size >= LOCKED_KEYS_MAX) this.#lockedKeys.clear()
      for (const { place } of writes) {
        this.#backgroundKeys.delete(place)
        if (error !== undefined && isLocked(error)) this.#lockedKeys.add(place)
        else this.#lockedKeys.delete(place)
      }
      this.#wakeWriter()
      if (error !== undefined) fail(writes, error)
    }
    return Effect.matchEffect(this.#backgroundLock.withPermits(1)(this.#attempt(writes, 1)), {
      onSuccess: () => Effect.sync(() => finishRetry()),
      onFailure: ({ error, isCausedByRows }) => {
        if (writes.length > 1 && (isCausedByRows || isLocked(error))) {
          return Effect.forEach(splitInHalves(writes), (half) => this.#writeLockedRows(half), {
            concurrency: 2,
            discard: true
          })
        }
        const { call, place } = writes[0]!
        return isLocked(error) && retries > 0 && !call.isSettled && !this.#lockedKeys.has(place)
          ? Effect.delay(this.#writeLockedRows(writes, retries - 1), SHARED_LOCK_MS)
          : Effect.sync(() => finishRetry(error))
      }
    })
  }

  #attempt(writes: ReadonlyArray<Write>, lockMs: number): Effect.Effect<void, FailedAttempt> {
    const failureOf = (defect: unknown, isCausedByRows: boolean): FailedAttempt => ({
      error: new SnapshotStoreError({ detail: String(defect) }),
      isCausedByRows
    })
    return Effect.try({ try: () => groupByKind(writes).map(groupOf), catch: (defect) => failureOf(defect, true) }).pipe(
      Effect.flatMap((groups) =>
        Effect.mapError(this.#write(groups, lockMs), (error) => ({ error, isCausedByRows: isRowError(error) }))
      ),
      // A defect of the driver must not end the writer's loop.
      Effect.catchDefect((defect) => Effect.fail(failureOf(defect, false)))
    )
  }

  #write(groups: ReadonlyArray<Group>, lockMs: number): Effect.Effect<void, SnapshotStoreError> {
    const writeEffect = this.#database.write(
      groups.flatMap(({ plan }) => plan.statements),
      groups.every(({ writes: [write] }) => write!.kind.isVolatile === true),
      lockMs,
      groups.every(({ writes: [write] }) => write!.kind.isConditional === true)
    )
    return Effect.map(writeEffect, (returnedRows) => {
      let at = 0
      for (const { plan, writes } of groups) {
        const results = plan.results(returnedRows.slice(at, at += plan.statements.length))
        writes.forEach((write, n) => succeed(write, results[n]))
      }
    })
  }
}

const CLOSED = "the store is closed"
const closedError = (): SnapshotStoreError => new SnapshotStoreError({ detail: CLOSED })

interface FailedAttempt {
  readonly error: SnapshotStoreError
  /** Whether particular rows have caused the failure. After any other failure, the rows may have been written. */
  readonly isCausedByRows: boolean
}

const bytesOf = (writes: ReadonlyArray<Write>): number => writes.reduce((sum, { bytes }) => sum + bytes, 0)

const splitInHalves = (writes: ReadonlyArray<Write>): ReadonlyArray<ReadonlyArray<Write>> => {
  const half = Math.ceil(writes.length / 2)
  return [writes.slice(0, half), writes.slice(half)]
}

interface Group {
  readonly writes: ReadonlyArray<Write>
  readonly plan: PlannedWrites<unknown>
}

const groupByKind = (writes: ReadonlyArray<Write>): ReadonlyArray<ReadonlyArray<Write>> =>
  [...new Set(writes.map(({ kind }) => kind))].map((kind) => writes.filter((write) => write.kind === kind))

const groupOf = (writes: ReadonlyArray<Write>): Group => ({
  writes,
  plan: writes[0]!.kind.plan(writes.map(({ row }) => row))
})

const fail = (writes: ReadonlyArray<Write>, error: SnapshotStoreError): void => {
  for (const { call } of writes) call.end(Effect.fail(error))
}

const succeed = ({ at, call }: Write, result: unknown): void => call.succeed(at, result)
