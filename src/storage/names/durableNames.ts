/**
 * Durable names on this node: those of sworms with `names: "durable"`, whose claims are kept in a `NameStore`. The store
 * has a record of each name from its registration to its end, so a new cluster finds the names of the last one.
 *
 * In the normal case the holder of a name writes its claim whenever that changes, and `register` and `unregister` answer
 * once it is durable. A name that no node knows is looked up in the store and woken (`waking.ts`).
 */
import { Deferred, Effect, Equal, Exit } from "effect"
import type { NameStore, StoredName, WrittenName } from "../../NameStore.ts"
import type { Host } from "../../node/placement/hosts.ts"
import type { Claim, Extras } from "../../protocol/rules/claims.ts"
import * as Rules from "../../protocol/rules/durableNames.ts"
import { hash32, rendezvous } from "../../protocol/rules/hash.ts"
import { storeKey } from "../../protocol/wire/wire.ts"
import type { Core } from "../../node/core.ts"
import { Unavailable } from "../../SwormError.ts"
import { Alarms, later } from "../../util/alarms.ts"
import { keepAlarmsRunning, within } from "../../util/timeLimit.ts"
import { NameReader } from "./nameReader.ts"
import { type LentRecord, NameWriter, type NameWriterParts, recordOf } from "./nameWriter.ts"
import { RecentRecords } from "./recentRecords.ts"
import { StoreAccess } from "./storeAccess.ts"
import { isInMemory } from "../../util/storesInMemory.ts"
import { extrasOf, withExtras } from "../../protocol/rules/claimExtras.ts"
import { earliestMs } from "../../protocol/rules/timers.ts"
import type { RegistrationId } from "../../protocol/rules/ids.ts"
import { stampMillis } from "../../protocol/rules/stamp.ts"
import { mayHaveRow } from "../snapshots/rowEnds.ts"
import type { NamedProcess } from "../snapshots/storedAnswers.ts"
import { Port } from "../../util/port.ts"

/** How long a registration or an end waits for the store. */
export const SETTLE_MS = 8000

const NONE: ReadonlyArray<never> = []

/** A record that a transaction is about to replace. */
export interface RecordDraft {
  /** May be outdated; the store then refuses the transaction. */
  readonly known: Rules.DurableName | undefined
  readonly after: (change: Pick<Rules.NameWrite, "claim" | "ended" | "endedEpoch">) => WrittenName
}

export class DurableNames {
  readonly #core: Core
  readonly #store: NameStore | undefined
  readonly #access: StoreAccess | undefined
  readonly #writer: NameWriter | undefined
  readonly #reader: NameReader | undefined
  readonly #recent: RecentRecords
  readonly #deadlines: Alarms
  /** Sworms with durable names that this node hosts. */
  readonly #sworms = new Set<string>()
  /** The claim that a process had before its first change of metadata that the store has refused. */
  readonly #beforeRefusal = new WeakMap<object, Claim>()
  /** The first claims of lives, until they are in the registry. */
  readonly #written = new WeakSet<Claim>()
  #nextChange: Deferred.Deferred<void> | undefined
  /** The process whose claim is being changed to what its record has. */
  #following: NamedProcess | undefined
  /** Learns of each claim which the store has refused. */
  readonly onRefusal: Port<NameWriterParts["refused"]> = new Port()

  /** Learns of each record with a mark of sends that its claim lacks. */
  readonly onMarkPreserved: Port<NameWriterParts["markPreserved"]> = new Port()

