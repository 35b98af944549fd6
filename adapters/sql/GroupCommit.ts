/**
 * Group commit: writes that arrive while a transaction runs share the next one, and its flush of the disk. So the more
 * there is to write, the less each write costs. A transaction that is refused because of a row is split in halves, until
 * that row fails alone. If the row is locked, that happens beside the queue, so that it holds up no other. The rows of a
 * transaction that times out are repeated in smaller ones.
 */
import { Cause, Effect, type Scope, Semaphore } from "effect"
import { SnapshotStoreError } from "../../src/SwormError.ts"
import { BatchSize } from "./BatchSize.ts"
import { type Database, SHARED_LOCK_MS, type SqlRows, type Statement } from "./database.ts"
import { isAboutRows, isLocked, isTimedOut } from "./errors.ts"
import * as Plain from "../../src/util/plain.ts"

/** A kind of write, which its rows share. */
export interface WriteKind<In, Out> {
  /** Identifies the record that a row changes. A transaction changes no record twice. */
  readonly placeOf: (row: In) => string
  readonly bytesOf: (row: In) => number
  readonly plan: (rows: ReadonlyArray<In>) => PlannedWrites<Out>
  /** Whether a late or repeated write does no harm. */
  readonly isConditional?: boolean
  /** Writes rows without a transaction, if it can. After a failure they are written again by one. */
  readonly shortcut?: ((rows: ReadonlyArray<In>) => Effect.Effect<ReadonlyArray<Out>, unknown> | undefined) | undefined
  /** Whether it matters only as long as a program uses the database. */
  readonly isForPrograms?: boolean
}

export interface PlannedWrites<Out> {
  readonly statements: ReadonlyArray<Statement>
  /** The result for each row, from what the statements have returned. */
  readonly results: (returned: ReadonlyArray<SqlRows>) => ReadonlyArray<Out>
}

/** Limit of one transaction, so that others don't wait for long. */
const ROWS_MAX = 1_000
/** Limit of all that waits. */
const WAITING_BYTES_MAX = 256 * 1024 * 1024
/** Limit of a row in PostgreSQL, which ends a session for a message of 1 GB: that would fail the other rows, too. */
const POSTGRES_ROW_BYTES_MAX = 256 * 1024 * 1024
/** Transactions at a time in PostgreSQL, so that a write need not wait for the round trip of another. */
const POSTGRES_WRITERS = 3
/** A locked row is tried again this often before its write fails. Later writes of it get one try, until one succeeds. */
const LOCKED_RETRIES = 10
const LOCKED_PLACES_MAX = 10_000

/** One of this many lone writes yields all the same, or a synchronous driver would starve the event loop. */
const LONE_WRITES_PER_TURN = 16

interface Write {
  readonly kind: WriteKind<unknown, unknown>
  readonly row: unknown
  readonly place: string
  readonly bytes: number
  readonly call: PendingCall
  /** The position in the call's results. */
  readonly at: number
  /** Set once its transaction has timed out. */
  readonly isRepeated?: boolean
}

/** The rows of one call of `write` or `writeOne`. */
interface Submission {
  readonly kind: WriteKind<never, unknown>
  readonly rows: ReadonlyArray<unknown>
  /** Whether the caller expects the result of its only row, instead of an array. */
  readonly isSingle: boolean
}

/** A caller that waits for its rows. */
class PendingCall implements Plain.Interruptible {
  readonly #requester: Plain.Requester<unknown, SnapshotStoreError>
  readonly #results: Array<unknown> | undefined
  #left: number
  /** Whether it has got its response, or was interrupted. */
  isOver = false

  constructor(requester: Plain.Requester<unknown, SnapshotStoreError>, { isSingle, rows }: Submission) {
    this.#requester = requester
    this.#results = isSingle ? undefined : new Array(rows.length)
    this.#left = rows.length
  }

