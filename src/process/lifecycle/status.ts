/**
 * The life of a process on one node, as a state machine. Most processes only start, run and are closed.
 *
 * | from                                     | to                  | when                                                       |
 * | ---------------------------------------- | ------------------- | ---------------------------------------------------------- |
 * | `starting`                               | `running`           | its claim is written, and the backend lets it serve        |
 * | `starting`                               | `prepared`          | a move has brought its state                               |
 * | `prepared`                               | `running`, `waking` | the move is committed; `waking` if its start was deferred  |
 * | `running`                                | `passive`           | it is idle for `idleTimeout`                               |
 * | `passive`                                | `waking`            | a message comes                                            |
 * | `waking`                                 | `running`           | it has started                                             |
 * | `running`, `passive`, `waking`           | `frozen`            | an operation needs its image, or its node shuts down       |
 * | `frozen`                                 | the status before   | that operation has left the process on this node           |
 * | `running`, `passive`, `waking`, `frozen` | `restarting`        | it has crashed or ended by itself, or follows one that did |
 * | `restarting`                             | `running`           | it has started                                             |
 * | `restarting`                             | `passive`           | it is `temporary`, and nobody had asked for its start      |
 * | `restarting`                             | `frozen`            | it is moved before it has started                          |
 * | any                                      | `closed`            | it ends here, for good                                     |
 */
import type { Effect, Exit } from "effect"
import type { StopReason } from "../../Process.ts"

export type ProcessStatus =
  /**
   * The instance has not served yet. It runs its first `init`, and then its claim is written. On a strict backend, it
   * may keep this status although its name is already visible, until `Authority.admits` lets it serve.
   */
  | "starting"
  /** The process is the target of a move, and serves once the move is committed. */
  | "prepared"
  | "running"
  /** The process retains its state, and queues messages without handling them. */
  | "frozen"
  | "restarting"
  /** The process retains only its state, and the next message wakes it. */
  | "passive"
  /** `init` runs again, with the state that was retained or moved. */
  | "waking"
  | "closed"

/**
 * Whether a status may follow another. This uses comparisons instead of a table, since it runs for every start of a
 * process.
 */
export const mayBecome = (from: ProcessStatus, to: ProcessStatus): boolean => {
  if (from === to) return true
  switch (from) {
    case "starting":
      return to === "running" || to === "prepared" || to === "closed"
    case "prepared":
      return to === "running" || to === "waking" || to === "closed"
    case "running":
      return to === "frozen" || to === "passive" || to === "restarting" || to === "closed"
    case "passive":
      return to === "waking" || to === "frozen" || to === "restarting" || to === "closed"
    case "restarting":
      return to === "running" || to === "passive" || to === "frozen" || to === "closed"
    case "waking":
      return to === "running" || to === "frozen" || to === "restarting" || to === "closed"
    case "frozen":
      return to !== "starting" && to !== "prepared"
    case "closed":
      return false
  }
}

/** Whether the process accepts messages, now or once it serves. */
export const isOpen = ({ status }: { readonly status: ProcessStatus }): boolean =>
  status !== "closed" && status !== "starting"

// ---- the stop sequence

/**
 * The steps by which a process stops serving, after its status has changed. The last step interrupts `run` and all
 * streams, calls the `stop` hook, and closes the scope.
 */
export const STOP_STEPS = ["rollback", "handlers", "streams", "run", "commit", "hooks"] as const

export type StopStep = typeof STOP_STEPS[number] | "done" | "cancelled"

/** What each step of the stop sequence does. */
export interface StopPlan {
  /** The status of the process during the stop. A frozen process doesn't run its `stop` hook until it is closed. */
  readonly status: "frozen" | "passive" | "restarting" | "closed"
  readonly messages: "queue" | "wake" | "refuse"
  /**
   * What happens to the running handlers. `cancel` interrupts the handlers that can be rolled back, and waits for the
   * other handlers and for their commits.
   */
  readonly handlers: "continue" | "await" | "cancel" | "interrupt"
  /** Whether reply streams are ended before the commit, so that the changes of their finalizers are stored. */
  readonly streams: "continue" | "end if changed" | "end"
  /**
   * Whether `run` is interrupted before the commit, and how long the stop waits for it. `end` waits until the caller
   * gives up, `end in time` for `shutdownTimeout`, and `end briefly` for a few seconds.
   */
  readonly run: "continue" | "end" | "end in time" | "end briefly"
  readonly image: "keep" | "roll back" | "reset" | "reset at once" | "commit" | `commit ${"if needed" | "with retries"}`
}

