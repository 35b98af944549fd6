/**
 * Ownership of names by an external store. The store assigns each name to one node at a time, and a node runs a process
 * only while it owns the name there and its own lease is valid.
 *
 * A node acquires a name before it starts the process (`acquire`), and frees it when nothing here uses it (`release`,
 * `sweep`). An acquisition can begin before the start that needs it (`reserve`). During a handoff the store keeps the state, so
 * that it survives the loss of both nodes (`keep`, `forget`). A process that has started before the store confirms the ownership,
 * or the registration of a new name, waits for that (`admits`, `changed`).
 */
import { Duration, Effect, Exit } from "effect"
import { type Claim, compareClaims, type NameEntry } from "../../protocol/rules/claims.ts"
import { nameKey } from "../../protocol/wire/wire.ts"
import type { LocalProcess } from "../../process/localProcess.ts"
import { type ProcessRef, Unavailable } from "../../SwormError.ts"
import type { Acquired, Authority, Holder, NotKept, Refused, Unowned } from "../backend.ts"
import type { OwnedName } from "./commits.ts"
import { decodeState } from "./layout.ts"
import { awaitHolder, readHolder, refOf } from "./holders.ts"
import { MovingStates, type MovingStatesParts } from "./movingStates.ts"
import { leaseLost, PendingChanges } from "./pendingChanges.ts"
import type { Mirror } from "./mirror.ts"
import { withProgressTimeout } from "./progressTimeout.ts"
import type { StoreSections } from "./sections.ts"
import type { LeaseClock } from "./leaseClock.ts"
import type { SectionId } from "../../protocol/rules/ids.ts"
import { runWatched } from "../../util/timeLimit.ts"
import type { Alarm } from "../../util/alarms.ts"

const ACQUIRE_TIMEOUT_MS = 5000
const CATCH_UP_TIMEOUT_MS = 2000
/** After an outage of the store, the other nodes may return this much later than this one. */
const RETURN_MS = 5000

const unstarted = (name: string, detail: string): Unavailable =>
  new Unavailable({ operation: `start "${name}"`, detail })

type AcquisitionResult = Exit.Exit<OwnedName, Refused>

/** A request to the store for a name. The store may answer before anybody waits. */
class Acquisition {
  answer: AcquisitionResult | undefined
  /** Whether the request is still open, and its sender has not given up. */
  isWanted = true
  #onAnswer: ((answer: AcquisitionResult) => void) | undefined

  onAnswer(done: (answer: AcquisitionResult) => void): void {
    if (this.answer === undefined) this.#onAnswer = done
    else done(this.answer)
  }

  settle(answer: AcquisitionResult): void {
    this.isWanted = false
    this.answer = answer
    this.#onAnswer?.(answer)
  }
}

export interface AuthorityParts extends MovingStatesParts {
  readonly mirror: Mirror
  readonly sections: StoreSections
  readonly leaseClock: LeaseClock
  readonly letsSleep: boolean
  readonly ttlSeconds: number
  /** Whether this node has an operation on the name under way. Names are acquired only by such operations. */
  readonly isBusy: (name: string) => boolean
  /** Closes the process of a name that this node doesn't own. */
  readonly onRefused: (name: string) => void
  /** Rejects a name that another node has released to this one with the claim `left`, so that its home starts it. */
  readonly declines: (name: string, left: Claim, epoch: number) => void
}

export class StoreAuthority implements Authority {
  lastFailure: Authority["lastFailure"]
  readonly store: string
  readonly letsSleep: boolean
  readonly #parts: AuthorityParts
  /** Names acquired for processes that are starting, and have no claim yet. */
  readonly #acquired = new Set<string>()
  /** Acquisitions that `acquire` has yet to take over. Invariant: each name is in `#acquired`, and this node has not written it since. */
  readonly #reserved = new Map<string, Acquisition>()
  /** Names for which `owning` runs. */
  readonly #owned = new Map<string, Acquired>()
  /** The names that `sweep` has to look at. All others have a process here, or a living owner elsewhere. */
  readonly #unsettled = new Set<string>()
  readonly #pending = new PendingChanges()
  readonly #moving: MovingStates
  /** Processes that serve as soon as the store assigns their name to this node. */
  readonly #waiting = new Map<string, { readonly process: LocalProcess; readonly epoch: number }>()

