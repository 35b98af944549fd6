/** The client of a sworm. It works the same on every node, wherever the processes are. */
import type { Duration, Effect, Exit, Option, Schema, Scope, Stream } from "effect"
import type { Rpc, RpcMiddleware } from "effect/rpc"
import type { CallOptions } from "./Dispatch.ts"
import type * as Process from "./Process.ts"
import type {
  AdoptOptions,
  DurableEntry,
  DurableQuery,
  Entry,
  Guarantee,
  Lookup,
  MonitorEvent,
  Query,
  RegistryChange,
  ReplaceOptions,
  WatchEvent
} from "./Registry.ts"
import type {
  CallError,
  InvalidInput,
  NameTaken,
  NotOwner,
  NotRegistered,
  ProcessRef,
  RegisterError,
  Unavailable
} from "./SwormError.ts"
import type {
  Child,
  Explanation,
  GivenUp,
  LinkOptions,
  Plan,
  PlanChange,
  ResetOptions,
  SupervisorEvent
} from "./Supervisor.ts"
import type { ViewOf } from "./View.ts"

/** Options of one registration. They win over those of the process type, and these over the sworm's. */
export interface RegisterOptions<Metadata = unknown>
  extends Omit<Process.ProcessOptions, "backoff" | "reentrant" | "snapshot">, AdoptOptions<Metadata> {}

/** A name for `registerAll` and `ensureAll`, with the options of its registration. */
export interface ToRegister<in out P extends Process.Any, in out Key = string, in out Metadata = unknown>
  extends RegisterOptions<Metadata> {
  readonly name: Key
  readonly args: P["args"]["~type.make.in"]
}

/** The result for one of many names. */
export interface Outcome<out Key, out A, out E> {
  readonly name: Key
  readonly exit: Exit.Exit<A, E>
}

/** The result of one member of a group in a `multicall`. */
export interface MulticallResult<A, E> {
  readonly ref: ProcessRef
  readonly exit: Exit.Exit<A, E | CallError>
}

export type RpcsOf<P> = P extends Process.ProcessType<string, infer _A, infer _S, infer Rpcs> ? Rpcs : never
type RpcOfTag<P, Tag extends string> = Process.Tagged<RpcsOf<P>, Tag>
type TagsOf<P> = Process.EffectTags<RpcsOf<P>>

/** The options of `follow`. */
export interface FollowOptions {
  /**
   * The shortest time between two values. Changes that come faster are skipped, except the latest. It can't be
   * lower than the default. Default 20 ms.
   */
  readonly atMost?: Duration.Input | undefined
  /** How long to wait for the first value. Default 5 seconds. */
  readonly timeout?: Duration.Input | undefined
}

/** Errors of starting a process that may exist already. */
export type EnsureError = Exclude<RegisterError, NameTaken>

/** Selects the names to watch: one name, all names with a prefix (in their encoded form), or everything. */
export type Watched<Key> = { readonly name: Key } | { readonly prefix: string } | "everything"

/**
 * The client of a sworm: what `yield* Counters` gives. Names are strings, or values of the sworm's key schema. If the
 * schema refuses a key, methods that can't fail with `InvalidInput` die of it.
 */
export interface SwormClient<in out P extends Process.Any, in out Key = string, in out Metadata = unknown> {
  // ---- registering

