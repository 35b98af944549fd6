/**
 * Starts processes where placement says, restarts them after a crash, and stops them.
 *
 * Every backend provides this service. A sworm's client has most of its functions, with types; use the service itself for
 * code that works on any sworm, such as a monitor. Its functions take the id of a sworm.
 *
 * @example
 * ```ts
 * import { Effect, Layer } from "effect"
 * import { Memory, Process, Supervisor, Sworm } from "@sworm/sworm"
 *
 * const Worker = Process.make("Worker", { protocol: [] })
 * class Workers extends Sworm.Service<Workers>()("Workers", {
 *   processes: [Worker]
 * }) {}
 * const WorkerLayer = Workers.toLayer(Worker, {
 *   init: () => Effect.void,
 *   handlers: {}
 * })
 * const App = Workers.layer.pipe(
 *   Layer.provide(WorkerLayer),
 *   Layer.provideMerge(Memory.layer)
 * )
 *
 * const program = Effect.gen(function* () {
 *   const supervisor = yield* Supervisor.Supervisor
 *   const ada = { sworm: "Workers", name: "ada", type: "Worker", args: {} }
 *   yield* supervisor.start(ada)
 *   const [child] = yield* supervisor.which("Workers")
 *   console.log(child?.ref.name, child?.status) // prints: ada running
 *   yield* supervisor.terminate("Workers", "ada")
 * })
 * await Effect.runPromise(Effect.provide(program, App))
 * ```
 *
 * @module
 */
import { Context, type Duration, type Effect, type Exit, type Option, type Scope, type Stream } from "effect"
import type { Link, SpecOptions } from "./protocol/rules/claims.ts"
import type { Placement } from "./Placement.ts"
import type { Restart } from "./Process.ts"
import { ofBackend } from "./util/serviceKeys.ts"
import type { Hosted } from "./model/hosted/hosted.ts"
import type { InvalidInput, NotRegistered, ProcessRef, RegisterError, Unavailable } from "./SwormError.ts"

/** The specification that a process is started from. */
export interface StartRequest {
  readonly sworm: string
  readonly name: string
  readonly type: string
  /** Encoded by the process type's args schema. */
  readonly args: unknown
  readonly restart?: Restart | undefined
  /** Options of this process that differ from those of its type. */
  readonly options?: SpecOptions | undefined
  /** The registration ends when it is not renewed for this long. Default: none. */
  readonly lease?: Duration.Input | undefined
  /** Plain data, replicated to every node. */
  readonly metadata?: unknown
}

/** The options of `reset`. */
export interface ResetOptions {
  /** Starts the process from its args, for a state that crashes it for ever. `StateDropped` reports it. Default `false`. */
  readonly dropState?: boolean | undefined
}

/** A process and its status. Of a node that doesn't answer within a second it is what the registry knows. */
export interface Child {
  readonly ref: ProcessRef
  readonly type: string
  readonly status: "starting" | "running" | "restarting" | "moving" | "passive"
}

