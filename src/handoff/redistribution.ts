/**
 * Redistribution: moves this node's processes to the nodes that placement prefers now. A round begins after each change of
 * the cluster, and is repeated until everything has moved. Processes of sworms that have lost their quorum are stopped in
 * place (`stopping.ts`).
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
import { GROUP, inGroupsOf, moveGrouped } from "./grouping.ts"
import type { InTime } from "./leaveBudget.ts"
import { type GiveAway, givingAway } from "./leaving.ts"
import type { Moving } from "./pacing.ts"
import type { Mover } from "./source.ts"
import { minorityOf, SETTLE_MS } from "./stopping.ts"
import { staying } from "./refusals.ts"

/** Delay before a process with a second copy is looked at again. */
const CONTESTED_MS = 100
/** Backoff between rounds that could not move everything. A change of the cluster resets it. */
const RETRY_MIN_MS = 1000
const RETRY_MAX_MS = 30_000
/** Number of processes whose targets are chosen in one go, which takes a few ms. */
const MAX_CHOSEN = 4000
/** Failures for which a retry is useless: a leaving node does not wait for these processes. */
const neverMoves: ReadonlyArray<HandoffFailure> = ["Encoding", "StateTooLarge"]

export interface Redistribution {
  /** Runs the rounds until the scope closes. */
  readonly drive: Effect.Effect<void, never, Scope.Scope>
  /** Schedules a round after a change of members, hosts or quorum. */
  readonly clusterChanged: () => void
  /** Schedules a round that looks at all processes. */
  readonly look: () => void
  /** Called when a process begins to serve here: its placement may have changed while it could not be moved. */
  readonly arrived: (process: LocalProcess, how: "started" | "moved") => void
  /** Called whenever a process begins to serve. A move that had to be postponed is due now. */
  readonly serves: (process: LocalProcess) => void
  readonly giveAway: GiveAway
  /** The node to which a process is about to move, if any. */
  readonly target: (process: LocalProcess) => string | undefined
}