  /**
   * Registers a name and starts its process on the node that placement picks. Returns once `init` has finished and a
   * second node has stored the registration.
   *
   * @param name - Fails with `NameTaken` if a process has it already.
   * @param type - One of the sworm's process types.
   * @param args - What `init` gets, on every start of the process.
   * @param options - Metadata, a lease, and options that differ from those of the type.
   */
  readonly register: <Q extends P>(
    name: Key,
    type: Q,
    args: Q["args"]["~type.make.in"],
    options?: RegisterOptions<Metadata>
  ) => Effect.Effect<ProcessRef, RegisterError>
  /**
   * Returns the process that has the name, or registers one if there is none. It asks the node of that process: if the process
   * is ending, it waits up to 30 seconds for that, and registers the next one.
   */
  readonly whereisOrRegister: <Q extends P>(
    name: Key,
    type: Q,
    args: Q["args"]["~type.make.in"],
    options?: RegisterOptions<Metadata>
  ) => Effect.Effect<ProcessRef, EnsureError>
  /**
   * Registers many names at once, like `register`, with hundreds in each request between nodes. Returns the result of
   * each, in the same order; one that fails does not affect the others.
   */
  readonly registerAll: <Q extends P>(
    type: Q,
    processes: Iterable<ToRegister<Q, Key, Metadata>>
  ) => Effect.Effect<ReadonlyArray<Outcome<Key, ProcessRef, RegisterError>>>
  /** Like `registerAll`, but by `whereisOrRegister`: for all processes that should run when a program has started. */
  readonly ensureAll: <Q extends P>(
    type: Q,
    processes: Iterable<ToRegister<Q, Key, Metadata>>
  ) => Effect.Effect<ReadonlyArray<Outcome<Key, ProcessRef, EnsureError>>>
  /** Stops the process for good, and frees all its names. Given an alias, it only removes that. */
  readonly unregister: (name: Key) => Effect.Effect<void, NotRegistered | Unavailable>
  /** Stops many processes at once. Returns the result of each name, in the same order. */
  readonly unregisterAll: (
    names: Iterable<Key>
  ) => Effect.Effect<ReadonlyArray<Outcome<Key, void, NotRegistered | InvalidInput | Unavailable>>>
  /** The same as `unregister`, named after Horde's `terminate_child`. */
  readonly terminate: (name: Key) => Effect.Effect<void, NotRegistered | Unavailable>
  /**
   * Gives a name to something that already runs here: a socket that came in, a game that is played. It is never moved or
   * restarted, and its name ends with the scope. With a process type and handlers it answers that type's messages, from
   * any node; without them, calls to it fail.
   */
  readonly adopt: {
    <Q extends P, H extends Process.Answers<RpcsOf<Q>, never> | Process.Answers<RpcsOf<Q>, unknown>>(
      name: Key,
      type: Q,
      handlers: H & Process.NoOthers<H, RpcsOf<Q>["_tag"]>,
      options?: AdoptOptions<Metadata> & ReplaceOptions
    ): Effect.Effect<ProcessRef, RegisterError, Scope.Scope | Process.UnprovidedServices<H, RpcsOf<Q>>>
    (
      name: Key,
      options?: AdoptOptions<Metadata> & ReplaceOptions
    ): Effect.Effect<ProcessRef, RegisterError, Scope.Scope>
  }
  /** Gives a process an additional name, under which it can be found and called too. */
  readonly alias: (
    alias: Key,
    name: Key
  ) => Effect.Effect<ProcessRef, NameTaken | NotRegistered | InvalidInput | Unavailable>
  /** Renews the lease of a registration. */
  readonly renew: (name: Key) => Effect.Effect<void, NotRegistered | Unavailable>

  // ---- look-ups

