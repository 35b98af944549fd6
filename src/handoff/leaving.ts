/** Hands off all processes of a node that leaves, or of a sworm that it stops hosting. */
import { Effect } from "effect"
import type { LocalProcess } from "../process/localProcess.ts"
import { sectionOf } from "../membership/views.ts"
import type { Core } from "../node/core.ts"
import type { MemberRecord } from "../protocol/rules/members.ts"
import { replicateFinalStates } from "./unreadableStates.ts"
import { DECLINED, reportLosses, warnOfUnencodableState } from "./losses.ts"
import type { Mover } from "./source.ts"
import { closeInOrder, SETTLE_MS } from "./stopping.ts"
import type { MoveOptions } from "./pacing.ts"
import { passOn } from "../storage/snapshots/passOn.ts"
import type { SnapshotTable } from "../protocol/rules/snapshots.ts"
import { MIN_STEP_MS, type WithinLeaveBudget } from "./leaveBudget.ts"
import { backupOf } from "../storage/snapshots/backups.ts"
import type { FinalStates } from "../storage/snapshots/finalStates.ts"
import { declinedDuringRun, declinedMove, forcedToLeave } from "./refusals.ts"

/** The number of concurrent moves. More moves would freeze each process for longer, and would hardly finish sooner. */
const LEAVING_MOVES = 64

/**
 * After this fraction of the available time, the concurrency rises to `LATE_MOVES`. On an overloaded machine, each
 * round trip is slow, and a node with ten thousand processes would otherwise not finish in time.
 */
const LATE_FRACTION = 0.25
const LATE_MOVES = 1024
/** Memory use above which the concurrency does not rise: a moving process has its state in memory twice. */
const MAX_MEMORY_FULLNESS = 0.7

/** How long the node waits for a joining member if no other member can take the processes. */
const TARGET_WAIT_MS = 5000

/** How far moves may exceed `shutdownTimeout`: less than other steps, so that time is left for closing. */
const MOVES_OVERTIME_MS = 3000

/** The other members that are not leaving. */
export const stayingMembers = ({ parts: { members, node } }: Core): ReadonlyArray<MemberRecord> =>
  members.view().present.filter(({ id, status }) => id !== node.id && status !== "leaving")

/** Whether a member is warming, or was until a moment ago (`joinGrace`): its hosted sworms may not be known here yet. */
const hasNewMember = (core: Core): boolean => {
  const before = core.parts.members.previous()
  return stayingMembers(core).some((member) =>
    !member.synced ||
    before.some(({ active }) => !active.some(({ boot, id }) => id === member.id && boot === member.boot))
  )
}

/**
 * Returns the priority of a move. A state that exists only here comes first, and then a state whose snapshot may be
 * outdated.
 */
const movePriority = ({ snapshots, type }: LocalProcess): number =>
  !type.hasState || snapshots?.isAtomic === true ? 0 : snapshots === undefined ? 2 : 1

/** Hands off all processes of one sworm, or of all. Limited by `shutdownTimeout`. */
export type HandOffAll = (sworm?: string) => Effect.Effect<void>

interface HandoffDependencies {
  readonly finalStates: FinalStates
  /** Sworms that are being handed off. */
  readonly swormsInHandoff: Set<string>
  readonly moveAll: (moving: ReadonlyArray<LocalProcess>, how: MoveOptions) => Effect.Effect<number>
  /** The target for a process that can't stay. */
  readonly nextTarget: (process: LocalProcess) => string | undefined
}

/** Marks a process that can't stay. If the process declined a move while `run` was active, it is asked again. */
const evict = (process: LocalProcess): void => {
  if (process.type.implementation?.beginHandoff === undefined) return
  forcedToLeave.add(process)
  if (declinedDuringRun.delete(process)) declinedMove.delete(process)
}