  constructor(parts: AuthorityParts) {
    this.#parts = parts
    this.store = parts.store
    this.letsSleep = parts.letsSleep
    this.#moving = new MovingStates(parts, this.#pending)
  }

  get failedMs(): number {
    return this.#parts.leaseClock.failedMs
  }

  holds(): boolean {
    return this.#parts.leaseClock.holds()
  }

  unlessAway<A, E>(operation: string, effect: Effect.Effect<A, E>): Effect.Effect<A, E | Unavailable> {
    const { deadlines, leaseClock, ttlSeconds } = this.#parts
    return runWatched<A, E, Unavailable>(effect, (giveUp) => {
      const next = (): Alarm => {
        if (leaseClock.holds()) return deadlines.in(Math.max(1, leaseClock.remainingMs), () => alarm = next())
        const { renewals } = leaseClock
        return deadlines.in(ttlSeconds * 1000, () => {
          const detail = `this node has had no lease in ${this.store} for ${ttlSeconds} seconds; its log says why`
          if (leaseClock.renewals > renewals) alarm = next()
          else giveUp(Effect.fail(new Unavailable({ operation, detail })))
        })
      }
      let alarm = next()
      return () => deadlines.cancel(alarm)
    })
  }

  #isMine(name: string): boolean {
    const record = this.#parts.mirror.names.get(name)?.record
    return record?._tag === "Held" && record.holder === this.#parts.sections.replica.own
  }

  reserve(sworm: string, name: string, epoch: number): (() => void) | undefined {
    const key = nameKey(sworm, name)
    if (this.#acquired.has(key) || this.#parts.mirror.names.has(key) || !this.holds()) return undefined
    const acquisition = this.#request(sworm, name, epoch)
    this.#reserved.set(key, acquisition)
    return () => {
      if (this.#reserved.get(key) === acquisition) this.release(sworm, name)
    }
  }

  acquire(sworm: string, name: string, least: number): Effect.Effect<Acquired, Unowned> {
    const key = nameKey(sworm, name)
    const owned = this.#owned.get(key)
    if (owned !== undefined) return Exit.succeed({ ...owned, epoch: Math.max(least, owned.epoch) })
    return Effect.flatMap(this.#acquire(sworm, name, least), (granted): Effect.Effect<Acquired> => {
      const { before, state } = granted
      // A reservation may have asked for a lower epoch. As within `owning`, the claim stores the higher one.
      const epoch = Math.max(least, granted.epoch)
      if (state !== undefined) this.#parts.sections.noteMoveState(key)
      const moveState = state === undefined ? undefined : decodeState(state)
      const isLost = moveState !== undefined && this.#isUnfinishedMove(key, moveState.epoch)
      if (!isLost) return Effect.succeed({ epoch, state: undefined, wasFree: before === undefined })
      const answers = this.#moving.answersOf(key, moveState.epoch)
      return Effect.map(
        answers,
        (answers) => ({ epoch, state: { epoch: moveState.epoch, encoded: moveState.state, answers } })
      )
    })
  }

  /**
   * Whether no claim shows that a copy has served from the state of a move to this epoch. The epoch of the name can't tell, since
   * a start that is abandoned raises it, too. A released claim at the epoch of the move doesn't count: a target that loses its
   * lease or its quorum releases its prepared claim, whereas a live claim would have deleted the state (`StoreSections.write`).
   */
  #isUnfinishedMove(key: string, moveEpoch: number): boolean {
    const { sections } = this.#parts
    const hasServed = ({ epoch, mode }: Claim): boolean =>
      mode !== "prepared" && (mode === "released" ? epoch > moveEpoch : epoch >= moveEpoch)
    return sections.isClaimed(key) && !sections.claimsOf(key).some(({ claim }) => hasServed(claim))
  }

  owning<A, E>(sworm: string, name: string, epoch: number, use: Effect.Effect<A, E>): Effect.Effect<A, E | Unowned> {
    const key = nameKey(sworm, name)
    const owned = Effect.flatMap(
      Effect.timed(Effect.suspend(() => this.acquire(sworm, name, epoch))),
      ([took, acquired]) => {
        this.#owned.set(key, acquired)
        // the watch of a busy store is as slow as its transactions, and restarting it would add to the load
        const limitMs = Math.max(CATCH_UP_TIMEOUT_MS, Math.ceil(3 * Duration.toMillis(took)))
        return Effect.andThen(this.#caughtUp(sworm, name, limitMs), use)
      }
    )
    // the name is free for others once the session has ended, so what `use` has read is outdated
    const over = Effect.failSync(() => unstarted(name, leaseLost(this.store)))
    return Effect.ensuring(
      runWatched<A, E | Unowned, Unavailable>(owned, (giveUp) => this.#pending.onEnd(() => giveUp(over))),
      Effect.sync(() => {
        this.#owned.delete(key)
        this.release(sworm, name)
      })
    )
  }

  watchVacancy(sworm: string, name: string): () => boolean {
    const { mirror } = this.#parts
    const since = mirror.appliedRevision
    return () => {
      const key = nameKey(sworm, name)
      return this.#owned.get(key)?.wasFree === true && !mirror.mayBeFreedAfter(key, since)
    }
  }

  /** Waits until the watch has delivered all that was written before this node got the name. */
  #caughtUp(sworm: string, name: string, limitMs: number): Effect.Effect<void, Unavailable> {
    const { mirror, store } = this.#parts
    const revision = Math.max(mirror.knownRevision, mirror.names.get(nameKey(sworm, name))?.revision ?? 0)
    if (mirror.appliedRevision >= revision) return Effect.void
    const detail = `${store} has not delivered its changes within ${limitMs} ms`
    const orElse = () => Effect.andThen(mirror.stalled.open, Effect.fail(unstarted(name, detail)))
    return Effect.timeoutOrElse(mirror.awaitRevision(revision), { duration: limitMs, orElse })
  }

  keep(sworm: string, name: string, epoch: number, state: unknown, answers?: Uint8Array): Effect.Effect<void, NotKept> {
    return this.#moving.store(nameKey(sworm, name), epoch, state, answers)
  }

  forget(sworm: string, name: string, isStillNeeded = false): void {
    this.#moving.forget(nameKey(sworm, name), isStillNeeded)
  }

  /** Takes over the reservation of a name, or else requests the name, and waits for the store's answer. */
  #acquire(sworm: string, name: string, epoch: number): Effect.Effect<OwnedName, Unowned> {
    return Effect.suspend(() => {
      const key = nameKey(sworm, name)
      const reserved = this.#reserved.get(key)
      if (reserved?.answer === undefined) return this.#awaitAnswer(sworm, name, epoch)
      this.#reserved.delete(key)
      return reserved.answer
    })
  }

  #awaitAnswer(sworm: string, name: string, epoch: number): Effect.Effect<OwnedName, Unowned> {
    const key = nameKey(sworm, name)
    // the store may be unreachable for nearly as long as a lease lasts
    const limitMs = Math.max(ACQUIRE_TIMEOUT_MS, this.#parts.ttlSeconds * 1000)
    const acquired = this.#pending.send<OwnedName, Unowned>(
      () => unstarted(name, leaseLost(this.store)),
      (done) => {
        const acquisition = this.#reserved.get(key) ?? this.#request(sworm, name, epoch)
        this.#reserved.delete(key)
        acquisition.onAnswer(done)
        return () => {
          if (!acquisition.isWanted) return
          acquisition.isWanted = false
          this.#acquired.delete(key)
        }
      }
    )
    return withProgressTimeout(acquired, {
      deadlines: this.#parts.deadlines,
      responseCount: () => this.#parts.commits.responseCount,
      limitMs,
      orElse: (ms) => unstarted(name, `${this.store} did not assign the name to this node within ${ms} ms`)
    })
  }

  #request(sworm: string, name: string, epoch: number): Acquisition {
    const key = nameKey(sworm, name)
    const acquisition = new Acquisition()
    this.#acquired.add(key)
    this.#parts.commits.add({
      requests: [[key, { _tag: "Hold", epoch, isNew: true }]],
      writes: [],
      isWanted: () => acquisition.isWanted,
      onDone: (epochs) => {
        // the caller has given up: free the name, unless another operation is acquiring it
        if (!acquisition.isWanted) return this.#freeUnused(key)
        acquisition.settle(Exit.succeed(epochs.get(key) ?? { epoch, before: undefined, state: undefined }))
      },
      onRefused: (_, by) => {
        if (!acquisition.isWanted) return
        this.#drop(key)
        acquisition.settle(Exit.fail({ _tag: "Refused", ref: refOf(sworm, name, by) }))
      }
    })
    return acquisition
  }

  release(sworm: string, name: string): void {
    const key = nameKey(sworm, name)
    // `owning` releases the name when it ends
    if (this.#owned.has(key)) return
    this.#drop(key)
    this.#freeUnused(key)
  }

  /** Stops counting a name as acquired for a start. */
  #drop(name: string): void {
    this.#acquired.delete(name)
    const reserved = this.#reserved.get(name)
    if (reserved === undefined) return
    reserved.isWanted = false
    this.#reserved.delete(name)
  }

  #freeUnused(name: string): void {
    if (!this.#isUnused(name)) return
    const { mirror } = this.#parts
    const known = mirror.names.get(name)
    if (known === undefined || !this.#isMine(name)) return
    const { record, revision } = known
    if (record._tag !== "Held") return
    // the name may have arrived here before the claims of it: the next sweep looks again
    if (!record.isNew && mirror.appliedRevision < revision) return
    const left = this.#releasedToThis(name)
    if (left !== undefined && !record.isNew) {
      // the other nodes wait for this one to resume the process: reject it, above the epoch of the claim that they wait
      // with
      return this.#parts.declines(name, left, Math.max(record.epoch, left.epoch + 1))
    }
    // without a claim nobody knows what to start: the registration has ended
    const isOver = record.isNew || !this.#parts.sections.isClaimed(name)
    this.#parts.commits.add({
      requests: [[name, isOver ? { _tag: "Free" } : { _tag: "Pass", to: "", epoch: record.epoch }]],
      writes: [],
      isWanted: () => this.#isMine(name) && this.#isUnused(name)
    })
  }

  /** The claim that a node has released to this one, if it is the first of the name. */
  #releasedToThis(name: string): Claim | undefined {
    const [top] = this.#parts.sections.claimsOf(name).sort(compareClaims)
    const isReleased = top?.claim.mode === "released" && top.claim.successor === this.#parts.sections.replica.own
    return isReleased ? top.claim : undefined
  }

  /** A process has started and has a claim, which tells from now on whether the name is in use. */
  claimed(name: string): void {
    this.#drop(name)
  }

  /** Whether nothing on this node can run the name's process. */
  #isUnused(name: string): boolean {
    return !this.#acquired.has(name) && !this.#isClaimedHere(name)
  }

  #isClaimedHere(name: string): boolean {
    const { replica } = this.#parts.sections
    const claim = (replica.get(replica.own, name) as NameEntry | undefined)?.claim
    return claim !== undefined && claim.mode !== "released"
  }

  /** Called when this node's entry of a name has changed. */
  entryChanged(name: string): void {
    // The entry's write may pass the name on or free it, which would outdate the store's answer to a reservation.
    if (this.#reserved.has(name)) this.#drop(name)
    this.#unsettled.add(name)
  }

  /** Called when a member is gone. Its names may be left without an owner. */
  memberGone(section: SectionId): void {
    for (const [name, { record }] of this.#parts.mirror.names) {
      if (record._tag === "Held" && record.holder === section) this.#unsettled.add(name)
    }
  }

  /**
   * Frees names that were assigned to this node, or acquired by it, and are not in use; and orphans. Called
   * periodically.
   */
  sweep(): void {
    const { commits, isBusy } = this.#parts
    // an interrupted operation may have left the name acquired
    for (const name of this.#acquired) if (!isBusy(name)) this.#drop(name)
    for (const name of this.#unsettled) {
      if (this.#isSettled(name)) this.#unsettled.delete(name)
      else if (this.#isMine(name)) this.#freeUnused(name)
      else if (this.#isOrphan(name)) {
        commits.add({ requests: [[name, { _tag: "Free" }]], writes: [], isWanted: () => this.#isOrphan(name) })
      }
    }
  }

  #isSettled(name: string): boolean {
    const { members, names } = this.#parts.mirror
    const record = names.get(name)?.record
    return record?._tag !== "Held" || (this.#isMine(name) ? this.#isClaimedHere(name) : members.has(record.holder))
  }

  /**
   * Whether a name has neither an owner nor a claim, and would count as registered for ever. That is left of an end which the
   * store has refused because another node had just acquired the name, or which that node has not lived to see.
   */
  #isOrphan(name: string): boolean {
    const { leaseClock, mirror, sections } = this.#parts
    const known = mirror.names.get(name)
    if (known?.record._tag !== "Held" || mirror.members.has(known.record.holder)) return false
    // The owner may have run a cached process already, or any process if it runs 0.3.0. It stores the first claim when it returns.
    if (known.record.isNew && leaseClock.sessionMs < RETURN_MS) return false
    return mirror.appliedRevision >= known.revision && this.#isUnused(name) && !sections.isClaimed(name)
  }

  admits(process: LocalProcess, epoch: number): boolean {
    const key = nameKey(process.sworm, process.name)
    // Without its first claim, an outage frees the name, and a second registration would compete with this state. A row prevents that.
    const awaitsClaim = this.isNew(process.sworm, process.name) && !process.snapshots?.storage.isCached(process)
    if (this.#isMine(key) && this.holds() && !awaitsClaim) {
      this.#waiting.delete(key)
      return true
    }
    this.#waiting.set(key, { process, epoch })
    return false
  }

  isOthers(sworm: string, alias: string, of: string): boolean {
    const { names } = this.#parts.mirror
    const record = names.get(nameKey(sworm, alias))?.record
    if (record === undefined) return false
    return record._tag === "Alias" ? record.of !== nameKey(sworm, of) && names.has(record.of) : !record.isNew
  }

  isNew(sworm: string, name: string): boolean {
    const record = this.#parts.mirror.names.get(nameKey(sworm, name))?.record
    return record?._tag === "Held" && record.isNew
  }

  awaits(process: LocalProcess): boolean {
    return this.#waiting.get(nameKey(process.sworm, process.name))?.process === process
  }

  /** The owner of a name has changed. */
  changed(name: string): void {
    this.#unsettled.add(name)
    const waiting = this.#waiting.get(name)
    if (waiting === undefined || !this.#isMine(name) || !this.holds()) return
    this.#waiting.delete(name)
    waiting.process.serve(waiting.epoch)
  }

  /** The lease is renewed: processes that became ready while it had run out by this node's clocks may serve. */
  renewed(): void {
    for (const name of [...this.#waiting.keys()]) this.changed(name)
  }

  /** Drops what waits for a name, because another node owns it. */
  lost(name: string): void {
    this.#waiting.delete(name)
    this.#drop(name)
  }

  /** The session has ended, or another begins: pending requests get no result any more. */
  forgetAll(): void {
    // nothing else would end a process that has never served
    for (const [name, { process }] of this.#waiting) if (process.status === "starting") this.#parts.onRefused(name)
    this.#waiting.clear()
    for (const name of this.#acquired) this.#drop(name)
    this.#owned.clear()
    this.#moving.clear()
    this.#pending.failAll()
  }

  accepted(version: number): Effect.Effect<boolean> {
    const { sections } = this.#parts
    return sections.stored(version, "write").pipe(
      Effect.map(() => sections.hasEnded(version)),
      Effect.orElseSucceed(() => false)
    )
  }

  registered(sworm: string, name: string): Effect.Effect<Holder, Unavailable> {
    return readHolder(this.#parts, sworm, name)
  }

  lookup(sworm: string, name: string): Effect.Effect<ProcessRef | undefined, Unavailable> {
    return awaitHolder(this.#parts, sworm, name)
  }
}
