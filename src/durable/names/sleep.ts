/**
 * Puts idle durable processes to sleep: their node stores the state and the claim, and erases the claim from the
 * registry. Then only the store knows the name, and the next message, timer or lookup wakes the process.
 *
 * A passive process, which already needs less memory than a running one, stays in the registry:
 * - while another node has an entry of the name, since that entry would bring an older claim back;
 * - while a member still has the section of a dead node that this node has dropped, which may contain such an entry.
 *   This wait is limited, since a large cluster whose nodes are often replaced always has such a section;
 * - if it has a link or a lease, or a timer that is overdue or due soon;
 * - while it is suspected of killing nodes, since sleep erases that evidence;
 * - while its state has followers, since they would wake it again;
 * - while its `stop` hook and its finalizers run, which may change the state;
 * - until it has been idle for a second, so that a node which has woken it still finds it.
 */
import { Effect, Exit, Iterable } from "effect"
import type { Exits } from "../../kinds/exits.ts"
import { isClusterWhole } from "../../kinds/formerHolders.ts"
import type { Core } from "../../node/core.ts"
import type { LocalProcess } from "../../process/localProcess.ts"
import { STORED } from "../../process/state/storage.ts"
import type { Claim } from "../../protocol/rules/claims.ts"
import { dueAt } from "../../protocol/rules/durableNames.ts"
import { isTransactional, overlap } from "../../protocol/rules/lives.ts"
import { isEvidenceNeeded } from "../../protocol/rules/quarantine.ts"
import { earliestMs } from "../../protocol/rules/timers.ts"
import { OrderedMap } from "../../protocol/table/orderedMap.ts"
import { polling } from "../../util/time/pollingLoops.ts"
import type { DurableNames } from "./durableNames.ts"

const POLL_MS = 250
/**
 * A process stays in memory for at least this long after its last use, so that the request that woke the process still
 * finds it when the request is retried.
 */
const MIN_IDLE_MS = 1000
/**
 * The number of passive processes that one pass checks for whether they can sleep. Those that have to stay in memory
 * move to the end of the queue.
 */
const MAX_CHECKS_PER_PASS = 2000
/** The number of processes that go to sleep in one pass. */
const MAX_SLEEPS_PER_PASS = 500
/**
 * The number of processes that go to sleep in one pass while the store is overloaded. Each process writes its state,
 * and calls would wait behind all these writes.
 */
const MAX_SLEEPS_PER_OVERLOADED_PASS = 4
/** A timer that is due within this time keeps its process in memory. */
const TIMER_HORIZON_MS = 30_000
/** How long a passive process stays in memory while other members still have the section of a dead node. */
const DEAD_SECTION_WAIT_MS = 30_000

/** Whether a claim has a link or a lease, either of which prevents its process from sleeping. */
const hasLinkOrLease = (claim: Claim | undefined): boolean =>
  claim?.extras?.link !== undefined || claim?.extras?.leaseMs !== undefined

/** Puts this node's passive, durable processes to sleep, as soon as that is safe. */
export class SleepScheduler {
  readonly #core: Core
  readonly #durable: DurableNames
  readonly #exits: Exits
  /**
   * The passive processes. A process gets a new value object whenever it becomes passive, so comparing these objects
   * reveals whether the process was active in between.
   */
  readonly #passiveProcesses = new OrderedMap<LocalProcess, { readonly sinceMs: number }>()
  readonly #poll = polling(POLL_MS, () => this.#passiveProcesses.size > 0, () => this.#putIdleProcessesToSleep())

  constructor(core: Core, durable: DurableNames, exits: Exits) {
    this.#exits = exits
    this.#core = core
    this.#durable = durable
  }

