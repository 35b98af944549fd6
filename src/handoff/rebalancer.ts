/**
 * Rebalancing: moves this node's processes to the nodes that placement prefers now. A round begins after each change of
 * the cluster, and is repeated until everything has moved. Processes of sworms that have lost their quorum are stopped
 * in place (`stopProcesses.ts`).
 */
import { Effect, Latch, type Scope } from "effect"
import type { Kinds } from "../kinds/kind.ts"
import type { Hosted } from "../model/hosted/hostedSworm.ts"
import type { Core } from "../node/core.ts"
import type { LocalProcess } from "../process/localProcess.ts"
import { remainingStayMs } from "../protocol/rules/quarantine.ts"
import type { HandoffFailure } from "../SwormError.ts"
import { debug, warn, withLogSubject } from "../util/log.ts"
import { inGroups, inSlices } from "../util/pacing/timeSlicing.ts"
import { BalancedSworms } from "./balancedSworms.ts"
import { type HandOffAll, makeHandOffAll } from "./gracefulLeave.ts"
import type { WithinLeaveBudget } from "./leaveBudget.ts"
import type { ManualMoves } from "./manualMoves.ts"
import { forEachBatch, MOVE_BATCH_SIZE, moveInBatches } from "./moveBatches.ts"
import type { MoveOptions } from "./moveConcurrency.ts"
import type { RebalancingBudget } from "./rebalancingBudget.ts"
import { inWaves, RebalancingRound } from "./rebalancingRound.ts"
import { declinedMove } from "./rejectedOffers.ts"
import type { Mover } from "./source.ts"
import { minorityOf, RECHECK_INTERVAL_MS } from "./stopProcesses.ts"

/** The delay before rebalancing checks a process again that has a second live instance on another node. */
const CONFLICT_RECHECK_MS = 100
/** The initial pause after a round that could not move all processes. A change of the cluster resets the pause. */
const RETRY_MIN_MS = 1000
/** The longest pause after a round that could not move all processes. */
const RETRY_MAX_MS = 30_000
/** The number of processes whose targets are chosen without yielding, which takes a few milliseconds. */
const CHUNK_SIZE = 4000
/** Failures for which a retry is useless: a leaving node does not wait for these processes. */
const PERMANENT_FAILURES: ReadonlyArray<HandoffFailure> = ["Encoding", "StateTooLarge"]

export interface Rebalancer {
  /** Runs the rounds of rebalancing until the scope closes. */
  readonly runRounds: Effect.Effect<void, never, Scope.Scope>
  /** Schedules a round of rebalancing after a change of members, hosts or quorum. */
  readonly clusterChanged: () => void
  /** Schedules a round of rebalancing that checks all processes, even in sworms that count as balanced. */
  readonly recheckAll: () => void
  /**
   * Checks the placement of a process that has started on this node or moved here, because its home may have changed
   * while the process could not be moved.
   */
  readonly onArrived: (process: LocalProcess, how: "started" | "moved") => void
  /**
   * Called whenever a process begins to serve. Schedules a round of rebalancing if an earlier round had to skip the
   * process.
   */
  readonly onServing: (process: LocalProcess) => void
  readonly handOffAll: HandOffAll
  /** The node to which a process is about to move, if any. */
  readonly target: (process: LocalProcess) => string | undefined
}

