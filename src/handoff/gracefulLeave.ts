/** Hands off all processes of a node that leaves, or of a sworm that it stops hosting. */
import { Effect, Exit } from "effect"
import type { Kinds } from "../kinds/kind.ts"
import { sectionOf, stayingMembers } from "../membership/memberViews.ts"
import { Method } from "../messaging/requests/table.ts"
import { type Hosted, labelOf } from "../model/hosted/hostedSworm.ts"
import type { Core } from "../node/core.ts"
import type { LocalProcess } from "../process/localProcess.ts"
import type { MemberRecord } from "../protocol/rules/members.ts"
import { awaitOtherVoters } from "./awaitOtherVoters.ts"
import { awaitCastsToOtherHosts } from "./awaitQueuedCasts.ts"
import { MIN_STEP_MS, type WithinLeaveBudget } from "./leaveBudget.ts"
import { DECLINED, reportLosses, warnOfUnencodableState } from "./lossReports.ts"
import type { MoveOptions } from "./moveConcurrency.ts"
import { declinedDuringRun, declinedMove, forcedToLeave } from "./rejectedOffers.ts"
import type { Mover } from "./source.ts"
import { closeInOrder, RECHECK_INTERVAL_MS } from "./stopProcesses.ts"

/**
 * The number of concurrent moves while a node leaves. More moves would freeze each process for longer, and would hardly
 * finish sooner.
 */
const CONCURRENT_MOVES = 64

/**
 * After this fraction of the available time, the concurrency rises to `LATE_CONCURRENT_MOVES`. On an overloaded
 * machine, each round trip is slow, and a node with ten thousand processes would otherwise not finish in time.
 */
const LATE_TIME_FRACTION = 0.25
const LATE_CONCURRENT_MOVES = 1024
/**
 * The fraction of the memory limit above which the concurrency doesn't rise to `LATE_CONCURRENT_MOVES`, because a
 * moving process has its state in memory twice.
 */
const MAX_MEMORY_FULLNESS = 0.7

/**
 * How long the node waits for a joining member if no other member can take the processes, and for the fetch of its
 * parked states once a quorum allows that. The fetch never ends if the process can't start anywhere.
 */
const TARGET_WAIT_MS = 5000

/**
 * How long the moves of a leaving node may exceed `shutdownTimeout`. The other steps of a shutdown get more overtime,
 * so that time is left to close the processes that have not moved.
 */
const MOVES_OVERTIME_MS = 3000

/** How long a leaving node waits for the requests that another member may have sent before it knew of the leave. */
const LAST_REQUESTS_WAIT_MS = 250
const POLL_MS = 10

/**
 * True if another member is in its initial sync, or has synced within `joinGrace`. This node may not know yet which
 * sworms such a member hosts.
 */
const hasNewMember = (core: Core): boolean => {
  const before = core.parts.members.previous()
  return stayingMembers(core.parts.members).some((member) =>
    !member.synced ||
    before.some(({ active }) => !active.some(({ boot, id }) => id === member.id && boot === member.boot))
  )
}

/**
 * Returns the priority with which a process leaves this node; the highest moves first. A process without snapshots has
 * priority 2, because its state exists only here. A process whose snapshot may be outdated has priority 1.
 */
const movePriority = ({ snapshots, type }: LocalProcess): number =>
  !type.hasState || snapshots?.isAtomic === true ? 0 : snapshots === undefined ? 2 : 1

/** Describes processes by their number and one example, preferably one that is handling a message. */
const describeProcesses = (processes: ReadonlyArray<LocalProcess>): string => {
  const { currentEnvelope, name, sworm } = processes.find((one) => one.currentEnvelope !== undefined) ?? processes[0]!
  const turn = currentEnvelope === undefined ? "" : ` (it is handling "${labelOf(currentEnvelope.message)}")`
  return `${processes.length === 1 ? "" : `${processes.length} processes, such as `}"${name}" of "${sworm}"${turn}`
}

/** Hands off all processes of one sworm, or of all sworms if `sworm` is omitted. `shutdownTimeout` limits the time. */
export type HandOffAll = (sworm?: string) => Effect.Effect<void>