export const makeHandOffAll = (
  core: Core,
  { refusals }: Mover,
  withinBudget: WithinLeaveBudget,
  dependencies: HandoffDependencies
): HandOffAll => {
  const { finalStates, swormsInHandoff, moveAll, nextTarget } = dependencies
  /** Whether a move would save a state that has no backup. */
  const wouldLoseState = (process: LocalProcess): boolean =>
    process.options.handoff && backupOf(core, process) === "none"
  const { memory, nowMs, options, processes } = core.parts
  return Effect.fnUntraced(function* (sworm?: string) {
    const unmovable = new Map<LocalProcess, string>()
    /** A paused process is offered only once. If no node can start it, it fails over from its snapshot. */
    const triedInPause = new Set<LocalProcess>()
    const remainingProcesses = (): Array<
      LocalProcess
    > => [...(sworm === undefined ? processes.all() : processes.of(sworm))]
    const movable = (): Array<LocalProcess> =>
      remainingProcesses().filter((process) =>
        !declinedMove.has(process) && !unmovable.has(process) && nextTarget(process) !== undefined
      )
        .filter((process) => !process.isPaused || !triedInPause.has(process))
        .sort((a, b) => movePriority(b) - movePriority(a))
    /** Whether a joining node might still save a state that would be lost otherwise. */
    const awaitsTarget = (): boolean =>
      hasNewMember(core) &&
      remainingProcesses().some((process) =>
        !declinedMove.has(process) && !unmovable.has(process) && wouldLoseState(process)
      )
    const rounds = Effect.fnUntraced(function* (limitMs: number) {
      // A move can't be abandoned while it waits for the `stop` hook, so no move begins once the overtime is used up.
      if (limitMs === MIN_STEP_MS && limitMs < options.shutdownTimeoutMs) return
      const lateAtMs = nowMs() + LATE_FRACTION * Math.min(limitMs, options.standstillMs)
      const targetUntilMs = nowMs() + TARGET_WAIT_MS
      while (true) {
        for (const process of remainingProcesses()) evict(process)
        const moving = movable()
        if (moving.length === 0) {
          // The source of a prepared instance is about to drop its own image, so that instance must serve before it can
          // close.
          const awaitsSource = remainingProcesses().some(({ status }) => status === "prepared")
          if (!awaitsSource && (nowMs() >= targetUntilMs || !awaitsTarget())) return
          yield* Effect.sleep(SETTLE_MS)
          continue
        }
        for (const process of moving) if (process.isPaused && !wouldLoseState(process)) triedInPause.add(process)
        const concurrency = Math.max(LEAVING_MOVES, options.concurrentMoves)
        const late = { afterMs: Math.max(0, lateAtMs - nowMs()), concurrency: LATE_MOVES }
        const pace = memory.fullness() < MAX_MEMORY_FULLNESS ? { concurrency, late } : { concurrency }
        if ((yield* moveAll(moving, { pace, unmovable })) === 0) yield* Effect.sleep(SETTLE_MS)
      }
    })
    /** Whether an offer is pending or has got no response, and another node might take the process instead. */
    const hasSecondTarget = (): boolean =>
      stayingMembers(core).length > 1 &&
      (refusals.unresponsiveMembers().length > 0 || remainingProcesses().some(({ lifecycle }) => lifecycle.isStopped))
    /** Whether one of these members has gone. It may have blocked an offer that a remaining member would accept. */
    const hasLostTarget = (before: ReadonlyArray<MemberRecord>): boolean =>
      stayingMembers(core).length > 0 && before.some((member) => core.parts.members.isGone(sectionOf(member)))
    /** Ends when nothing has been moved for `standstillMs`, unless another target is worth waiting for. */
    const standstill = Effect.gen(function* () {
      let before = { left: Infinity, members: stayingMembers(core) }
      while (remainingProcesses().length < before.left || hasSecondTarget() || hasLostTarget(before.members)) {
        before = { left: remainingProcesses().length, members: stayingMembers(core) }
        yield* Effect.sleep(options.standstillMs)
      }
    })
    if (sworm !== undefined) swormsInHandoff.add(sworm)
    const moves = withinBudget((limitMs) => Effect.raceFirst(rounds(limitMs), standstill), MOVES_OVERTIME_MS)
    yield* Effect.ensuring(moves, Effect.sync(() => sworm !== undefined && swormsInHandoff.delete(sworm)))
    const leftBehind = remainingProcesses()
    const isLastNode = stayingMembers(core).length === 0
    const obstacles = new Map<string, { readonly why: string }>([...unmovable].map(([{ key }, why]) => [key, { why }]))
    for (const process of leftBehind) if (declinedMove.has(process)) obstacles.set(process.key, DECLINED)
    const willingProcesses = leftBehind.filter((process) => !declinedMove.has(process))
    const undecodable = willingProcesses.filter((process) => refusals.permanentReason(process) !== undefined)
    yield* isLastNode
      ? warnOfUnencodableState(willingProcesses)
      : withinBudget(() => replicateFinalStates(core, undecodable))
    // The wait is limited here, because a process may have no time limit of its own for closing.
    const closed = Effect.andThen(closeInOrder(core, finalStates, leftBehind), core.closings.awaitAllClosed(sworm))
    yield* withinBudget(() => Effect.timeoutOption(closed, options.standstillMs))
    const count = leftBehind.filter((process) => isLastNode || !obstacles.has(process.key)).length
    yield* reportLosses(core, finalStates.abandon(sworm), { count, isLast: isLastNode, obstacles })
  })
}

/**
 * Returns an effect that leaves the cluster, at most once. It hands off the processes, waits until another node has
 * this node's last writes, and announces the departure.
 */
export const makeLeave = (
  core: Core,
  handOffAll: HandOffAll,
  withinBudget: WithinLeaveBudget,
  heldSnapshots: SnapshotTable
): Effect.Effect<void> => {
  const { members, sections } = core.parts
  const awaitLastWrites = () => Effect.ignore(sections.stored(sections.replica.version(sections.replica.own), "leave"))
  let isLeaving = false
  return Effect.gen(function* () {
    if (isLeaving) return
    isLeaving = true
    members.announce({ status: "leaving" })
    yield* withinBudget(() =>
      handOffAll().pipe(Effect.andThen(passOn(core, heldSnapshots)), Effect.andThen(awaitLastWrites))
    )
    members.announce({ status: "left" })
  })
}
