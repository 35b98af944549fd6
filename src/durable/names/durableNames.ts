/**
 * Manages the records of this node's durable names. The store has a record of each name from its registration to its
 * deletion, so a new cluster finds the names of the previous cluster.
 *
 * Transactions register and delete a name (`lives.ts`), and in between its holder writes the claim whenever the claim
 * changes. A name that no node knows is looked up in the store and woken (`waker.ts`).
 */
import { Deferred, Effect, Exit } from "effect"
import type { StoredName, WrittenName } from "../../model/rows/nameRecords.ts"
import type { Core } from "../../node/core.ts"
import type { Host } from "../../node/placement/hosts.ts"
import type { LocalProcess } from "../../process/localProcess.ts"
import { extrasOf, withExtras } from "../../protocol/rules/claimExtras.ts"
import type { Claim, Extras } from "../../protocol/rules/claims.ts"
import { hash32, rendezvous } from "../../protocol/rules/hash.ts"
import { stampMillis } from "../../protocol/rules/hybridClock.ts"
import { earliestMs, withoutWakeTimer } from "../../protocol/rules/timers.ts"
import { storeKey } from "../../protocol/wire/wire.ts"
import type { SnapshotStore } from "../../SnapshotStore.ts"
import { Unavailable } from "../../SwormError.ts"
import { LateBound } from "../../util/lateBound.ts"
import { Alarms, later } from "../../util/time/alarms.ts"
import { keepAlarmsRunning, within } from "../../util/time/timeLimit.ts"
import type { NamedProcess } from "../store/storedResponses.ts"
import { NameReader } from "./nameReader.ts"
import { type LentRecord, NameWriter, type NameWriterParts, recordOf } from "./nameWriter.ts"
import { RecentRecords } from "./recentRecords.ts"
import { StoreAccess } from "./storeAccess.ts"
import * as Rules from "../../protocol/rules/durableNames.ts"

/** How long a registration or a deletion waits for the store. */
export const STORE_WAIT_MS = 8000

const NONE: ReadonlyArray<never> = []

/** A name's record in the store that a transaction is about to replace. */
export interface RecordDraft {
  /** The record as this node knows it. If the store has a different record, the store rejects the transaction. */
  readonly known: Rules.DurableName | undefined
  readonly after: (change: Pick<Rules.NameWrite, "claim" | "ended" | "deletedEpoch">) => WrittenName
}

/** This node's access to the store: writes the records of its durable names, and reads the records of any name. */
export class DurableNames {
  readonly #core: Core
  readonly #store: SnapshotStore | undefined
  readonly #access: StoreAccess | undefined
  readonly #writer: NameWriter | undefined
  readonly #reader: NameReader | undefined
  readonly #recentRecords: RecentRecords
  readonly #deadlines: Alarms
  /** Sworms with durable names that this node hosts. */
  readonly #sworms = new Set<string>()
  /**
   * The claims of new registrations whose records a transaction has already stored, so that they need no further write.
   * Each is removed from this set when it reaches the registry.
   */
  readonly #alreadyStoredClaims = new WeakSet<Claim>()
  #nextChange: Deferred.Deferred<void> | undefined
  /**
   * The process whose claim is being updated to match its stored record, so that the update needs no write to the name
   * store.
   */
  #processWithoutWrites: NamedProcess | undefined
  /** Is called for each claim that the store has rejected. */
  readonly onRefusal: LateBound<NameWriterParts["refused"]> = new LateBound()

  /**
   * Is called when a name's stored record keeps the flag `hasSends`, although the claim that was written lacks the
   * flag.
   */
  readonly onMarkPreserved: LateBound<NameWriterParts["markPreserved"]> = new LateBound()

