/**
 * Process types: what a process is started with, what it remembers, and which messages it answers.
 *
 * @module
 */
import {
  Context,
  type Cron,
  type DateTime,
  Duration,
  type Effect,
  type Option,
  type Ref,
  type Schedule,
  Schema,
  type Scope,
  type Stream
} from "effect"
import type { Rpc, RpcMiddleware } from "effect/rpc"
import type { HandoffAnswer } from "./Handoff.ts"
import { type BusyTimers, internalsOf } from "./model/hosted/ownCode.ts"
import type { CallError } from "./SwormError.ts"
import * as Known from "./util/knownOptions.ts"
import { reportOptions } from "./util/mistakes.ts"
import type { VersionList } from "./Versions.ts"

export type { ProcessRef } from "./SwormError.ts"

/**
 * When a process that has ended starts again: `permanent` always, `transient` after a crash, `temporary` never. Losing
 * its node does not end a process: whatever the policy, it runs again on another node.
 */
export type Restart = "permanent" | "transient" | "temporary"

/**
 * Copies of a process's state, in a store or on other nodes. The process continues from them when it crashes or its
 * node is lost. `"eachCall"` is short for `{ every: "call" }`.
 */
export interface SnapshotOptions {
  /**
   * `"call"`: a call is answered only once the store or the replicas have the state that it left. Losing a node then loses
   * nothing that was acknowledged, and each call that changes the state costs one more round trip. A duration: the
   * state is sent when it has changed, at most this often; changes since then are lost with the node.
   */
  readonly every: Duration.Input | "call"
  /**
   * How many other nodes keep the state: the next ones in the name's placement order, or as many as there are. Default
   * 1, which survives the loss of any one node; none where a shared store with conditional writes has each turn. More replicas
   * survive more losses at once, but each snapshot goes to all.
   */
  readonly replicas?: number | undefined
  /**
   * With `every: "call"`: the next handler runs while a state is being written, and waiting turns share the next write. A
   * handler's own I/O can then see changes that are not stored yet. Default `false`.
   */
  readonly groupCommit?: boolean | undefined
}

/**
 * How a process is supervised. Options of `register` win over those of the process type, and these over the sworm's.
 */
export interface ProcessOptions {
  /**
   * When a process that has ended starts again: `"permanent"` always, `"transient"` after a crash, `"temporary"` never.
   * Default `"transient"`.
   */
  readonly restart?: Restart | undefined
  /**
   * A process that restarts more than `max` times in the period `within` is given up: its name is freed, or with a durable name it
   * pauses. Each process has its own count. Default 3 in 5 seconds.
   */
  readonly restartLimit?: { readonly max: number; readonly within: Duration.Input } | undefined
  /** A `Schedule` of the waits before restarts. Default: none. */
  readonly backoff?: Schedule.Schedule<unknown> | undefined
  /** How long `init` may take. Default 30 seconds. */
  readonly startTimeout?: Duration.Input | undefined
  /** How many messages may wait while one is handled; further ones fail with `MailboxFull`. Default 1,024. */
  readonly mailboxCapacity?: number | undefined
  /**
   * Whether the process keeps its state when it moves. With `false` it starts from its args, unless the sworm has
   * `durable: true`. Default `true`.
   */
  readonly handoff?: boolean | undefined
  /**
   * How long to wait for the process's `stop` and its finalizers when it is closed. `"brutal"`: `stop` is not called,
   * and nothing is waited for. `"infinite"`: for as long as they take. Default 5 seconds.
   */
  readonly shutdownTimeout?: Duration.Input | "brutal" | "infinite" | undefined
  /**
   * A process that gets no message for this long becomes passive: its scope closes, with everything it acquired, but it
   * keeps its name, state and timers. The next message wakes it: `init` runs again, and the state stays. Default: a
   * minute with `durable: true`, unless the type has `run`; otherwise never.
   */
  readonly idleTimeout?: Duration.Input | undefined
  /**
   * Behaviour when a chain of calls comes back to a process that is waiting for it. `false` (default): the call fails
   * with `Reentrant`. `true`: it runs between two steps of the waiting handler.
   */
  readonly reentrant?: boolean | undefined
  /**
   * Keeps the state in a store or on other nodes; without that, a lost process starts from its args. Needs a `state`.
   * Default: `"eachCall"` with `durable: true`; otherwise none.
   */
  readonly snapshot?: "eachCall" | SnapshotOptions | undefined
}