  /** Whether a name or an alias is registered: awake, asleep or adopted, on any backend. It wakes nothing. */
  readonly exists: (name: Key) => Effect.Effect<boolean, Unavailable>
  /**
   * All registered names that match a prefix, group, process type or predicate: awake, asleep or adopted, on any backend. It reads
   * them page by page, in the order of their UTF-8, and wakes none.
   */
  readonly list: (
    query?: DurableQuery<Metadata | undefined>
  ) => Stream.Stream<DurableEntry<Metadata | undefined>, Unavailable>
  /**
   * Returns who runs the name, as this node knows it, and so misses a sleeping name: see `exists`. With the guarantee `"owner"`, it
   * wakes such a name. If you ask for a guarantee, the answer says which one it has.
   * `"linearizable"` asks PostgreSQL or etcd; on gossip it fails with `Unavailable`.
   */
  readonly whereis: {
    (name: Key): Effect.Effect<Option.Option<ProcessRef>>
    (name: Key, guarantee: Guarantee): Effect.Effect<Lookup, Unavailable>
  }
  /** All names except sleeping ones, in order: see `list`. */
  readonly registered: Effect.Effect<ReadonlyArray<ProcessRef>>
  /** Returns everything that is registered with a name, but misses a sleeping name: see `list`. */
  readonly entry: (name: Key) => Effect.Effect<Option.Option<Entry<Metadata | undefined>>>
  /** Entries that match a prefix, node, process type, group or predicate, except sleeping names, in order of name: see `list`. */
  readonly select: (
    query?: Query<Metadata | undefined>
  ) => Effect.Effect<ReadonlyArray<Entry<Metadata | undefined>>>
  /**
   * The durable names that match a prefix, group, process type or predicate, asleep or not, in the order of their
   * UTF-8. It reads them page by page, and wakes none. On gossip it fails unless the sworm is durable.
   */
  readonly stored: (
    query?: DurableQuery<Metadata | undefined>
  ) => Stream.Stream<DurableEntry<Metadata | undefined>, Unavailable>
  /** The number of names that `stored` lists. It reads them all: a prefix or a group makes it faster. */
  readonly countStored: (query?: DurableQuery<Metadata | undefined>) => Effect.Effect<number, Unavailable>
  /** All names of a process, or none if it is sleeping. The first is the one that it was registered under. */
  readonly keys: (ref: ProcessRef) => Effect.Effect<ReadonlyArray<string>>
  /** The key that the name of a ref encodes. */
  readonly keyOf: (ref: Pick<ProcessRef, "name">) => Effect.Effect<Key, InvalidInput>
  /** The number of names except sleeping ones, on one node or on all. */
  readonly count: (node?: string) => Effect.Effect<number>
  /** Reports what is there, except sleeping names, and then every change, without a gap. */
  readonly watch: (what: Watched<Key>) => Stream.Stream<WatchEvent<Metadata | undefined>>
  /** Reports whether a process is up: its present state, then each change with its reason. */
  readonly monitor: (name: Key) => Stream.Stream<MonitorEvent>
  /**
   * Changes of the names' holders, from now on, like Horde's listeners. A slow reader misses the oldest; `watch` misses
   * none, but begins with all present names.
   */
  readonly changes: Stream.Stream<RegistryChange>

  // ---- messages

  /** A typed client of one process, by name. The process doesn't have to exist yet. */
  readonly client: <Q extends P>(type: Q, name: Key, options?: CallOptions) => Process.Client<RpcsOf<Q>, CallError>
  /**
   * Follows a view of a process's state: its present value, then the latest one after each change, at the reader's pace.
   * Goes on when the process moves, restarts or is taken over. Fails with `Stopped` when it ends, and with `NotRegistered`
   * if nobody has the name; or with the error of the view's middleware.
   */
  readonly follow: <V extends Schema.Top, M extends RpcMiddleware.AnyService = never>(
    view: ViewOf<P, V, M>,
    name: Key,
    options?: FollowOptions
  ) => Stream.Stream<V["Type"], CallError | M["error"]["Type"]>
  /**
   * Like `client`, but a call starts the process first if nobody has the name. Answers to messages with a key end with their
   * process: a call that is repeated after that starts a new one, which executes it again.
   */
  readonly ensure: <Q extends P>(
    type: Q,
    name: Key,
    args: Q["args"]["~type.make.in"],
    options?: RegisterOptions<Metadata> & CallOptions
  ) => Process.Client<RpcsOf<Q>, CallError | EnsureError>
  /**
   * Sends a message to a process and waits for its answer.
   *
   * @param type - The type of the process.
   * @param name - Its name, or an alias.
   * @param tag - The message, as named in `Rpc.make`.
   * @param payload - The message's payload, or `undefined`; then options, such as `timeout`.
   * @deprecated Use `client(type, name, options)`, which has a method for each message, also for streams.
   */
  readonly call: <Q extends P, Tag extends TagsOf<Q>>(
    type: Q,
    name: Key,
    tag: Tag,
    ...payload: Process.MessageArguments<RpcOfTag<Q, Tag>, CallOptions>
  ) => Effect.Effect<Rpc.Success<RpcOfTag<Q, Tag>>, Rpc.Error<RpcOfTag<Q, Tag>> | CallError>
  /**
   * Sends a message without waiting for an answer. Returns `false` if nobody has the name. Messages from one node to
   * one name are handled in the order in which they were sent, each at most once, even if the process moves. A lost
   * message delays later ones by half a second.
   *
   * @param type - The type of the process.
   * @param name - Its name, or an alias.
   * @param tag - The message, as named in `Rpc.make`.
   * @param payload - The message's payload, if it has one.
   */
  readonly cast: <Q extends P, Tag extends TagsOf<Q>>(
    type: Q,
    name: Key,
    tag: Tag,
    ...payload: Process.PayloadArgument<RpcOfTag<Q, Tag>>
  ) => Effect.Effect<boolean, CallError>

