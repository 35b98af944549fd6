/**
 * The supervisor starts each process on the node that the placement selects, restarts it after a crash, and stops it.
 *
 * Every backend provides this service. A sworm's client has typed versions of most of its functions, so use the service
 * directly only in code that works with any sworm, such as a monitoring tool. The functions take a sworm's id.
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
import type { Context, Duration, Effect, Exit, Option, Scope, Stream } from "effect"
import type { Hosted } from "./model/hosted/hostedSworm.ts"
import type { Placement } from "./Placement.ts"
import type { Restart } from "./Process.ts"
import type { Link, SpecOptions } from "./protocol/rules/claims.ts"
import type { InvalidInput, NotRegistered, ProcessRef, RegisterError, Unavailable } from "./SwormError.ts"
import { backendServiceKey } from "./util/effect/serviceKeys.ts"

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
  /** Deletes the registration if `renew` is not called for this long. Default: no lease. */
  readonly lease?: Duration.Input | undefined
  /** Plain data, replicated to every node. */
  readonly metadata?: unknown
}

/** The options of `reset`. */
export interface ResetOptions {
  /**
   * Discards the state and starts the process from its args.
   *
   * Use this if the state makes the process crash on every start. Sworm emits `StateDropped`. Default `false`.
   */
  readonly dropState?: boolean | undefined
}

/** A process and its status. If its node does not respond within a second, the information comes from the registry. */
export interface Child {
  readonly ref: ProcessRef
  readonly type: string
  readonly status: "starting" | "running" | "restarting" | "moving" | "passive"
}

/**
 * Events of the processes on this node.
 *
 * The events that report a loss also appear in the log and in the metrics. Each sworm logs at most one line per kind of
 * event every 5 seconds, and counts the events that it has left out. `Returned` and `Forgotten` concern a whole node,
 * so every sworm reports them.
 */