export type FreezeCause = "consult" | "move" | "eviction" | "merge" | "correction" | "end" | "shutdown"
export type StopCause = FreezeCause | "sleep" | "crash" | "failedWake" | "startOver" | "reset" | "close"

// deno-fmt-ignore
export const STOP_PLANS: Readonly<Record<StopCause, StopPlan>> = {
  /**
   * Before a move, the process is frozen for the `beginHandoff` hook. Streams and `run` continue, since that hook may
   * reject the move.
   */
  consult: { status: "frozen", messages: "queue", handlers: "await", streams: "continue", run: "continue", image: "keep" },
  /**
   * A move ends only the streams that have changed the process, so that the other streams survive if the move fails.
   */
  move: { status: "frozen", messages: "queue", handlers: "await", streams: "end if changed", run: "end", image: "commit if needed" },
  /** A move from a node that no longer hosts the sworm. */
  eviction: { status: "frozen", messages: "queue", handlers: "await", streams: "end", run: "end", image: "commit if needed" },
  merge: { status: "frozen", messages: "queue", handlers: "await", streams: "continue", run: "end briefly", image: "keep" },
  correction: { status: "frozen", messages: "queue", handlers: "await", streams: "continue", run: "end", image: "commit" },
  /**
   * The process is frozen while the store decides whether it is deleted. Handlers continue, since the current handler
   * may be waiting for that decision.
   */
  end: { status: "frozen", messages: "queue", handlers: "continue", streams: "continue", run: "continue", image: "keep" },
  /**
   * The node shuts down, and no other node takes the process over. The commit precedes the `stop` hook and the
   * finalizers, whose cleanup may empty the state or the timers.
   */
  shutdown: { status: "frozen", messages: "refuse", handlers: "cancel", streams: "end", run: "end in time", image: "commit with retries" },
  sleep: { status: "passive", messages: "wake", handlers: "continue", streams: "continue", run: "continue", image: "keep" },
  crash: { status: "restarting", messages: "queue", handlers: "interrupt", streams: "continue", run: "continue", image: "roll back" },
  /** A process whose `init` fails while it wakes has handled nothing, so there is nothing to roll back. */
  failedWake: { status: "restarting", messages: "queue", handlers: "interrupt", streams: "continue", run: "continue", image: "keep" },
  /** A `permanent` process has called `stop`. */
  startOver: { status: "restarting", messages: "queue", handlers: "interrupt", streams: "continue", run: "continue", image: "reset" },
  /**
   * An operator's reset overwrites whatever snapshot is stored, so it needn't wait for the commits that are in
   * progress.
   */
  reset: { status: "restarting", messages: "queue", handlers: "interrupt", streams: "continue", run: "continue", image: "reset at once" },
  close: { status: "closed", messages: "refuse", handlers: "interrupt", streams: "continue", run: "continue", image: "keep" }
}

/** The life cycle, as the other parts of a process see it. */
export interface LifecycleFacts {
  /** Why the process has stopped serving, if it is frozen, passive, restarting or closed. */
  readonly stopReason: StopReason | undefined
  /** The step that the stop sequence of a frozen process has reached. */
  readonly step: StopStep | undefined
  /**
   * Whether the process's data has changed after a move or a shutdown captured it. Such a change is lost unless the
   * process resumes on this node.
   */
  readonly isChangedSinceFinalImage: boolean
  /** While `isChangedSinceFinalImage` is true, waits until the status changes or the state is captured again. */
  holdStream(): Effect.Effect<void>
  /** Whether the process is in its backoff or its pause, where it has been rolled back and runs no code. */
  readonly awaitsRestart: boolean
  /**
   * Whether the process has been rolled back for a restart, and has not started again yet. That can last for hours, for
   * example while the device that `acquire` connects to is offline. A process is not down while `reset` waits for its
   * new state, because only this node can store that state.
   */
  readonly isDown: boolean
  /** The reply to all messages while the process pauses after too many crashes. */
  readonly refusal: Exit.Exit<never, unknown> | undefined
  /** Called when the last running handler has been answered. */
  handlersEnded(): void
  /** Starts a passive or moved process with the state that it has. */
  wake(): void
}

/** Whether a reason to stop deletes the process, rather than only closing this instance. */
export const deletesProcess = (reason: StopReason | undefined): boolean =>
  reason === "Ended" || reason === "Unregistered"