/** The options of a process type: those of all processes, and those that only a type has. */
export interface TypeOptions extends ProcessOptions {
  /**
   * How long a process remembers the answer to a message with a key; a later repetition is executed again. A process has
   * room for 10,000 answers. Further ones go into a SQL store; without one, new keys are refused. Default 10 minutes.
   */
  readonly rememberKeys?: Duration.Input | undefined
}

/** Identifies one copy of a process; later copies have higher epochs. Pass it to a storage that refuses lower ones. */
export interface FencingToken {
  readonly epoch: number
  readonly node: string
  readonly boot: number
}

/** The options of `timers.after`, `every`, `at` and `cron`. */
export interface TimerOptions {
  /** Two timers with one id are one: the later setting counts. Default: the message's tag. */
  readonly id?: string | undefined
}

/**
 * Messages that a process sends to itself later. They belong to its registration: they survive restart, passivation and
 * move, start again on another node if theirs is lost, and end with the name. A process can have 64 of them. A timer
 * that comes due while nobody runs the process fires as soon as somebody does; a repeated one doesn't make up for
 * missed periods, and sends nothing while its last message waits or is handled. A timer fires once, or once more if its
 * node is lost at that moment. Its message waits in the mailbox like any other, and its answer is discarded.
 */
export interface Timers<Rpcs extends Rpc.Any> {
  /** Sends a message once, after a delay. */
  readonly after: <Tag extends Rpcs["_tag"]>(
    tag: Tag,
    delay: Duration.Input,
    ...payload: MessageArguments<Tagged<Rpcs, Tag>, TimerOptions>
  ) => Effect.Effect<void>
  /** Sends a message repeatedly, the first time after one period. */
  readonly every: <Tag extends Rpcs["_tag"]>(
    tag: Tag,
    period: Duration.Input,
    ...payload: MessageArguments<Tagged<Rpcs, Tag>, TimerOptions>
  ) => Effect.Effect<void>
  /** Sends a message once, at a given time: a date, or ms since 1970. If that has passed, it is sent now. */
  readonly at: <Tag extends Rpcs["_tag"]>(
    tag: Tag,
    when: Date | DateTime.DateTime | number,
    ...payload: MessageArguments<Tagged<Rpcs, Tag>, TimerOptions>
  ) => Effect.Effect<void>
  /**
   * Cancels a timer by its id (by default its message's tag). Does nothing if there is none. If its message waits in the
   * mailbox already, that is dropped.
   */
  readonly cancel: (id: string) => Effect.Effect<void>
  /**
   * Sends a message at each time of a schedule, in its time zone or else in UTC. A failed run skips no later one, and runs that
   * were missed fire once.
   */
  readonly cron?: <Tag extends Rpcs["_tag"]>(
    tag: Tag,
    schedule: Cron.Cron,
    ...payload: MessageArguments<Tagged<Rpcs, Tag>, TimerOptions>
  ) => Effect.Effect<void>
  /** When the timer with this id is due next, with the changes of the running handler. With `"eachCall"`, a read sees what is stored. */
  readonly dueAt?: (id: string) => Effect.Effect<Option.Option<DateTime.Utc>>
}

/**
 * Returns the timers of a process with `cron` and `dueAt`. A process always has both: they are optional in `Timers` so that a
 * program's own implementations of that need neither.
 *
 * @param self - The `self` of a handler or of `run`, or the argument of `init`.
 */
export const timers = <Rpcs extends Rpc.Any>(self: { readonly timers: Timers<Rpcs> }): Required<Timers<Rpcs>> =>
  self.timers as Required<Timers<Rpcs>>

/**
 * Annotation of a message that only reads: it doesn't wait for the message that is being handled, and sees the state
 * before that one. What its handler changes in the state is lost.
 *
 * @example
 * ```ts
 * import { Schema } from "effect"
 * import { Rpc } from "effect/rpc"
 * import { Process } from "@sworm/sworm"
 *
 * export const Count = Rpc.make("Count", { success: Schema.Int }).annotate(
 *   Process.Reads,
 *   true
 * )
 * ```
 */
