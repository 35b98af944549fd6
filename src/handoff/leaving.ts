/** Hands off all processes of a node that leaves, or of a sworm that it stops hosting. */
import { Effect } from "effect"
import type { LocalProcess } from "../process/localProcess.ts"
import { sectionOf } from "../membership/views.ts"
import type { Core } from "../node/core.ts"
import type { MemberRecord } from "../protocol/rules/members.ts"
import { entrustAll } from "./unreadableStates.ts"
import { DECLINED, reportLosses, warnOfUnfit } from "./losses.ts"
import type { Mover } from "./source.ts"
import { closeInOrder, SETTLE_MS } from "./stopping.ts"
import type { Moving } from "./pacing.ts"
import { passOn } from "../storage/snapshots/passOn.ts"
import type { SnapshotTable } from "../protocol/rules/snapshots.ts"
import { type InTime, MIN_STEP_MS } from "./leaveBudget.ts"
import { backupOf } from "../storage/snapshots/backups.ts"
import type { FinalStates } from "../storage/snapshots/finalStates.ts"
import { evicted, refusedWithRun, staying } from "./refusals.ts"

/** Concurrent moves. More would freeze each process for longer, and hardly finish sooner. */
const LEAVING_MOVES = 64

/**
 * After this share of its time the concurrency rises to `LATE_MOVES`: on an overloaded machine each round trip
 * takes long, and a node with ten thousand processes would not finish in time.
 */
const LATE_SHARE = 0.25
const LATE_MOVES = 1024
/** Memory use above which the concurrency does not rise: a moving process has its state in memory twice. */
const TOO_FULL = 0.7

/** Time limit of the wait for a joining member, where no other can take the processes. */
const TARGET_MS = 5000

/** How far moves may exceed `shutdownTimeout`: less than other steps, so that time is left for closing. */
const MOVES_OVERTIME_MS = 3000

/** The other members that are not leaving. */
export const stayingMembers = ({ parts: { members, node } }: Core): ReadonlyArray<MemberRecord> =>
  members.view().present.filter(({ id, status }) => id !== node.id && status !== "leaving")

/** Whether a member is warming, or was until a moment ago (`joinGrace`): its hosted sworms may not be known here yet. */
const isSomebodyNew = (core: Core): boolean => {
  const before = core.parts.members.previous()
  return stayingMembers(core).some((member) =>
    !member.synced ||
    before.some(({ active }) => !active.some(({ boot, id }) => id === member.id && boot === member.boot))
  )
}

/** The priority of a process: first those with a state that exists only here, then those with an outdated snapshot. */
const worth = ({ snapshots, type }: LocalProcess): number =>
  !type.hasState || snapshots?.isAtomic === true ? 0 : snapshots === undefined ? 2 : 1

/** Hands off all processes of one sworm, or of all. Limited by `shutdownTimeout`. */
export type GiveAway = (sworm?: string) => Effect.Effect<void>

interface Ways {
  readonly finalStates: FinalStates
  /** Sworms that are being handed off. */
  readonly givenAway: Set<string>
  readonly moveAll: (moving: ReadonlyArray<LocalProcess>, how: Moving) => Effect.Effect<number>
  /** The target for a process that can't stay. */
  readonly next: (process: LocalProcess) => string | undefined
}

/** Marks a process that can't stay. A refusal that it gave while `run` was active no longer counts. */
const evict = (process: LocalProcess): void => {
  if (process.type.implementation?.beginHandoff === undefined) return
  evicted.add(process)
  if (refusedWithRun.delete(process)) staying.delete(process)
}