/** Events of the processes on this node. */
export type SupervisorEvent =
  | { readonly _tag: "Started"; readonly ref: ProcessRef }
  | { readonly _tag: "Crashed"; readonly ref: ProcessRef; readonly detail: string }
  /** The process restarts because one that it is linked to has crashed. */
  | { readonly _tag: "Followed"; readonly ref: ProcessRef }
  /** The process exceeded its restart limit, and its name is free. With a durable name it only pauses, for `pauseMs`. */
  | {
    readonly _tag: "GivenUp"
    readonly ref: ProcessRef
    readonly detail: string
    readonly pauseMs?: number | undefined
  }
  /** The message of a timer can't be read, or its handler dies. `detail` says whether the timer is kept. */
  | { readonly _tag: "TimerFailed"; readonly ref: ProcessRef; readonly timer: string; readonly detail: string }
  /** A stored send of the process could not be delivered, and its `returned` has handled that. */
  | {
    readonly _tag: "SendReturned"
    readonly ref: ProcessRef
    readonly to: { readonly sworm: string; readonly name: string }
    readonly tag: string
    readonly reason: "Failed" | "Crashed" | "NotRegistered" | "OutcomeUnknown"
    readonly detail: string
  }
  /** Pending sends of the process will not be delivered, and don't come back; or have come back into a state that is deleted. */
  | { readonly _tag: "SendsDropped"; readonly ref: ProcessRef; readonly detail: string }
  /** The process ran twice during a split, and the merge has dropped this timer of one copy. */
  | { readonly _tag: "TimerDropped"; readonly ref: ProcessRef; readonly timer: string; readonly detail: string }
  /** `detail`: for an adopted name, why it is gone though its process still runs. */
  | { readonly _tag: "Stopped"; readonly ref: ProcessRef; readonly detail?: string | undefined }
  /** The process released its resources but keeps its state; the next message wakes it. */
  | { readonly _tag: "Passivated"; readonly ref: ProcessRef }
  /** The node of the process, or the whole cluster, was lost, and it continues from a snapshot of this age. */
  | { readonly _tag: "Restored"; readonly ref: ProcessRef; readonly ageMs: number }
  /** Two processes got the same alias on the two sides of a split, and this one has lost it. */
  | { readonly _tag: "AliasLost"; readonly ref: ProcessRef; readonly alias: string }
  /**
   * The process starts from its args, because all nodes that keep its state are dead or cut off. If one of them returns, the
   * states are merged; once all have restarted or are forgotten, `StateLost` follows.
   */
  | { readonly _tag: "StateUnreachable"; readonly ref: ProcessRef; readonly detail: string }
  /**
   * This copy ended after a split, and its state could not be handed to the other one. Or the node of a process was
   * lost together with all that kept its state, and it starts from its args. Or its node leaves, and no other node has
   * taken it, or the state doesn't fit its schema, or is too large to move: it starts from its args.
   */
  | { readonly _tag: "StateLost"; readonly ref: ProcessRef; readonly detail: string }
  /**
   * A state was dropped on purpose: by `reset` with `dropState`, by a conflict without `resolveConflict`, by a registration
   * with another process type, or because its node leaves and `beginHandoff` refuses. Or its name has ended on the other side of
   * a split. Or a state that can't move, as after the loss of a quorum, was dropped for its last snapshot.
   */
  | { readonly _tag: "StateDropped"; readonly ref: ProcessRef; readonly detail: string }
  /**
   * This node has dropped a cast. Or `count` casts did not arrive here in time: then `message` is unknown. `ref` has the name
   * that they were for and this node; its epoch is 0 unless the process runs here.
   */
  | {
    readonly _tag: "CastDropped"
    readonly ref: ProcessRef
    readonly message: string | undefined
    readonly count: number
    readonly detail: string
  }
  /**
   * This node was away for longer than others remember (`forgetAfter`). It has registered `kept` of its processes
   * again, and stopped the others, because their names belong to other nodes now.
   */
  | { readonly _tag: "Returned"; readonly node: string; readonly kept: number; readonly stopped: number }
  /**
   * A dead node was forgotten early: it had been dead the longest, and the others remembered too many ended names for
   * it (`maxTombs`). Every node reports it.
   */
  | { readonly _tag: "Forgotten"; readonly node: string; readonly deadMs: number }
  /** This node could not renew its lease in PostgreSQL or etcd. It has stopped its processes, and keeps trying. */
  | { readonly _tag: "LeaseLost"; readonly node: string }
  /** This node has a lease in PostgreSQL or etcd again, and can run processes there. */
  | { readonly _tag: "LeaseRegained"; readonly node: string }
  /**
   * This node took over a name but failed to start its process, or no node can read its state. It tries again.
   */
  | { readonly _tag: "StartFailed"; readonly sworm: string; readonly name: string; readonly detail: string }

/** A process that exceeded its restart limit. */
export interface GivenUp {
  readonly name: string
  readonly type: string
  /** The node that gave it up. */
  readonly node: string
  readonly epoch: number
  /** When, in ms since 1970. */
  readonly atMs: number
  readonly detail: string
}

/** Where a name is, and why. */
export interface Explanation {
  readonly name: string
  /** Where placement wants it. Missing if placement accepts no node, or is sticky. */
  readonly home: string | undefined
  readonly holder: ProcessRef | undefined
  readonly status: "running" | "passive" | "down" | "moving" | "waiting" | "adopted" | "not registered"
  /** The reason, in a sentence. */
  readonly why: string
  /** The name of the placement, and the nodes that it can choose from, with their loads. */
  readonly placement: string
  readonly candidates: ReadonlyArray<{ readonly node: string; readonly load: number }>
  /** Serialises registrations of the name. */
  readonly registrar: string | undefined
  /** Nodes that keep a copy of its state, if its process type asks for snapshots. */
  readonly keptBy: ReadonlyArray<string>
  /** Where it is about to move. */
  readonly pendingMove: string | undefined
  /** Since when its state is unbroken, in ms since 1970. */
  readonly aliveSince: number | undefined
  /** Recent history of the name, oldest first, from its claim and from the nodes that answer within a second. */
  readonly history: ReadonlyArray<{ readonly atMs: number; readonly what: string }>
}