export const Reads: Context.Reference<boolean> = Context.Reference<boolean>("sworm/Process/Reads", {
  defaultValue: () => false
})

/**
 * Annotation of a message with a `primaryKey`: its key counts for each caller, so two callers who send the same key get an
 * answer each. The value names the caller, from the services that the message's middleware provides. If it dies, because
 * such a service is missing for instance, the message is refused.
 *
 * @example
 * ```ts
 * import { Context, Effect, Schema } from "effect"
 * import { Rpc, RpcMiddleware } from "effect/rpc"
 * import { Process } from "@sworm/sworm"
 *
 * class User extends Context.Service<User, { readonly id: string }>()("User") {}
 * class Auth extends RpcMiddleware.Service<Auth, { provides: User }>()("Auth") {}
 *
 * export const Pay = Rpc.make("Pay", {
 *   payload: { order: Schema.String },
 *   primaryKey: ({ order }) => order
 * })
 *   .middleware(Auth)
 *   .annotate(Process.KeyPerCaller, Effect.map(User, ({ id }) => id))
 *   .annotate(Process.SamePayload, true)
 * ```
 */
export const KeyPerCaller: Context.Reference<Effect.Effect<string, never, unknown> | undefined> = Context.Reference<
  Effect.Effect<string, never, unknown> | undefined
>("sworm/Process/KeyPerCaller", { defaultValue: () => undefined })

/**
 * Annotation of a message with a `primaryKey`: a key that comes again with another payload fails with `KeyReused`, and is
 * not executed. Without it such a call gets the first answer, as if it had been executed.
 */
export const SamePayload: Context.Reference<boolean> = Context.Reference<boolean>("sworm/Process/SamePayload", {
  defaultValue: () => false
})

/** The message of a tag. */
export type Tagged<Rpcs extends Rpc.Any, Tag extends string> = Rpcs extends
  Rpc.Rpc<infer _Tag extends Tag, infer _Payload, infer _Success, infer _Error, infer _Middleware, infer _Requires>
  ? Rpcs
  : never

/** The payload, where the message has one, and options. */
export type MessageArguments<R extends Rpc.Any, Options> = void extends Rpc.PayloadConstructor<R>
  ? readonly [payload?: undefined, options?: Options]
  : Record<never, never> extends Rpc.PayloadConstructor<R>
    ? readonly [payload?: Rpc.PayloadConstructor<R>, options?: Options]
  : readonly [payload: Rpc.PayloadConstructor<R>, options?: Options]

/** A process's view of itself, for handlers and hooks. */
export interface Self<State, Rpcs extends Rpc.Any = Rpc.Any, Args = unknown, Held = unknown> {
  readonly sworm: string
  readonly name: string
  /** The args that it was registered with. */
  readonly args: Args
  /** The result of `acquire` on this node, open for as long as the process is here. */
  readonly held: Held
  readonly node: string
  /**
   * Rises with every start of the name on any node, with every move, and with every conflict that is resolved after a
   * split.
   */
  readonly epoch: number
  readonly token: FencingToken
  /** Handlers run one at a time, so no other one changes it while yours runs. */
  readonly state: Ref.Ref<State>
  /**
   * Ends the process normally, once the current message is answered. Its answers to messages with a key end with it, also
   * that to the current one: the next process of this name executes a repeated call again.
   */
  readonly stop: Effect.Effect<void>
  readonly timers: Timers<Rpcs>
}

/** The options of `Process.commit`. */
export interface CommitOptions {
  /** How long to wait until the change is stored. Default 30 seconds. */
  readonly timeout?: Duration.Input | undefined
}

/**
 * Runs a change as a turn of a process, and returns its result once that is stored. Needs `durable: true` or
 * `snapshot: "eachCall"`. For `run` and other fibers of the process. The change takes its place in the mailbox, and has
 * the rules of a handler. After `OutcomeUnknown` it may have been stored or not.
 */
export const commit = <A, E, R>(
  self: Pick<Self<unknown>, "name" | "stop">,
  change: Effect.Effect<A, E, R>,
  options?: CommitOptions
): Effect.Effect<A, E | CallError, R> =>
  internalsOf(self).commit(
    change,
    Duration.toMillis(reportOptions("Process.commit", Known.commit, options)?.timeout ?? 30_000)
  )

