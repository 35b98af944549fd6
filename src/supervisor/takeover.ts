/**
 * Failover (PROTOCOL R4): restarts processes whose node is dead.
 *
 * 1. The reconciler of the name's home finds that the holder is dead, and that no other copy lives.
 * 2. Placement selects the node that starts the process: mostly the home itself, else another one at its request.
 * 3. That node restores the latest snapshot (`storage/snapshots/recall.ts`); without one, the process starts from its args.
 * 4. It claims the name above all known epochs.
 *
 * Faults:
 * - The process does not start, or no node has room: retries with exponential backoff.
 * - The snapshot store does not answer: the name waits for it, however long, and callers get the reason.
 * - The state does not decode here, because the nodes run different versions of the program: the home asks the other hosts. If
 *   none can read it, the name waits, and callers get the reason (`unreadable.ts`).
 */
import { Effect, Exit } from "effect"
import type { Acquired } from "../membership/backend.ts"
import { Method } from "../messaging/requests/table.ts"
import { type AGAIN, again, retrying } from "../node/attempts.ts"
import type { Core } from "../node/core.ts"
import type { Slot } from "../node/directory/nameEntries.ts"
import type { Host } from "../node/placement/hosts.ts"
import { Quorum } from "../node/placement/quorum.ts"
import { hasFinalStop } from "../process/image/formats.ts"
import type { LocalProcess } from "../process/localProcess.ts"
import { doing } from "../process/tracing.ts"
import { extrasOf, withExtras } from "../protocol/rules/claimExtras.ts"
import type { Claim } from "../protocol/rules/claims.ts"
import type { Decision } from "../protocol/rules/decide.ts"
import { isUnstored, LOST_REPLICAS } from "../protocol/rules/durableNames.ts"
import { nodeOf, type SectionId } from "../protocol/rules/ids.ts"
import { hasLife, overlap } from "../protocol/rules/lives.ts"
import { hasEndOf, isEmptyRow, type ProcessRow, sharesRegistration, withDetails } from "../protocol/rules/rows.ts"
import { withMergedStates } from "../protocol/rules/snapshots.ts"
import { areSameTimers, type TimerList } from "../protocol/rules/timers.ts"
import { startMillis } from "../registry/limits.ts"
import { ofLastCopy, withTimersOf } from "../storage/commit/rowTimers.ts"
import type { DurableNames } from "../storage/names/durableNames.ts"
import { replaceStale } from "../storage/names/staleClaims.ts"
import type { UndecodableSnapshot } from "../storage/snapshots/gathering.ts"
import type { SnapshotParts } from "../storage/snapshots/parts.ts"
import { applyRecalled, isUndecodable, isUnread, type Recalled, type Recovery } from "../storage/snapshots/recall.ts"
import { orMissing } from "../storage/snapshots/storeRequests.ts"
import type { ProcessRef, Unavailable } from "../SwormError.ts"
import { isDone } from "../util/done.ts"
import { keyOf } from "../util/keyOf.ts"
import { countTakeover } from "./probations.ts"
import { UnreachableStates } from "./unreachableStates.ts"
import { storeTrouble, UndecodableNames } from "./unreadable.ts"

const RETRY_MIN_MS = 200
export const RETRY_MAX_MS = 10_000
/** Longest pause of a name that waits for the store: its callers notice that the store is back within their timeout. */
const STORE_RETRY_MAX_MS = 2000
/** Retry interval for a state that no node can decode; new nodes are asked at once. */
const UNREAD_RETRY_MS = 60_000

/** Timeout of `reset`. */
const START_TIMEOUT_MS = 30_000

/**
 * With a quorum, the last holder may have restarted the process on the other side of a split until it had to stop. The
 * next copy begins above the epochs of those restarts, of which no node here knows. A strict backend skips epochs itself.
 */
const UNSEEN_RESTARTS = 100_000

export type TakeOver = Decision & { readonly _tag: "TakeOver" }

/** The parts of the reconciler that failover needs. */
export interface Care extends Pick<SnapshotParts, "recall" | "rows"> {
  readonly core: Core
  readonly decide: (slot: Slot, isHome?: () => boolean) => Decision | undefined
  readonly mayStart: () => boolean
  /** Schedules another decision about the name. */
  readonly look: (slot: Slot) => void
  readonly durable: DurableNames
}

interface Delay {
  readonly failures: number
  readonly untilMs: number
  /** Hosts that failed to decode the state. Others may be able to. */
  readonly hosts?: ReadonlyArray<Host> | undefined
  /** The error of the start on this node. */
  readonly failure?: string | undefined
}