export const givingAway = (core: Core, { refusals }: Mover, inTime: InTime, ways: Ways): GiveAway => {
  const { finalStates, givenAway, moveAll, next } = ways
  /** Whether a move would save a state that has no backup. */
  const endsHere = (process: LocalProcess): boolean => process.options.handoff && backupOf(core, process) === "none"
  const { memory, nowMs, options, processes } = core.parts
  return Effect.fnUntraced(function* (sworm?: string) {
    const hopeless = new Map<LocalProcess, string>()
    /** A paused process that starts nowhere fails over from its snapshot. */
    const triedInPause = new Set<LocalProcess>()
    const rest = (): Array<LocalProcess> => [...(sworm === undefined ? processes.all() : processes.of(sworm))]
    const movable = (): Array<LocalProcess> =>
      rest().filter((process) => !staying.has(process) && !hopeless.has(process) && next(process) !== undefined)
        .filter((process) => !process.isPaused || !triedInPause.has(process))
        .sort((a, b) => worth(b) - worth(a))
    /** Whether a joining node might still save a state that would be lost otherwise. */
    const awaitsTarget = (): boolean =>
      isSomebodyNew(core) &&
      rest().some((process) => !staying.has(process) && !hopeless.has(process) && endsHere(process))
    const rounds = Effect.fnUntraced(function* (limitMs: number) {
      // a move that has begun waits for the `stop` hook, so none begins when the overtime is used up
      if (limitMs === MIN_STEP_MS && limitMs < options.shutdownTimeoutMs) return
      const lateAtMs = nowMs() + LATE_SHARE * Math.min(limitMs, options.standstillMs)
      const targetUntilMs = nowMs() + TARGET_MS
      while (true) {
        for (const process of rest()) evict(process)
        const moving = movable()
        if (moving.length === 0) {
          // The source of a prepared copy is about to drop its own image, so that copy must serve before it can close.
          const awaitsSource = rest().some(({ status }) => status === "prepared")
          if (!awaitsSource && (nowMs() >= targetUntilMs || !awaitsTarget())) return
          yield* Effect.sleep(SETTLE_MS)
          continue
        }
        for (const process of moving) if (process.isPaused && !endsHere(process)) triedInPause.add(process)
        const concurrency = Math.max(LEAVING_MOVES, options.concurrentMoves)
        const late = { afterMs: Math.max(0, lateAtMs - nowMs()), concurrency: LATE_MOVES }
        const pace = memory.fullness() < TOO_FULL ? { concurrency, late } : { concurrency }
        if ((yield* moveAll(moving, { pace, hopeless })) === 0) yield* Effect.sleep(SETTLE_MS)
      }
    })
    /** Whether an offer is pending or has got no answer, and another node might take the process instead. */
    const hasSecondTarget = (): boolean =>
      stayingMembers(core).length > 1 &&
      (refusals.silentMembers().length > 0 || rest().some(({ lifecycle }) => lifecycle.isStopped))
    /** Whether one of these members has gone, which may have held up an offer that a remaining member would take. */
    const hasLostTarget = (before: ReadonlyArray<MemberRecord>): boolean =>
      stayingMembers(core).length > 0 && before.some((member) => core.parts.members.isGone(sectionOf(member)))
    /** Ends when nothing has been moved for `standstillMs`, unless another target is worth waiting for. */
    const standstill = Effect.gen(function* () {
      let before = { left: Infinity, members: stayingMembers(core) }
      while (rest().length < before.left || hasSecondTarget() || hasLostTarget(before.members)) {
        before = { left: rest().length, members: stayingMembers(core) }
        yield* Effect.sleep(options.standstillMs)
      }
    })
    if (sworm !== undefined) givenAway.add(sworm)
    const moves = inTime((limitMs) => Effect.raceFirst(rounds(limitMs), standstill), MOVES_OVERTIME_MS)
    yield* Effect.ensuring(moves, Effect.sync(() => sworm !== undefined && givenAway.delete(sworm)))
    const left = rest()
    const isLast = stayingMembers(core).length === 0
    const obstacles = new Map<string, { readonly why: string }>([...hopeless].map(([{ key }, why]) => [key, { why }]))
    for (const process of left) if (staying.has(process)) obstacles.set(process.key, DECLINED)
    const movers = left.filter((process) => !staying.has(process))
    const undecodable = movers.filter((process) => refusals.whyNot(process) !== undefined)
    yield* isLast ? warnOfUnfit(movers) : inTime(() => entrustAll(core, undecodable))
    // processes without a time limit for closing are not waited for beyond the time that the node has
    const closed = Effect.andThen(closeInOrder(core, finalStates, left), core.closings.over(sworm))
    yield* inTime(() => Effect.timeoutOption(closed, options.standstillMs))
    const count = left.filter((process) => isLast || !obstacles.has(process.key)).length
    yield* reportLosses(core, finalStates.abandon(sworm), { count, isLast, obstacles })
  })
}

/** Leaves the cluster, once: hands off the processes, waits until another node has this one's last writes, and announces it. */
export const makeLeave = (
  core: Core,
  giveAway: GiveAway,
  inTime: InTime,
  heldSnapshots: SnapshotTable
): Effect.Effect<void> => {
  const { members, sections } = core.parts
  const stored = () => Effect.ignore(sections.stored(sections.replica.version(sections.replica.own), "leave"))
  let leaving = false
  return Effect.gen(function* () {
    if (leaving) return
    leaving = true
    members.announce({ status: "leaving" })
    yield* inTime(() => giveAway().pipe(Effect.andThen(passOn(core, heldSnapshots)), Effect.andThen(stored)))
    members.announce({ status: "left" })
  })
}
