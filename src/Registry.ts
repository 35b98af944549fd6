/**
 * Says who has which name: the names, groups and metadata of all sworms, readable on every node.
 *
 * Every backend provides this service. A sworm's client has most of its functions, with types; use the service itself for
 * code that works on any sworm. Its functions take the id of a sworm, which scopes the names.
 *
 * @example
 * ```ts
 * import { Effect, Option } from "effect"
 * import { Memory, Registry } from "@sworm/sworm"
 *
 * const program = Effect.gen(function* () {
 *   const registry = yield* Registry.Registry
 *   yield* registry.adopt("Sockets", "ada", { metadata: { room: "kitchen" } })
 *   yield* registry.join("Sockets", "online", "ada")
 *   console.log(Option.isSome(yield* registry.whereis("Sockets", "ada")))
 *   // prints: true
 *   const online = yield* registry.members("Sockets", "online")
 *   console.log(online.map(({ name }) => name).join()) // prints: ada
 * })
 * await Effect.runPromise(
 *   program.pipe(Effect.scoped, Effect.provide(Memory.layer))
 * )
 * ```
 *
 * @module
 */
import { Context, type Duration, type Effect, type Exit, type Option, type Scope, type Stream } from "effect"
import type { EndReason } from "./protocol/rules/claims.ts"
import { ofBackend } from "./util/serviceKeys.ts"
import type { Answering } from "./model/hosted/hosted.ts"
import type {
  InvalidInput,
  NameTaken,
  NotOwner,
  NotRegistered,
  ProcessRef,
  RegisterError,
  Unavailable
} from "./SwormError.ts"

export type { EndReason } from "./protocol/rules/claims.ts"

/** The holder of a name has changed. `ref` is missing if nobody has it any more. */
export interface RegistryChange {
  readonly sworm: string
  readonly name: string
  readonly ref: ProcessRef | undefined
  readonly before: ProcessRef | undefined
}

/** Everything that is registered with a name. */
export interface Entry<Metadata = unknown> {
  readonly ref: ProcessRef
  /** The process type; missing for adopted names that answer no messages. */
  readonly type: string | undefined
  readonly metadata: Metadata
  readonly groups: ReadonlyArray<string>
  /** Every name of the process, first the one that it was registered under. */
  readonly names: ReadonlyArray<string>
}

/** A name that outlives all nodes. */
export interface DurableEntry<Metadata = unknown> extends Omit<Entry<Metadata>, "ref"> {
  readonly name: string
  /** Whether no node runs its process: the next message wakes it. */
  readonly isAsleep: boolean
}

/**
 * Selects stored names, in the order of their UTF-8.
 *
 * @internal
 */
export interface StoredQuery {
  /** Only names after this one. */
  readonly after?: string | undefined
  readonly prefix?: string | undefined
  readonly group?: string | undefined
  /** Default and maximum: 200. */
  readonly limit?: number | undefined
}

/** Which durable names to list or count: those that match all given conditions. */
export interface DurableQuery<Metadata = unknown> {
  /** Only names after this one, to go on with a list. */
  readonly after?: string | undefined
  readonly prefix?: string | undefined
  readonly group?: string | undefined
  readonly type?: string | undefined
  /** Checked last, on this node, for each name with the prefix and in the group. If it throws, the query dies of that. */
  readonly where?: ((entry: DurableEntry<Metadata>) => boolean) | undefined
}

/**
 * The outcome of an attempt to wake a name.
 *
 * @internal
 */
export type WakeOutcome =
  | { readonly _tag: "Running" }
  /** The name has ended. */
  | { readonly _tag: "Absent" }
  /** `isLasting`: further attempts fail, too, until an operator acts. */
  | { readonly _tag: "Failed"; readonly why: string; readonly isLasting: boolean }

/**
 * Operations of a registry on durable names.
 *
 * @internal
 */