export type SupervisorEvent =
  /**
   * A process was registered on this node, whoever requested the registration, or this node has taken the process over
   * from the database, or from another node after a failure. `Handoff` reports moves in `moves`.
   */
  | { readonly _tag: "Started"; readonly ref: ProcessRef }
  | { readonly _tag: "Crashed"; readonly ref: ProcessRef; readonly detail: string }
  /** The process restarts because a linked process has crashed. */
  | { readonly _tag: "Followed"; readonly ref: ProcessRef }
  /**
   * The process exceeded its restart limit. If it has snapshots, or has failed to start after a move, it is paused for
   * `pauseMs`. Otherwise it has failed permanently, which frees its name.
   */
  | {
    readonly _tag: "GivenUp"
    readonly ref: ProcessRef
    readonly detail: string
    readonly pauseMs?: number | undefined
  }
  /**
   * The message of a timer can't be read, or its handler fails, dies or makes changes that can never be stored.
   * `detail` says whether the timer is kept.
   *
   * A timer whose handler or middleware fails with an error counts as handled, and its changes are committed. A timer
   * whose handler dies, is interrupted or exceeds a limit is retried after 1, 2, 4, 8, 16 and 32 seconds. These crashes
   * don't count towards the restart limit, and waiting for the store doesn't use up attempts. If all seven attempts
   * fail, what happens next depends on the timer:
   *
   * - A repeating timer tries again after its period.
   * - A one-shot timer is _kept_. Sworm retries it with delays that double from a minute up to a day, and its process
   *   stays in memory. After a move, a restart of the node, `sworm restart` or `reset`, the timer fires immediately and
   *   gets seven new attempts.
   * - A cron timer is retried like a one-shot timer, but only until its next scheduled run, which replaces the failed
   *   run. Each run begins again with the shortest delay.
   */
  | { readonly _tag: "TimerFailed"; readonly ref: ProcessRef; readonly timer: string; readonly detail: string }
  /** A send could not be delivered, and the sender's `returned` hook has handled it. */
  | {
    readonly _tag: "SendReturned"
    readonly ref: ProcessRef
    readonly to: { readonly sworm: string; readonly name: string }
    readonly tag: string
    readonly reason: "Failed" | "Crashed" | "NotRegistered" | "OutcomeUnknown"
    readonly detail: string
  }
  /** Pending sends will be neither delivered nor returned, or were returned to a process whose state is being deleted. */
  | { readonly _tag: "SendsDropped"; readonly ref: ProcessRef; readonly detail: string }
  /** Merging two instances after a network partition dropped this timer of one instance. */
  | { readonly _tag: "TimerDropped"; readonly ref: ProcessRef; readonly timer: string; readonly detail: string }
  /** The process has stopped. For an adopted name, `detail` says why the name was lost while its owner still runs. */
  | { readonly _tag: "Stopped"; readonly ref: ProcessRef; readonly detail?: string | undefined }
  /** The process released its resources but keeps its state; the next message wakes it. */
  | { readonly _tag: "Passivated"; readonly ref: ProcessRef }
  /** The process continues from a snapshot of this age, after the loss of its node or of the whole cluster. */
  | { readonly _tag: "Restored"; readonly ref: ProcessRef; readonly ageMs: number }
  /** Two processes took the same alias during a network partition, and this process has lost the alias. */
  | { readonly _tag: "AliasLost"; readonly ref: ProcessRef; readonly alias: string }
  /**
   * The process starts from its args, because all nodes that have its state are dead or unreachable. If one of those
   * nodes returns, the states are merged. Once all of them have restarted or been evicted, Sworm emits `StateLost`.
   *
   * The event also reports a failover that has stopped waiting for a living node that may have a newer state.
   */
  | { readonly _tag: "StateUnreachable"; readonly ref: ProcessRef; readonly detail: string }
  /**
   * A state was lost for one of these reasons. Except in the first case, the next instance starts from its args.
   *
   * - This instance stopped after a network partition, and could not send its state to the surviving instance.
   * - The process's node was lost, together with all replicas of the state.
   * - The process's node left, and no other node took the process, or the state was invalid or too large to move.
   * - The process started elsewhere while its node had no quorum or no lease.
   * - The process crashed or restarted through a link, and had no snapshot.
   * - The process failed permanently or was `"temporary"`, so that its snapshots were deleted.
   *
   * A state that a process type discards in a move, by `handoff: false` or `Handoff.restart`, doesn't count as lost.
   * Neither does the unchanged state of `init` in a crash.
   */
  | { readonly _tag: "StateLost"; readonly ref: ProcessRef; readonly detail: string }
  /**
   * A state, or its latest changes, were discarded for one of these reasons:
   *
   * - `reset` was called with `dropState`.
   * - A `"permanent"` process ran `self.stop`.
   * - Two instances conflicted, or a missing state has returned, and the type has no `resolveConflict`.
   * - The name was registered with a different process type.
   * - The node is leaving, and `beginHandoff` rejected the move.
   * - The process was deleted on the other side of a network partition.
   * - A process with periodic snapshots lost the changes since its last snapshot. That happens if it crashes or
   *   restarts through a link, if its node leaves without a target for it, or if it restarts elsewhere while its node
   *   has no quorum or no lease.
   */
  | { readonly _tag: "StateDropped"; readonly ref: ProcessRef; readonly detail: string }
  /**
   * This node dropped a cast, or `count` casts did not arrive in time, in which case `message` is unknown. `ref` has
   * the recipient's name and this node's id. Its epoch is 0 unless the recipient runs on this node. After a failover,
   * `count` can include casts that the earlier instance has handled since its last snapshot.
   *
   * `publish` emits this event for each member that it skips, and with an empty `ref.name` if it can't list all
   * members. It skips the members that are still asleep if it has woken none for 30 seconds, or if you interrupt it.
   *
   * Some losses have no event. A node that is killed loses its queued casts. If a recipient's machine loses power or
   * its network, the connection looks open for up to `silenceTimeout`. The casts of that time count as sent, and are
   * logged as possibly lost when the connection breaks.
   */
  | {
    readonly _tag: "CastDropped"
    readonly ref: ProcessRef
    readonly message: string | undefined
    readonly count: number
    readonly detail: string
  }
  /**
   * This node has returned after its eviction (`forgetAfter`). It has registered `kept` of its processes again, and has
   * stopped the others because other nodes hold their names.
   */
  | { readonly _tag: "Returned"; readonly node: string; readonly kept: number; readonly stopped: number }
  /**
   * The node that had been dead the longest was evicted early, because the cluster exceeded `maxTombs`. Every node
   * emits this event.
   */
  | { readonly _tag: "Forgotten"; readonly node: string; readonly deadMs: number }
  /** This node could not renew its lease in PostgreSQL or etcd. It has stopped its processes, and keeps trying. */
  | { readonly _tag: "LeaseLost"; readonly node: string }
  /** This node has a lease in PostgreSQL or etcd again, and can run processes there. */
  | { readonly _tag: "LeaseRegained"; readonly node: string }
  /**
   * This node failed to start a process after a failover, or no node can decode the state. The node will retry.
   *
   * If `init` fails in a failover, or when a sleeping process wakes, Sworm logs the failure and retries the start after
   * growing pauses of up to ten seconds. Calls to the process and changes of its name wait until their timeout
   * meanwhile.
   */
  | { readonly _tag: "StartFailed"; readonly sworm: string; readonly name: string; readonly detail: string }