  succeed(at: number, result: unknown): void {
    if (this.#results !== undefined) this.#results[at] = result
    if (--this.#left === 0) this.end(Effect.succeed(this.#results ?? result))
  }

  end(response: Effect.Effect<unknown, SnapshotStoreError>): void {
    if (this.isOver) return
    this.isOver = true
    this.#requester.answer(response)
  }

  interrupt(): Effect.Effect<void> {
    this.isOver = true
    return Effect.void
  }
}

export class GroupCommit {
  readonly #database: Database
  /** Resumes the writers that have no transaction. */
  readonly #idle: Array<(pause: Effect.Effect<void>) => void> = []
  /** Whether a writer is about to take the waiting writes. */
  #isWaking = false
  /** How many of the latest transactions have had one write each. */
  #loneWrites = 0
  readonly #size = new BatchSize()
  readonly #nowMs: () => number
  #waiting: Array<Write> = []
  #waitingBytes = 0
  /** Records that are being written beside the queue, by one transaction at a time. */
  readonly #aside = new Set<string>()
  readonly #asideTurn = Semaphore.makeUnsafe(1)
  /** Records whose last write has failed for a lock. */
  readonly #locked = new Set<string>()
  /** Records that the transactions under way change. */
  readonly #writing = new Set<string>()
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

  /** Like `write`, for one row. */
  writeOne<In, Out>(kind: WriteKind<In, Out>, row: In): Effect.Effect<Out, SnapshotStoreError> {
    return this.#submit({ kind, rows: [row], isSingle: true })
  }

  #submit<Result>(submission: Submission): Effect.Effect<Result, SnapshotStoreError> {
    return Plain.request(this, this.#enqueue, submission) as Effect.Effect<Result, SnapshotStoreError>
  }

  #enqueue(requester: Plain.Requester<unknown, SnapshotStoreError>, submission: Submission): PendingCall | undefined {
    const { kind, rows } = submission as Submission & { readonly kind: WriteKind<unknown, unknown> }
    let mostBytes = 0
    for (const row of rows) mostBytes = Math.max(mostBytes, kind.bytesOf(row))
    const refusal = this.#refusal(mostBytes)
    if (refusal !== undefined) return void requester.answer(Effect.fail(new SnapshotStoreError({ detail: refusal })))
    if (rows.length === 0) return void requester.answer(Effect.succeed([]))
    const call = new PendingCall(requester, submission)
    for (let at = 0; at < rows.length; at++) {
      const row = rows[at]
      const bytes = rows.length === 1 ? mostBytes : kind.bytesOf(row)
      this.#waitingBytes += bytes
      const place = kind.placeOf(row)
      this.#waiting.push({ kind, row, place, bytes, call, at })
      if (!this.#isWaking && this.#isFree(place)) this.#wakeWriter()
    }
    return call
  }

  #refusal(rowBytes: number): string | undefined {
    if (this.#isClosed) return CLOSED
    if (this.#database.dialect === "pg" && rowBytes > POSTGRES_ROW_BYTES_MAX) {
      return `a value of ${rowBytes} bytes is more than the ${
        POSTGRES_ROW_BYTES_MAX / 1024 / 1024
      } MiB that are stored ` +
        "in PostgreSQL: keep less in the state"
    }
    if (this.#waitingBytes < WAITING_BYTES_MAX) return undefined
    return `more than ${WAITING_BYTES_MAX / 1024 / 1024} MB wait to be written: the database is too slow`
  }

  /** Writes until the scope closes. */
  get run(): Effect.Effect<void, never, Scope.Scope> {
    const woken = Effect.callback<void>((resume) => {
      this.#idle.push(resume)
      this.#wakeWriter()
    })
    const loop = Effect.forever(Effect.flatMap(woken, () => this.#writeBatch()), { disableYield: true })
    const loops = Effect.replicateEffect(loop, this.#database.dialect === "pg" ? POSTGRES_WRITERS : 1, {
      concurrency: "unbounded"
    })
    return Effect.asVoid(Effect.forkScoped(Effect.ensuring(loops, Effect.sync(() => this.#close()))))
  }

  /** A writer waits one turn of the event loop for further writes, unless writes have been arriving one at a time. */
  #wakeWriter(): void {
    if (this.#isWaking || this.#idle.length === 0 || !this.#waiting.some(({ place }) => this.#isFree(place))) return
    this.#isWaking = true
    queueMicrotask(() => {
      const isLone = this.#waiting.length === 1 && this.#writing.size === 0
      this.#idle.pop()!(isLone && this.#loneWrites % LONE_WRITES_PER_TURN > 0 ? Effect.void : Effect.yieldNow)
    })
  }

  #isFree(place: string): boolean {
    return !this.#writing.has(place) && (this.#aside.size === 0 || !this.#aside.has(place))
  }

  #writeBatch(): Effect.Effect<void, never, Scope.Scope> {
    const batch = this.#take()
    this.#isWaking = false
    if (batch.length === 0) return Effect.void
    this.#loneWrites = this.#writing.size === 1 ? this.#loneWrites + 1 : 0
    this.#wakeWriter()
    const sinceMs = this.#nowMs()
    const committed = Effect.onInterrupt(this.#commit(batch), () => Effect.sync(() => fail(batch, closed())))
    return Effect.map(committed, () => {
      for (const { place } of batch) this.#writing.delete(place)
      this.#size.took(batch.length, bytesOf(batch), this.#nowMs() - sinceMs)
    })
  }

  #close(): void {
    this.#isClosed = true
    fail(this.#waiting, closed())
    this.#waiting = []
  }

  /** The next writes in order, without those that change the same as an earlier one. */
  #take(): ReadonlyArray<Write> {
    const batch: Array<Write> = []
    const later: Array<Write> = []
    let bytes = 0
    let at = 0
    while (at < this.#waiting.length && batch.length < ROWS_MAX && bytes < this.#size.maxBytes) {
      const write = this.#waiting[at++]!
      if (write.call.isOver) {
        this.#waitingBytes -= write.bytes
      } else if (!this.#isFree(write.place)) {
        later.push(write)
      } else {
        this.#writing.add(write.place)
        batch.push(write)
        bytes += write.bytes
      }
    }
    this.#waiting = [...later, ...this.#waiting.slice(at)]
    this.#waitingBytes -= bytes
    return batch
  }

  #commit(batch: ReadonlyArray<Write>): Effect.Effect<void, never, Scope.Scope> {
    const locked = this.#locked.size === 0 ? [] : batch.filter(({ place }) => this.#locked.has(place))
    if (locked.length > 0) {
      const others = batch.filter(({ place }) => !this.#locked.has(place))
      return Effect.andThen(Effect.forEach(locked, (write) => this.#setAside([write])), () => this.#commit(others))
    }
    if (batch.length === 0) return Effect.void
    // PostgreSQL commits transactions side by side; and each locks its rows in order only if it has one kind
    const transactions = this.#database.dialect === "sqlite" || batch.length === 1 ? [batch] : byKind(batch)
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
          return isTimedOut(error) && writes.length > 1 ? this.#repeatSmaller(writes, error) : this.#transact(writes)
        },
        onSuccess: (results) => Effect.sync(() => writes.forEach((write, at) => succeed(write, results[at])))
      }
    )
  }

  #transact(writes: ReadonlyArray<Write>): Effect.Effect<void, never, Scope.Scope> {
    return Effect.catch(this.#attempt(writes, SHARED_LOCK_MS), ({ error, isCausedByRows }) => {
      if (isLocked(error)) return this.#setAside(writes)
      if (isTimedOut(error) && writes.length > 1) return this.#repeatSmaller(writes, error)
      return isCausedByRows && writes.length > 1
        ? Effect.forEach(halvesOf(writes), (half) => this.#transact(half), { discard: true })
        : Effect.sync(() => fail(writes, error))
    })
  }

  /** Queues rows again, once: a database that is away must fail them. The first attempt may yet arrive, so only conditional ones. */
  #repeatSmaller(writes: ReadonlyArray<Write>, error: SnapshotStoreError): Effect.Effect<void> {
    return Effect.sync(() => {
      this.#size.timedOut(bytesOf(writes))
      fail(writes.filter(({ isRepeated, kind }) => isRepeated === true || kind.isConditional !== true), error)
      const again = writes.filter(({ call }) => !call.isOver).map((write) => ({ ...write, isRepeated: true }))
      this.#waiting.unshift(...again)
      this.#waitingBytes += bytesOf(again)
    })
  }

  /** Writes rows of which some are locked, in the background. Later writes of the same records wait for that. */
  #setAside(writes: ReadonlyArray<Write>): Effect.Effect<void, never, Scope.Scope> {
    for (const { place } of writes) this.#aside.add(place)
    const written = Effect.onInterrupt(this.#writeAside(writes), () => Effect.sync(() => fail(writes, closed())))
    return Effect.asVoid(Effect.forkScoped(written, { startImmediately: true }))
  }

  #writeAside(writes: ReadonlyArray<Write>, retries = LOCKED_RETRIES): Effect.Effect<void> {
    const end = (error?: SnapshotStoreError): void => {
      if (this.#locked.size >= LOCKED_PLACES_MAX) this.#locked.clear()
      for (const { place } of writes) {
        this.#aside.delete(place)
        if (error !== undefined && isLocked(error)) this.#locked.add(place)
        else this.#locked.delete(place)
      }
      this.#wakeWriter()
      if (error !== undefined) fail(writes, error)
    }
    return Effect.matchEffect(this.#asideTurn.withPermits(1)(this.#attempt(writes, 1)), {
      onSuccess: () => Effect.sync(() => end()),
      onFailure: ({ error, isCausedByRows }) => {
        if (writes.length > 1 && (isCausedByRows || isLocked(error))) {
          return Effect.forEach(halvesOf(writes), (half) => this.#writeAside(half), { concurrency: 2, discard: true })
        }
        const { call, place } = writes[0]!
        return isLocked(error) && retries > 0 && !call.isOver && !this.#locked.has(place)
          ? Effect.delay(this.#writeAside(writes, retries - 1), SHARED_LOCK_MS)
          : Effect.sync(() => end(error))
      }
    })
  }

  #attempt(writes: ReadonlyArray<Write>, lockMs: number): Effect.Effect<void, FailedAttempt> {
    const failureOf = (defect: unknown, isCausedByRows: boolean): FailedAttempt => ({
      error: new SnapshotStoreError({ detail: String(defect) }),
      isCausedByRows
    })
    return Effect.try({ try: () => byKind(writes).map(groupOf), catch: (defect) => failureOf(defect, true) }).pipe(
      Effect.flatMap((groups) =>
        Effect.mapError(this.#write(groups, lockMs), (error) => ({ error, isCausedByRows: isAboutRows(error) }))
      ),
      // a defect of the driver must not end the loop
      Effect.catchDefect((defect) => Effect.fail(failureOf(defect, false)))
    )
  }

  #write(groups: ReadonlyArray<Group>, lockMs: number): Effect.Effect<void, SnapshotStoreError> {
    const written = this.#database.write(
      groups.flatMap(({ plan }) => plan.statements),
      groups.every(({ writes: [write] }) => write!.kind.isForPrograms === true),
      lockMs,
      groups.every(({ writes: [write] }) => write!.kind.isConditional === true)
    )
    return Effect.map(written, (returned) => {
      let at = 0
      for (const { plan, writes } of groups) {
        const results = plan.results(returned.slice(at, at += plan.statements.length))
        writes.forEach((write, n) => succeed(write, results[n]))
      }
    })
  }
}

const CLOSED = "the store is closed"
const closed = (): SnapshotStoreError => new SnapshotStoreError({ detail: CLOSED })

interface FailedAttempt {
  readonly error: SnapshotStoreError
  /** Whether some of the rows are the cause. After other failures they may have been written. */
  readonly isCausedByRows: boolean
}

const bytesOf = (writes: ReadonlyArray<Write>): number => writes.reduce((sum, { bytes }) => sum + bytes, 0)

const halvesOf = (writes: ReadonlyArray<Write>): ReadonlyArray<ReadonlyArray<Write>> => {
  const half = Math.ceil(writes.length / 2)
  return [writes.slice(0, half), writes.slice(half)]
}

interface Group {
  readonly writes: ReadonlyArray<Write>
  readonly plan: PlannedWrites<unknown>
}

const byKind = (writes: ReadonlyArray<Write>): ReadonlyArray<ReadonlyArray<Write>> =>
  [...new Set(writes.map(({ kind }) => kind))].map((kind) => writes.filter((write) => write.kind === kind))

const groupOf = (writes: ReadonlyArray<Write>): Group => ({
  writes,
  plan: writes[0]!.kind.plan(writes.map(({ row }) => row))
})

const fail = (writes: ReadonlyArray<Write>, error: SnapshotStoreError): void => {
  for (const { call } of writes) call.end(Effect.fail(error))
}

const succeed = ({ at, call }: Write, result: unknown): void => call.succeed(at, result)
