/**
 * Puts idle durable processes to sleep: their node stores the state and the claim, and erases the claim from the
 * registry. Then only the store knows the name, and the next message, timer or lookup wakes the process.
 *
 * A passive process, which already needs less memory than a running one, stays in the registry:
 * - on gossip, while a member is dead but not evicted, since it may return with changes that only its instance has.
 *   This doesn't apply to a cached process, whose row has all changes;
 * - while another node has an entry of the name, since that entry would bring an older claim back;
 * - while a member still has the section of a dead node that this node has dropped, which may contain such an entry.
 *   This wait is limited, since a large cluster whose nodes are often replaced always has such a section;
 * - while a member doesn't support sleeping processes (`sleepAbility.ts`);
 * - if it has a link or a lease, or a timer that is overdue or due soon;
 * - while its state has followers, since they would wake it again;
 * - while its `stop` hook and its finalizers run, which may change the state;
 * - until it has been idle for a second, so that a node which has woken it still finds it;
 * - if its state is in no store.
 */
import { Effect, Iterable } from "effect"
import { withExtras } from "../../protocol/rules/claimExtras.ts"
import type { Claim } from "../../protocol/rules/claims.ts"
import { dueAt } from "../../protocol/rules/durableNames.ts"
import { earliestMs } from "../../protocol/rules/timers.ts"
import { expireResponses } from "../../process/keyedCalls.ts"
import type { LocalProcess } from "../../process/localProcess.ts"
import type { Core } from "../../node/core.ts"
import type { DurableNames } from "./durableNames.ts"
import { allLetSleep } from "./sleepAbility.ts"
import { STORED, SUPERSEDED } from "../../process/storage.ts"
import type { SnapshotParts } from "../snapshots/parts.ts"
import { polling } from "../../util/loops.ts"
import { OrderedMap } from "../../protocol/table/orderedMap.ts"

const POLL_MS = 250
/**
 * A process stays in memory for at least this long after its last use, so that the request that woke it finds it on
 * retry.
 */
const MIN_IDLE_MS = 1000
/** The number of processes that one pass checks. Those that have to stay move to the end of the queue. */
const MAX_CHECKS_PER_PASS = 2000
/** The number of processes that go to sleep in one pass. */
const MAX_LEAVING = 500
/**
 * The limit while the store is overloaded. Each process writes its row, and calls would wait behind all these writes.
 */
const MAX_LEAVING_OVERLOADED = 4
/** A timer that is due within this time keeps its process in memory. */
const TIMER_HORIZON_MS = 30_000
/** How long a passive process waits for members to drop dead sections. */
const DEAD_SECTION_WAIT_MS = 30_000

/** Whether a claim keeps its process in memory. */
const isPinned = (claim: Claim | undefined): boolean =>
  claim?.extras?.link !== undefined || claim?.extras?.leaseMs !== undefined

export class LeavingMemory {
  readonly #core: Core
  readonly #durable: DurableNames
  readonly #snapshots: SnapshotParts
  /**
   * The passive processes. Each gets a new period object whenever it becomes passive, which reveals a wake in between.
   */
  readonly #passiveProcesses = new OrderedMap<LocalProcess, { readonly sinceMs: number }>()
  readonly #poll = polling(POLL_MS, () => this.#passiveProcesses.size > 0, () => this.#leaveAll())

  constructor(core: Core, durable: DurableNames, snapshots: SnapshotParts) {
    this.#snapshots = snapshots
    this.#core = core
    this.#durable = durable
  }

