/**
 * Moves processes between nodes, together with their state and queued messages.
 *
 * Every backend provides this service. Processes move automatically when nodes join and leave. Use the service to move
 * a process manually, to drain a node before maintenance, or to pause rebalancing. The module's `resume`, `restart` and
 * `ignore` are return values for the `beginHandoff` hook.
 *
 * **Failed starts after a move.** If the old instance closes first, the move succeeds before `acquire` and `init` have
 * run, and calls wait for them:
 *
 * - If either fails, the process moves back to its old node, and then on to each other node, until it starts. It keeps
 *   any state that the move has carried.
 * - If the start fails on every node, the process restarts on the last of these nodes. Beyond its restart limit, it
 *   pauses and retries, even if it has no snapshots or is `"temporary"`. Each pause emits `GivenUp` with `pauseMs`.
 *   Once the process has started, its restart policy applies again.
 * - Rebalancing first moves one process of each type as a trial. If the `init` of a trial is much slower than on the
 *   old node, Sworm interrupts it before a waiting call times out, and the process returns. If a new release needs
 *   longer than `callTimeout` to start a busy process, raise that option.
 * - After a failed trial, the node tries other processes, with pauses that grow up to an hour. A leaving node, `drain`
 *   and `move` don't wait for a trial.
 *
 * A fiber that `init` forks counts as a finalizer, so a cache with `handoff: false` that refreshes in such a fiber
 * closes first. Refresh in `run` instead, without forking. The new node then runs `init` first, and the old instance
 * continues if `init` fails.
 *
 * @example
 * ```ts
 * import { Effect, Option, Stream } from "effect"
 * import { Handoff, Memory } from "@sworm/sworm"
 *
 * const program = Effect.gen(function* () {
 *   const handoff = yield* Handoff.Handoff
 *   // Before maintenance, move all processes to other nodes.
 *   const last = yield* Stream.runLast(handoff.drain({ deadline: "30 seconds" }))
 *   console.log(`left: ${Option.getOrThrow(last).left}`) // prints: left: 0
 *   yield* handoff.uncordon()
 * })
 * await Effect.runPromise(Effect.provide(program, Memory.layer))
 * ```
 *
 * @module
 */
import type { Context, Duration, Effect, Stream } from "effect"
import type { HandoffError, NotRegistered, ProcessRef, Unavailable } from "./SwormError.ts"
import { backendServiceKey } from "./util/effect/serviceKeys.ts"

/** Returned by `beginHandoff` when a process is about to move. */
export type HandoffAnswer<State> =
  /** Continue on the new node from this state. */
  | { readonly _tag: "Resume"; readonly state: State }
  /** Start on the new node from the args. */
  | { readonly _tag: "Restart" }
  /** Stay on this node, regardless of the placement. */
  | { readonly _tag: "Ignore" }

/**
 * Return this from `beginHandoff` to move the process with the given state. It is unrelated to the service method
 * `handoff.resume`, which resumes rebalancing.
 *
 * @example
 * ```ts fragment
 * const CounterLive = Counters.toLayer(Counter, {
 *   init,
 *   handlers,
 *   beginHandoff: (self) => Effect.map(Ref.get(self.state), Handoff.resume)
 * })
 * ```
 */
export const resume = <State>(state: State): HandoffAnswer<State> => ({ _tag: "Resume", state })

/**
 * Return this from `beginHandoff` to restart the process from its args on the new node. This deletes the state, even if
 * the process is durable.
 *
 * @example
 * ```ts fragment
 * const beginHandoff = () => Effect.succeed(Handoff.restart)
 * const CounterLive = Counters.toLayer(Counter, { init, handlers, beginHandoff })
 * ```
 */
export const restart: HandoffAnswer<never> = { _tag: "Restart" }

/**
 * Return this from `beginHandoff` to keep the process on its current node.
 *
 * A process can't stay on a node that is leaving. It then starts on another node from its last snapshot, or from its
 * args if there is no snapshot.
 *
 * @example
 * ```ts fragment
 * const beginHandoff = () => Effect.succeed(Handoff.ignore)
 * const CounterLive = Counters.toLayer(Counter, { init, handlers, beginHandoff })
 * ```
 */
export const ignore: HandoffAnswer<never> = { _tag: "Ignore" }

/** A completed move, reported on the source node. */
export interface Move {
  readonly sworm: string
  readonly name: string
  readonly from: string
  readonly to: string
  readonly epoch: number
  /** `false` if the process started from its args on the new node. */
  readonly withState: boolean
  /** How long the process was paused for the move. Its messages were queued during this time. */
  readonly tookMs?: number | undefined
  /** The approximate size of the state. */
  readonly bytes?: number | undefined
}

/** The options of `drain`. */
export interface DrainOptions {
  /** The node to drain. Default: this node. */
  readonly node?: string | undefined
  /**
   * How long the drain can take, up to 24 hours.
   *
   * Processes that have not moved by then stay on the node. Default: that node's `shutdownTimeout`.
   */
  readonly deadline?: Duration.Input | undefined
}

/** A process that a drain has not moved, and why. */
export interface Stay {
  readonly sworm: string
  readonly name: string
  readonly detail: string
}

/** What a drained node still does for a sworm, apart from running its processes. */
export interface Duty {
  readonly sworm: string
  /** The node has a vote in the sworm's majority, or is the replica of processes on other nodes. */
  readonly kind: "vote" | "replicas"
  /** Whether another node is to take the duty, which it has not done yet. Otherwise no other node can take it. */
  readonly isPassing: boolean
  readonly detail: string
}

