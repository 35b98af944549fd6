/**
 * Rebalancing (redistribution): moves this node's processes to the nodes that placement prefers now. A round begins
 * after each change of the cluster, and is repeated until everything has moved. Processes of sworms that have lost
 * their quorum are stopped in place (`stopping.ts`).
 */
import { Effect, Latch, type Scope } from "effect"
import type { Hosted } from "../model/hosted/hosted.ts"
import type { Core } from "../node/core.ts"
import type { LocalProcess } from "../process/localProcess.ts"
import type { HandoffFailure } from "../SwormError.ts"
import type { FinalStates } from "../storage/snapshots/finalStates.ts"
import { about, debug, warn } from "../util/log.ts"
import { inGroups, inSlices } from "../util/slices.ts"
import { BalancedSworms } from "./balancedSworms.ts"
import type { Budget } from "./budget.ts"
import { forEachBatch, MOVE_BATCH_SIZE, moveGrouped } from "./grouping.ts"
import type { WithinLeaveBudget } from "./leaveBudget.ts"
import { type HandOffAll, makeHandOffAll } from "./leaving.ts"
import type { MoveOptions } from "./pacing.ts"
import type { Mover } from "./source.ts"
import { minorityOf, SETTLE_MS } from "./stopping.ts"
import { declinedMove } from "./refusals.ts"

/** The delay before a process that has a second live instance is checked again. */
const CONFLICT_RECHECK_MS = 100
/** Backoff between rounds that could not move everything. A change of the cluster resets it. */
const RETRY_MIN_MS = 1000
const RETRY_MAX_MS = 30_000
/** The number of processes whose targets are chosen without yielding, which takes a few milliseconds. */
const CHUNK_SIZE = 4000
/** Failures for which a retry is useless: a leaving node does not wait for these processes. */
const PERMANENT_FAILURES: ReadonlyArray<HandoffFailure> = ["Encoding", "StateTooLarge"]

export interface Redistribution {
  /** Runs the rounds until the scope closes. */
  readonly runRounds: Effect.Effect<void, never, Scope.Scope>
  /** Schedules a round after a change of members, hosts or quorum. */
  readonly clusterChanged: () => void
  /** Schedules a round that checks all processes, even in sworms that count as balanced. */
  readonly recheckAll: () => void
  /** Called when a process begins to serve here: its placement may have changed while it could not be moved. */
  readonly onArrived: (process: LocalProcess, how: "started" | "moved") => void
  /** Called whenever a process begins to serve. A move that had to be postponed is due now. */
  readonly onServing: (process: LocalProcess) => void
  readonly handOffAll: HandOffAll
  /** The node to which a process is about to move, if any. */
  readonly target: (process: LocalProcess) => string | undefined
}