interface HandoffDependencies {
  readonly kinds: Kinds
  /** Sworms that are being handed off. */
  readonly swormsInHandoff: Set<string>
  readonly moveAll: (moving: ReadonlyArray<LocalProcess>, how: MoveOptions) => Effect.Effect<number>
  /** Returns the id of the next node to try for a process that can't stay on this node. */
  readonly nextTarget: (process: LocalProcess) => string | undefined
}

/**
 * Records that a process can't stay on this node. If its `beginHandoff` hook declined a move while `run` was active,
 * the next move calls the hook again.
 */
const markAsForcedToLeave = (process: LocalProcess): void => {
  if (process.type.implementation?.beginHandoff === undefined) return
  forcedToLeave.add(process)
  if (declinedDuringRun.delete(process)) declinedMove.delete(process)
}

export const makeHandOffAll = (
  core: Core,
  { rejectedOffers }: Mover,
  withinBudget: WithinLeaveBudget,
  dependencies: HandoffDependencies
): HandOffAll => {
  const { kinds, swormsInHandoff, moveAll, nextTarget } = dependencies
  /** Whether the state of the process would be lost unless the process moves, because the state has no backup. */
  const wouldLoseState = (process: LocalProcess): boolean =>
    process.options.handoff && kinds.of(process.hosted).exit.backupOf(process) === "none"
  const { memory, nowMs, options, processes } = core.parts
  return Effect.fnUntraced(function* (sworm?: string) {
    const beganMs = nowMs()
    const unmovable = new Map<LocalProcess, string>()
    /**
     * The paused processes for which a move has been tried. Each gets only one attempt: if no node can start the
     * process, it fails over from its snapshot.
     */
    const triedPausedProcesses = new Set<LocalProcess>()
    const remainingProcesses = (): Array<
      LocalProcess
    > => [...(sworm === undefined ? processes.all() : processes.of(sworm))]
    const mayMove = (process: LocalProcess): boolean => !declinedMove.has(process) && !unmovable.has(process)
    const movableProcesses = (): Array<LocalProcess> =>
      remainingProcesses().filter((process) => mayMove(process) && nextTarget(process) !== undefined)
        .filter((process) => !process.isPaused || !triedPausedProcesses.has(process))
        .sort((a, b) => movePriority(b) - movePriority(a))
    /** Returns the sworms with states that this node parked during an outage, if that outage is over. */
    const swormsWithParkedStates = (): Array<Hosted> =>
      [...processes.sworms()].filter((hosted) =>
        (sworm ?? hosted.id) === hosted.id && core.parts.authority?.holds() !== false &&
        core.quorum.doLiveMembersFormQuorum(hosted) && kinds.of(hosted).exit.hasUnclaimedStates(hosted.id)
      )
    /** Whether another host is about to start a process, and to fetch the parked state of that process from this node. */
    const awaitsFetch = (): boolean => swormsWithParkedStates().some(({ id }) => core.hosts.of(id).length > 0)
    /**
     * Whether this node should wait for a joining node, which might take a process whose state would be lost otherwise.
     */
    const awaitsTarget = (): boolean =>
      hasNewMember(core) &&
      (remainingProcesses().some((process) => mayMove(process) && wouldLoseState(process)) ||
        swormsWithParkedStates().length > 0)
    /** Whether a process has no target only because a dead member may still be running, which is known within seconds. */
    const awaitsDeadMembers = (): boolean =>
      remainingProcesses().some((process) =>
        mayMove(process) && core.quorum.awaitsDeadMembers(process.hosted) &&
        core.hosts.of(process.sworm, process.type.name).length > 0
      )
    const moveInRounds = Effect.fnUntraced(function* (limitMs: number) {
      // No move begins once the shutdown's overtime is used up, because a move can't be abandoned while it waits for
      // the `stop` hook.
      if (limitMs === MIN_STEP_MS && limitMs < options.shutdownTimeoutMs) return
      const lateAtMs = nowMs() + LATE_TIME_FRACTION * Math.min(limitMs, options.standstillMs)
      const targetUntilMs = nowMs() + TARGET_WAIT_MS
      let fetchUntilMs = targetUntilMs
      while (true) {
        for (const process of remainingProcesses()) markAsForcedToLeave(process)
        const moving = movableProcesses()
        if (moving.length === 0) {
          // This node waits for instances that are still moving here (status "prepared"). Their source node is about to
          // drop its copy of the state, so they must serve before they can close.
          const awaitsSource = remainingProcesses().some(({ status }) => status === "prepared")
          if (isDelayedByQuorum()) fetchUntilMs = nowMs() + TARGET_WAIT_MS
          const awaitsOtherNodes = awaitsSource || awaitsDeadMembers() || (nowMs() < fetchUntilMs && awaitsFetch())
          if (!awaitsOtherNodes && (nowMs() >= targetUntilMs || !awaitsTarget())) return
          yield* Effect.sleep(RECHECK_INTERVAL_MS)
          continue
        }
        for (const process of moving) {
          if (process.isPaused && !wouldLoseState(process)) triedPausedProcesses.add(process)
        }
        const concurrency = Math.max(CONCURRENT_MOVES, options.concurrentMoves)
        const late = { afterMs: Math.max(0, lateAtMs - nowMs()), concurrency: LATE_CONCURRENT_MOVES }
        const pace = memory.usageRatio() < MAX_MEMORY_FULLNESS ? { concurrency, late } : { concurrency }
        if ((yield* moveAll(moving, { pace, unmovable })) === 0) yield* Effect.sleep(RECHECK_INTERVAL_MS)
      }
    })
    /**
     * Whether an offer to move a process is pending or has got no response, and another node might take the process
     * instead.
     */
    const hasSecondTarget = (): boolean =>
      stayingMembers(core.parts.members).length > 1 &&
      (rejectedOffers.unresponsiveMembers().length > 0 ||
        remainingProcesses().some(({ lifecycle }) => lifecycle.isStopped))
    /**
     * Whether one of the members in `before` has gone, while other members remain. An offer may have been waiting for
     * the lost member, and a remaining member may accept that offer.
     */
    const hasLostTarget = (before: ReadonlyArray<MemberRecord>): boolean =>
      stayingMembers(core.parts.members).length > 0 &&
      before.some((member) => core.parts.members.isGone(sectionOf(member)))
    /** Whether the handoff is delayed by a wait that follows a crash, and that ends by itself within seconds. */
    const isDelayedByQuorum = (): boolean =>
      awaitsDeadMembers() || remainingProcesses().some(({ hosted }) => core.quorum.awaitsAnyHost(hosted)) ||
      swormsWithParkedStates().some((hosted) => core.quorum.isWaiting(hosted))
    /** Completes when no process has moved for `standstillMs`, unless another target node is worth waiting for. */
    const awaitStandstill = Effect.gen(function* () {
      let before = { left: Infinity, members: stayingMembers(core.parts.members), wasWaiting: false }
      while (
        remainingProcesses().length < before.left || hasSecondTarget() || hasLostTarget(before.members) ||
        before.wasWaiting || isDelayedByQuorum()
      ) {
        before = {
          left: remainingProcesses().length,
          members: stayingMembers(core.parts.members),
          wasWaiting: isDelayedByQuorum()
        }
        yield* Effect.sleep(options.standstillMs)
      }
    })
    if (sworm !== undefined) swormsInHandoff.add(sworm)
    const describeMoves = (): string =>
      awaitsDeadMembers()
        ? "the certainty that a dead member has stopped, before any process can move"
        : remainingProcesses().length === 0
        ? "another node to fetch the states that this node has kept"
        : `the handoff of ${describeProcesses(remainingProcesses())}`
    const moves = withinBudget(
      describeMoves,
      (limitMs) => Effect.raceFirst(moveInRounds(limitMs), awaitStandstill),
      MOVES_OVERTIME_MS
    )
    yield* Effect.ensuring(moves, Effect.sync(() => sworm !== undefined && swormsInHandoff.delete(sworm)))
    const unmovedProcesses = remainingProcesses()
    const isLastNode = stayingMembers(core.parts.members).length === 0
    const obstacles = new Map<string, { readonly why: string }>([...unmovable].map(([{ key }, why]) => [key, { why }]))
    for (const process of unmovedProcesses) if (declinedMove.has(process)) obstacles.set(process.key, DECLINED)
    const willingProcesses = unmovedProcesses.filter((process) => !declinedMove.has(process))
    if (isLastNode) yield* warnOfUnencodableState(core, willingProcesses)
    // A process that other nodes have refused may be without an instance for long, so its replicas alone are too few.
    const isRefused = (process: LocalProcess): boolean =>
      rejectedOffers.permanentReason(process) !== undefined ||
      (process.snapshots !== undefined && rejectedOffers.wasRefusedSince(process, beganMs))
    const refusedProcesses = new Set(isLastNode ? [] : willingProcesses.filter(isRefused))
    const entrustIfRefused = (process: LocalProcess) =>
      refusedProcesses.has(process) ? kinds.of(process.hosted).exit.entrust(process) : Exit.void
    // Replicas don't count as a backup, since one may have died unnoticed. An encoded copy of each state could exhaust a
    // full heap.
    const shouldPark = (process: LocalProcess): boolean =>
      !obstacles.has(process.key) && process.options.handoff && !memory.isFull() &&
      core.hosts.of(process.sworm).length > 0 &&
      kinds.of(process.hosted).exit.backupOf(process, undefined, "store") !== "complete"
    // The wait for the processes to close gets a timeout, because a process may have no `shutdownTimeout` of its own.
    const closed = Effect.andThen(
      closeInOrder(core, kinds.exits, unmovedProcesses, shouldPark, entrustIfRefused),
      core.closingProcesses.awaitAllClosed(sworm)
    )
    const describeClosing = (): string =>
      "the last commits, the `stop` hooks and the finalizers" +
      (unmovedProcesses.length === 0 ? "" : ` of ${describeProcesses(unmovedProcesses)}`)
    // The time for entrusting grows with the number of states, so only the budget limits it.
    yield* withinBudget(
      describeClosing,
      () => refusedProcesses.size > 0 ? closed : Effect.timeoutOption(closed, options.standstillMs)
    )
    for (const { exit } of kinds.all) {
      const bequeath = exit.bequeath(sworm)
      if (bequeath === undefined) continue
      yield* withinBudget(() => "another host to take the states that only this node has", () => bequeath)
    }
    const count = unmovedProcesses.filter((process) => isLastNode || !obstacles.has(process.key)).length
    const losses = kinds.all.flatMap(({ exit }) => exit.abandon(sworm))
    yield* reportLosses(core, losses, { count, isLast: isLastNode, obstacles })
    yield* awaitOtherVoters(core, withinBudget, sworm)
  })
}