  /** Called when a process becomes passive, and when the last follower of a passive process leaves. */
  note(process: LocalProcess): void {
    const { authority, hasSnapshotStore } = this.#core.parts
    const isStored = !process.type.hasState || (process.snapshots !== undefined && hasSnapshotStore)
    if (!isStored || authority?.letsSleep === false || !this.#durable.storesNamesOf(process.sworm)) return
    this.#passiveProcesses.set(process, { sinceMs: this.#core.parts.nowMs() })
    this.#poll(this.#core.parts.fork)
  }

  /** Called when this node has changed its claim of a name. */
  claimed(sworm: string, name: string, claim: Claim | undefined, previousClaim: Claim | undefined): void {
    const process = isPinned(previousClaim) && !isPinned(claim)
      ? this.#core.parts.processes.get(sworm, name)
      : undefined
    if (process?.status === "passive") this.note(process)
  }

  /** Whether a passive process would stay in memory for a dead member. */
  get awaitsMembers(): boolean {
    return Iterable.some(this.#passiveProcesses, ([process]) => !this.#snapshots.sharing.isCached(process))
  }

  #leaveAll(): Effect.Effect<void> {
    const { authority, members, nowMs, sections, workload } = this.#core.parts
    const unavailableMembers = authority !== undefined
      ? []
      : members.everyone().filter(({ forgotten, status, synced }) =>
        status !== "left" && forgotten !== true && (status !== "alive" || !synced)
      )
    const isClusterStable = members.self().status === "alive" &&
      (authority?.holds() ?? unavailableMembers.every(({ status }) => status === "dead"))
    const leaving: Array<LocalProcess> = []
    const passiveBeforeMs = sections.replica.hasBurialMarks ? nowMs() - DEAD_SECTION_WAIT_MS : Infinity
    for (const [process, period] of [...Iterable.take(this.#passiveProcesses, MAX_CHECKS_PER_PASS)]) {
      if (leaving.length === (workload.store.isOverloaded ? MAX_LEAVING_OVERLOADED : MAX_LEAVING)) break
      // A process is noted again when its last follower leaves, or its claim stops pinning it.
      const { claim } = this.#core.names.entry(process.sworm, process.name) ?? {}
      if (process.status !== "passive" || process.isFollowed || isPinned(claim)) {
        this.#passiveProcesses.delete(process)
        continue
      }
      this.#passiveProcesses.set(process, period)
      const { sinceMs } = period
      const isSafe = isClusterStable && (unavailableMembers.length === 0 || this.#snapshots.sharing.isCached(process))
      const hasClosed = process.code.endsImmediately || nowMs() - sinceMs >= process.options.shutdownTimeoutMs
      // `maxResident` can passivate a process long before its `idleTimeout`.
      const idleBeforeMs = process.hosted.maxResident === Infinity ? process.options.idleTimeoutMs ?? 0 : 0
      const isDue = sinceMs <= passiveBeforeMs && nowMs() - sinceMs + idleBeforeMs >= MIN_IDLE_MS
      if (isDue && isSafe && hasClosed && this.#mayLeave(process)) leaving.push(process)
    }
    if (leaving.length === 0) return Effect.void
    const leave = Effect.forEach(leaving, (process) => this.#leave(process), {
      concurrency: "unbounded",
      discard: true
    })
    return Effect.flatMap(allLetSleep(this.#core), (doAllLetSleep) => doAllLetSleep === true ? leave : Effect.void)
  }

  #mayLeave(process: LocalProcess): boolean {
    const { name, sworm } = process
    const claim = this.#onlyClaim(process)
    if (claim === undefined || process.waiting > 0) return false
    const isStored = process.snapshots !== undefined && this.#core.parts.hasSnapshotStore
    if (!isStored && expireResponses(process)) return false
    if (process.probation?.quarantine !== undefined) return false
    const nowMs = this.#core.parts.wallMs()
    // `dueAt` skips the overdue tick of a repeated timer, whose attempts are counted only in memory.
    const dueMs = Math.min(dueAt(claim, nowMs) ?? Infinity, earliestMs(process.image.committedTimers))
    return dueMs - nowMs > TIMER_HORIZON_MS &&
      !this.#core.operations.isUnderWay(sworm, name)
  }

  /** The claim of the process, if no other node has an entry of the name. */
  #onlyClaim({ epoch, name, sworm }: LocalProcess): Claim | undefined {
    const slot = this.#core.parts.directory.slot(sworm, name)
    const claim = slot?.only === undefined ? undefined : this.#core.names.entry(sworm, name)?.claim
    return claim?.mode === "live" && claim.epoch === epoch && slot?.only?.tombstone === undefined ? claim : undefined
  }

  #leave(process: LocalProcess): Effect.Effect<void> {
    const { name, sworm } = process
    const period = this.#passiveProcesses.get(process)
    let mustReload = false
    const leave = Effect.gen({ self: this }, function* () {
      // The row is written again, since calls that changed nothing are recorded only in the deduplication table.
      process.snapshots?.expire()
      const commitOutcome = process.snapshots === undefined ? STORED : yield* process.snapshots.commit
      // `isOutdated` also starts the merge with the instance that has written the row, which may be asleep.
      if (commitOutcome === SUPERSEDED) mustReload = !(yield* process.snapshots!.storage.isOutdated(process))
      const claim = this.#onlyClaim(process)
      if (commitOutcome !== STORED || claim === undefined) return
      // The record is written with the current time of the next timer, and without a suspicion, so that the next wake
      // begins a new count of takeovers.
      this.#durable.claimed(sworm, name, withExtras(claim, { suspicion: undefined }))
      const outcome = yield* Effect.orElseSucceed(this.#durable.settled(sworm, name, "store"), () => "outdated")
      if (outcome !== "written" || this.#onlyClaim(process) !== claim) return
      if (process.status !== "passive" || process.waiting > 0 || process.isFollowed) return
      // A process that has been awake during these writes may have changes that they lack.
      if (this.#passiveProcesses.get(process) !== period) return
      if (process.image.history.hasUnstored || process.isEnding) return
      this.#passiveProcesses.delete(process)
      yield* this.#snapshots.finalStates.exit(process, "asleep")
    })
    // A rejected instance needs the name's lock to reload its row, so it commits once more after releasing the lock.
    const reload = (): Effect.Effect<unknown> =>
      mustReload && process.status === "passive" && this.#snapshots.sharing.isCached(process)
        ? process.snapshots!.commit
        : Effect.void
    return Effect.asVoid(Effect.flatMap(this.#core.operations.run(sworm, name, () => leave) ?? Effect.void, reload))
  }
}