export const makeRedistribution = (
  core: Core,
  mover: Mover,
  budget: Budget,
  inTime: InTime,
  finalStates: FinalStates
): Redistribution => {
  const { members, node, options, processes } = core.parts
  const wanted = Latch.makeUnsafe(false)
  const changed = Latch.makeUnsafe(false)

  /** The preferred other node of a process, or `undefined` to stay. */
  const target = (
    process: LocalProcess,
    isExcess = false,
    without?: ReadonlyArray<string>
  ): string | undefined => {
    const { hosted, name, type } = process
    const here = core.hosts.own(process.sworm, type.name)
    // a cordoned node keeps its processes; a node that leaves or stops hosting the sworm is no host, so `here` is undefined
    if (here?.isCordoned === true) return undefined
    const mayStay = here !== undefined && core.placing.mayHave(hosted, name, here)
    // while the home is full the process stays; if it can't, it moves to the next node that has room
    if (hosted.placement.isSticky !== true && mayStay) {
      const home = core.placing.home(hosted, name, type.name, without)?.id
      return home === undefined || home === node.id || mover.refusals.isUnopened(process, home) ? undefined : home
    }
    if (mayStay && !isExcess) return undefined
    const to = core.placing.target(hosted, name, type.name, "", without)?.id
    return to === node.id ? undefined : to
  }

  /** The next target. A process that can't stay tries other nodes after the preferred one has rejected it. */
  const next = (process: LocalProcess, isExcess = false): string | undefined =>
    core.hosts.own(process.sworm, process.type.name) === undefined
      ? mover.refusals.next(process, (without) => target(process, isExcess, without))
      : target(process, isExcess)

  /** Whether the target has no room; checked before the process is frozen. */
  const isFull = ({ sworm }: LocalProcess, to: string): boolean => core.hosts.at(sworm, to)?.hasRoom === false

  /** Waits for the rate limit. `false` if the cluster has changed meanwhile: the round begins again. */
  const turn: Effect.Effect<boolean> = Effect.suspend(() =>
    !budget.isPaced ? Effect.succeed(!budget.isPaused) : Effect.map(
      Effect.raceFirst(budget.turn, wanted.await),
      () => !budget.isPaused && !wanted.isOpen()
    )
  )

  const moveAll = (moving: ReadonlyArray<LocalProcess>, how: Moving): Effect.Effect<number> => {
    const { hopeless, isExcess = false, mayGo, pace = { concurrency: options.concurrentMoves } } = how
    let moved = 0
    const targetOf = (process: LocalProcess): string | undefined => {
      const to = next(process, isExcess)
      return to === undefined || isFull(process, to) ? undefined : to
    }
    const moveSome = (some: ReadonlyArray<LocalProcess>): Effect.Effect<void> =>
      moveGrouped(core, mover, some, targetOf, {
        moved: () => void moved++,
        failed: (process, to, { detail, message, reason }) => {
          const isItsOwn = neverMoves.includes(reason) && !mover.refusals.by(process).includes(to)
          if (isItsOwn) hopeless?.set(process, detail)
          return about(process, debug(message))
        }
      })
    const move = (some: ReadonlyArray<LocalProcess>): Effect.Effect<void> =>
      mayGo === undefined ? moveSome(some) : Effect.flatMap(mayGo, (may) => may ? moveSome(some) : Effect.void)
    // no batches with a rate limit, or where each move changes the load that decides about the next one
    const size = isExcess || (mayGo !== undefined && budget.isPaced) ? 1 : GROUP
    return Effect.map(inGroupsOf(size, core, moving, pace, targetOf, move), () => moved)
  }

  /** Sworms that are being handed off. Rounds skip them, or two moves of one process would compete. */
  const givenAway = new Set<string>()

  const mayMove = (process: LocalProcess): boolean =>
    // each attempt would end the pause
    process.isMovable && !givenAway.has(process.sworm) &&
    process.hosted.redistribution === "active" && !staying.has(process)

  /** Misplaced processes that the last round has skipped, since they were starting, restarting or frozen. */
  const passedOver = new WeakSet<LocalProcess>()

  const balanced = new BalancedSworms(core)

  const misplaced = (process: LocalProcess): boolean => {
    if (process.hosted.redistribution !== "active" || target(process) === undefined) return false
    // also if it can't move now: a later round has to find it
    balanced.delete(process.sworm)
    if (!process.isMovable) passedOver.add(process)
    return mayMove(process)
  }

  /** Whether this node is the only one that hosts a sworm, and has nowhere to move its processes. */
  const isOnlyHost = (sworm: string): boolean =>
    core.hosts.of(sworm).length === 1 && core.hosts.own(sworm) !== undefined

  /**
   * A registrar may have placed a started process with an old list of hosts, so it is looked at again. The source of a
   * move may know more than this node: the process stays until a later round, in case the cluster has changed during the move.
   */
  const arrived: Redistribution["arrived"] = (process, how) => {
    // An instance that has waited for its source or its claim may have outlasted the quorum, and has to stop now.
    if (!core.quorum.holds(process.hosted)) return void changed.openUnsafe()
    if (isOnlyHost(process.sworm) || process.hosted.redistribution !== "active") return
    const to = target(process)
    if (to !== undefined || how === "moved") balanced.delete(process.sworm)
    if (to !== undefined && how === "moved") return lookLater()
    if (to === undefined || !mayMove(process)) return
    if (isFull(process, to)) lookLater()
    else wanted.openUnsafe()
  }

  const serves = (process: LocalProcess): void => void (passedOver.delete(process) && wanted.openUnsafe())

  let isLookDue = false
  /** Schedules a round for processes whose home is full, or that have just arrived away from it. */
  const lookLater = (): void => {
    if (isLookDue) return
    isLookDue = true
    const wake = Effect.sync(() => {
      isLookDue = false
      wanted.openUnsafe()
    })
    core.parts.fork(Effect.delay(wake, RETRY_MAX_MS))
  }

  /** For placements by load: the number of a sworm's processes above this node's share. */
  const excessOf = (hosted: Hosted): number => {
    const candidates = core.hosts.candidates(hosted.id)
    const here = candidates.find(({ id }) => id === node.id)
    const limit = here === undefined ? Infinity : hosted.placement.limit?.(here, candidates) ?? Infinity
    return candidates.length > 1 ? processes.count(hosted.id) - limit : 0
  }

  /** For placements by load: the surplus of this node, the latest processes of each sworm. */
  const surplus = Effect.gen(function* () {
    let all: ReadonlyArray<LocalProcess> = []
    for (const hosted of [...processes.sworms()]) {
      const count = excessOf(hosted)
      if (count <= 0) continue
      const movable: Array<LocalProcess> = []
      yield* inSlices(processes.of(hosted.id), (process) => {
        if (mayMove(process)) movable.push(process)
        else if (!process.isMovable) passedOver.add(process)
      })
      all = all.concat(movable.slice(-count))
    }
    return all
  })

  /** Whether a partition has left another live copy: its state is about to be merged, for which this one must not move. */
  const isContested = ({ name, sworm }: LocalProcess): boolean => {
    const claims = core.parts.directory.view(sworm, name).claims
    return claims.length > 1 &&
      claims.some(({ claim, section }) => section !== node.section && claim.mode === "live" && !members.isGone(section))
  }

  /** The processes that may move now, and the time in ms until the next one may; `Infinity` if there is none. */
  const ripe = (moving: ReadonlyArray<LocalProcess>): Effect.Effect<readonly [Array<LocalProcess>, waitMs: number]> => {
    const now: Array<LocalProcess> = []
    let waitMs = Infinity
    const look = inSlices(moving, (process) => {
      const rest = Math.max(budget.restOf(process), isContested(process) ? CONTESTED_MS : 0)
      if (rest === 0) now.push(process)
      else waitMs = Math.min(waitMs, rest)
    })
    return Effect.map(look, () => [now, waitMs])
  }

  /** Moves the processes, a limited number at a time: choosing their targets holds the event loop. */
  const moveInTurn = Effect.fnUntraced(function* (moving: ReadonlyArray<LocalProcess>, how: Moving) {
    let moved = 0
    for (const [turn, some] of inGroups(moving, MAX_CHOSEN).entries()) {
      // moving those before may have taken long
      moved += yield* moveAll(turn === 0 ? some : some.filter(mayMove), how)
    }
    return moved
  })

  const { endAway, endLastCommits, stopMinority } = minorityOf(core, finalStates)

  let failures = 0
  const clusterChanged = (): void => {
    failures = 0
    balanced.refresh()
    // at once: the store has given the names away, even if it accepts this node again a moment later
    if (core.parts.authority?.holds() === false) endAway()
    endLastCommits()
    changed.openUnsafe()
    wanted.openUnsafe()
  }

  const look = (): void => {
    balanced.clear()
    clusterChanged()
  }

  /** The processes that have to move, of the sworms that are not known to be balanced. */
  const allMisplaced: Effect.Effect<ReadonlyArray<LocalProcess>> = Effect.suspend(() => {
    const skipped = balanced.begin()
    const all: Array<LocalProcess> = []
    const search = inSlices(processes.all((sworm) => skipped.has(sworm) || isOnlyHost(sworm)), (process) => {
      if (misplaced(process)) all.push(process)
    })
    return Effect.as(search, all)
  }).pipe(Effect.onError(() => Effect.sync(() => balanced.clear())))

  const round = Effect.gen(function* () {
    yield* wanted.await
    // one round for several changes in a row
    yield* Effect.sleep(options.redistributeAfterMs)
    yield* wanted.close
    yield* stopMinority
    if (members.self().status !== "alive" || budget.isPaused) return
    const all = yield* allMisplaced
    const [moving, restMs] = yield* ripe(all)
    const [excess, excessRestMs] = yield* ripe(all.length > 0 ? [] : yield* surplus)
    const moved = (yield* moveInTurn(moving, { mayGo: turn })) +
      (yield* moveInTurn(excess, { mayGo: turn, isExcess: true }))
    const retryMs = moved >= moving.length + excess.length
      ? Infinity
      : Math.min(RETRY_MAX_MS, RETRY_MIN_MS * 2 ** Math.min(failures++, 8))
    const waitMs = Math.min(retryMs, restMs, excessRestMs)
    // The surplus has had to wait for the misplaced processes.
    const isSurplusDue = all.length > 0 && [...processes.sworms()].some((hosted) => excessOf(hosted) > 0)
    if (waitMs === Infinity) return void (isSurplusDue && wanted.openUnsafe())
    yield* Effect.raceFirst(Effect.sleep(waitMs), wanted.await)
    yield* wanted.open
  })
  // stops processes without a quorum at once, however long a round takes; then again, for those that have started meanwhile
  const minority = Effect.gen(function* () {
    yield* changed.await
    yield* changed.close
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

  const drive = Effect.forEach([round, minority], forkLoop, { discard: true })
  const giveAway = givingAway(core, mover, inTime, { finalStates, givenAway, moveAll, next })
  return { drive, clusterChanged, look, arrived, serves, giveAway, target }
}