export const makeRebalancer = (
  core: Core,
  mover: Mover,
  manualMoves: ManualMoves,
  budget: RebalancingBudget,
  withinBudget: WithinLeaveBudget,
  kinds: Kinds
): Rebalancer => {
  const { members, node, options, processes } = core.parts
  const roundRequestLatch = Latch.makeUnsafe(false)
  const clusterChangeLatch = Latch.makeUnsafe(false)

  /** Returns the node to which placement would move a process, or `undefined` if the process should stay. */
  const target = (
    process: LocalProcess,
    isExcess = false,
    excludedNodes?: ReadonlyArray<string>
  ): string | undefined => {
    const { hosted, name, type } = process
    const ownHost = core.hosts.own(process.sworm, type.name)
    // Rebalancing moves no process away from a cordoned node. `ownHost` is undefined if this node is leaving or has
    // stopped hosting the sworm.
    if (ownHost?.isCordoned === true) return undefined
    if (ownHost !== undefined && manualMoves.has(process)) return undefined
    const mayStay = ownHost !== undefined && core.nodeSelector.mayHave(hosted, name, ownHost)
    // A process that may stay moves only to its home, and waits while the home is full. Any other process moves to the
    // next node that has room.
    if (hosted.placement.isSticky !== true && mayStay) {
      const home = core.nodeSelector.home(hosted, name, type.name, excludedNodes)?.id
      return home === undefined || home === node.id || mover.rejectedOffers.hasFailedToAcquire(process, home)
        ? undefined
        : home
    }
    if (mayStay && !isExcess) return undefined
    const to = core.nodeSelector.target(hosted, name, type.name, "", excludedNodes)?.id
    return to === node.id ? undefined : to
  }

  /**
   * Returns the next node to try. A process that can't stay tries other nodes after the preferred node has rejected it.
   */
  const nextTarget = (process: LocalProcess, isExcess = false): string | undefined =>
    core.hosts.own(process.sworm, process.type.name) === undefined
      ? mover.rejectedOffers.pickTarget(process, (excludedNodes) => target(process, isExcess, excludedNodes))
      : target(process, isExcess)

  /**
   * Whether the node `to` has no room for another process of this sworm. This is checked before the process is frozen.
   */
  const isFull = ({ sworm }: LocalProcess, to: string): boolean => core.hosts.at(sworm, to)?.hasRoom === false

  /**
   * Waits until the rate limit allows a move, and returns whether the move may proceed. The result is `false` if
   * rebalancing is paused, or if the cluster has changed meanwhile, which starts a new round.
   */
  const awaitMovePermission: Effect.Effect<boolean> = Effect.suspend(() =>
    !budget.isRateLimited ? Effect.succeed(!budget.isPaused) : Effect.map(
      Effect.raceFirst(budget.awaitNextMove, roundRequestLatch.await),
      () => !budget.isPaused && !roundRequestLatch.isOpen()
    )
  )

  const moveAll = (moving: ReadonlyArray<LocalProcess>, how: MoveOptions): Effect.Effect<number> => {
    const {
      unmovable,
      isExcess = false,
      round,
      pace = { concurrency: options.concurrentMoves }
    } = how
    let moved = 0
    const targetOf = (process: LocalProcess): string | undefined => {
      const to = nextTarget(process, isExcess)
      return to === undefined || isFull(process, to) || round?.isPostponed(process, to) ? undefined : to
    }
    const moveBatch = (batch: ReadonlyArray<LocalProcess>): Effect.Effect<void> =>
      moveInBatches(core, mover, batch, targetOf, {
        moved: () => void moved++,
        failed: (process, to, { detail, message, reason }) => {
          const isCausedByProcess = PERMANENT_FAILURES.includes(reason) &&
            !mover.rejectedOffers.rejectingMembers(process).includes(to)
          if (isCausedByProcess) unmovable?.set(process, detail)
          return withLogSubject(process, debug(message))
        }
      }, round)
    const move = (batch: ReadonlyArray<LocalProcess>): Effect.Effect<void> => {
      if (round === undefined) return moveBatch(batch)
      // Postponed moves must not use up the rate limit.
      if (round.hasPostponedMoves && batch.every((process) => targetOf(process) === undefined)) return Effect.void
      return Effect.flatMap(awaitMovePermission, (isAllowed) => isAllowed ? moveBatch(batch) : Effect.void)
    }
    // Processes move singly under a rate limit, and also when each move changes the load that decides the next move.
    const size = isExcess || (round !== undefined && budget.isRateLimited) ? 1 : MOVE_BATCH_SIZE
    return Effect.map(forEachBatch(size, core, moving, pace, targetOf, move), () => moved)
  }

  /**
   * The sworms whose processes are all being handed off. Rebalancing skips these sworms, so that two moves of one
   * process don't compete.
   */
  const swormsInHandoff = new Set<string>()

  const mayMove = (process: LocalProcess): boolean =>
    // A paused process doesn't count as movable, because each attempt would end its pause.
    process.isMovable && !swormsInHandoff.has(process.sworm) &&
    process.hosted.redistribution === "active" && !declinedMove.has(process) && !manualMoves.has(process)

  /**
   * The misplaced processes that the last round of rebalancing skipped, because they were starting, restarting or
   * frozen.
   */
  const skippedProcesses = new WeakSet<LocalProcess>()

  const balancedSwormCache = new BalancedSworms(core)

  const checkMisplaced = (process: LocalProcess): boolean => {
    if (process.hosted.redistribution !== "active" || target(process) === undefined) return false
    // The sworm counts as unbalanced even if the process can't move now, because a later round has to find the process.
    balancedSwormCache.delete(process.sworm)
    if (!process.isMovable) skippedProcesses.add(process)
    return mayMove(process)
  }

  /** Whether this node is the only one that hosts a sworm, and has nowhere to move its processes. */
  const isOnlyHost = (sworm: string): boolean =>
    core.hosts.of(sworm).length === 1 && core.hosts.own(sworm) !== undefined

  /**
   * Checks the placement of a new process, because its registrar may have used an old list of hosts. A moved process
   * stays until a later round, because its source may have had a newer view of the cluster than this node.
   */
  const onArrived: Rebalancer["onArrived"] = (process, how) => {
    // If the quorum was lost while the instance waited for its move or its registration to finish, the latch wakes the
    // loop that stops such instances.
    if (!core.quorum.holds(process.hosted)) return void clusterChangeLatch.openUnsafe()
    if (isOnlyHost(process.sworm) || process.hosted.redistribution !== "active") return
    const to = target(process)
    if (to !== undefined || how === "moved") balancedSwormCache.delete(process.sworm)
    if (to !== undefined && how === "moved") return scheduleLateRound()
    if (to === undefined || !mayMove(process)) return
    if (isFull(process, to)) scheduleLateRound()
    else roundRequestLatch.openUnsafe()
  }

  const onServing = (process: LocalProcess): void =>
    void (skippedProcesses.delete(process) && roundRequestLatch.openUnsafe())

  let isLateRoundScheduled = false
  /**
   * Schedules a delayed round of rebalancing, for processes whose home is full, or that have just moved to a node other
   * than their home.
   */
  const scheduleLateRound = (): void => {
    if (isLateRoundScheduled) return
    isLateRoundScheduled = true
    const wake = Effect.sync(() => {
      isLateRoundScheduled = false
      roundRequestLatch.openUnsafe()
    })
    core.parts.fork(Effect.delay(wake, RETRY_MAX_MS))
  }

  /** Returns how many processes of a sworm this node runs above its share. Only placements by load define a share. */
  const excessCountOf = (hosted: Hosted): number => {
    const candidates = core.hosts.candidates(hosted.id)
    const ownHost = candidates.find(({ id }) => id === node.id)
    const limit = ownHost === undefined ? Infinity : hosted.placement.limit?.(ownHost, candidates) ?? Infinity
    return candidates.length > 1 ? processes.count(hosted.id) - limit : 0
  }

  /**
   * Selects the newest processes of each sworm, as many as this node runs above its share under a placement by load.
   */
  const selectExcessProcesses = Effect.gen(function* () {
    let all: ReadonlyArray<LocalProcess> = []
    for (const hosted of [...processes.sworms()]) {
      const count = excessCountOf(hosted)
      if (count <= 0) continue
      const movable: Array<LocalProcess> = []
      yield* inSlices(processes.of(hosted.id), (process) => {
        if (mayMove(process)) movable.push(process)
        else if (!process.isMovable) skippedProcesses.add(process)
      })
      all = all.concat(movable.slice(-count))
    }
    return all
  })

  /**
   * Whether a network partition has left another live instance of the process. The two states are about to be merged,
   * so this node's instance must not move.
   */
  const isContested = ({ name, sworm }: LocalProcess): boolean => {
    const claims = core.parts.directory.view(sworm, name).claims
    return claims.length > 1 &&
      claims.some(({ claim, section }) => section !== node.section && claim.mode === "live" && !members.isGone(section))
  }

  /** A suspected process stays where its evidence is, and a resumed `temporary` process where its crash deletes nothing. */
  const stayMsOf = ({ name, remainingUnaskedMs, sworm }: LocalProcess): number => {
    const suspicion = core.names.extras(sworm, name)?.suspicion
    return Math.max(remainingUnaskedMs, remainingStayMs(suspicion, members.view().present, core.parts.wallMs()))
  }

  /**
   * Returns the processes that may move now, and the milliseconds until the next process may move, or `Infinity` if no
   * process waits.
   */
  const selectReadyToMove = (
    moving: ReadonlyArray<LocalProcess>
  ): Effect.Effect<readonly [Array<LocalProcess>, waitMs: number]> => {
    const now: Array<LocalProcess> = []
    let waitMs = Infinity
    const checkEach = inSlices(moving, (process) => {
      const remainingMs = Math.max(
        budget.remainingResidenceMs(process),
        stayMsOf(process),
        isContested(process) ? CONFLICT_RECHECK_MS : 0
      )
      if (remainingMs === 0) now.push(process)
      else waitMs = Math.min(waitMs, remainingMs)
    })
    return Effect.map(checkEach, () => [now, waitMs])
  }

  /** Moves the processes in chunks, because choosing their targets blocks the event loop. */
  const moveInChunks = Effect.fnUntraced(function* (moving: ReadonlyArray<LocalProcess>, how: MoveOptions) {
    let moved = 0
    for (const [chunkIndex, chunk] of inGroups(moving, CHUNK_SIZE).entries()) {
      for (const [waveIndex, wave] of inWaves(chunk, (process) => target(process, how.isExcess)).entries()) {
        // The earlier moves may have taken a long time, so the later processes are checked again.
        moved += yield* moveAll(chunkIndex + waveIndex === 0 ? wave : wave.filter(mayMove), how)
      }
    }
    return moved
  })

  const { closeReassigned, abandonLastCommits, stopMinority } = minorityOf(core, kinds.exits)

  let failures = 0
  const clusterChanged = (): void => {
    failures = 0
    manualMoves.dropChanged()
    balancedSwormCache.dropChanged()
    // If this node has lost its lease, its processes close immediately. The strict backend has given their names to
    // other nodes, even if this node gets a new lease a moment later.
    if (core.parts.authority?.holds() === false) closeReassigned()
    abandonLastCommits()
    clusterChangeLatch.openUnsafe()
    roundRequestLatch.openUnsafe()
  }

  const recheckAll = (): void => {
    balancedSwormCache.clear()
    clusterChanged()
  }

  /** Finds the processes that have to move. Sworms that are known to be balanced are skipped. */
  const findMisplacedProcesses: Effect.Effect<ReadonlyArray<LocalProcess>> = Effect.suspend(() => {
    const skipped = balancedSwormCache.beginRound()
    const all: Array<LocalProcess> = []
    const search = inSlices(processes.all((sworm) => skipped.has(sworm) || isOnlyHost(sworm)), (process) => {
      if (checkMisplaced(process)) all.push(process)
    })
    return Effect.as(search, all)
  }).pipe(Effect.onError(() => Effect.sync(() => balancedSwormCache.clear())))

  /** Runs one round of rebalancing, and the pause after it. Returns whether postponed moves are to be retried now. */
  const runRound: Effect.Effect<boolean> = Effect.gen(function* () {
    yield* stopMinority
    if (members.self().status !== "alive" || budget.isPaused) return false
    const all = yield* findMisplacedProcesses
    const [moving, residenceWaitMs] = yield* selectReadyToMove(all)
    // A suspected process can stay for minutes, so it must not hold up the balancing of the others.
    const hasMisplaced = all.some((process) => stayMsOf(process) === 0)
    const [excess, excessWaitMs] = yield* selectReadyToMove(hasMisplaced ? [] : yield* selectExcessProcesses)
    const round = new RebalancingRound()
    const moved = (yield* moveInChunks(moving, { round })) +
      (yield* moveInChunks(excess, { round, isExcess: true }))
    // The process that has moved may be a trial, whose result is about to be known.
    if (round.hasPostponedMoves && moved > 0) failures = 0
    const retryMs = moved >= moving.length + excess.length
      ? Infinity
      : Math.min(RETRY_MAX_MS, RETRY_MIN_MS * 2 ** Math.min(failures++, 8))
    const waitMs = Math.min(retryMs, residenceWaitMs, excessWaitMs)
    // Another round follows if this node runs more than its share, because a round with misplaced processes moves no
    // excess processes.
    const hasExcessToMove = hasMisplaced && [...processes.sworms()].some((hosted) => excessCountOf(hosted) > 0)
    if (waitMs === Infinity) {
      if (hasExcessToMove) roundRequestLatch.openUnsafe()
      return false
    }
    yield* Effect.raceFirst(Effect.sleep(waitMs), roundRequestLatch.await)
    if (round.hasPostponedMoves && !roundRequestLatch.isOpen()) return true
    yield* roundRequestLatch.open
    return false
  })
  const rebalanceOnRequest = Effect.gen(function* () {
    yield* roundRequestLatch.await
    // The delay lets one round of rebalancing handle several consecutive changes of the cluster. Postponed moves aren't
    // delayed again, because the result of their trial would expire meanwhile.
    yield* Effect.sleep(options.redistributeAfterMs)
    yield* roundRequestLatch.close
    while (yield* runRound) continue
  })
  // This loop stops the processes of sworms without a quorum immediately, however long a round of rebalancing takes.
  // The second `stopMinority` stops the processes that have started meanwhile.
  const stopWithoutQuorum = Effect.gen(function* () {
    yield* clusterChangeLatch.await
    yield* clusterChangeLatch.close
    yield* stopMinority
    yield* Effect.sleep(RECHECK_INTERVAL_MS)
    yield* stopMinority
  })
  const forkLoop = (loop: Effect.Effect<void>): Effect.Effect<unknown, never, Scope.Scope> =>
    Effect.forkScoped(Effect.forever(
      Effect.catchCause(
        loop,
        (cause) => Effect.andThen(warn("Moving processes failed; trying again", cause), Effect.sleep(RETRY_MIN_MS))
      )
    ))

  const runRounds = Effect.forEach([rebalanceOnRequest, stopWithoutQuorum], forkLoop, { discard: true })
  const handOffAll = makeHandOffAll(core, mover, withinBudget, {
    kinds,
    swormsInHandoff,
    moveAll,
    nextTarget
  })
  return {
    runRounds,
    clusterChanged,
    recheckAll,
    onArrived,
    onServing,
    handOffAll,
    target
  }
}