export const makeRedistribution = (
  core: Core,
  mover: Mover,
  budget: Budget,
  withinBudget: WithinLeaveBudget,
  finalStates: FinalStates
): Redistribution => {
  const { members, node, options, processes } = core.parts
  const roundRequested = Latch.makeUnsafe(false)
  const clusterChange = Latch.makeUnsafe(false)

  /** Returns the node to which placement would move a process, or `undefined` if the process should stay. */
  const target = (
    process: LocalProcess,
    isExcess = false,
    excludedNodes?: ReadonlyArray<string>
  ): string | undefined => {
    const { hosted, name, type } = process
    const ownHost = core.hosts.own(process.sworm, type.name)
    // A cordoned node retains its processes. `ownHost` is undefined if the node is leaving or has stopped hosting the
    // sworm.
    if (ownHost?.isCordoned === true) return undefined
    const mayStay = ownHost !== undefined && core.placing.mayHave(hosted, name, ownHost)
    // A process that may stay moves only to its home, and waits while the home is full. Any other process moves to the
    // next node that has room.
    if (hosted.placement.isSticky !== true && mayStay) {
      const home = core.placing.home(hosted, name, type.name, excludedNodes)?.id
      return home === undefined || home === node.id || mover.refusals.hasFailedToAcquire(process, home)
        ? undefined
        : home
    }
    if (mayStay && !isExcess) return undefined
    const to = core.placing.target(hosted, name, type.name, "", excludedNodes)?.id
    return to === node.id ? undefined : to
  }

  /**
   * Returns the next node to try. A process that can't stay tries other nodes after the preferred node has rejected it.
   */
  const nextTarget = (process: LocalProcess, isExcess = false): string | undefined =>
    core.hosts.own(process.sworm, process.type.name) === undefined
      ? mover.refusals.pickTarget(process, (excludedNodes) => target(process, isExcess, excludedNodes))
      : target(process, isExcess)

  /** Whether the target has no room; checked before the process is frozen. */
  const isFull = ({ sworm }: LocalProcess, to: string): boolean => core.hosts.at(sworm, to)?.hasRoom === false

  /**
   * Waits for the rate limit. Returns `false` if rebalancing is paused, or if the cluster has changed meanwhile, which
   * restarts the round.
   */
  const turn: Effect.Effect<boolean> = Effect.suspend(() =>
    !budget.isRateLimited ? Effect.succeed(!budget.isPaused) : Effect.map(
      Effect.raceFirst(budget.awaitNextMove, roundRequested.await),
      () => !budget.isPaused && !roundRequested.isOpen()
    )
  )

  const moveAll = (moving: ReadonlyArray<LocalProcess>, how: MoveOptions): Effect.Effect<number> => {
    const {
      unmovable,
      isExcess = false,
      mayProceed,
      pace = { concurrency: options.concurrentMoves }
    } = how
    let moved = 0
    const targetOf = (process: LocalProcess): string | undefined => {
      const to = nextTarget(process, isExcess)
      return to === undefined || isFull(process, to) ? undefined : to
    }
    const moveBatch = (batch: ReadonlyArray<LocalProcess>): Effect.Effect<void> =>
      moveGrouped(core, mover, batch, targetOf, {
        moved: () => void moved++,
        failed: (process, to, { detail, message, reason }) => {
          const isCausedByProcess = PERMANENT_FAILURES.includes(reason) &&
            !mover.refusals.rejectingMembers(process).includes(to)
          if (isCausedByProcess) unmovable?.set(process, detail)
          return about(process, debug(message))
        }
      })
    const move = (batch: ReadonlyArray<LocalProcess>): Effect.Effect<void> =>
      mayProceed === undefined
        ? moveBatch(batch)
        : Effect.flatMap(mayProceed, (isAllowed) => isAllowed ? moveBatch(batch) : Effect.void)
    // Processes move singly under a rate limit, and also when each move changes the load that decides the next move.
    const size = isExcess || (mayProceed !== undefined && budget.isRateLimited) ? 1 : MOVE_BATCH_SIZE
    return Effect.map(forEachBatch(size, core, moving, pace, targetOf, move), () => moved)
  }

  /** Sworms that are being handed off. Rounds skip them, or two moves of one process would compete. */
  const swormsInHandoff = new Set<string>()

  const mayMove = (process: LocalProcess): boolean =>
    // A paused process doesn't count as movable, because each attempt would end its pause.
    process.isMovable && !swormsInHandoff.has(process.sworm) &&
    process.hosted.redistribution === "active" && !declinedMove.has(process)

  /** Misplaced processes that the last round has skipped, since they were starting, restarting or frozen. */
  const skippedProcesses = new WeakSet<LocalProcess>()

  const balanced = new BalancedSworms(core)

  const checkMisplaced = (process: LocalProcess): boolean => {
    if (process.hosted.redistribution !== "active" || target(process) === undefined) return false
    // The sworm counts as unbalanced even if the process can't move now, because a later round has to find the process.
    balanced.delete(process.sworm)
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
  const onArrived: Redistribution["onArrived"] = (process, how) => {
    // An instance that has waited for its source or its claim may have outlasted the quorum, and has to stop now.
    if (!core.quorum.holds(process.hosted)) return void clusterChange.openUnsafe()
    if (isOnlyHost(process.sworm) || process.hosted.redistribution !== "active") return
    const to = target(process)
    if (to !== undefined || how === "moved") balanced.delete(process.sworm)
    if (to !== undefined && how === "moved") return scheduleLateRound()
    if (to === undefined || !mayMove(process)) return
    if (isFull(process, to)) scheduleLateRound()
    else roundRequested.openUnsafe()
  }

  const onServing = (process: LocalProcess): void =>
    void (skippedProcesses.delete(process) && roundRequested.openUnsafe())

  let isLateRoundScheduled = false
  /** Schedules a round for processes whose home is full, or that have just arrived away from it. */
  const scheduleLateRound = (): void => {
    if (isLateRoundScheduled) return
    isLateRoundScheduled = true
    const wake = Effect.sync(() => {
      isLateRoundScheduled = false
      roundRequested.openUnsafe()
    })
    core.parts.fork(Effect.delay(wake, RETRY_MAX_MS))
  }

  /** For placements by load: the number of a sworm's processes above this node's share. */
  const excessOf = (hosted: Hosted): number => {
    const candidates = core.hosts.candidates(hosted.id)
    const ownHost = candidates.find(({ id }) => id === node.id)
    const limit = ownHost === undefined ? Infinity : hosted.placement.limit?.(ownHost, candidates) ?? Infinity
    return candidates.length > 1 ? processes.count(hosted.id) - limit : 0
  }

  /** For placements by load: the processes above this node's share, taken from the newest processes of each sworm. */
  const surplus = Effect.gen(function* () {
    let all: ReadonlyArray<LocalProcess> = []
    for (const hosted of [...processes.sworms()]) {
      const count = excessOf(hosted)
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
   * Whether a partition has left another live instance. The two states are about to be merged, so this instance must
   * not move.
   */
  const isContested = ({ name, sworm }: LocalProcess): boolean => {
    const claims = core.parts.directory.view(sworm, name).claims
    return claims.length > 1 &&
      claims.some(({ claim, section }) => section !== node.section && claim.mode === "live" && !members.isGone(section))
  }

  /**
   * Returns the processes that may move now, and the milliseconds until the next process may move, or `Infinity` if no
   * process waits.
   */
  const readyToMove = (
    moving: ReadonlyArray<LocalProcess>
  ): Effect.Effect<readonly [Array<LocalProcess>, waitMs: number]> => {
    const now: Array<LocalProcess> = []
    let waitMs = Infinity
    const recheckAll = inSlices(moving, (process) => {
      const rest = Math.max(budget.remainingResidenceMs(process), isContested(process) ? CONFLICT_RECHECK_MS : 0)
      if (rest === 0) now.push(process)
      else waitMs = Math.min(waitMs, rest)
    })
    return Effect.map(recheckAll, () => [now, waitMs])
  }

  /** Moves the processes in chunks, because choosing their targets blocks the event loop. */
  const moveInChunks = Effect.fnUntraced(function* (moving: ReadonlyArray<LocalProcess>, how: MoveOptions) {
    let moved = 0
    for (const [turn, batch] of inGroups(moving, CHUNK_SIZE).entries()) {
      // The earlier chunks may have taken a long time, so the processes of later chunks are checked again.
      moved += yield* moveAll(turn === 0 ? batch : batch.filter(mayMove), how)
    }
    return moved
  })

  const { closeReassigned, abandonLastCommits, stopMinority } = minorityOf(core, finalStates)

  let failures = 0
  const clusterChanged = (): void => {
    failures = 0
    balanced.dropChanged()
    // The processes stop immediately, because the store has given their names away, even if it accepts this node again
    // a moment later.
    if (core.parts.authority?.holds() === false) closeReassigned()
    abandonLastCommits()
    clusterChange.openUnsafe()
    roundRequested.openUnsafe()
  }

  const recheckAll = (): void => {
    balanced.clear()
    clusterChanged()
  }

  /** The processes that have to move, of the sworms that are not known to be balanced. */
  const allMisplaced: Effect.Effect<ReadonlyArray<LocalProcess>> = Effect.suspend(() => {
    const skipped = balanced.beginRound()
    const all: Array<LocalProcess> = []
    const search = inSlices(processes.all((sworm) => skipped.has(sworm) || isOnlyHost(sworm)), (process) => {
      if (checkMisplaced(process)) all.push(process)
    })
    return Effect.as(search, all)
  }).pipe(Effect.onError(() => Effect.sync(() => balanced.clear())))

  const round = Effect.gen(function* () {
    yield* roundRequested.await
    // The delay lets one round handle several changes in a row.
    yield* Effect.sleep(options.redistributeAfterMs)
    yield* roundRequested.close
    yield* stopMinority
    if (members.self().status !== "alive" || budget.isPaused) return
    const all = yield* allMisplaced
    const [moving, restMs] = yield* readyToMove(all)
    const [excess, excessRestMs] = yield* readyToMove(all.length > 0 ? [] : yield* surplus)
    const moved = (yield* moveInChunks(moving, { mayProceed: turn })) +
      (yield* moveInChunks(excess, { mayProceed: turn, isExcess: true }))
    const retryMs = moved >= moving.length + excess.length
      ? Infinity
      : Math.min(RETRY_MAX_MS, RETRY_MIN_MS * 2 ** Math.min(failures++, 8))
    const waitMs = Math.min(retryMs, restMs, excessRestMs)
    // The surplus has had to wait for the misplaced processes.
    const isSurplusDue = all.length > 0 && [...processes.sworms()].some((hosted) => excessOf(hosted) > 0)
    if (waitMs === Infinity) return void (isSurplusDue && roundRequested.openUnsafe())
    yield* Effect.raceFirst(Effect.sleep(waitMs), roundRequested.await)
    yield* roundRequested.open
  })
  // This loop stops processes without a quorum immediately, however long a round takes. Its second pass stops the
  // processes that have started meanwhile.
  const stopWithoutQuorum = Effect.gen(function* () {
    yield* clusterChange.await
    yield* clusterChange.close
    yield* stopMinority
    yield* Effect.sleep(SETTLE_MS)
    yield* stopMinority
  })
  const forkLoop = (loop: Effect.Effect<void>): Effect.Effect<unknown, never, Scope.Scope> =>
    Effect.forkScoped(Effect.forever(
      Effect.catchCause(
        loop,
        (cause) => Effect.andThen(warn("Moving processes failed; trying again", cause), Effect.sleep(RETRY_MIN_MS))
      )
    ))

  const runRounds = Effect.forEach([round, stopWithoutQuorum], forkLoop, { discard: true })
  const handOffAll = makeHandOffAll(core, mover, withinBudget, {
    finalStates,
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