/**
 * Marks a process as busy, or ends that. A busy process doesn't become passive, and with a durable name it starts by itself
 * after the loss of all nodes. The mark is kept like a timer: as part of the turn that sets it.
 *
 * @param self - The `self` of a handler or of `run`, or the argument of `init`.
 */
export const markBusy = (
  self: { readonly timers: Pick<Timers<never>, "cancel"> },
  isBusy: boolean
): Effect.Effect<void> => (self.timers as unknown as BusyTimers).markBusy(isBusy)

/** Arguments of `init`. */
export interface InitContext<Args, State, Rpcs extends Rpc.Any = Rpc.Any, Held = unknown>
  extends AcquireContext<Args, State, Rpcs> {
  /** The result of `acquire`. */
  readonly held: Held
}

/** Arguments of `acquire`, the second argument of `toLayer`. */
export interface AcquireContext<Args, State, Rpcs extends Rpc.Any = Rpc.Any> {
  readonly args: Args
  readonly sworm: string
  readonly name: string
  readonly epoch: number
  /**
   * The state that a move brought, that was kept while the process was passive, or that comes from a snapshot. The
   * process continues from it, whatever `init` returns.
   */
  readonly handoff: State | undefined
  /** How old the state is, where a snapshot brought it: what has happened since may be missing. */
  readonly snapshotAge: Duration.Duration | undefined
  readonly timers: Timers<Rpcs>
}

/** Describes one of two copies of a process. */
export interface ConflictSide {
  readonly node: string
  readonly epoch: number
  /** Since when its state is unbroken. */
  readonly since: Date
}

/** The two copies that `resolveConflict` merges. */
export interface ConflictContext {
  readonly sworm: string
  readonly name: string
  readonly mine: ConflictSide
  readonly theirs: ConflictSide
}

/** Why a process is being closed. */
export type StopReason =
  | "Moved"
  | "Unregistered"
  | "Crashed"
  | "Ended"
  | "Shutdown"
  | "Superseded"
  /** The process is idle, or one of too many: it becomes passive. */
  | "Idle"
  /** A process that it is linked to has crashed: it starts again too. */
  | "Followed"

/** A view of the state. `View.of` declares it. */
export interface StateView {
  readonly name: string
  readonly schema: Schema.Top
  readonly show: (state: never) => unknown
  /** Missing if the view has none. */
  readonly middleware?: ReadonlyArray<RpcMiddleware.AnyService> | undefined
  /** Interval at which the middleware runs again. */
  readonly recheckEvery?: Duration.Input | undefined
}

/** The result of `Process.make`: the name, schemas, messages and options of a kind of process, without its code. */
export interface ProcessType<
  out Name extends string,
  out Args extends Schema.Top,
  out State extends Schema.Top,
  out Rpcs extends Rpc.Any
> {
  readonly name: Name
  readonly args: Args
  readonly state: State
  readonly protocol: ReadonlyArray<Rpcs>
  readonly options: TypeOptions
  readonly versions?: Pick<VersionList<unknown>, "steps"> | undefined
  /** The views that can be followed, by name. */
  readonly views: ReadonlyMap<string, StateView>
}

/** Any process type. */
export type Any = ProcessType<string, Schema.Top, Schema.Top, Rpc.Any>

/** The fields that a process type's definition may have. */
export interface Definition<
  Args extends Schema.Struct.Fields,
  State extends Schema.Top,
  Rpcs extends ReadonlyArray<Rpc.Any>
> extends TypeOptions {
  /**
   * Arguments that a process is started with. Every node stores them, so keep them small. Without a schema, args that are
   * given are ignored.
   */
  readonly args?: Args | undefined
  /** The process's memory, which it keeps when it moves. Leave it out for a process without a state. */
  readonly state?: State | undefined
  /** The earlier shapes of the state, up to the present one. Default: none. */
  readonly versions?: VersionList<NoInfer<State>["Type"]> | undefined
  /** The messages that the process answers, each made by `Rpc.make`. */
  readonly protocol: Rpcs
}