  // ---- groups

  /** Adds a process to a group. */
  readonly join: (group: string, name: Key) => Effect.Effect<void, NotRegistered | InvalidInput | Unavailable>
  /** Removes a process from a group. */
  readonly leave: (group: string, name: Key) => Effect.Effect<void, NotRegistered | Unavailable>
  /** The members of a group except sleeping ones, in order of name: see `list`. */
  readonly members: (group: string) => Effect.Effect<ReadonlyArray<ProcessRef>>
  /** All groups that have members, not counting sleeping ones, in order. */
  readonly groups: Effect.Effect<ReadonlyArray<string>>
  /**
   * Casts a message to all members of a group. Returns how many it was sent to. Durable members that sleep are woken in
   * turns, and it returns after the last of them.
   */
  readonly publish: <Q extends P, Tag extends TagsOf<Q>>(
    type: Q,
    group: string,
    tag: Tag,
    ...payload: Process.PayloadArgument<RpcOfTag<Q, Tag>>
  ) => Effect.Effect<number, CallError>
  /** Calls all members of a group at once. If a member is slow or crashes, only its own result is a failure. */
  readonly multicall: <Q extends P, Tag extends TagsOf<Q>>(
    type: Q,
    group: string,
    tag: Tag,
    ...payload: Process.MessageArguments<RpcOfTag<Q, Tag>, CallOptions>
  ) => Effect.Effect<ReadonlyArray<MulticallResult<Rpc.Success<RpcOfTag<Q, Tag>>, Rpc.Error<RpcOfTag<Q, Tag>>>>>

  // ---- metadata

  /** Replaces the metadata of a name. Works on any node. */
  readonly setMetadata: (
    name: Key,
    metadata: Metadata
  ) => Effect.Effect<void, NotRegistered | InvalidInput | Unavailable>
  /**
   * Changes the metadata of a name atomically. Works only on the node that holds the name, for example in its handlers.
   */
  readonly updateMetadata: (
    name: Key,
    update: (metadata: Metadata | undefined) => Metadata
  ) => Effect.Effect<Metadata, NotOwner | NotRegistered | InvalidInput | Unavailable>
  /** Reads a value that belongs to the sworm as a whole. It is the same on every node; the last write wins. */
  readonly meta: (key: string) => Effect.Effect<Option.Option<unknown>>
  /** Writes a value of the sworm. */
  readonly putMeta: (key: string, value: unknown) => Effect.Effect<void, InvalidInput | Unavailable>
  /** Removes a value of the sworm. */
  readonly deleteMeta: (key: string) => Effect.Effect<void, InvalidInput | Unavailable>

  // ---- supervision

  /** The processes of one node or of all nodes, without sleeping ones. */
  readonly which: (node?: string) => Effect.Effect<ReadonlyArray<Child>>
  /** How many processes each node runs, not counting sleeping ones. */
  readonly countChildren: Effect.Effect<ReadonlyMap<string, number>>
  /** Ties processes together, so that they restart, and are given up, together. */
  readonly link: (
    link: Omit<LinkOptions, "names"> & { readonly names: ReadonlyArray<Key> }
  ) => Effect.Effect<void, NotRegistered | InvalidInput | Unavailable>
  /** Takes a process out of its link. */
  readonly unlink: (name: Key) => Effect.Effect<void, NotRegistered | Unavailable>
  /** Processes that exceeded their restart limit and have not been started since. */
  readonly givenUp: Effect.Effect<ReadonlyArray<GivenUp>>
  /** Starts a process again that was given up. If it waits because no node can read its state, this deletes the state. */
  readonly reset: (name: Key, options?: ResetOptions) => Effect.Effect<ProcessRef, NotRegistered | RegisterError>
  /** Explains where a name is, why, and what has happened to it. */
  readonly explain: (name: Key) => Effect.Effect<Explanation>
  /** Shows what a change of placement or nodes would move. Works only on nodes that host the sworm. */
  readonly plan: (change: PlanChange) => Effect.Effect<Option.Option<Plan>>
  /** Events of the sworm's processes on this node, from now on. */
  readonly events: Stream.Stream<SupervisorEvent>
}
