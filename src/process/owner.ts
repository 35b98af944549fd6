/** The interface between a process and its node: what the process needs from the node, and what it reports. */
import type { Effect } from "effect"
import type { Hosted } from "../model/hosted/hosted.ts"
import type { FencingToken } from "../Process.ts"
import type { Timer } from "../protocol/rules/claims.ts"
import type { SectionId } from "../protocol/rules/ids.ts"
import type { TimerList } from "../protocol/rules/timers.ts"
import type { Declared, SendOptions } from "../Sends.ts"
import type { DeferredStart } from "./arrival.ts"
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
  /**
   * Responds to an internal message without queueing it, if the message needs no turn. Returns whether it has
   * responded.
   */
  respondWithoutTurn(process: P, envelope: Envelope): boolean
  /** Repeats the changes of the ledger that a rollback has removed, since they may be stored already. */
  rolledBack(process: P): void
  /** Adds changes of the ledger to a turn that is about to be stored. */
  beforeCommit(process: P): void
  stored(process: P): void
  /**
   * Whether pending sends or the records of senders delay the end of the process. Both are settled only between turns.
   */
  isBound(process: P): boolean
  /**
   * Like `isBound`, for a process that has decided to end. If the end is delayed, `ending.stop` is called once the
   * sends are settled.
   */
  delaysEnd(process: P): boolean
  /**
   * Drains the process for a limited time, and returns whether it may end now. Returns `undefined` if nothing delays
   * the end.
   */
  settle(process: P): Effect.Effect<boolean> | undefined
  /** Reports the pending sends of a state that is about to be reset. */
  dropped(process: P): void
  /** Whether an end of the process is waiting for its sends or senders, or has waited for them in vain. */
  hasDelayedEnd(process: P): boolean
}

/** The node, as its processes see it. `P` stands for `LocalProcess`, which can't be imported here without a cycle. */
export interface OwnerOf<P> {
  readonly node: { readonly id: string; readonly boot: number; readonly section: SectionId }
  /** Returns a check whether processes of this sworm may handle messages now; `undefined` if they always may. */
  readonly guard?: ((hosted: Hosted) => (() => boolean) | undefined) | undefined
  /**
   * Whether the process may serve at this epoch. If not, `serve` is called again once it may. Without this function,
   * the process may always serve.
   */
  readonly admits?: ((process: P, epoch: number) => boolean) | undefined
  /** Returns the continuity of the process's claim, or `undefined` if another instance may have the same continuity. */
  readonly continuityOf?: ((process: P) => number | undefined) | undefined
  /**
   * Raises the epoch above a stored fencing token if no other instance exists, and returns whether the epoch is higher
   * now. Without this function, the epoch is never raised.
   */
  readonly overtake?: ((process: P, stored: FencingToken) => Effect.Effect<boolean>) | undefined
  /** The monotonic clock, for measuring durations. */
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
  /**
   * Writes timers into the process's claim. `isStored` says that a commit has stored them, so other nodes may not need
   * them.
   */
  readonly listTimers: (process: P, timers: TimerList, isStored: boolean) => void
  /** Replaces the alarms of the process. `alarms` has the due time of each timer, by id. */
  readonly armTimers: (process: P, alarms: ReadonlyMap<string, number>) => void
  /** Warns of timers that were set while the clock was wrong. */
  readonly checkTimers?: ((process: P) => void) | undefined
  /** Records in the history that a timer has sent its message. This is absent if the node has no history. */
  readonly timerFired?: ((process: P, timer: Timer) => void) | undefined
  /** Reports a timer whose message can't be handled. `isSpent` says that the message is not retried. */
  readonly timerFailed: (process: P, timer: Timer, detail: string, isSpent: boolean) => void
  /** Logs a warning, rate-limited by kind. */
  readonly warn: (text: string, kind: string, subject: LogSubject) => void
  /** Called when the process starts or stops handling messages. Stopping cancels its alarms. */
  readonly onServingChanged: (process: P, isServing: boolean) => void
  /** Called when the process serves on this node for the first time. */
  readonly arrived?: ((process: P, how: "started" | "moved") => void) | undefined
  /** Moves a process that failed to start here back, or to a third node; `false` if no node is left to try. */
  readonly moveOn: (process: P, deferredStart: DeferredStart, detail: string) => boolean
  /**
   * Returns the probation of a process before it first serves on this node. This is absent if processes are never taken
   * over.
   */
  readonly probationOf?: ((process: P, isMoved: boolean) => Probation | undefined) | undefined
  /** Called on each use of a process that becomes passive when idle. */
  readonly markUsed: (process: P) => void
  /**
   * Called when the last open stream or the last follower of a process ends. This is absent if processes never sleep.
   */
  readonly onLastReaderLeft?: ((process: P) => void) | undefined
  /** The storage for snapshots. This is absent if the owner's processes have no snapshots. */
  readonly storage?: StorageOwner<P> | undefined
  /** Waits until the end of a durable name is stored; `undefined` for other names. */
  readonly awaitEnd?: ((process: P) => Effect.Effect<boolean> | undefined) | undefined
  /** The maximum total size of the responses that a process remembers for idempotency keys. */
  readonly maxAnswerBytes: number
  /**
   * Called when the process begins to remember responses, so that they expire on time. Without this function, they
   * expire only when later messages arrive.
   */
  readonly onResponseRemembered?: ((process: P) => void) | undefined
  /** The node's implementation of sends. This is absent if the owner's processes neither make nor receive sends. */
  readonly sends?: SendsOwner<P> | undefined
  /** The alarms for the timeouts of `Process.commit`. This is absent if the owner's processes have no snapshots. */
  readonly deadlines?: Alarms | undefined
}
