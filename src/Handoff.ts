/**
 * Moves processes, with their state and their waiting messages: one by one, a whole node, or not at all.
 *
 * Every backend provides this service. Processes move by themselves when nodes join and leave; use it to move one by hand,
 * to empty a node before maintenance, and to pause moves. `resume`, `restart` and `ignore` are the answers of `beginHandoff`.
 *
 * @example
 * ```ts
 * import { Effect, Option, Stream } from "effect"
 * import { Handoff, Memory } from "@sworm/sworm"
 *
 * const program = Effect.gen(function* () {
 *   const handoff = yield* Handoff.Handoff
 *   // before maintenance: take no new processes, and give away the others
 *   const last = yield* Stream.runLast(handoff.drain({ deadline: "30 seconds" }))
 *   console.log(`left: ${Option.getOrThrow(last).left}`) // prints: left: 0
 *   yield* handoff.uncordon()
 * })
 * await Effect.runPromise(Effect.provide(program, Memory.layer))
 * ```
 *
 * @module
 */
import { Context, type Duration, type Effect, type Stream } from "effect"
import { ofBackend } from "./util/serviceKeys.ts"
import type { HandoffError, NotRegistered, ProcessRef, Unavailable } from "./SwormError.ts"

/** Returned by `beginHandoff` when a process is about to move. */
export type HandoffAnswer<State> =
  /** Continue on the new node from this state. */
  | { readonly _tag: "Resume"; readonly state: State }
  /** Start on the new node from the args. */
  | { readonly _tag: "Restart" }
  /** Stay on this node, whatever placement wants. */
  | { readonly _tag: "Ignore" }

/**
 * The answer of `beginHandoff` that moves the process with this state. To end a pause of redistribution, use the
 * service's `handoff.resume`.
 */
export const resume = <State>(state: State): HandoffAnswer<State> => ({ _tag: "Resume", state })

/** The answer of `beginHandoff` that starts the process on the new node from its args. */
export const restart: HandoffAnswer<never> = { _tag: "Restart" }

/** The answer of `beginHandoff` that keeps the process on its node. */
export const ignore: HandoffAnswer<never> = { _tag: "Ignore" }

/** A finished move, reported on the node that gave the process away. */
export interface Move {
  readonly sworm: string
  readonly name: string
  readonly from: string
  readonly to: string
  readonly epoch: number
  /** `false` if the process started from its args on the new node. */
  readonly withState: boolean
  /** Time in which it answered nobody: its messages waited. */
  readonly tookMs?: number | undefined
  /** Approximate size of its state. */
  readonly bytes?: number | undefined
}

/** The options of `drain`. */
export interface DrainOptions {
  /** The node to empty. Default: this one. */
  readonly node?: string | undefined
  /** Processes that have not moved by then stay. At most 24 hours. Default: that node's `shutdownTimeout`. */
  readonly deadline?: Duration.Input | undefined
}

/** A process that a drain has not moved, and why. */
export interface Stay {
  readonly sworm: string
  readonly name: string
  readonly detail: string
}

/** The progress of a drain. */
export interface DrainProgress {
  /** The node that is being drained. */
  readonly node: string
  /** How many processes have moved so far. */
  readonly moved: number
  /** How many are still there. */
  readonly left: number
  /** How many of these could not be moved, or can run on no other node. */
  readonly failed: number
  /** The same processes, with a reason for each; in the final element, all that are left. At most 100. */
  readonly stays: ReadonlyArray<Stay>
  /** This is the last element. */
  readonly isFinal: boolean
}

/**
 * Moves processes, and controls when they move. Methods that take a node work from any other node; without one they
 * mean this node. If the node does not answer, they fail with `Unavailable`.
 */
export interface Handoff {
  /**
   * Moves a process to a node, from any node. Whatever fails, one live copy remains, with its state. It waits for another
   * change that is under way, and each step of the move takes its time: at most the handoff timeout each.
   */
  readonly move: (
    sworm: string,
    name: string,
    node: string
  ) => Effect.Effect<ProcessRef, NotRegistered | HandoffError | Unavailable>
  /**
   * Processes that move away from this node, from now on. A subscriber that is 4,096 moves behind misses the oldest.
   */
  readonly moves: Stream.Stream<Move>
  /**
   * Cordons a node: it keeps its processes but gets no new ones. Otherwise it remains a normal member, which
   * `Membership` shows as cordoned. Names for which placement accepts no other node still start there: better than
   * nowhere. A cordon ends with `uncordon`, or when the node restarts.
   */
  readonly cordon: (node?: string) => Effect.Effect<void, Unavailable>
  /** Ends a cordon or a drain: the node gets its share of the processes again. */
  readonly uncordon: (node?: string) => Effect.Effect<void, Unavailable>
  /**
   * Cordons a node and moves its processes to nodes that are not cordoned, `concurrentMoves` at a time. The node
   * remains a member, only empty. The stream reports the progress several times a second. It ends when nothing is left,
   * when no other node can take the rest, when the node is uncordoned, or at the deadline; processes that are left
   * carry on where they are. A drain continues even if nobody reads the stream. If one is already in progress, you join
   * it, with its deadline.
   *
   * @example
   * ```ts
   * import { Effect, Stream } from "effect"
   * import { Handoff } from "@sworm/sworm"
   *
   * // before a machine is shut down: returns what could not be moved
   * export const empty = (node: string) =>
   *   Effect.gen(function* () {
   *     const handoff = yield* Handoff.Handoff
   *     const last = yield* Stream.runLast(
   *       handoff.drain({ node, deadline: "30 seconds" })
   *     )
   *     return last._tag === "Some" ? last.value.stays : []
   *   })
   * ```
   */
  readonly drain: (options?: DrainOptions) => Stream.Stream<DrainProgress, Unavailable>
  /**
   * Pauses redistribution from a node: its processes stay, even if placement wants them elsewhere. The node can still
   * receive processes, and leaving, `move` and `drain` still work. Ends with `resume`, or when the node restarts.
   */
  readonly pause: (node?: string) => Effect.Effect<void, Unavailable>
  /** Ends a pause: processes that belong elsewhere by now move there. */
  readonly resume: (node?: string) => Effect.Effect<void, Unavailable>
}

/** The key of the service: `yield* Handoff.Handoff`. */
export const Handoff: Context.Service<Handoff, Handoff> = ofBackend<Handoff>("sworm/Handoff")
