/** The interface between a process and its node: what the process needs from the node, and what it reports. */
import type { Effect } from "effect"
import type { Hosted } from "../model/hosted/hosted.ts"
import type { FencingToken } from "../Process.ts"
import type { Timer } from "../protocol/rules/claims.ts"
import type { SectionId } from "../protocol/rules/ids.ts"
import type { TimerList } from "../protocol/rules/timers.ts"
import type { Declared, SendOptions } from "../Sends.ts"
import type { Late } from "./arrival.ts"
import type { Envelope, Failed } from "./envelope.ts"
import type { Timings } from "./callLatency.ts"
import type { Alarms } from "../util/alarms.ts"
import type { Workload } from "./workload.ts"
import type { Probation } from "./attempts.ts"
import type { StorageOwner } from "./storage.ts"
import type { LogSubject } from "../util/log.ts"

/** The arguments of `self.send`. */
export interface SendArguments {
  readonly to: Declared
  readonly key: unknown
  readonly tag: string
  readonly payload: unknown
  readonly options: SendOptions<unknown> | undefined
}

/** The node's part in the stored sends of a process. */
export interface SendsOwner<P> {
  send(process: P, request: SendArguments): Effect.Effect<void>
  /** Runs the turn of an internal message. */
  handle(process: P, envelope: Envelope): Effect.Effect<unknown>
  /** Answers an internal message that would have to wait for a turn, if it needs no turn itself. Returns whether it does. */
  answersBesideTurns(process: P, envelope: Envelope): boolean
  /** Repeats the changes of the ledger that a rollback has removed, since they may be stored already. */
  rolledBack(process: P): void
  /** Adds changes of the ledger to a turn that is about to be stored. */
  beforeCommit(process: P): void
  stored(process: P): void
  /** Whether the process has to stay for its sends or senders. They are settled only between its turns. */
  isBound(process: P): boolean
  /** Like `isBound`, for a process that has decided to end. If it has to stay, `ending.stop` is called when they are settled. */
  delaysEnd(process: P): boolean
  /** Drains the process for a limited time, and returns whether it may end now; `undefined` if it may anyway. */
  settle(process: P): Effect.Effect<boolean> | undefined
  /** Reports the pending sends of a state that is about to be reset. */
  dropped(process: P): void
  /** Whether an end of the process waits for its sends or senders, or has given that up. */
  hasDelayedEnd(process: P): boolean
}

/** `P` is `LocalProcess`, whose file imports this one. */
export interface OwnerOf<P> {
  readonly node: { readonly id: string; readonly boot: number; readonly section: SectionId }
  /** Returns a check whether processes of this sworm may handle messages now; `undefined` if they always may. */
  readonly guard?: ((hosted: Hosted) => (() => boolean) | undefined) | undefined
  /** Whether the process may serve at this epoch. If not, `serve` is called again once it may. Absent: always. */
  readonly admits?: ((process: P, epoch: number) => boolean) | undefined
  /** Continuity of its claim; `undefined` if another copy may have the same. */
  readonly continuityOf?: ((process: P) => number | undefined) | undefined
  /** Raises the epoch above a stored token if no other copy exists; returns whether it is above. Absent: never. */
  readonly overtake?: ((process: P, stored: FencingToken) => Effect.Effect<boolean>) | undefined
  /** Steady clock, for durations. */
  readonly nowMs: () => number
  readonly wallMs: () => number
  /** Durations of calls. */
  readonly timings: Timings
  readonly workload: Workload
  /** Returns the epoch of a restart, or `undefined` if the process has lost its name. */
  readonly renew: (process: P, followsLink: boolean) => number | undefined
  /** Called when a handler or a start has died. `movesOn` says that a move follows instead of a restart. */
  readonly crashed: (process: P, exit: Failed, movesOn?: boolean) => void
  /** Called when the process ends for good: normally, beyond its restart limit, or by a crash of a `temporary` one. */
  readonly ended: (process: P, how: "Ended" | "GivenUp" | "Crashed", detail: string) => void
  /** Called when a process with a durable name exceeds its restart limit, and pauses. */
  readonly paused?: ((process: P, detail: string, forMs: number) => void) | undefined
  /** Called when a `permanent` process with a state has called `stop`, and starts from its args. */
  readonly droppedState?: ((process: P) => void) | undefined
  /** Writes timers into its claim. `isStored`: a commit has them, so other nodes may not need them. */
  readonly listTimers: (process: P, timers: TimerList, isStored: boolean) => void
  /** Replaces its alarms: the times of its timers, by id. */
  readonly armTimers: (process: P, alarms: ReadonlyMap<string, number>) => void
  /** Reports timers that a wrong clock has set. */
  readonly checkTimers?: ((process: P) => void) | undefined
  /** Records in the history that a timer has sent its message. Absent: there is no history. */
  readonly timerFired?: ((process: P, timer: Timer) => void) | undefined
  /** Reports a timer whose message can't be handled. `isSpent`: that message is not tried again. */
  readonly timerFailed: (process: P, timer: Timer, detail: string, isSpent: boolean) => void
  /** Logs a warning, rate-limited by kind. */
  readonly warn: (text: string, kind: string, subject: LogSubject) => void
  /** Called when the process begins or ceases to handle messages. Ceasing cancels its alarms. */
  readonly serves: (process: P, isServing: boolean) => void
  /** Called when the process serves on this node for the first time. */
  readonly arrived?: ((process: P, how: "started" | "moved") => void) | undefined
  /** Moves a process that failed to start here back, or to a third node; `false` if no node is left to try. */
  readonly moveOn: (process: P, late: Late, detail: string) => boolean
  /** Called before the process first serves here. Absent: it is never taken over. */
  readonly probationOf?: ((process: P, isMoved: boolean) => Probation | undefined) | undefined
  /** Called on each use of a process that becomes passive when idle. */
  readonly used: (process: P) => void
  /** Called when the last open stream or the last follower of a process ends. Absent: its processes never sleep. */
  readonly readersLeft?: ((process: P) => void) | undefined
  /** Absent: its processes have no snapshots. */
  readonly storage?: StorageOwner<P> | undefined
  /** Waits until the end of a durable name is stored; `undefined` for other names. */
  readonly awaitEnd?: ((process: P) => Effect.Effect<boolean> | undefined) | undefined
  /** Limit for the answers to messages with a key that a process remembers. */
  readonly maxAnswerBytes: number
  /** Called when the process begins to remember answers to messages with a key. Absent: they expire with later messages. */
  readonly remembers?: ((process: P) => void) | undefined
  /** Absent: its processes take no part in sends. */
  readonly sends?: SendsOwner<P> | undefined
  /** The timeouts of `Process.commit`. Absent: its processes have no snapshots. */
  readonly deadlines?: Alarms | undefined
}