  constructor(core: Core, store: NameStore | undefined) {
    const { fork, nowMs } = core.parts
    this.#core = core
    this.#store = store
    this.#deadlines = new Alarms(nowMs, (millis, run) => fork(later(millis, run)))
    const recent = this.#recent = new RecentRecords(nowMs)
    if (store === undefined) return
    core.parts.changed.listen(() => this.#changed())
    this.#access = new StoreAccess(store, core.reports, core.parts)
    this.#writer = new NameWriter({
      access: this.#access,
      recent,
      fork,
      hasRow: (sworm, claim) => mayHaveRow(core, sworm, claim),
      refused: (...refusal) => this.onRefusal.connected?.(...refusal),
      markPreserved: (sworm, name) => this.onMarkPreserved.connected?.(sworm, name),
      endedByForce: (sworm, name, epoch) => this.#reportForced(sworm, name, epoch)
    })
    this.#reader = new NameReader(this.#access, recent, fork)
  }

  #reportForced(sworm: string, name: string, epoch: number): void {
    const { parts: { node }, reports } = this.#core
    const detail = "its name was ended while it may have had pending sends"
    reports.emit({ _tag: "SendsDropped", ref: { sworm, name, node: node.id, epoch }, detail })
  }

  get hasStore(): boolean {
    return this.#store !== undefined
  }

  /** Whether only this node can change the store, as in a unit test: then nothing needs to be polled. */
  get isPrivate(): boolean {
    return this.#store !== undefined && isInMemory(this.#store) && this.#core.parts.isAlone()
  }

  /** Completes with this node's next claim, or the next change of the cluster. */
  nextChange(): Effect.Effect<void> {
    return Deferred.await(this.#nextChange ??= Deferred.makeUnsafe())
  }

  #changed(): void {
    const waiting = this.#nextChange
    this.#nextChange = undefined
    // later, since a claim is being written
    if (waiting !== undefined) {
      this.#core.parts.fork(Effect.andThen(Effect.yieldNow, Deferred.succeed(waiting, undefined)))
    }
  }

  /** Begins to keep the names of a sworm. Only where `hasStore`. */
  host(sworm: string): void {
    this.#sworms.add(sworm)
    this.#core.parts.sections.write(storeKey(sworm), this.#store!.id)
  }

  unhost(sworm: string): void {
    if (this.#sworms.delete(sworm)) this.#core.parts.sections.write(storeKey(sworm), undefined)
  }

  get sworms(): ReadonlySet<string> {
    return this.#sworms
  }

  /** Whether this node keeps the names of a sworm in its store. */
  storesNamesOf(sworm: string): boolean {
    return this.#sworms.size > 0 && this.#sworms.has(sworm)
  }

  /** The hosts of a sworm that keep its names in a store. */
  storeHostsOf(sworm: string): ReadonlyArray<Host> {
    const { hosts, parts: { directory } } = this.#core
    return hosts.of(sworm).filter(({ section }) => directory.storeOf(sworm, section) !== undefined)
  }

  /** Whether this node is the one host that works through all stored names of a sworm. */
  isScannerOf(sworm: string): boolean {
    const { node, sections } = this.#core.parts
    return sections.synced && rendezvous(hash32(sworm), this.storeHostsOf(sworm))?.id === node.id
  }

  /** The store, for operations on many names. Only where `hasStore`. */
  get access(): StoreAccess {
    return this.#access!
  }

  /** Whether the other side of a split may have registered the name of this claim, too. Only the record tells. */
  mayHaveRival(sworm: string, claim: Claim | undefined): boolean {
    return claim !== undefined && Rules.isUnstored(claim) && this.#core.parts.authority === undefined &&
      this.storesNamesOf(sworm)
  }

  /** Writes a claim of this node, and perhaps the time at which its lease was renewed. */
  claimed(sworm: string, name: string, claim: Claim | undefined, renewedMs?: number): void {
    if (claim?.mode !== "live" || !this.storesNamesOf(sworm)) return
    this.#changed()
    const cursor = this.#core.parts.processes.get(sworm, name)?.snapshots?.row
    if (cursor !== undefined) cursor.recordedTimerMs = earliestMs(extrasOf(claim).timers)
    if (this.#written.delete(claim)) return
    if (this.#following?.name === name && this.#following.sworm === sworm) return
    this.#writer!.put(sworm, name, this.#writeOf(sworm, name, claim, renewedMs))
  }

  /** Whether this is the store of the names. */
  isIn(store: NameStore | undefined): boolean {
    return store !== undefined && store === this.#store
  }

  canLend(sworm: string, name: string, isChanged: boolean): boolean {
    return this.#writer!.canLend(sworm, name, isChanged)
  }

  /** Returns the record of a claim with these extras, for the transaction of a row. */
  lend({ name, sworm }: NamedProcess, claim: Claim, extras: Partial<Extras>): LentRecord | undefined {
    return this.#writer!.lend(sworm, name, this.#writeOf(sworm, name, claim), withExtras(claim, extras))
  }

  /** Makes changes of a claim that its record has already. */
  withoutWrites<A>(process: NamedProcess, change: () => A): A {
    this.#following = this.#writer!.settled(process.sworm, process.name) === undefined ? process : undefined
    try {
      return change()
    } finally {
      this.#following = undefined
    }
  }

  #writeOf(sworm: string, name: string, claim: Claim, renewedMs?: number): Rules.NameWrite {
    const { directory, node, processes, wallMs } = this.#core.parts
    const snapshots = processes.get(sworm, name)?.snapshots
    const mayHaveRival = snapshots !== undefined && this.mayHaveRival(sworm, claim)
    return {
      holder: node.section,
      atMs: wallMs(),
      claim: Rules.claimToStore(claim, wallMs(), snapshots?.dueMs),
      preservesMark: snapshots?.packed !== undefined && !snapshots.isStoredInEpoch,
      tombed: mayHaveRival ? directory.view(sworm, name).tombed : undefined,
      livedMs: Math.max(stampMillis(claim.start), processes.get(sworm, name)?.image.stored?.takenMs ?? 0),
      renewedMs,
      ended: NONE,
      endedEpoch: 0
    }
  }

  /** Notes whether the store refuses a change of metadata. Call it after `claimed`. */
  watchMetadata(sworm: string, name: string, before: Claim | undefined, claim: Claim | undefined): void {
    if (!this.storesNamesOf(sworm) || before === undefined || before.epoch !== claim?.epoch) return
    const { authority, isAlone, processes } = this.#core.parts
    const process = authority !== undefined || isAlone() ? undefined : processes.get(sworm, name)
    if (process === undefined || before.metadata === claim.metadata) return
    this.#core.parts.fork(Effect.ignore(Effect.map(this.#settled(sworm, name), (outcome) => {
      if (outcome !== "outdated") this.#beforeRefusal.delete(process)
      else if (!this.#beforeRefusal.has(process)) this.#beforeRefusal.set(process, before)
    })))
  }

  /** Returns the metadata of the other claim, unless only this copy has changed it. */
  mergedMetadata(process: object | undefined, own: Claim, other: Claim): unknown {
    const base = process === undefined ? undefined : this.#beforeRefusal.get(process)
    if (process !== undefined) this.#beforeRefusal.delete(process)
    return base !== undefined && Equal.equals(base.metadata, other.metadata) ? own.metadata : other.metadata
  }

  /** Writes the end of registrations, as a tombstone lists them. */
  ended(sworm: string, name: string, ended: ReadonlyArray<string>, epoch: number): void {
    if (ended.length > 0) this.#put(sworm, name, { ended, endedEpoch: epoch })
  }

  /** Writes that the row of ended registrations is erased. */
  erased(sworm: string, name: string, erased: ReadonlyArray<RegistrationId>): void {
    this.#put(sworm, name, { erased })
  }

  /** Stores that a process is about to forget its senders. */
  dropSenders(sworm: string, name: string): Effect.Effect<unknown, string> {
    this.#put(sworm, name, { dropsSenders: true })
    return this.#settled(sworm, name)
  }

  #put(sworm: string, name: string, change: Partial<Rules.NameWrite>): void {
    if (!this.storesNamesOf(sworm)) return
    const { node, wallMs } = this.#core.parts
    const nothing = { holder: node.section, atMs: wallMs(), claim: undefined, ended: NONE, endedEpoch: 0 }
    this.#writer!.put(sworm, name, { ...nothing, ...change })
  }

  /** Waits until what this node has written of a name is durable. */
  settled(sworm: string, name: string, operation: string): Effect.Effect<Rules.WriteOutcome, Unavailable> {
    return Effect.mapErrorEager(this.#settled(sworm, name), (detail) => new Unavailable({ operation, detail }))
  }

  /** Whether no record waits to be written. */
  get isSettled(): boolean {
    return (this.#writer?.size ?? 0) === 0
  }

  #settled(sworm: string, name: string): Effect.Effect<Rules.WriteOutcome, string> {
    const outcome = this.#writer?.settled(sworm, name)
    if (outcome === undefined) return Exit.succeed("written")
    const late = Effect.failSync(() => this.#access?.trouble ?? "the store of names has not answered yet")
    return within(this.#deadlines, Math.max(SETTLE_MS, 1.5 * this.#access!.patience.limitMs), outcome, late)
  }

  /** Writes what is left when the node ends. */
  readonly close: Effect.Effect<void> = Effect.suspend(() =>
    this.#writer === undefined || this.#writer.size === 0
      ? Effect.void
      : Effect.timeoutOrElse(this.#writer.close, { duration: SETTLE_MS, orElse: () => Effect.void })
  ).pipe(
    Effect.andThen(() => keepAlarmsRunning(this.#deadlines)),
    Effect.andThen(() => this.#access?.patience.outlive ?? Effect.void)
  )

  /** Reads the record of a name. What this node has written before is in it. */
  read(sworm: string, name: string): Effect.Effect<Rules.DurableName | undefined, string> {
    const stored = Effect.flatMapEager(this.#settled(sworm, name), () => this.#reader!.read(sworm, name))
    return Effect.flatMap(stored, (found) => this.decode(found))
  }

  /** Like `read`, for `NameReader.find`. */
  readonly find: NameReader["find"] = (sworm, name, lookUp, withRow) =>
    Effect.flatMapEager(this.#settled(sworm, name), () => this.#reader!.find(sworm, name, lookUp, withRow))

  decode(stored: StoredName | undefined): Effect.Effect<Rules.DurableName | undefined, string> {
    return stored === undefined ? Exit.succeed(undefined) : this.access.decodeFound(stored)
  }

  /** Returns the record for the beginning or the end of a life: a recent one the first time, and after a refusal the stored one. */
  readonly draft = Effect.fnUntraced({ self: this }, function* (
    this: DurableNames,
    sworm: string,
    name: string
  ): Effect.fn.Return<RecordDraft, string> {
    const { node, wallMs } = this.#core.parts
    yield* this.#settled(sworm, name)
    const { stored } = this.#recent.take(sworm, name) ?? { stored: yield* this.#reader!.read(sworm, name) }
    // the reader has noted it
    this.#recent.take(sworm, name)
    const known = yield* this.decode(stored)
    const after: RecordDraft["after"] = ({ claim, ended, endedEpoch }) => {
      const toStore = claim && this.#writeOf(sworm, name, claim).claim
      const write = { ended, endedEpoch, claim: toStore, holder: node.section, atMs: wallMs() }
      if (known?.claim?.extras?.hasSends === true) this.#reportForced(sworm, name, known.epoch)
      return recordOf({ sworm, name, write }, Rules.applyWrite(known, write)[0], stored, false)
    }
    return { known, after }
  })

  /** Notes a record that a transaction has written, so that its claim needs no write, and the next write no read. */
  noteWritten(record: WrittenName, claim: Claim): void {
    this.#written.add(claim)
    this.#recent.note(record.sworm, record.name, record)
  }
}