/**
 * Declares a process type: its args, its state, its messages, and how it is supervised. `toLayer` of a sworm implements it.
 *
 * @param name - The name of the type, the same on all nodes.
 * @param definition - Its schemas and options.
 *
 * @example
 * ```ts
 * import { Schema } from "effect"
 * import { Rpc } from "effect/rpc"
 * import { Process } from "@sworm/sworm"
 *
 * export const Counter = Process.make("Counter", {
 *   args: { start: Schema.Int },
 *   state: Schema.Int,
 *   protocol: [
 *     Rpc.make("Increment", { payload: { by: Schema.Int }, success: Schema.Int }),
 *     Rpc.make("Get", { success: Schema.Int })
 *   ]
 * })
 * ```
 */
export const make = <
  const Name extends string,
  const Rpcs extends ReadonlyArray<Rpc.Any>,
  Args extends Schema.Struct.Fields = Record<never, never>,
  State extends Schema.Top = Schema.Void
>(
  name: Name,
  definition: Definition<Args, State, Rpcs>
): ProcessType<Name, Schema.Struct<Args>, State, Rpcs[number]> => {
  const { args, protocol, state, versions, ...options } = definition
  if (state !== undefined && !Schema.isSchema(state)) {
    throw new TypeError(`Option state of "${name}" is no schema: put its fields into Schema.Struct`)
  }
  return {
    name,
    args: Schema.Struct(args ?? ({} as Args)),
    state: state ?? (Schema.Void as Schema.Top as State),
    protocol,
    options,
    ...versions === undefined ? {} : { versions },
    views: new Map()
  }
}

/** Handlers of a protocol: one for each message, run one at a time. */
export type Handlers<State, Rpcs extends Rpc.Any, R, Args = unknown, Held = unknown, Sender = unknown> = {
  readonly [Tag in Rpcs["_tag"]]: (
    payload: Rpc.Payload<Tagged<Rpcs, Tag>>,
    self: Self<State, Rpcs, Args, Held> & Sender
  ) => HandlerResult<Tagged<Rpcs, Tag>, R>
}

/**
 * Result of a handler: an effect, or a stream for a message with `stream: true`. The handler creates the stream in turn;
 * the stream then runs alongside the handlers, in the process's scope, for as long as its reader wants.
 */
export type HandlerResult<R extends Rpc.Any, Services> = Rpc.Success<R> extends
  Stream.Stream<infer A, infer E, infer _R> ? Stream.Stream<A, E, Services>
  : Effect.Effect<Rpc.Success<R>, Rpc.Error<R>, Services>

/** The services that a record of handlers needs. */
export type HandlersServices<H> = {
  [K in keyof H]: H[K] extends (...args: never) => infer A ? ServicesOf<A> : never
}[keyof H]

/** The same, each handler without the services that the middleware of its message provides. */
export type UnprovidedServices<H, Rpcs extends Rpc.Any> = {
  [Tag in keyof H]: Exclude<HandlersServices<Pick<H, Tag>>, Rpc.ExtractProvides<Rpcs, Tag & string>>
}[keyof H]

// distributes: a handler that only throws (`never`) needs nothing
type ServicesOf<A> = A extends Effect.Effect<infer _A, infer _E, infer R> ? R
  : A extends Stream.Stream<infer _A, infer _E, infer R> ? R
  : never

/** Handlers of an adopted name, which has no state but its own. */
export type Answers<Rpcs extends Rpc.Any, R> = {
  readonly [Tag in Rpcs["_tag"]]: (payload: Rpc.Payload<Tagged<Rpcs, Tag>>) => HandlerResult<Tagged<Rpcs, Tag>, R>
}

/** Rejects, at compile time, a handler of a message that the protocol does not have. */
export type NoOthers<H, Tags> = { readonly [Tag in Exclude<keyof H, Tags>]: never }

/** The implementation of a process type. Bound to a sworm by its `toLayer`. */
export interface Implementation<
  Args,
  State,
  Rpcs extends Rpc.Any,
  H,
  EI,
  RI,
  ER = unknown,
  RR = never,
  Held = unknown
