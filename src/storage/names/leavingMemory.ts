/**
 * Takes idle durable processes out of memory: their node stores the state and the claim, and erases the claim from the
 * registry. Then only the store knows the name, and the next message, timer or look-up wakes it.
 *
 * A name stays in the registry, where a passive process takes less than a running one,
 * - on gossip, while a member is dead and not forgotten: it may come back with changes that only its copy has. That doesn't
 *   concern a cached process, whose row has all changes;
 * - while another node has an entry of the name, since that would bring an older claim back;
 * - while a member still has the section of a dead node that this one has dropped, which may contain such an entry;
 *   for a limited time, since a large cluster whose nodes are replaced often always has one;
 * - while a member can't live with that (`sleepAbility.ts`);
 * - if it has a link or a lease, or a timer that is overdue or due soon;
 * - while its state is followed, since its followers would wake it again;
 * - while its `stop` hook and its finalizers run, which may change the state;
 * - until it has been idle for a second, so that a node which has woken it still finds it;
 * - if its state is in no store.
 */
import { Effect, Iterable } from "effect"
import { withExtras } from "../../protocol/rules/claimExtras.ts"
import type { Claim } from "../../protocol/rules/claims.ts"
import { dueAt } from "../../protocol/rules/durableNames.ts"
import { earliestMs } from "../../protocol/rules/timers.ts"
import { expireAnswers } from "../../process/keyedCalls.ts"
import type { LocalProcess } from "../../process/localProcess.ts"
import type { Core } from "../../node/core.ts"
import type { DurableNames } from "./durableNames.ts"
import { allLetSleep } from "./sleepAbility.ts"
import { STORED, SUPERSEDED } from "../../process/storage.ts"
import type { SnapshotParts } from "../snapshots/parts.ts"
import { polling } from "../../util/loops.ts"
import { OrderedMap } from "../../protocol/table/orderedMap.ts"

const LOOK_MS = 250
/** A process stays in memory for at least this long after its last use, so that the retry of a request that has woken it finds it. */
const MIN_IDLE_MS = 1000
/** How many processes are looked at at a time. Those that have to stay take turns. */
const MAX_LOOKS = 2000
/** How many processes leave at a time. */
const MAX_LEAVING = 500
/** The same while the store is overloaded: each writes its row, and calls would wait behind all of them. */
const MAX_LEAVING_OVERLOADED = 4
/** A timer that is due sooner keeps its process in memory. */
const SOON_MS = 30_000
/** How long a passive process waits for members to drop dead sections. */
const BURIAL_MS = 30_000

/** Whether a claim keeps its process in memory. */
const isPinned = (claim: Claim | undefined): boolean =>
  claim?.extras?.link !== undefined || claim?.extras?.leaseMs !== undefined