export interface StoredNames {
  /** Declares that the names of a sworm are durable: calls wait for a node that hosts it. */
  readonly declare: (sworm: string) => Effect.Effect<void>
  /** Returns the next stored names. */
  readonly page: (sworm: string, query?: StoredQuery) => Effect.Effect<ReadonlyArray<DurableEntry>, Unavailable>
  /** Returns all stored names after `after`. On a strict backend this is much faster than asking for each page. */
  readonly all: (sworm: string, query?: Omit<StoredQuery, "limit">) => Stream.Stream<DurableEntry, Unavailable>
  /** Returns all members of a group, whether a node runs them or not. Waits a limited time for a store that is away. */
  readonly members: (sworm: string, group: string) => Effect.Effect<ReadonlyArray<string>, Unavailable>
  /**
   * Wakes names, a bounded number at a time, and runs `use` with the outcome of each as soon as it is known. `isUrgent`:
   * they start before other names that wait, as for a call.
   */
  readonly wakeEach: <E>(
    sworm: string,
    names: Iterable<string>,
    use: (name: string, outcome: WakeOutcome) => Effect.Effect<void, E>,
    isUrgent?: boolean
  ) => Effect.Effect<void, E>
  /** Called when `whereisOrRegister` has returned a process. A cron job is then woken after a deploy, to set its new schedule. */
  readonly found?: ((sworm: string, name: string) => void) | undefined
}

/** Which entries to return: those that match all given conditions. */
export interface Query<Metadata = unknown> {
  readonly prefix?: string | undefined
  readonly node?: string | undefined
  readonly type?: string | undefined
  readonly group?: string | undefined
  /** Checked last. If it throws, the query dies of that. */
  readonly where?: ((entry: Entry<Metadata>) => boolean) | undefined
}

/**
 * The guarantee of a look-up. `"cached"`: what this node knows, including its own registrations; changes on other nodes
 * may not have arrived yet. `"owner"`: confirmed by the node that holds the name, or by its registrar.
 * `"linearizable"`: no later answer, anywhere, is older; only the strict backends guarantee that.
 */
export type Guarantee = "cached" | "owner" | "linearizable"

/** The result of `whereis` with a guarantee: who has the name, and which guarantee the answer has. */
export interface Lookup {
  readonly ref: Option.Option<ProcessRef>
  readonly guarantee: Guarantee
}

/** Events of a watch. `Present` comes first, and only once. */
export type WatchEvent<Metadata = unknown> =
  | { readonly _tag: "Present"; readonly entries: ReadonlyArray<Entry<Metadata>> }
  | { readonly _tag: "Registered"; readonly entry: Entry<Metadata> }
  /** The node, epoch, metadata, groups or names have changed. */
  | { readonly _tag: "Updated"; readonly entry: Entry<Metadata>; readonly before: Entry<Metadata> }
  | {
    readonly _tag: "Unregistered"
    readonly before: Entry<Metadata>
    readonly reason: EndReason
    /** Set if the name has not ended, but waits for a node: `reason` then has no meaning. */
    readonly isTemporary?: true
  }

/** Selects the names to watch: one name, all that start with a prefix, or everything. */
export type WatchTarget = { readonly name: string } | { readonly prefix: string } | "everything"

/** Why a monitored process is down. The last three are temporary. */
export type DownReason = EndReason | "NotRegistered" | "Superseded" | "NodeLost" | "Stopped"

/** Events of a monitor. */
export type MonitorEvent =
  | { readonly _tag: "Up"; readonly ref: ProcessRef }
  /**
   * `Crashed` with `isFinal: false`: it is restarting. `NodeLost`: its node seems dead, and another one starts it.
   * `Superseded`: after a split, the other copy stayed. `Stopped`: it is waiting for a node that may have it.
   */
  | {
    readonly _tag: "Down"
    readonly ref: ProcessRef | undefined
    readonly reason: DownReason
    readonly isFinal: boolean
  }
  | { readonly _tag: "Moved"; readonly from: ProcessRef; readonly to: ProcessRef; readonly withState: boolean }

/** The options that every registration takes, whether it starts a process or adopts something. */
export interface AdoptOptions<Metadata = unknown> {
  /**
   * Known to every node, for `select` and `watch` for example. Plain data, or a value of the sworm's metadata schema.
   */
  readonly metadata?: Metadata | undefined
  /** The registration ends if `renew` is not called for this long. Default: never. */
  readonly lease?: Duration.Input | undefined
}

/** Options of `adopt` for connections that follow each other under one name. */
export interface ReplaceOptions {
  /** Takes the name from an earlier adoption, on any node. A process keeps its name. Default `false`. */
  readonly replace?: boolean | undefined
  /** Runs once if the name ends before its scope closes: it was replaced or unregistered, or its lease has expired. Default: nothing. */
  readonly onLost?: Effect.Effect<unknown> | undefined
}