> {
  /**
   * Returns the first state. Runs in a fiber of the process, with its scope: whatever it acquires or forks there ends
   * with the process. It can call, join and register.
   */
  readonly init: (context: InitContext<Args, State, Rpcs, Held>) => Effect.Effect<State, EI, RI>
  /** A function for each message, which gets the payload and the process itself. They run one at a time. */
  readonly handlers: H
  /**
   * Runs alongside the handlers while the process serves. If it fails, the process crashes; if it ends, nothing
   * happens. It is interrupted before a move that `beginHandoff` doesn't refuse, and starts again after it.
   */
  readonly run?: ((self: Self<State, Rpcs, Args, Held>) => Effect.Effect<unknown, ER, RR>) | undefined
  /**
   * Called before a move. Default: `resume` with the state, or `restart` if the type has none or `handoff` is off.
   * Sworm may call it several times for one move, so it must be safe to repeat.
   *
   * For example, Sworm calls it while `run` is active, so that `ignore` interrupts nothing, and may call it again after
   * `run` has ended. Sworm doesn't call it for a passive process whose type has an `acquire`, because the resource is
   * closed. Such a process moves with its state.
   */
  readonly beginHandoff?: ((self: Self<State, Rpcs, Args, Held>) => Effect.Effect<HandoffAnswer<State>>) | undefined
  /**
   * Merges two states after a split: `mine` belongs to the copy that stays, `theirs` to the one that ends. With
   * snapshots, the same change can arrive twice, through a third copy that was lost: a union is safe then, a sum is
   * not.
   *
   * By default the state with the longer unbroken life is kept, so that a copy restarted from its args never replaces
   * the real state; of two that continue an `"eachCall"` snapshot, the changed one is kept if the other is unchanged.
   */
  readonly resolveConflict?: ((mine: State, theirs: State, context: ConflictContext) => State) | undefined
  /** Runs before the process's scope closes. A process that is stopped in its first `init` on a node skips it. */
  readonly stop?: ((reason: StopReason, self: Self<State, Rpcs, Args, Held>) => Effect.Effect<void>) | undefined
  /** For a `run` that works through steps. Without it, all of `run` is one attempt, which waits during a quarantine. */
  readonly quarantine?: Quarantine<State, Self<State, Rpcs, Args, Held>> | undefined
}

/** A process is put into quarantine when nodes die again and again during the same attempt of it. */
export interface Quarantine<State, OfSelf> {
  /** Names the step that `run` attempts in this state, as in `"its step 3"`; `undefined` if it only waits. */
  readonly attempt: (state: State) => string | undefined
  /** Runs before `run` in place of the pause, and must keep `run` from making the attempt again. */
  readonly instead?: ((reason: string, self: OfSelf) => Effect.Effect<void>) | undefined
  /** Runs during the pause, and is interrupted when `run` begins. If it returns before, the pause ends. */
  readonly during?: ((reason: string, self: OfSelf) => Effect.Effect<void>) | undefined
  /** Whether a pause of 5 seconds comes before the first one of 5 minutes. */
  readonly retriesEarly?: boolean | undefined
}

/** The typed client of one process, with a method for each message of its protocol. */
export type Client<Rpcs extends Rpc.Any, E> = {
  readonly [Tag in Rpcs["_tag"]]: (
    ...payload: PayloadArgument<Tagged<Rpcs, Tag>>
  ) => Answer<Tagged<Rpcs, Tag>, E>
}

/** Result of a call: an effect, or a stream for a message with `stream: true`. */
export type Answer<R extends Rpc.Any, E> = Rpc.Success<R> extends Stream.Stream<infer A, infer EA, infer _R>
  ? Stream.Stream<A, EA | E>
  : Effect.Effect<Rpc.Success<R>, Rpc.Error<R> | E>

/** The tags of messages that are answered by an effect, not by a stream. */
export type EffectTags<Rpcs extends Rpc.Any> = {
  [Tag in Rpcs["_tag"]]: Rpc.Success<Tagged<Rpcs, Tag>> extends Stream.Stream<infer _A, infer _E, infer _R> ? never
    : Tag
}[Rpcs["_tag"]]

/** A message without a payload takes no argument; one whose fields are all optional may leave it out. */
export type PayloadArgument<R extends Rpc.Any> = void extends Rpc.PayloadConstructor<R> ? readonly [payload?: undefined]
  : Record<never, never> extends Rpc.PayloadConstructor<R> ? readonly [payload?: Rpc.PayloadConstructor<R>]
  : readonly [payload: Rpc.PayloadConstructor<R>]

/** The scope of a process, where its handlers and `init` may acquire and fork. */
export type ProcessScope = Scope.Scope