export class LeavingMemory {
  readonly #core: Core
  readonly #durable: DurableNames
  readonly #snapshots: SnapshotParts
  /** Passive processes. Each time that a process becomes passive, it gets a new period. */
  readonly #passive = new OrderedMap<LocalProcess, { readonly sinceMs: number }>()
  readonly #poll = polling(LOOK_MS, () => this.#passive.size > 0, () => this.#leaveAll())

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
    this.#passive.set(process, { sinceMs: this.#core.parts.nowMs() })
    this.#poll(this.#core.parts.fork)
  }

  /** Called when this node has changed its claim of a name. */
  claimed(sworm: string, name: string, claim: Claim | undefined, before: Claim | undefined): void {
    const process = isPinned(before) && !isPinned(claim) ? this.#core.parts.processes.get(sworm, name) : undefined
    if (process?.status === "passive") this.note(process)
  }

  /** Whether a passive process would stay in memory for a dead member. */
  get awaitsMembers(): boolean {
    return Iterable.some(this.#passive, ([process]) => !this.#snapshots.sharing.isCached(process))
  }

  #leaveAll(): Effect.Effect<void> {
    const { authority, members, nowMs, sections, workload } = this.#core.parts
    const away = authority !== undefined
      ? []
      : members.everyone().filter(({ forgotten, status, synced }) =>
        status !== "left" && forgotten !== true && (status !== "alive" || !synced)
      )
    const isSteady = members.self().status === "alive" &&
      (authority?.holds() ?? away.every(({ status }) => status === "dead"))
    const leaving: Array<LocalProcess> = []
    const latestMs = sections.replica.hasBurialMarks ? nowMs() - BURIAL_MS : Infinity
    for (const [process, period] of [...Iterable.take(this.#passive, MAX_LOOKS)]) {
      if (leaving.length === (workload.store.isOverloaded ? MAX_LEAVING_OVERLOADED : MAX_LEAVING)) break
      // A process is noted again when its last follower leaves, or its claim stops pinning it.
      const { claim } = this.#core.names.entry(process.sworm, process.name) ?? {}
      if (process.status !== "passive" || process.isFollowed || isPinned(claim)) {
        this.#passive.delete(process)
        continue
      }
      this.#passive.set(process, period)
      const { sinceMs } = period
      const isSafe = isSteady && (away.length === 0 || this.#snapshots.sharing.isCached(process))
      const hasClosed = process.code.endsAtOnce || nowMs() - sinceMs >= process.options.shutdownTimeoutMs
      // `maxResident` can passivate a process long before its `idleTimeout`.
      const idleBeforeMs = process.hosted.maxResident === Infinity ? process.options.idleTimeoutMs ?? 0 : 0
      const isDue = sinceMs <= latestMs && nowMs() - sinceMs + idleBeforeMs >= MIN_IDLE_MS
      if (isDue && isSafe && hasClosed && this.#mayLeave(process)) leaving.push(process)
    }
    if (leaving.length === 0) return Effect.void
    const leave = Effect.forEach(leaving, (process) => this.#leave(process), {
      concurrency: "unbounded",
      discard: true
    })
    return Effect.flatMap(allLetSleep(this.#core), (canAll) => canAll === true ? leave : Effect.void)
  }

  #mayLeave(process: LocalProcess): boolean {
    const { name, sworm } = process
    const claim = this.#onlyClaim(process)
    if (claim === undefined || process.waiting > 0) return false
    const isStored = process.snapshots !== undefined && this.#core.parts.hasSnapshotStore
    if (!isStored && expireAnswers(process)) return false
    if (process.probation?.quarantine !== undefined) return false
    const nowMs = this.#core.parts.wallMs()
    // `dueAt` skips the overdue tick of a repeated timer, whose attempts are counted only in memory.
    const dueMs = Math.min(dueAt(claim, nowMs) ?? Infinity, earliestMs(process.image.committedTimers))
    return dueMs - nowMs > SOON_MS &&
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
    const period = this.#passive.get(process)
    let mustReload = false
    const leave = Effect.gen({ self: this }, function* () {
      // written again, since calls that changed nothing are only in the deduplication table
      process.snapshots?.expire()
      const commitOutcome = process.snapshots === undefined ? STORED : yield* process.snapshots.commit
      // begins the merge with the copy that has written the store, which may be asleep
      if (commitOutcome === SUPERSEDED) mustReload = !(yield* process.snapshots!.storage.isOutdated(process))
      const claim = this.#onlyClaim(process)
      if (commitOutcome !== STORED || claim === undefined) return
      // with the time of the next timer as it is now
      // and without a suspicion, so that the next wake begins a new count of takeovers
      this.#durable.claimed(sworm, name, withExtras(claim, { suspicion: undefined }))
      const outcome = yield* Effect.orElseSucceed(this.#durable.settled(sworm, name, "store"), () => "outdated")
      if (outcome !== "written" || this.#onlyClaim(process) !== claim) return
      if (process.status !== "passive" || process.waiting > 0 || process.isFollowed) return
      // A process that has been awake during these writes may have changes that they lack.
      if (this.#passive.get(process) !== period) return
      if (process.image.history.hasUnstored || process.isEnding) return
      this.#passive.delete(process)
      yield* this.#snapshots.finalStates.exit(process, "asleep")
    })
    // a refused copy needs the lock to take its row, so it commits once more without it
    const reload = (): Effect.Effect<unknown> =>
      mustReload && process.status === "passive" && this.#snapshots.sharing.isCached(process)
        ? process.snapshots!.commit
        : Effect.void
    return Effect.asVoid(Effect.flatMap(this.#core.operations.run(sworm, name, () => leave) ?? Effect.void, reload))
  }
}