/** A process that exceeded its restart limit. */
export interface GivenUp {
  readonly name: string
  readonly type: string
  /** The node on which the process failed permanently. */
  readonly node: string
  readonly epoch: number
  /** The time of the failure, in ms since 1970. */
  readonly atMs: number
  readonly detail: string
}

/** Describes where a process runs, and why. */
export interface Explanation {
  readonly name: string
  /** The node that the placement selects. Missing if the placement accepts no node, or is sticky. */
  readonly home: string | undefined
  readonly holder: ProcessRef | undefined
  readonly status: "running" | "passive" | "down" | "moving" | "waiting" | "adopted" | "not registered"
  /** The reason, in a sentence. */
  readonly why: string
  /** The name of the placement, and the nodes that it can choose from, with their loads. */
  readonly placement: string
  readonly candidates: ReadonlyArray<{ readonly node: string; readonly load: number }>
  /** The node that serializes registrations of the name. */
  readonly registrar: string | undefined
  /** The nodes that keep a replica of the process's state, if the process type uses snapshots. */
  readonly keptBy: ReadonlyArray<string>
  /** The node to which the process is about to move. */
  readonly pendingMove: string | undefined
  /** The time since which the state has existed without being reset, in ms since 1970. */
  readonly aliveSince: number | undefined
  /**
   * The recent history of the process, oldest first. It is collected from the registration and from the nodes that
   * respond within a second.
   */
  readonly history: ReadonlyArray<{ readonly atMs: number; readonly what: string }>
}

/** A change to preview: a different placement, removed nodes, or added nodes. */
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
   * Which processes restart when one crashes or loses its node: all of them (`"one_for_all"`), or those listed after it
   * (`"rest_for_one"`).
   *
   * A restart through a link doesn't count towards a restart limit. If a process fails permanently, so do the processes
   * that would have restarted with it, unless they have snapshots.
   */
  readonly strategy: Link["strategy"]
  /**
   * The processes to link, in dependency order.
   *
   * They can run on different nodes. A process can be in only one link. Linking the same processes again replaces their
   * link without restarting them. If a leaving node has to close linked processes, each closes before the processes
   * that it depends on.
   */
  readonly names: ReadonlyArray<string>
}