/** A change to try out: another placement, without some nodes, or with more. */
export interface PlanChange {
  readonly placement?: Placement | undefined
  readonly without?: ReadonlyArray<string> | undefined
  readonly with?: ReadonlyArray<{ readonly id: string; readonly labels?: Readonly<Record<string, string>> }> | undefined
}

/** The result of a simulated change. */
export interface Plan {
  readonly moves: ReadonlyArray<{ readonly name: string; readonly from: string; readonly to: string }>
  /** Names that no node could take. */
  readonly homeless: ReadonlyArray<string>
  /** How many processes each node would have. */
  readonly loads: ReadonlyMap<string, number>
}

/** The processes that `link` ties together, and which of them restart after a crash. */
export interface LinkOptions {
  /**
   * `"one_for_all"`: if one crashes or loses its node, all restart. `"rest_for_one"`: those after it restart. If one is
   * given up, the processes that would have restarted with it are given up too.
   */
  readonly strategy: Link["strategy"]
  /** In order of dependency, on any nodes. A process can be in only one link. */
  readonly names: ReadonlyArray<string>
}

/** Starts, restarts and stops the processes of all sworms, on any node. */
export interface Supervisor {
  /**
   * Registers a name and starts its process, on the node that placement picks among those that host the sworm. Returns
   * once `init` has finished and a second node has stored the registration.
   */
  readonly start: (request: StartRequest) => Effect.Effect<ProcessRef, RegisterError>
  /** Like `start`, for many processes of one sworm. Returns the result of each, in the same order. */
  readonly startAll: (
    requests: ReadonlyArray<StartRequest>
  ) => Effect.Effect<ReadonlyArray<Exit.Exit<ProcessRef, RegisterError>>>
  /** Stops a process on any node, and ends its registration. */
  readonly terminate: (sworm: string, name: string) => Effect.Effect<void, NotRegistered | Unavailable>
  /** The processes of a sworm except sleeping ones, on one node or on all. */
  readonly which: (sworm: string, node?: string) => Effect.Effect<ReadonlyArray<Child>>
  /** How many processes each node runs, not counting sleeping ones. */
  readonly countChildren: (sworm: string) => Effect.Effect<ReadonlyMap<string, number>>
  /** Ties processes together, and replaces earlier links between them. */
  readonly link: (
    sworm: string,
    link: LinkOptions
  ) => Effect.Effect<void, NotRegistered | InvalidInput | Unavailable>
  /** Takes a process out of its link. */
  readonly unlink: (sworm: string, name: string) => Effect.Effect<void, NotRegistered | Unavailable>
  /** Processes that were given up and not started since: the latest 1,000 of each node. */
  readonly givenUp: (sworm: string) => Effect.Effect<ReadonlyArray<GivenUp>>
  /**
   * Starts a process again that was given up, with its metadata and groups and a fresh restart budget: from its state in the
   * snapshot store, or else from its args. Aliases, lease and link are not restored. A process with a durable name has kept
   * everything, and only ends its pause. If a name waits because no node can read its state, this deletes the state.
   */
  readonly reset: (
    sworm: string,
    name: string,
    options?: ResetOptions
  ) => Effect.Effect<ProcessRef, NotRegistered | RegisterError>
  /** Explains where a name is, why, and what has happened to it. */
  readonly explain: (sworm: string, name: string) => Effect.Effect<Explanation>
  /** Shows what a change of placement or nodes would move, without moving it. Needs a node that hosts the sworm. */
  readonly plan: (sworm: string, change: PlanChange) => Effect.Effect<Option.Option<Plan>>
  /**
   * Lets processes of a sworm run on this node, until the scope closes.
   *
   * @internal
   */
  readonly host: (sworm: Hosted) => Effect.Effect<void, never, Scope.Scope>
  /** Events of this node from now on. A subscriber that is 4,096 events behind misses the oldest. */
  readonly events: Stream.Stream<SupervisorEvent>
}

/** The key of the service: `yield* Supervisor.Supervisor`. */
export const Supervisor: Context.Service<Supervisor, Supervisor> = ofBackend<Supervisor>("sworm/Supervisor")