/**
 * Knows who has which name. On a node that has just started, look-ups wait until it has caught up with the cluster, for
 * at most 5 seconds.
 */
export interface Registry {
  /**
   * Returns who runs a name, as this node knows it, and so misses a sleeping name. It is a look-up in a map, without a message, and
   * includes this node's own registrations.
   */
  readonly whereis: (sworm: string, name: string) => Effect.Effect<Option.Option<ProcessRef>>
  /** Whether a name or an alias is registered: awake, asleep or adopted. It wakes nothing. */
  readonly exists?: ((sworm: string, name: string) => Effect.Effect<boolean, Unavailable>) | undefined
  /** All registered names that match, awake, asleep or adopted, in the order of their UTF-8. It wakes none. */
  readonly list?:
    | ((
      sworm: string,
      query?: Pick<DurableQuery, "after" | "group" | "prefix">
    ) => Stream.Stream<DurableEntry, Unavailable>)
    | undefined
  /** Returns who has a name, with the given guarantee, of which the weakest misses a sleeping name. */
  readonly lookup: (
    sworm: string,
    name: string,
    guarantee: Guarantee
  ) => Effect.Effect<Lookup, Unavailable>
  /** Every name of the sworm except sleeping ones, in order of name. */
  readonly registered: (sworm: string) => Effect.Effect<ReadonlyArray<ProcessRef>>
  /** The entries that match a query, except sleeping names, in order of name. */
  readonly select: (sworm: string, query?: Query) => Effect.Effect<ReadonlyArray<Entry>>
  /** Returns everything that is registered with a name, or with an alias of it, but misses a sleeping name. */
  readonly entry: (sworm: string, name: string) => Effect.Effect<Option.Option<Entry>>
  /** The number of names except sleeping ones, on one node or on all. Kept up to date, so asking is free. */
  readonly count: (sworm: string, node?: string) => Effect.Effect<number>
  /**
   * Gives a name to something that already runs on this node. It is never moved or restarted, and ends with the scope.
   * If several nodes register one name at once, one succeeds and the others get `NameTaken`.
   */
  readonly adopt: (
    sworm: string,
    name: string,
    options?: AdoptOptions & ReplaceOptions,
    /** Created by the sworm's client from the arguments of its `adopt`. */
    answering?: Answering
  ) => Effect.Effect<ProcessRef, RegisterError, Scope.Scope>
  /**
   * Ends a registration for good, stops its process and frees all its names. Given an alias, it only removes that.
   * Returns once a second node has stored the change.
   */
  readonly unregister: (sworm: string, name: string) => Effect.Effect<void, NotRegistered | Unavailable>
  /** Like `unregister`, for many names. Returns the result of each, in the same order. */
  readonly unregisterAll: (
    sworm: string,
    names: ReadonlyArray<string>
  ) => Effect.Effect<ReadonlyArray<Exit.Exit<void, NotRegistered | Unavailable>>>
  /** Gives a process an additional name, which moves, restarts and ends with it. Repeating it has no effect. */
  readonly alias: (
    sworm: string,
    alias: string,
    name: string
  ) => Effect.Effect<ProcessRef, NameTaken | NotRegistered | InvalidInput | Unavailable>
  /** Replaces the metadata of a name. Works on any node. */
  readonly setMetadata: (
    sworm: string,
    name: string,
    metadata: unknown
  ) => Effect.Effect<void, NotRegistered | InvalidInput | Unavailable>
  /**
   * Changes the metadata of a name atomically, and returns the new value. Works only on the node that holds the name;
   * elsewhere it fails with `NotOwner`.
   */
  readonly updateMetadata: (
    sworm: string,
    name: string,
    update: (metadata: unknown) => unknown
  ) => Effect.Effect<unknown, NotOwner | NotRegistered | InvalidInput | Unavailable>
  /** Renews the lease of a name. Without a lease it does nothing. */
  readonly renew: (sworm: string, name: string) => Effect.Effect<void, NotRegistered | Unavailable>
  /** Reads a value that belongs to the sworm as a whole. It is the same on every node; the last write wins. */
  readonly meta: (sworm: string, key: string) => Effect.Effect<Option.Option<unknown>>
  /** Writes a value of the sworm. */
  readonly putMeta: (sworm: string, key: string, value: unknown) => Effect.Effect<void, InvalidInput | Unavailable>
  /** Removes a value of the sworm. */
  readonly deleteMeta: (sworm: string, key: string) => Effect.Effect<void, InvalidInput | Unavailable>
  /** Adds a name to a group, for as long as it is registered. Joining twice has no further effect. */
  readonly join: (
    sworm: string,
    group: string,
    name: string
  ) => Effect.Effect<void, NotRegistered | InvalidInput | Unavailable>
  /** Removes a name from a group. Does nothing if it is no member. */
  readonly leave: (sworm: string, group: string, name: string) => Effect.Effect<void, NotRegistered | Unavailable>
  /** The members of a group except sleeping ones, in order of name. */
  readonly members: (sworm: string, group: string) => Effect.Effect<ReadonlyArray<ProcessRef>>
  /** Every group that has a member, not counting sleeping ones, in order of name. */
  readonly groups: (sworm: string) => Effect.Effect<ReadonlyArray<string>>
  /** Changes from now on. A subscriber that falls 4,096 changes behind misses the oldest; a watch misses none. */
  readonly changes: Stream.Stream<RegistryChange>
  /**
   * Reports what is there, then every change, without a gap. A slow reader gets the latest change of each name instead
   * of every step, so at most one change per name waits for it.
   */
  readonly watch: (sworm: string, target: WatchTarget) => Stream.Stream<WatchEvent>
  /** Reports whether a process is up: its present state, then each change with its reason. Never ends by itself. */
  readonly monitor: (sworm: string, name: string) => Stream.Stream<MonitorEvent>
  /**
   * Names that outlive all nodes, where the backend keeps any.
   *
   * @internal
   */
  readonly stored?: StoredNames | undefined
  /** @internal */
  readonly untilLiving?: UntilLiving | undefined
  /** How much this node keeps, for metrics and alarms. */
  readonly tables: Effect.Effect<RegistryTables>
}