/** Starts, restarts and stops the processes of all sworms, on any node. */
export interface Supervisor {
  /**
   * Registers a name and starts its process, on the node that placement picks among those that host the sworm. Returns
   * once `init` has finished and a second node has stored the registration.
   *
   * @example
   * ```ts fragment
   * const likes = { name: "likes", type: "Counter", args: { start: 0 } }
   * const ref = yield* supervisor.start({ sworm: "Counters", ...likes })
   * console.log(ref.node) // prints: a
   * ```
   */
  readonly start: (request: StartRequest) => Effect.Effect<ProcessRef, RegisterError>
  /** Starts many processes of one sworm, as `start` does for one. Returns the result of each, in the same order. */
  readonly startAll: (
    requests: ReadonlyArray<StartRequest>
  ) => Effect.Effect<ReadonlyArray<Exit.Exit<ProcessRef, RegisterError>>>
  /**
   * Stops and deletes a process on any node, including its stored state, like `unregister`. It suits a tool that knows
   * a sworm only by its name.
   *
   * On gossip, if no node has the process's type, neither function can wait for pending sends, so both delete the
   * process _forcibly_. The sends that Sworm then drops may or may not have arrived.
   */
  readonly terminate: (sworm: string, name: string) => Effect.Effect<void, NotRegistered | Unavailable>
  /**
   * Lists the sworm's processes with their status, on one node or on all nodes. **Omits sleeping processes.**
   *
   * @example
   * ```ts fragment
   * const [child] = yield* supervisor.which("Counters")
   * console.log(child?.ref.name, child?.status) // prints: visits running
   * ```
   */
  readonly which: (sworm: string, node?: string) => Effect.Effect<ReadonlyArray<Child>>
  /** Counts the processes on each node. **Omits sleeping processes.** */
  readonly countChildren: (sworm: string) => Effect.Effect<ReadonlyMap<string, number>>
  /** Ties processes together, and replaces earlier links between them. */
  readonly link: (
    sworm: string,
    link: LinkOptions
  ) => Effect.Effect<void, NotRegistered | InvalidInput | Unavailable>
  /** Removes a process from its link. */
  readonly unlink: (sworm: string, name: string) => Effect.Effect<void, NotRegistered | Unavailable>
  /** Lists the processes that are paused or have failed permanently. Each node keeps the latest 1,000. */
  readonly givenUp: (sworm: string) => Effect.Effect<ReadonlyArray<GivenUp>>
  /**
   * Restarts a process that has exceeded its restart limit, with its metadata, its groups and a fresh restart budget. A
   * process without snapshots starts from its args, without its aliases, its lease and its link. A process with
   * snapshots keeps its state and all of these, so `reset` only ends its pause.
   *
   * If the process is waiting because no node can decode its state, **`reset` deletes that state**, even without
   * `dropState`.
   */
  readonly reset: (
    sworm: string,
    name: string,
    options?: ResetOptions
  ) => Effect.Effect<ProcessRef, NotRegistered | RegisterError>
  /** Explains where a process runs, why it was placed there, and what has happened to it recently. */
  readonly explain: (sworm: string, name: string) => Effect.Effect<Explanation>
  /**
   * Previews which processes would move after a change of placement or nodes, without moving any. Works only on a node
   * that hosts the sworm.
   */
  readonly plan: (sworm: string, change: PlanChange) => Effect.Effect<Option.Option<Plan>>
  /**
   * Lets processes of a sworm run on this node, until the scope closes.
   *
   * @internal
   */
  readonly host: (sworm: Hosted) => Effect.Effect<void, never, Scope.Scope>
  /**
   * Streams this node's future supervisor events. A subscriber that falls 4,096 events behind misses the oldest.
   *
   * @example
   * ```ts fragment
   * const log = Stream.runForEach(supervisor.events, Effect.log)
   * yield* Effect.forkScoped(log, { startImmediately: true })
   * ```
   */
  readonly events: Stream.Stream<SupervisorEvent>
}

/**
 * The key of the service that starts, restarts, links and stops processes. Every backend provides the service.
 *
 * @example
 * ```ts fragment
 * const supervisor = yield* Supervisor.Supervisor
 * console.log((yield* supervisor.which("Counters")).length) // prints: 1
 * ```
 */
export const Supervisor: Context.Service<Supervisor, Supervisor> = backendServiceKey<Supervisor>("sworm/Supervisor")