  /** Called when a process becomes passive, and when the last follower of a passive process leaves. */
  note(process: LocalProcess): void {
    if (!this.#durable.storesNamesOf(process.sworm)) return
    this.#passiveProcesses.set(process, { sinceMs: this.#core.parts.nowMs() })
    this.#poll(this.#core.parts.fork)
  }

  /**
   * Called when this node has changed its claim of a name. A passive process that has lost its link or lease may sleep
   * now.
   */
  claimed(sworm: string, name: string, claim: Claim | undefined, previousClaim: Claim | undefined): void {
    const process = hasLinkOrLease(previousClaim) && !hasLinkOrLease(claim)
      ? this.#core.parts.processes.get(sworm, name)
      : undefined
    if (process?.status === "passive") this.note(process)
  }

  #putIdleProcessesToSleep(): Effect.Effect<void> {
    const { authority, members, nowMs, sections, loadMonitor } = this.#core.parts
    const unavailableMembers = authority !== undefined
      ? []
      : members.everyone().filter(({ forgotten, status, synced }) =>
        status !== "left" && forgotten !== true && (status !== "alive" || !synced)
      )
    const isClusterStable = members.self().status === "alive" &&
      (authority?.holds() ?? unavailableMembers.every(({ status }) => status === "dead"))
    const leaving: Array<LocalProcess> = []
    const passiveBeforeMs = sections.replica.mayPeersHaveDroppedSections ? nowMs() - DEAD_SECTION_WAIT_MS : Infinity
    for (const [process, passivePeriod] of [...Iterable.take(this.#passiveProcesses, MAX_CHECKS_PER_PASS)]) {
      if (leaving.length === (loadMonitor.store.isOverloaded ? MAX_SLEEPS_PER_OVERLOADED_PASS : MAX_SLEEPS_PER_PASS)) {
        break
      }
      // A process that can't sleep is removed from the queue. `note` adds the process again when its last follower
      // leaves, or when it loses its link or lease.
      const { claim } = this.#core.names.entry(process.sworm, process.name) ?? {}
      if (process.status !== "passive" || process.isFollowed || hasLinkOrLease(claim)) {
        this.#passiveProcesses.delete(process)
        continue
      }
      this.#passiveProcesses.set(process, passivePeriod)
      const { sinceMs } = passivePeriod
      const hasClosed = process.code.endsImmediately || nowMs() - sinceMs >= process.options.shutdownTimeoutMs
      // With `maxResident`, the process isn't assumed to have been idle before it became passive, because that limit
      // can passivate a process long before its `idleTimeout`.
      const idleBeforeMs = process.hosted.maxResident === Infinity ? process.options.idleTimeoutMs ?? 0 : 0
      const isDue = sinceMs <= passiveBeforeMs && nowMs() - sinceMs + idleBeforeMs >= MIN_IDLE_MS
      if (isDue && isClusterStable && hasClosed && this.#maySleep(process)) leaving.push(process)
    }
    if (leaving.length === 0) return Effect.void
    return Effect.forEach(leaving, (process) => this.#putToSleep(process), { concurrency: "unbounded", discard: true })
  }

  #maySleep(process: LocalProcess): boolean {
    const { name, sworm } = process
    const claim = this.#onlyClaim(process)
    if (claim === undefined || process.waiting > 0) return false
    const nowMs = this.#core.parts.wallMs()
    if (isEvidenceNeeded(claim.extras?.suspicion, nowMs)) return false
    return this.#dueMsOf(process, claim) - nowMs > TIMER_HORIZON_MS && !this.#core.nameLocks.isLocked(sworm, name)
  }

  /**
   * Returns when a process has to run next. The process's own timers are checked as well, because `dueAt` skips the
   * overdue tick of a repeating timer. The attempts of that tick are counted only in memory.
   */
  #dueMsOf(process: LocalProcess, claim: Claim): number {
    return Math.min(dueAt(claim, this.#core.parts.wallMs()) ?? Infinity, earliestMs(process.image.committedTimers))
  }

  /** Returns this node's claim for the process, provided that no other node has an entry for the name. */
  #onlyClaim({ epoch, name, sworm }: LocalProcess): Claim | undefined {
    const slot = this.#core.parts.directory.slot(sworm, name)
    const claim = slot?.only === undefined ? undefined : this.#core.names.entry(sworm, name)?.claim
    return claim?.mode === "live" && claim.epoch === epoch && slot?.only?.tombstone === undefined ? claim : undefined
  }

  #putToSleep(process: LocalProcess): Effect.Effect<void> {
    const { name, sworm } = process
    const passivePeriod = this.#passiveProcesses.get(process)
    // The process stays in memory if it was active during the requests to the store, because it may have changes that
    // the store lacks.
    const isUnchanged = (claim: Claim): boolean =>
      this.#onlyClaim(process) === claim && this.#passiveProcesses.get(process) === passivePeriod &&
      process.status === "passive" && process.waiting === 0 && !process.isFollowed &&
      !process.image.history.hasUnstoredChange && !process.isEnding
    const exit = (): Effect.Effect<void> => {
      this.#passiveProcesses.delete(process)
      return this.#exits.exit(process, "asleep")
    }
    const leave = Effect.gen({ self: this }, function* () {
      const firstClaim = this.#onlyClaim(process)
      if (firstClaim !== undefined && (yield* this.#hasSuccessor(process, firstClaim)) && isUnchanged(firstClaim)) {
        return yield* exit()
      }
      // The snapshot is stored again even without a change of state, since the calls that changed nothing are recorded
      // only in this node's deduplication table.
      process.snapshots!.expire()
      const commitOutcome = yield* process.snapshots!.commit
      const claim = this.#onlyClaim(process)
      if (commitOutcome !== STORED || claim === undefined) return
      this.#durable.fallingAsleep(sworm, name, claim)
      const outcome = yield* Effect.orElseSucceed(this.#durable.settled(sworm, name, "store"), () => "outdated")
      if (outcome === "written" && isUnchanged(claim)) return yield* exit()
      if (this.#durable.resumes(process)) this.#durable.claimed(sworm, name, this.#core.names.claimOf(process))
    })
    return this.#core.nameLocks.run(sworm, name, () => leave) ?? Effect.void
  }

  /**
   * Whether a later instance behind a network partition has the name's record, and that record wakes the process in
   * time. This instance then leaves without a write. The store would reject that write, and the restart would in turn
   * outdate the other instance, so that neither would ever fall asleep.
   */
  #hasSuccessor(process: LocalProcess, claim: Claim): Effect.Effect<boolean> {
    const { authority, members } = this.#core.parts
    if (authority !== undefined || isClusterWhole(members) || !isTransactional(claim)) return Exit.succeed(false)
    return Effect.match(this.#durable.read(process.sworm, process.name), {
      // Failures need no logging here, because `StoreAccess` has already logged them.
      onFailure: () => false,
      onSuccess: (record) =>
        record?.claim !== undefined && record.claim.epoch > claim.epoch &&
        overlap(record.claim.registrations, claim.registrations) &&
        (record.dueMs ?? Infinity) <= this.#dueMsOf(process, claim) && process.snapshots!.pendingChanges.length === 0
    })
  }
}