/** The result for one name of `ensureAll`. @internal */
export type EnsureOutcome = Exit.Exit<ProcessRef, Exclude<RegisterError, NameTaken>>

/**
 * Repeats `find` for the names whose processes are ending. That returns for each name the process that has it, or else the
 * outcome of its registration.
 *
 * @internal
 */
export type UntilLiving = <Request extends { readonly name: string }>(
  sworm: string,
  requests: ReadonlyArray<Request>,
  find: (some: ReadonlyArray<Request>) => Effect.Effect<ReadonlyArray<ProcessRef | EnsureOutcome>>
) => Effect.Effect<ReadonlyArray<EnsureOutcome>>

/** How much a node keeps in memory. Once things are quiet, everything but `keys` returns to its former size. */
export interface RegistryTables {
  /** Sections, one for each known run of a node. Those of gone nodes are dropped once nothing depends on them. */
  readonly sections: number
  /** Sections of gone nodes. Their names are taken over before they are dropped. */
  readonly goneSections: number
  /** Entries of all sections: names, hosts, values and tombstones. */
  readonly keys: number
  /**
   * Tombstones: registrations that have ended, remembered by this node until every node knows, and for `tombAge` at
   * least.
   */
  readonly tombs: number
  /** Marks of keys that this node has erased, kept until every node has them. */
  readonly erased: number
  /** Marks of sections that this node has dropped, kept while another may still have them. */
  readonly buried: number
  /** Snapshots that this node keeps for others, and how many bytes they take. */
  readonly snapshots: number
  readonly snapshotBytes: number
  /** Calls from and to other nodes: in flight, or answered so recently that they may be repeated. */
  readonly calls: number
  /** Names on other nodes that this node has recently sent casts to, and processes here that have received some. */
  readonly casts: number
  /** Streamed answers that other nodes read from here, or that are read here from others. */
  readonly streams: number
  /** Requests between nodes for the protocol, counted like calls. */
  readonly questions: number
}

/** The key of the service: `yield* Registry.Registry`. */
export const Registry: Context.Service<Registry, Registry> = ofBackend<Registry>("sworm/Registry")