interface How {
  /** Set if another node is the home and has asked this one. */
  readonly isHome?: () => boolean
  /** `reset`: discards a state that can't be decoded. */
  readonly isAnew?: boolean
  /** `reset` with `dropState`: discards any state. */
  readonly dropsState?: boolean
  /** The state that an unfinished move has left in a strict backend. */
  readonly moved?: Acquired["state"]
}

/** Why a process starts from its args although it had a state: only these nodes had it, or `reset` has discarded it. */
type MissingState = { readonly stateHolders: ReadonlyArray<SectionId> } | UndecodableSnapshot

/** The decoding error, if that is why the process did not start. */
type Unreadable = string | undefined

export class Takeovers {
  readonly #core: Core
  readonly #care: Care
  readonly #undecodable: UndecodableNames
  readonly #unreachable: UnreachableStates
  /** Backoff of names that could not be started. */
  readonly #delays = new Map<string, Delay>()

  constructor(care: Care) {
    const core = this.#core = care.core
    this.#care = care
    this.#undecodable = new UndecodableNames(core)
    this.#unreachable = new UnreachableStates(core)
    const { requests } = core.parts
    requests.answer(
      Method.takeOver,
      ({ name, sworm }) => Effect.map(this.#onTakeOver(sworm, name, false), (answer) => answer === true)
    )
    requests.answer(Method.resume, ({ isAnew, name, sworm }) => this.#onTakeOver(sworm, name, isAnew))
  }

  isDue({ name, sworm }: Slot, { from }: TakeOver): boolean {
    const delay = this.#delays.size === 0 ? undefined : this.#delays.get(keyOf(sworm, name))
    if (delay === undefined || delay.untilMs <= this.#core.parts.nowMs()) return true
    return delay.hosts !== undefined && delay.hosts !== this.#core.hosts.of(sworm, from.spec?.type)
  }

  /** The error of the last start of a name that this node is still trying to start. */
  lastFailure(sworm: string, name: string): string | undefined {
    return this.#delays.get(keyOf(sworm, name))?.failure
  }

  /** Clears the backoff of a name that this node need not start any more. */
  forget(slot: Slot): void {
    if (this.#delays.size > 0) this.#delays.delete(keyOf(slot.sworm, slot.name))
    this.#undecodable.look(slot)
  }

  /** Schedules a retry with exponential backoff. The name can be unregistered meanwhile. */
  #later(slot: Slot, failure?: string, maxMs = RETRY_MAX_MS, hosts?: ReadonlyArray<Host>): Effect.Effect<undefined> {
    const { fork, nowMs } = this.#core.parts
    const key = keyOf(slot.sworm, slot.name)
    return Effect.sync(() => {
      const failures = (this.#delays.get(key)?.failures ?? 0) + 1
      const wait = hosts === undefined ? Math.min(maxMs, RETRY_MIN_MS * 2 ** Math.min(failures, 8)) : UNREAD_RETRY_MS
      const delay = { failures, untilMs: nowMs() + wait, hosts, failure }
      this.#delays.set(key, delay)
      // a later failure has scheduled a retry of its own
      return void fork(Effect.delay(Effect.sync(() => this.#delays.get(key) === delay && this.#care.look(slot)), wait))
    })
  }

  /**
   * Starts the process on the node that placement selects: here, or elsewhere if the placement is sticky or this node is
   * full.
   */
  takeOver(slot: Slot, decision: TakeOver): Effect.Effect<void> {
    const { name, sworm } = slot
    const { isTraced, node, processes, requests } = this.#core.parts
    const hosted = processes.hosted(sworm)
    if (hosted === undefined) return Effect.asVoid(this.#takeOverHere(slot, decision))
    const { type } = decision.from.spec!
    const attempt = (refused: ReadonlyArray<string>): Effect.Effect<void> => {
      const target = this.#core.placing.target(hosted, name, type, node.id, refused)?.id
      if (target === node.id) {
        return Effect.flatMapEager(
          this.#takeOverHere(slot, decision),
          (why) => why === undefined ? Exit.void : this.#startElsewhere(slot, decision, why)
        )
      }
      // nodes that refused, or are full, are asked again with the next retry
      const isFull = target !== undefined && this.#core.hosts.at(sworm, target)?.isFull === true
      if (target === undefined || isFull) return this.#later(slot)
      return requests.ask(target, Method.takeOver, { sworm, name }, startMillis(decision.from.spec)).pipe(
        Effect.orElseSucceed(() => false),
        Effect.flatMap((isTaken) => isTaken ? this.#arrived(slot) : attempt([...refused, target]))
      )
    }
    return doing(isTraced, "takeOver", slot, () => attempt([]))
  }

  /**
   * Asks other nodes to start a process whose state this node can't decode: they may run another version of the program.
   */
  #startElsewhere(slot: Slot, { from }: TakeOver, why: string): Effect.Effect<void> {
    const { name, sworm } = slot
    const { node, processes, requests } = this.#core.parts
    const type = from.spec!.type
    const hosts = this.#core.hosts.of(sworm, type)
    // a host that was busy, or had not seen the release yet, may be able to decode the state
    let isUntried = false
    const timeoutMs = startMillis(from.spec)
    const resume = (host: string) =>
      Effect.map(requests.ask(host, Method.resume, { sworm, name, isAnew: false }, timeoutMs), (reply) => {
        isUntried ||= reply === false
        return reply === true
      })
    const askInTurn = (refused: ReadonlyArray<string>): Effect.Effect<boolean> =>
      Effect.suspend(() => {
        const hosted = processes.hosted(sworm)
        const target = hosted === undefined ? undefined : this.#core.placing.home(hosted, name, type, refused)?.id
        if (target === undefined) return Exit.succeed(false)
        return Effect.flatMap(
          Effect.orElseSucceed(resume(target), () => false),
          (isTaken) => isTaken ? Exit.succeed(true) : askInTurn([...refused, target])
        )
      })
    return Effect.flatMap(askInTurn([node.id]), (isTaken) => {
      if (isTaken) return this.#arrived(slot)
      this.#undecodable.note(slot, why)
      return this.#later(slot, undefined, RETRY_MAX_MS, isUntried ? undefined : hosts)
    })
  }

  /** Waits for the new holder's claim, so that nothing is decided without it. */
  #arrived({ name, sworm }: Slot): Effect.Effect<void> {
    const { directory } = this.#core.parts
    return Effect.raceFirst(directory.changed(sworm, name), Effect.sleep(RETRY_MIN_MS))
  }

  /** Starts a process from its args if no node can decode its state; `undefined` if the name has no such problem. */
  reset(sworm: string, asked: string): Effect.Effect<ProcessRef, Unavailable> | undefined {
    const { directory, node, requests } = this.#core.parts
    const why = directory.whyNot(sworm, asked)
    if (why === undefined || storeTrouble(why) !== undefined) return undefined
    const name = directory.resolve(sworm, asked)?.name ?? asked
    const attempt = Effect.suspend((): Effect.Effect<ProcessRef | typeof AGAIN> => {
      const ref = directory.ref(sworm, name)
      if (ref !== undefined) return Effect.succeed(ref)
      // skips nodes that have stopped hosting the sworm since
      const tellers = directory.undecodable.of(sworm, name)
      const teller = this.#core.hosts.of(sworm).find(({ section }) => tellers.has(section))?.section
      if (teller === undefined) return again
      const begun = teller === node.section
        ? this.#onTakeOver(sworm, name, true)
        : Effect.ignore(requests.ask(nodeOf(teller), Method.resume, { sworm, name, isAnew: true }, START_TIMEOUT_MS))
      return Effect.andThen(begun, again)
    })
    return retrying(this.#core, `reset "${name}"`, START_TIMEOUT_MS, () => attempt)
  }

  /** Starts a name that has no process here from its args, whatever state it has; returns whether it runs here now. */
  startFromArgs(sworm: string, name: string): Effect.Effect<boolean> {
    return Effect.map(this.#onTakeOver(sworm, name, true, true), (answer) => answer === true)
  }

  /**
   * Answers the home of the name, which has selected this node: returns whether the process runs here now, or the decoding
   * error.
   */
  #onTakeOver(sworm: string, name: string, isAnew: boolean, dropsState = false): Effect.Effect<boolean | string> {
    const slot = this.#core.parts.directory.slot(sworm, name)
    const isHome = (): boolean => this.#care.mayStart()
    const decision = slot === undefined ? undefined : this.#care.decide(slot, isHome)
    if (slot === undefined || decision?._tag !== "TakeOver") return Effect.succeed(false)
    const take = () => this.#takeOverHere(slot, decision, { isHome, isAnew, dropsState })
    const { node } = this.#core.parts
    const isHere = (): boolean => slot.entryOf(node.section)?.claim?.mode === "live"
    const taken = this.#core.operations.run(sworm, name, take) ?? Effect.undefined
    return Effect.map(taken, (unreadable) => unreadable ?? isHere())
  }

  /**
   * Takes a name over. On a strict backend this node owns the name first, so that no other node can run the process after its state
   * was read here.
   */
  #takeOverHere(slot: Slot, decision: TakeOver, how: How = {}): Effect.Effect<Unreadable> {
    const { name, sworm } = slot
    const { authority, directory } = this.#core.parts
    if (authority === undefined) return this.#startHere(slot, decision, how)
    const epoch = Math.max(decision.epoch, this.#core.names.nextEpoch(sworm, name))
    const start = Effect.flatMap(Effect.suspend(() => authority.acquire(sworm, name, epoch)), ({ state: moved }) => {
      const now = directory.slot(sworm, name)
      const still = now === undefined ? undefined : this.#care.decide(now, how.isHome)
      return still?._tag === "TakeOver" ? this.#startHere(now!, still, { ...how, moved }) : Effect.undefined
    })
    // a claim that is replaced makes the reconciler decide again
    const unlessStale = Effect.matchEffect(Effect.suspend(() => replaceStale(this.#core, this.#care.durable, slot)), {
      onFailure: (why) => this.#later(slot, why, STORE_RETRY_MAX_MS),
      onSuccess: (isReplaced) => isReplaced ? Effect.undefined : start
    })
    return Effect.catch(
      authority.owning(sworm, name, epoch, directory.isStored(sworm) ? unlessStale : start),
      (error) => this.#later(slot, error._tag === "Refused" ? undefined : error.message)
    )
  }

  /** Starts a name that this node has locked, owns, and has just woken. If that fails, it is released for a failover. */
  startWoken(sworm: string, name: string): Effect.Effect<unknown> {
    const { names, parts: { directory, isTraced, node, processes } } = this.#core
    // a sticky placement selects other nodes than the home
    const how = processes.hosted(sworm)?.placement.isSticky === true ? { isHome: this.#care.mayStart } : {}
    const slot = directory.slot(sworm, name)
    const decision = slot && this.#care.decide(slot, how.isHome)
    const start = () => decision?._tag === "TakeOver" ? this.#startHere(slot!, decision, how) : Effect.undefined
    return Effect.flatMap(doing(isTraced, "takeOver", { sworm, name }, start), () => {
      const from = names.entry(sworm, name)?.claim
      if (from?.successor !== node.section) return Exit.succeed(true)
      return this.#core.accepted(names.apply(sworm, name, { ...from, _tag: "Decline", from, successor: undefined }))
    })
  }

  #startHere(slot: Slot, decision: TakeOver, how: How): Effect.Effect<Unreadable> {
    const { dropsState = false, isAnew = false, isHome, moved } = how
    const { name, sworm } = slot
    const core = this.#core
    const spec = decision.from.spec!
    const hosted = core.parts.processes.hosted(sworm)
    const isOnGossip = core.parts.authority === undefined
    const unseen = isOnGossip && hosted !== undefined && Quorum.usesQuorum(hosted) ? UNSEEN_RESTARTS : 0
    const epoch = Math.max(decision.epoch, core.names.nextEpoch(sworm, name)) + unseen
    // the next registration must not get the args or the state of this one
    const decideAgain = (): TakeOver | undefined => {
      const still = this.#care.decide(slot, isHome)
      return still?._tag === "TakeOver" && overlap(still.registrations, decision.registrations) ? still : undefined
    }
    let dropped: Pick<Recalled, "after" | "epoch" | "ledger"> | undefined
    let stored: Recovery | undefined
    const start = (decided: TakeOver, recalled?: Recalled, missing?: MissingState): Effect.Effect<Unreadable> => {
      const taken = (process: LocalProcess, latest: TakeOver): Effect.Effect<undefined> => {
        if (this.#delays.size > 0) this.#delays.delete(keyOf(sworm, name))
        const least = Math.max(epoch, latest.epoch, process.epoch, (dropped?.epoch ?? 0) + 1)
        // a dropped state counts as merged: otherwise it would come back as that of a dead duplicate
        if (dropped !== undefined) process.snapshots?.ancestry.comesAfter(dropped.after, true)
        if (stored?.base !== undefined) process.snapshots?.row.advance(stored.base)
        // a reset doesn't undo a `stop`, which may have been answered
        if (isAnew && stored?.row !== undefined && hasFinalStop(stored.row.state, spec)) process.image.markStopping()
        const detailed = stored?.details === undefined ? latest.from : withDetails(latest.from, stored.details, [])
        const from = isOnGossip ? detailed : unlistedIfEmpty(process, detailed, stored?.row)
        this.#taken(process, { ...latest, from, epoch: least }, recalled, { missing, isAnew })
        const isDropped = dropsState || (missing !== undefined && "undecodable" in missing)
        if (isDropped && latest.from.extras?.hasSends === true) {
          core.reports.sendsReset(process.ref, dropped?.ledger?.pending.length)
        }
        return Effect.undefined
      }
      const { changes } = slot
      // A reset keeps the timers of the row. The claim of a lost node may have earlier ones, which would make the record overdue.
      const timersOf = ({ from }: TakeOver): TimerList =>
        extrasOf(recalled === undefined || from.extras?.timers.length ? withTimersOf(stored?.row, from) : from).timers
      const timers = timersOf(decided)
      const begun = core.launcher.start(sworm, name, spec, epoch, recalled, timers)
      // `init` was synchronous, so nothing can have changed
      if (isDone(begun) && slot.changes === changes) return taken(begun.value, decided)
      return Effect.matchEffect(begun, {
        onFailure: (error): Effect.Effect<Unreadable> => {
          // the current holder's claim arrives in a moment, or this node has lost its lease
          const isExpected = error._tag === "Refused" || core.parts.authority?.holds() === false
          if (!isExpected) core.reports.emit({ _tag: "StartFailed", sworm, name, detail: error.message })
          return this.#later(slot, error._tag === "Refused" ? undefined : error.message)
        },
        onSuccess: (process) => {
          const still = decideAgain()
          // During `init`, a live copy may have appeared, the registration may have ended, or a later claim may have arrived.
          const holds = still !== undefined && areSameTimers(timers, timersOf(still))
          return holds ? taken(process, still) : Effect.as(core.launcher.abandon(process), undefined)
        }
      })
    }
    const recalled = moved !== undefined || this.#care.recall.mayFind(slot, spec)
      ? this.#care.recall.recall(slot, spec, epoch, isAnew, moved)
      : this.#lastRow(slot, decision.from)
    if (recalled === undefined) return start(decision)
    const secured = isAnew && !dropsState
      ? Effect.flatMap(recalled, (recovery) => this.#care.recall.setAside(slot, recovery))
      : recalled
    return Effect.flatMap(secured, (recovery): Effect.Effect<Unreadable> => {
      const { base, found } = stored = recovery
      const still = decideAgain()
      // a change meanwhile makes the reconciler decide again
      if (still === undefined) return Effect.undefined
      const { registrations } = still
      // its holder was lost between the commit of its end and the tombstone
      if (base !== undefined && hasEndOf(base.head, registrations)) {
        core.names.apply(sworm, name, { _tag: "End", registrations, epoch: slot.view.highestEpoch, reason: "Ended" })
        return Effect.undefined
      }
      if (isUnread(found)) {
        this.#undecodable.noteUnread(slot, found.unread)
        return this.#later(slot, found.unread, STORE_RETRY_MAX_MS)
      }
      if (isAnew && isUndecodable(found)) dropped = found.found
      if (dropsState) {
        if (!isUndecodable(found)) dropped = found
        return start(still)
      }
      if (isUndecodable(found)) {
        return isAnew ? start(still, undefined, found) : Effect.succeed(found.undecodable)
      }
      const replicas = found === undefined ? this.#care.recall.listedReplicas(slot) : []
      if (replicas.length === 0) return start(still, found)
      const holders = slot.view.claims.filter(({ claim }) => claim.mode === "live").map(({ section }) => section)
      return start(still, undefined, { stateHolders: [...new Set([...holders, ...replicas])] })
    })
  }

  /** Reads the row of a life whose type has lost its snapshot option, since it may have later timers than the claim. */
  #lastRow(slot: Slot, claim: Claim): Effect.Effect<Recovery> | undefined {
    const { durable, rows } = this.#care
    if (rows === undefined || !durable.storesNamesOf(slot.sworm) || !hasLife(claim) || isUnstored(claim)) {
      return undefined
    }
    return Effect.match(Effect.zipWith(orMissing(rows.load(slot)), durable.read(slot.sworm, slot.name), ofLastCopy), {
      onFailure: (why) => ({ found: { unread: typeof why === "string" ? why : why.detail } }),
      onSuccess: (row) => ({ found: undefined, row })
    })
  }

  /** Writes the claim of a process that has started from a snapshot or from its args. */
  #taken(
    process: LocalProcess,
    { epoch: least, from, registrations }: TakeOver,
    recalled: Recalled | undefined,
    { isAnew, missing }: { readonly isAnew: boolean; readonly missing: MissingState | undefined }
  ): void {
    const core = this.#core
    const { name, sworm } = process
    const { node, stamps, wallMs } = core.parts
    const { extras, groups, metadata, spec, start } = from
    // higher epochs may have been used elsewhere during `init`
    const epoch = Math.max(least, (recalled?.epoch ?? 0) + 1, core.names.nextEpoch(sworm, name))
    if (recalled !== undefined) process.snapshots?.ancestry.comesAfter(recalled.after, true)
    // its former holder may have undone that turn, and so does not have all that this copy shows
    if (recalled?.isAheadOfStore === true) process.snapshots?.countAsChanged()
    // with a snapshot after each call, nothing was acknowledged before the first one; a reset begins a new lineage
    const isUnbroken = recalled?.isComplete ??
      (!isAnew && process.isAtomic && extrasOf(from).replicas === undefined)
    const claim: Claim = {
      epoch,
      start,
      registrations,
      mode: "live",
      merged: recalled?.merged ?? [],
      // a complete snapshot contains every acknowledged call, so its state lineage goes on: unanswered callers may retry
      continuity: isUnbroken ? recalled?.continuity ?? from.continuity : stamps.next(wallMs()),
      spec,
      metadata,
      groups,
      extras
    }
    if (recalled?.isComplete === true) applyRecalled(core, process, recalled)
    const renewed = extras === undefined ? claim : startedAnew(core, process, claim, recalled)
    const first = core.names.withEarly(process, renewed)
    core.names.apply(sworm, name, { _tag: "Start", claim: countTakeover(core, process, first) })
    const ref = { sworm, name, node: node.id, epoch }
    core.reports.emit({ _tag: "Started", ref })
    if (recalled?.skipped !== undefined) {
      core.reports.emit({ _tag: "StateDropped", ref, detail: `it was reset: ${recalled.skipped}` })
    }
    if (recalled !== undefined) core.reports.emit({ _tag: "Restored", ref, ageMs: recalled.ageMs })
    if (missing === undefined) return
    if ("stateHolders" in missing) return this.#unreachable.report(ref, missing.stateHolders)
    const detail = `it starts from its args, because it was reset: ${missing.undecodable}`
    core.reports.emit({ _tag: "StateLost", ref, detail })
  }
}

/** A life whose row is still empty has stored nothing, although its first claim lists a snapshot. So nothing is lost or to be merged. */
const unlistedIfEmpty = (process: LocalProcess, claim: Claim, row: ProcessRow | undefined): Claim => {
  if (row === undefined || !isEmptyRow(row) || !sharesRegistration(row, claim.registrations)) return claim
  process.snapshots?.ancestry.comesAfter(withMergedStates([], [row]), true)
  return withExtras(claim, { replicas: undefined })
}

/** The claim of a process that was taken over: its link counts it as failed, so that processes linked to it restart. */
const startedAnew = (core: Core, process: LocalProcess, claim: Claim, recalled: Recalled | undefined): Claim => {
  const { aliases, link, replicas } = extrasOf(claim)
  const { authority, hasSnapshotStore, isAlone } = core.parts
  // an alias may have been given away while the name slept, and a strict backend would refuse the whole claim
  const lost = aliases.filter((alias) => authority?.isOthers(process.sworm, alias, process.name))
  for (const alias of lost) core.reports.emit({ _tag: "AliasLost", ref: process.ref, alias })
  // a process that wakes from its row lists now what its first commit would, unless another copy may have replaced that row
  const isFromRow = hasSnapshotStore && replicas?.epoch === LOST_REPLICAS.epoch && recalled?.isAheadOfStore === false &&
    (authority !== undefined || isAlone())
  const after = process.snapshots?.ancestry.after
  return withExtras(claim, {
    aliases: lost.length === 0 ? aliases : aliases.filter((alias) => !lost.includes(alias)),
    isDown: false,
    link: link === undefined ? undefined : core.linkedFailures.restarted(process, link, true),
    // without the snapshot option, replicas were written for this failover only
    replicas: after && (isFromRow ? { ...LOST_REPLICAS, epoch: claim.epoch, after } : replicas)
  })
}