/**
 * Returns an effect that leaves the cluster, at most once. It hands off the processes, waits until another node has
 * this node's last writes, waits for the queued casts of `publish`, and announces the departure.
 */
export const makeLeave = (
  core: Core,
  handOffAll: HandOffAll,
  withinBudget: WithinLeaveBudget,
  kinds: Kinds,
  isRegistering: () => boolean
): Effect.Effect<void> => {
  const { members, requests, sections } = core.parts
  /** A response shows that the member knows of the leave, and that its earlier requests to this node have arrived. */
  const awaitResponse = ({ id }: MemberRecord) =>
    Effect.ignore(requests.ask(id, Method.contact, undefined, LAST_REQUESTS_WAIT_MS))
  /** A caller that gets no response from its registrar may never learn whether the process is its own. */
  const awaitRegistrations = Effect.suspend(() =>
    isRegistering()
      ? Effect.timeoutOption(Effect.repeat(Effect.sleep(POLL_MS), { while: isRegistering }), LAST_REQUESTS_WAIT_MS)
      : Effect.void
  )
  const awaitLastWrites = () => Effect.ignore(sections.stored(sections.replica.version(sections.replica.own), "leave"))
  let isLeaving = false
  return Effect.gen(function* () {
    if (isLeaving) return
    isLeaving = true
    members.announce({ status: "leaving" })
    // The handoff limits its own steps. A limit around it would end with the moves, and leave no time for the last
    // commits.
    yield* Effect.all([handOffAll(), ...stayingMembers(members).map(awaitResponse)], { concurrency: "unbounded" })
    yield* awaitRegistrations
    yield* withinBudget(
      () => "other nodes to take the snapshots and the last writes of this node",
      () => Effect.andThen(Effect.forEach(kinds.all, ({ exit }) => exit.passOn), awaitLastWrites)
    )
    yield* awaitCastsToOtherHosts(core, withinBudget)
    members.announce({ status: "left" })
  })
}