/** The progress of a drain. */
export interface DrainProgress {
  /** The node that is being drained. */
  readonly node: string
  /** How many processes have moved so far. */
  readonly moved: number
  /** How many processes remain on the node. */
  readonly left: number
  /** How many of the remaining processes failed to move, or can't run on any other node. */
  readonly failed: number
  /**
   * Up to 100 of the failed processes, each with a reason. The final report covers all remaining processes, with the
   * same limit.
   */
  readonly stays: ReadonlyArray<Stay>
  /** The duties that stay with the node. Only the final report has them. */
  readonly duties: ReadonlyArray<Duty>
  /** Whether this is the final report. */
  readonly isFinal: boolean
}

/**
 * Moves processes, and controls when they move. Methods that take a node can be called from any node, and default to
 * this node. They fail with `Unavailable` if the given node does not respond.
 */
export interface Handoff {
  /**
   * Moves a process to the given node. You can call this from any node. If any step fails, one live instance remains
   * and keeps the state. The move first waits for any other change in progress, and each of its steps can take up to
   * `handoffTimeout`.
   *
   * Rebalancing leaves the process on that node until the sworm's hosts or their labels change, even if the process was
   * there already. A cordon is no such change. A drain still moves the process, and a durable process that goes to
   * sleep wakes where the placement puts it.
   *
   * If closing the instance takes more than twice the `handoffTimeout`, a call on another node fails with
   * `Unavailable`, although the move completes.
   *
   * @example
   * ```ts fragment
   * const ref = yield* handoff.move("Counters", "visits", "b")
   * console.log(ref.node) // prints: b
   * ```
   */
  readonly move: (
    sworm: string,
    name: string,
    node: string
  ) => Effect.Effect<ProcessRef, NotRegistered | HandoffError | Unavailable>
  /**
   * Streams future moves away from this node. A subscriber that falls 4,096 moves behind misses the oldest.
   *
   * @example
   * ```ts fragment
   * const log = Stream.runForEach(handoff.moves, (move) => Effect.log(move.name))
   * yield* Effect.forkScoped(log, { startImmediately: true })
   * ```
   */
  readonly moves: Stream.Stream<Move>
  /**
   * Cordons a node, so that it keeps its processes but receives no new ones. The node remains a member, and
   * `Membership` shows it as cordoned. A process still starts there if the placement accepts no other node. The cordon
   * lasts until you call `uncordon` or the node restarts.
   *
   * A cordoned node can still register processes that run elsewhere, make calls, and count towards a quorum. It can
   * also receive a process before the cordon has reached all nodes.
   *
   * @example
   * ```ts fragment
   * yield* handoff.cordon()
   * console.log((yield* membership.self).cordoned) // prints: true
   * ```
   */
  readonly cordon: (node?: string) => Effect.Effect<void, Unavailable>
  /**
   * Ends a cordon or a drain: the node gets its share of the processes again.
   *
   * @example
   * ```ts fragment
   * yield* handoff.uncordon("b")
   * ```
   */
  readonly uncordon: (node?: string) => Effect.Effect<void, Unavailable>
  /**
   * Cordons a node and moves its processes to uncordoned nodes, `concurrentMoves` at a time. The node remains a member.
   * The drain then waits until other nodes have taken its votes and its replicas, so that the node can be switched off.
   *
   * The stream reports progress several times per second. It ends when the node has only what no other node can take, the
   * node is uncordoned, or the deadline passes. Remaining processes keep running on the node.
   *
   * The drain continues if you stop reading the stream. If a drain is already in progress, the stream reports on that
   * drain, and the original deadline applies.
   *
   * Adopted names, and daemons that run on every node, are never drained.
   *
   * @example
   * ```ts fragment
   * const progress = handoff.drain({ node: "b", deadline: "30 seconds" })
   * const last = Option.getOrThrow(yield* Stream.runLast(progress))
   * console.log(last.left) // prints: 0
   * ```
   */
  readonly drain: (options?: DrainOptions) => Stream.Stream<DrainProgress, Unavailable>
  /**
   * Pauses rebalancing away from a node, even for processes that the placement assigns elsewhere. The node can still
   * receive processes, and `move`, `drain` and graceful shutdown still work. The pause lasts until you call `resume` or
   * the node restarts.
   *
   * @example
   * ```ts fragment
   * yield* handoff.pause("b")
   * ```
   */
  readonly pause: (node?: string) => Effect.Effect<void, Unavailable>
  /**
   * Resumes rebalancing after `pause`. It is unrelated to `Handoff.resume(state)`, which `beginHandoff` returns.
   *
   * @example
   * ```ts fragment
   * yield* handoff.resume("b")
   * ```
   */
  readonly resume: (node?: string) => Effect.Effect<void, Unavailable>
  /**
   * Runs `wait`, the step of a node's shutdown that waits for work such as workflow activities (see `RetriedWork`).
   * While `wait` runs, calls to sworms that this node has already closed keep waiting instead of failing.
   *
   * @internal
   */
  readonly finishWork?: (<A>(wait: Effect.Effect<A>) => Effect.Effect<A>) | undefined
}

/**
 * The key of the service that moves processes between nodes. Every backend provides the service.
 *
 * @example
 * ```ts fragment
 * const handoff = yield* Handoff.Handoff
 * yield* handoff.cordon()
 * ```
 */
export const Handoff: Context.Service<Handoff, Handoff> = backendServiceKey<Handoff>("sworm/Handoff")