  constructor(core: Core, store: SnapshotStore | undefined) {
    const { fork, nowMs } = core.parts
    this.#core = core
    this.#store = store
    this.#deadlines = new Alarms(nowMs, (millis, run) => fork(later(millis, run)))
    const recent = this.#recentRecords = new RecentRecords(nowMs)
    if (store === undefined) return
    core.parts.changed.listen(() => this.#signalChange())
    this.#access = new StoreAccess(store.names, core.reports, core.parts)
    this.#writer = new NameWriter({
      access: this.#access,
      recent,
      fork,
      refused: (...rejection) => this.onRefusal.connected?.(...rejection),
      markPreserved: (sworm, name) => this.onMarkPreserved.connected?.(sworm, name),
      endedByForce: (sworm, name, epoch) => this.#reportForcedDeletion(sworm, name, epoch)
    })
    this.#reader = new NameReader(this.#access, recent, fork)
  }

  #reportForcedDeletion(sworm: string, name: string, epoch: number): void {
    const { parts: { node }, reports } = this.#core
    const detail = "its name was ended while it may have had pending sends"
    reports.emit({ _tag: "SendsDropped", ref: { sworm, name, node: node.id, epoch }, detail })
  }

  get hasStore(): boolean {
    return this.#store !== undefined
  }

  /** Whether only this node can change the store, as in a unit test: then nothing needs to be polled. */
  get isPrivate(): boolean {
    return this.#store?.isInMemory === true && this.#core.parts.isAlone()
  }

  /** Completes when this node next writes the claim of a durable name, or when the cluster changes. */
  nextChange(): Effect.Effect<void> {
    return Deferred.await(this.#nextChange ??= Deferred.makeUnsafe())
  }

  #signalChange(): void {
    const nextChange = this.#nextChange
    this.#nextChange = undefined
    // The waiters resume after a yield, since this method runs in the middle of writing a claim.
    if (nextChange !== undefined) {
      this.#core.parts.fork(Effect.andThen(Effect.yieldNow, Deferred.succeed(nextChange, undefined)))
    }
  }

  /** Begins to store the names of a sworm. This requires `hasStore`. */
  host(sworm: string): void {
    this.#sworms.add(sworm)
    this.#core.parts.sections.write(storeKey(sworm), this.access.id)
  }

  unhost(sworm: string): void {
    if (this.#sworms.delete(sworm)) this.#core.parts.sections.write(storeKey(sworm), undefined)
  }

  get sworms(): ReadonlySet<string> {
    return this.#sworms
  }

  /** Whether this node stores the names of a sworm in its store. */
  storesNamesOf(sworm: string): boolean {
    return this.#sworms.size > 0 && this.#sworms.has(sworm)
  }

  /** Whether this node has a store, and no host of the sworm is known to have used another. */
  mayHaveNamesOf(sworm: string): boolean {
    return this.hasStore && this.#core.parts.directory.storesOf(sworm).every((id) => id === this.access.id)
  }

  /** Returns the hosts of a sworm that store its names. */
  storeHostsOf(sworm: string): ReadonlyArray<Host> {
    const { hosts, parts: { directory } } = this.#core
    return hosts.of(sworm).filter(({ section }) => directory.storeOf(sworm, section) !== undefined)
  }

  /**
   * Whether this node is the sworm's scanner: the one host that searches all stored names of the sworm, for example for
   * due timers.
   */
  isScannerOfSworm(sworm: string): boolean {
    const { node, sections } = this.#core.parts
    return sections.synced && rendezvous(hash32(sworm), this.storeHostsOf(sworm))?.id === node.id
  }

  /** The store, for operations on many names. This requires `hasStore`. */
  get access(): StoreAccess {
    return this.#access!
  }

  /**
   * Queues a write of this node's claim to the store.
   */
  claimed(sworm: string, name: string, claim: Claim | undefined): void {
    this.#putClaim(sworm, name, claim, false)
  }

  /**
   * Queues the last write of a process that falls asleep. The record then wakes the process only for its timers. The
   * suspicion of killing nodes is cleared, so that the next wake begins a new count of failovers.
   */
  fallingAsleep(sworm: string, name: string, claim: Claim): void {
    this.#putClaim(sworm, name, withExtras(claim, { suspicion: undefined }), true)
  }

  #putClaim(sworm: string, name: string, claim: Claim | undefined, isFallingAsleep: boolean): void {
    if (claim?.mode !== "live" || !this.storesNamesOf(sworm)) return
    this.#signalChange()
    const cursor = this.#core.parts.processes.get(sworm, name)?.snapshots?.row
    if (cursor !== undefined) cursor.recordedTimerMs = earliestMs(extrasOf(claim).timers)
    if (this.#alreadyStoredClaims.delete(claim)) return
    if (this.#processWithoutWrites?.name === name && this.#processWithoutWrites.sworm === sworm) return
    this.#writer!.put(sworm, name, this.#writeOf(sworm, name, claim, isFallingAsleep))
  }

  canLendRecord(sworm: string, name: string, isChanged: boolean): boolean {
    return this.#writer!.canLendRecord(sworm, name, isChanged)
  }

  /**
   * Returns the name's record for a claim with these `extras`, so that a transaction can write the record together with
   * the process's row.
   */
  lend({ name, sworm }: NamedProcess, claim: Claim, extras: Partial<Extras>): LentRecord | undefined {
    const finalClaim = this.#withResumption(sworm, name, withExtras(claim, extras))
    return this.#writer!.lend(sworm, name, this.#writeOf(sworm, name, claim), finalClaim)
  }

  /**
   * Runs `change` without writing to the store. `change` must only update the process's claim to match the stored
   * record.
   */
  runWithoutRecordWrites<A>(process: NamedProcess, change: () => A): A {
    this.#processWithoutWrites = this.#writer!.settled(process.sworm, process.name) === undefined ? process : undefined
    try {
      return change()
    } finally {
      this.#processWithoutWrites = undefined
    }
  }

  /**
   * Whether a process has to start again after all nodes have ended, although no message asks for it. Its record says
   * so on every backend, since the next nodes may have another backend, without the claims of this one.
   */
  resumes({ options, type }: LocalProcess): boolean {
    return type.implementation?.run !== undefined && options.idleTimeoutMs === undefined
  }

  /** Whether a process starts from a stored claim that was due only in order to resume its `run`. */
  isResumedBy(process: LocalProcess, claim: Claim): boolean {
    const { timers } = extrasOf(claim)
    return this.resumes(process) && withoutWakeTimer(timers).length < timers.length
  }

  #withResumption(sworm: string, name: string, storedClaim: Claim): Claim {
    const { processes, wallMs } = this.#core.parts
    const process = processes.get(sworm, name)
    return process !== undefined && this.resumes(process) ? Rules.claimToResume(storedClaim, wallMs()) : storedClaim
  }

  #writeOf(sworm: string, name: string, claim: Claim, isFallingAsleep = false): Rules.NameWrite {
    const { node, processes, wallMs } = this.#core.parts
    const snapshots = processes.get(sworm, name)?.snapshots
    const storedClaim = Rules.claimToStore(claim, wallMs(), snapshots?.dueMs)
    return {
      holder: node.section,
      atMs: wallMs(),
      claim: isFallingAsleep ? storedClaim : this.#withResumption(sworm, name, storedClaim),
      mayBeOutdated: snapshots?.packed !== undefined && !snapshots.isStoredInEpoch,
      livedMs: Math.max(stampMillis(claim.start), processes.get(sworm, name)?.image.stored?.takenMs ?? 0),
      ended: NONE,
      deletedEpoch: 0
    }
  }

  /** Queues a write to the store that marks these registrations of a name as deleted. */
  ended(sworm: string, name: string, ended: ReadonlyArray<string>, epoch: number): void {
    if (ended.length > 0) this.#put(sworm, name, { ended, deletedEpoch: epoch })
  }

  /**
   * Writes to the store that a process is about to forget which sends it has received, and waits for that write.
   */
  dropSenders(sworm: string, name: string): Effect.Effect<unknown, string> {
    this.#put(sworm, name, { dropsSenders: true })
    return this.awaitPendingWrites(sworm, name)
  }

  /** Queues the write that gives a name up. */
  release(sworm: string, name: string): void {
    this.#put(sworm, name, { releases: true })
  }

  /** Queues a write of the epoch of a start that has failed, which the next start of the name has to exceed. */
  noteFailedStart(sworm: string, name: string, epoch: number): void {
    this.#put(sworm, name, { deletedEpoch: epoch })
  }

  #put(sworm: string, name: string, change: Partial<Rules.NameWrite>): void {
    if (!this.storesNamesOf(sworm)) return
    const { node, wallMs } = this.#core.parts
    const emptyWrite = { holder: node.section, atMs: wallMs(), claim: undefined, ended: NONE, deletedEpoch: 0 }
    this.#writer!.put(sworm, name, { ...emptyWrite, ...change })
  }

  /** Waits until all of this node's earlier writes of a name are durable. */
  settled(sworm: string, name: string, operation: string): Effect.Effect<Rules.WriteOutcome, Unavailable> {
    return Effect.mapErrorEager(
      this.awaitPendingWrites(sworm, name),
      (detail) => new Unavailable({ operation, detail })
    )
  }

  /** Whether no record waits to be written. */
  get isSettled(): boolean {
    return (this.#writer?.size ?? 0) === 0
  }

  /** Works like `settled`, and fails with the reason. */
  awaitPendingWrites(sworm: string, name: string): Effect.Effect<Rules.WriteOutcome, string> {
    const outcome = this.#writer?.settled(sworm, name)
    if (outcome === undefined) return Exit.succeed("written")
    const failAsLate = Effect.failSync(() => this.#access?.lastFailure ?? "the store has not responded yet")
    return within(
      this.#deadlines,
      Math.max(STORE_WAIT_MS, 1.5 * this.#access!.adaptiveTimeout.limitMs),
      outcome,
      failAsLate
    )
  }

  /** Writes the remaining records when the node shuts down. */
  readonly close: Effect.Effect<void> = Effect.suspend(() =>
    this.#writer === undefined || this.#writer.size === 0
      ? Effect.void
      : Effect.timeoutOrElse(this.#writer.close, { duration: STORE_WAIT_MS, orElse: () => Effect.void })
  ).pipe(
    Effect.andThen(() => keepAlarmsRunning(this.#deadlines)),
    Effect.andThen(() => this.#access?.adaptiveTimeout.keepTimeoutsRunning ?? Effect.void)
  )

  /** Reads the record of a name, after this node's earlier writes of that name have been stored. */
  read(sworm: string, name: string): Effect.Effect<Rules.DurableName | undefined, string> {
    const stored = Effect.flatMapEager(this.awaitPendingWrites(sworm, name), () => this.#reader!.read(sworm, name))
    return Effect.flatMap(stored, (found) => this.decode(found))
  }

  /**
   * Looks up a name in the store (see `NameReader.find`), after waiting for this node's earlier writes of that
   * name.
   */
  readonly find: NameReader["find"] = (sworm, name, lookUp, withRow) =>
    Effect.flatMapEager(this.awaitPendingWrites(sworm, name), () => this.#reader!.find(sworm, name, lookUp, withRow))

  decode(stored: StoredName | undefined): Effect.Effect<Rules.DurableName | undefined, string> {
    return stored === undefined ? Exit.succeed(undefined) : this.access.decodeFound(stored)
  }

  /**
   * Returns the name's record for a transaction that registers or deletes a process. The first call may use a cached
   * record, or the one that this node has `acquired`. A call after a rejected transaction reads the record from the store.
   */
  readonly draft = Effect.fnUntraced({ self: this }, function* (
    this: DurableNames,
    sworm: string,
    name: string,
    acquired?: StoredName
  ): Effect.fn.Return<RecordDraft, string> {
    const { node, wallMs } = this.#core.parts
    yield* this.awaitPendingWrites(sworm, name)
    const stored = acquired ?? this.#recentRecords.take(sworm, name)?.stored ?? (yield* this.#reader!.read(sworm, name))
    // The reader has cached the record. It is removed again, so that a retry reads the store.
    this.#recentRecords.take(sworm, name)
    const known = yield* this.decode(stored)
    const after: RecordDraft["after"] = ({ claim, ended, deletedEpoch }) => {
      const storedClaim = claim && this.#writeOf(sworm, name, claim).claim
      const write = { ended, deletedEpoch, claim: storedClaim, holder: node.section, atMs: wallMs() }
      if (known?.claim?.extras?.hasSends === true && ended.length > 0) {
        this.#reportForcedDeletion(sworm, name, known.epoch)
      }
      // A node that deletes a process owns the name until the instance has closed.
      return recordOf({ sworm, name, write }, { ...Rules.applyWrite(known, write)[0], owner: node.section }, stored)
    }
    return { known, after }
  })

  /** Remembers a record that this node has acquired, so that its next write needs no read. */
  rememberAcquiredRecord(record: StoredName): void {
    this.#recentRecords.note(record.sworm, record.name, record)
  }

  /**
   * Remembers a name's record that a transaction has written, so that the matching claim needs no write, and the next
   * write needs no read.
   */
  rememberWrittenRecord(record: WrittenName, claim: Claim): void {
    this.#alreadyStoredClaims.add(claim)
    this.#recentRecords.note(record.sworm, record.name, record)
  }
}
