/**
 * The typed errors of Sworm, and helpers to catch and retry failed calls. Every error is also a schema, so you can send
 * it between nodes or log it as structured data.
 *
 * @module
 */
import { Effect, Equal, Hash, Schedule, Schema } from "effect"
import { dual } from "effect/Function"
import { reasonOfCode } from "./protocol/rules/callReasons.ts"
import { asMayHaveRun, hasNotRun, withMayHaveRun } from "./protocol/rules/mayHaveRun.ts"
import { fieldLineOf } from "./protocol/wire/sanitizeText.ts"
import { type ErrorClass, TaggedError } from "./util/effect/taggedError.ts"
import { mistakesIn } from "./util/options/optionMistakes.ts"
import { registerClass } from "./util/registeredClasses.ts"

/** A reference to a process. It records the node and the epoch that the process had at the time of the lookup. */
export interface ProcessRef {
  readonly sworm: string
  readonly name: string
  readonly node: string
  readonly epoch: number
}

/** The schema of `ProcessRef`. Use it to put a reference into a payload or a state. */
export const ProcessRef: Schema.Codec<ProcessRef> = /* @__PURE__ */ Schema.Struct({
  sworm: Schema.String,
  name: Schema.String,
  node: Schema.String,
  epoch: Schema.Number
})

const NameTakenBase: ErrorClass<
  NameTaken,
  "NameTaken",
  { readonly ref: typeof ProcessRef; readonly detail: Schema.optionalKey<Schema.String> }
> = /* @__PURE__ */ TaggedError<
  NameTaken
>()("NameTaken", { ref: ProcessRef, detail: /* @__PURE__ */ Schema.optionalKey(Schema.String) })

/**
 * The name is already registered. `ref` refers to the process that has the name. If that process is not currently
 * running, `detail` says why.
 */
export class NameTaken extends NameTakenBase {
  override get message(): string {
    const { epoch, name, node, sworm } = this.ref
    const why = this.detail ?? `it runs on "${node}" at epoch ${epoch}. Use whereisOrRegister to share it`
    return `Cannot register "${name}" in "${sworm}": ${why}`
  }
}

const StartFailedBase: ErrorClass<
  StartFailed,
  "StartFailed",
  { readonly name: Schema.String; readonly node: Schema.String; readonly detail: Schema.String }
> = /* @__PURE__ */ TaggedError<StartFailed>()("StartFailed", {
  name: Schema.String,
  node: Schema.String,
  detail: Schema.String
})

/**
 * The process could not start. Either its `init` failed, raised a defect or exceeded `startTimeout`, or its args could
 * not be decoded.
 */
export class StartFailed extends StartFailedBase {
  override get message(): string {
    return `Cannot start ${this.name === "" ? "the process" : `"${this.name}" on "${this.node}"`}: ${this.detail}`
  }
}

const InvalidInputBase: ErrorClass<
  InvalidInput,
  "InvalidInput",
  { readonly what: Schema.String; readonly detail: Schema.String }
> = /* @__PURE__ */ TaggedError<InvalidInput>()("InvalidInput", { what: Schema.String, detail: Schema.String })

/** An input, such as a name, args, a group or an option, is invalid. Nothing was changed. */
export class InvalidInput extends InvalidInputBase {
  override get message(): string {
    return `Invalid ${this.what}: ${this.detail}${fieldLineOf(this.detail)}`
  }
}

const NotRegisteredBase: ErrorClass<
  NotRegistered,
  "NotRegistered",
  { readonly sworm: Schema.String; readonly name: Schema.String }
> = /* @__PURE__ */ TaggedError<NotRegistered>()("NotRegistered", { sworm: Schema.String, name: Schema.String })

/** No process is registered under this name. */
export class NotRegistered extends NotRegisteredBase {
  override get message(): string {
    return `"${this.name}" is not registered in "${this.sworm}": register it first, or use whereisOrRegister`
  }
}

const UnregisteredBase: ErrorClass<
  Unregistered,
  "Unregistered",
  { readonly sworm: Schema.String; readonly name: Schema.String }
> = /* @__PURE__ */ TaggedError<Unregistered>()("Unregistered", { sworm: Schema.String, name: Schema.String })

/**
 * The process was registered, but was deleted before `register` returned, either by `unregister` or by the process
 * itself.
 */
export class Unregistered extends UnregisteredBase {
  override get message(): string {
    return `"${this.name}" in "${this.sworm}" was unregistered while it was being registered: register it again if you want it`
  }
}

const NotOwnerBase: ErrorClass<NotOwner, "NotOwner", { readonly ref: typeof ProcessRef }> = /* @__PURE__ */ TaggedError<
  NotOwner
>()("NotOwner", { ref: ProcessRef })

/** The operation is allowed only on the node that owns the process. `ref.node` is the id of that node. */
export class NotOwner extends NotOwnerBase {
  override get message(): string {
    return `"${this.ref.name}" is held by "${this.ref.node}": do this there, from a handler for instance, or use setMetadata`
  }
}

const TooManyProcessesBase: ErrorClass<
  TooManyProcesses,
  "TooManyProcesses",
  {
    readonly sworm: Schema.String
    readonly node: Schema.String
    readonly max: Schema.Number
    readonly isOutOfMemory: Schema.optionalKey<Schema.Boolean>
    readonly detail: Schema.optionalKey<Schema.String>
  }
> = /* @__PURE__ */ TaggedError<TooManyProcesses>()("TooManyProcesses", {
  sworm: Schema.String,
  node: Schema.String,
  max: Schema.Number,
  isOutOfMemory: /* @__PURE__ */ Schema.optionalKey(Schema.Boolean),
  detail: /* @__PURE__ */ Schema.optionalKey(Schema.String)
})

/**
 * The process was not registered because every eligible node is full. A node is full if it already runs `maxChildren`
 * processes of the sworm, or if it is low on memory (`isOutOfMemory`). The latter includes that the other nodes have
 * little room for the process's replicas, in which case `detail` names their limit. `node` is the placement's first choice.
 */
export class TooManyProcesses extends TooManyProcessesBase {
  override get message(): string {
    const { detail, isOutOfMemory = false, max, node, sworm } = this
    if (detail !== undefined) return `"${node}" takes no more processes of "${sworm}", because ${detail}`
    if (isOutOfMemory) {
      return `"${node}" has little memory left for processes of "${sworm}", and no other node has room: add one, or more memory`
    }
    return `"${node}" runs ${max} processes of "${sworm}" already, and no other node has room: add one, or raise maxChildren`
  }
}

const UnavailableBase: ErrorClass<
  Unavailable,
  "Unavailable",
  {
    readonly operation: Schema.String
    readonly detail: Schema.String
    readonly holder: Schema.optionalKey<typeof ProcessRef>
  }
> = /* @__PURE__ */ TaggedError<Unavailable>()("Unavailable", {
  operation: Schema.String,
  detail: Schema.String,
  holder: /* @__PURE__ */ Schema.optionalKey(ProcessRef)
})

/**
 * The cluster could not complete an operation before the timeout. For example, no node hosts the sworm, this node has
 * not joined the cluster yet, or other nodes are unreachable. The operation may or may not have taken effect, and is
 * safe to retry.
 *
 * If a registration has found a process under its name, but can't tell whether it has started that process itself,
 * `holder` refers to the process.
 */
export class Unavailable extends UnavailableBase {
  override get message(): string {
    return `Cannot ${this.operation}: ${this.detail}`
  }
}

/** The cause of a `CallError`. */
export type CallCode =
  /** No process is registered under this name. */
  | "NotRegistered"
  /** The process's mailbox is full, or another limit is reached. Make fewer concurrent calls. */
  | "MailboxFull"
  /** The node or its database is overloaded, or the process has too many idempotency keys or pending sends. */
  | "Overloaded"
  /** No response arrived before the timeout. If the handler was running, it was interrupted. */
  | "Timeout"
  /** The store that holds the registration or the state of a durable process did not respond. */
  | "StoreUnavailable"
  /** The process waits for dead nodes that may have its state. Restore the network, or run `sworm forget`. */
  | "StateUnreachable"
  /** The node died or the process restarted during the call. The handler may have run. */
  | "OutcomeUnknown"
  /** The handler raised a defect. The process restarts according to its restart policy. */
  | "Crashed"
  /** The process stopped before it handled the call, or its node has lost its quorum or lease. */
  | "Stopped"
  /** The process called itself, directly or through other processes. */
  | "Reentrant"
  /** The payload, the response or the error does not match its schema. */
  | "Encoding"
  /** A call with this idempotency key was already executed: with a different payload, or by a process that has stopped. */
  | "KeyReused"
  /** The process type has no such message. */
  | "UnknownMessage"
  /** The calling node is a visitor without permission to call the process. */
  | "Forbidden"

const callCodes = [
  "NotRegistered",
  "MailboxFull",
  "Overloaded",
  "Timeout",
  "StoreUnavailable",
  "StateUnreachable",
  "OutcomeUnknown",
  "Crashed",
  "Stopped",
  "Reentrant",
  "Encoding",
  "KeyReused",
  "UnknownMessage",
  "Forbidden"
] as const

/** The `reason` of a `CallError`, which is coarser than its `code`. */
export type CallFailure = Exclude<
  CallCode,
  "Overloaded" | "StoreUnavailable" | "StateUnreachable" | "KeyReused" | "Forbidden"
>

/**
 * The fields of a `CallError`. Every instance has all of them, and encodes all of them. They are optional because the
 * constructor supplies defaults, which also apply to a stored error that has only a `reason`.
 */
type CallErrorFields = {
  readonly name: Schema.String
  readonly code: Schema.optionalKey<Schema.Literals<typeof callCodes>>
  readonly detail: Schema.String
  readonly mayHaveRun: Schema.optionalKey<Schema.Boolean>
  readonly isRepeatable: Schema.optionalKey<Schema.Boolean>
  readonly reason: Schema.optionalKey<Schema.Literals<ReadonlyArray<CallFailure>>>
}

const callErrorStruct = (): Schema.Struct<CallErrorFields> =>
  Schema.Struct({
    name: Schema.String,
    code: Schema.optionalKey(Schema.Literals(callCodes)),
    detail: Schema.String,
    mayHaveRun: Schema.optionalKey(Schema.Boolean),
    isRepeatable: Schema.optionalKey(Schema.Boolean),
    reason: Schema.optionalKey(Schema.Literals<ReadonlyArray<CallFailure>>([...new Set(callCodes.map(reasonOfCode))]))
  }).check(Schema.makeFilter(({ code, reason }) => {
    if (code === undefined) return reason !== undefined || "a CallError needs a code"
    return reason === undefined || reason === reasonOfCode(code) ||
      `the reason "${reason}" contradicts the code "${code}". Pass only the code`
  }))

const CallErrorBase: ErrorClass<CallError, "CallError", CallErrorFields> = /* @__PURE__ */ TaggedError<CallError>()(
  "CallError",
  /* @__PURE__ */ callErrorStruct()
)

/** The text for each code, which is used if an error has no `detail`. */
const meanings: Readonly<Record<CallCode, string>> = {
  NotRegistered: "no process has this name. Register it first, or call it by ensure",
  MailboxFull: "too many messages wait",
  Overloaded: "too many messages wait",
  Timeout: "no answer in time",
  StoreUnavailable: "a store did not respond",
  StateUnreachable: "only unreachable nodes may have its state",
  OutcomeUnknown: "its process was lost",
  Crashed: "its handler died",
  Stopped: "the process ended before it handled the call",
  Reentrant: "the process waits for this call itself. Cast instead, or declare the process type reentrant",
  Encoding: "payload, reply or error does not fit its schema",
  KeyReused: "its key was used before",
  UnknownMessage: "the process type has no such message",
  Forbidden: "this node is a visitor that may not call the process"
}

const adviceByCode: Readonly<Partial<Record<CallCode, string>>> = {
  MailboxFull: "Send less at a time, or raise the limit, such as mailboxCapacity",
  Overloaded: "Wait before you repeat it, and longer each time",
  OutcomeUnknown: "It may have been executed: check before you repeat it",
  Forbidden: "The members' option visitors says what a visitor may do"
}

const REPEATABLE_ADVICE = "Its message has a primary key: repeat it, and it is executed once"

/**
 * A call failed without a response from its handler. Errors that a message declares reach the caller unchanged, and are
 * never wrapped in a `CallError`. The class is also a schema, and an error keeps all of its fields when you store it.
 *
 * The fields describe one call: if an activity has run twice, a stored error says nothing about the call in the first
 * run. An error that was stored with only a `reason` gets that reason as its `code`. To create an error, for example in
 * a mock, write `new CallError({ name, code, detail })`.
 *
 * @example
 * ```ts fragment
 * const error = yield* Effect.flip(counters.client(Counter, "nobody").Get())
 * console.log(error.code, error.mayHaveRun) // prints: NotRegistered false
 * ```
 */
export class CallError extends CallErrorBase {
  static {
    registerClass(this, "CallError")
  }

  /** The cause of the failure. */
  declare readonly code: CallCode
  /**
   * Whether the handler may have run. `false` guarantees that no handler has started this call or will start it. The
   * only exception is a read-only message (`Process.Reads`), whose handler may have started and been interrupted. The
   * default is `true`.
   *
   * The flag is `true` regardless of the code if a handler propagated the error from a nested call, if the call's
   * stream had already started, if an earlier attempt was lost, if client middleware has sent the call more than once,
   * or if the call may have moved to another node with its process. The same holds for an error from `publish`, and for
   * a copy made with `new CallError(error)`.
   *
   * Otherwise, a `Timeout`, a `StoreUnavailable` or a `StateUnreachable` has `mayHaveRun: false` if no instance has
   * received the call, for example because the process was waiting for a failover.
   */
  declare readonly mayHaveRun: boolean
  /**
   * Whether a retry is safe although the outcome is unknown. The message then has an idempotency key (`primaryKey`), so
   * the call takes effect only once. The default is `false`.
   */
  declare readonly isRepeatable: boolean
  /**
   * A coarser form of `code`, which you should prefer. The two are equal, except that `Overloaded` has the reason
   * `MailboxFull`, `StoreUnavailable` and `StateUnreachable` have `Timeout`, `KeyReused` has `Encoding`, and
   * `Forbidden` has `UnknownMessage`.
   */
  declare readonly reason: CallFailure

  constructor(
    props:
      & {
        readonly _tag?: "CallError"
        readonly name: string
        readonly detail: string
        readonly mayHaveRun?: boolean
        readonly isRepeatable?: boolean
      }
      & ({ readonly code: CallCode } | { readonly reason: CallFailure }),
    options?: Schema.MakeOptions
  ) {
    super(props, options)
    const code = this.code ?? this.reason
    // A copy of another `CallError` makes no promise about a retry, because the copy may describe a different call.
    const isCopy = props instanceof CallError
    Object.assign(this, {
      code,
      mayHaveRun: isCopy || this.mayHaveRun !== false,
      isRepeatable: !isCopy && this.isRepeatable === true,
      reason: reasonOfCode(code)
    })
  }

  /** Compares the fields. By default, Effect would also compare which fields were passed to the constructor. */
  [Equal.symbol](that: unknown): boolean {
    return that instanceof CallError && Equal.equals({ ...this }, { ...that })
  }

  /** Equal errors have the same code. */
  [Hash.symbol](): number {
    return Hash.string(this.code)
  }

  /**
   * Returns a copy of this error with `mayHaveRun: true`. The copy is a plain `CallError`, because a subclass that the
   * user's program defines may have an incompatible constructor.
   *
   * @internal
   */
  [withMayHaveRun](): CallError {
    const { code, detail, isRepeatable, name } = this
    return new CallError({ name, code, detail, isRepeatable })
  }

  override get message(): string {
    const { code, detail, isRepeatable, name } = this
    const advice = isRepeatable ? REPEATABLE_ADVICE : adviceByCode[code]
    const what = `${detail || meanings[code]}${advice === undefined ? "" : `. ${advice}`}`
    return `Call to "${name}" failed (${code}): ${what}${fieldLineOf(detail)}`
  }
}

/** Recovers from a `CallError` by its code. */
export const catchCode: {
  /**
   * Recovers from a `CallError` that has this code, or one of these codes, as `Effect.catchTag` does for tags.
   * `CallError` stays in the error type, since the call can still fail with other codes.
   *
   * @example
   * ```ts fragment
   * const total = yield* counters.client(Counter, "nobody").Get().pipe(
   *   SwormError.catchCode("NotRegistered", () => Effect.succeed(0))
   * )
   * console.log(total) // prints: 0
   * ```
   */
  <const Code extends CallCode, A2, E2, R2>(
    code: Code | ReadonlyArray<Code>,
    recover: (error: CallError & { readonly code: Code }) => Effect.Effect<A2, E2, R2>
  ): <A, E, R>(self: Effect.Effect<A, E, R>) => Effect.Effect<A | A2, E | E2, R | R2>
  /**
   * Runs `self`, and recovers from a `CallError` that has this code, or one of these codes.
   *
   * @example
   * ```ts fragment
   * const get = counters.client(Counter, "nobody").Get()
   * yield* SwormError.catchCode(get, "NotRegistered", () => Effect.succeed(0))
   * ```
   */
  <A, E, R, const Code extends CallCode, A2, E2, R2>(
    self: Effect.Effect<A, E, R>,
    code: Code | ReadonlyArray<Code>,
    recover: (error: CallError & { readonly code: Code }) => Effect.Effect<A2, E2, R2>
  ): Effect.Effect<A | A2, E | E2, R | R2>
} = /* @__PURE__ */ dual(3, (
  self: Effect.Effect<unknown, unknown>,
  code: string | ReadonlyArray<string>,
  recover: (error: unknown) => Effect.Effect<unknown, unknown>
) => Effect.catchIf(self, (error) => error instanceof CallError && [code].flat().includes(error.code), recover))

/** The codes of transient failures. `Crashed` is included because a paused process rejects calls with that code. */
const TRANSIENT_CODES: ReadonlyArray<CallCode> = [
  "MailboxFull",
  "Overloaded",
  "Stopped",
  "Timeout",
  "StoreUnavailable",
  "StateUnreachable",
  "Crashed"
]

/**
 * Whether a retry is safe and may succeed: either the call has not run and the cause is transient, such as an overloaded node or an
 * unreachable server, or the error has `isRepeatable` because the message has an idempotency key. A call through a client
 * or node that you have closed is never retryable.
 *
 * If the handler of a message with a key fails with a `CallError`, a retry runs the handler again only if the turn has
 * changed nothing, and each of its calls and casts was a read, had a key, wasn't executed, or failed with `Crashed`.
 * Otherwise the key remembers the error, and the error is not retryable. Sworm doesn't see effects on other services,
 * so give those their own keys.
 *
 * @example
 * ```ts fragment
 * const error = yield* Effect.flip(counters.client(Counter, "nobody").Get())
 * console.log(SwormError.isRetryable(error)) // prints: false
 * ```
 */
export const isRetryable = (error: unknown): boolean => {
  if (!hasNotRun(error)) return error instanceof CallError && error.isRepeatable
  return !("isClosed" in Object(error)) && (!(error instanceof CallError) || TRANSIENT_CODES.includes(error.code))
}

/** The options of `retrySafely`. */
export interface RetryOptions {
  /** The delays between attempts. Default: exponential backoff from 100 ms up to 5 seconds, with jitter. */
  readonly schedule?: Schedule.Schedule<unknown> | undefined
  /** The maximum number of retries. Default 5. */
  readonly times?: number | undefined
}

const defaultBackoff = (): Schedule.Schedule<unknown> =>
  Schedule.jittered(Schedule.min([Schedule.exponential("100 millis"), Schedule.spaced("5 seconds")]))

/** Retries a single call as long as `isRetryable` accepts the error. */
export const retrySafely: {
  /**
   * Retries a call as long as `isRetryable` accepts the error. The final error has `mayHaveRun: false` only if no attempt
   * has run.
   *
   * Apply this function to a single call. Retrying a larger effect would also run its successful calls again.
   *
   * @example
   * ```ts fragment
   * const add = counters.client(Counter, "visits").Add({ by: 1 })
   * console.log(yield* add.pipe(SwormError.retrySafely({ times: 3 }))) // prints: 1
   * ```
   */
  (options?: RetryOptions): <A, E, R>(self: Effect.Effect<A, E, R>) => Effect.Effect<A, E, R>
  /**
   * Retries the call `self` as long as `isRetryable` accepts the error. Pass a single call, because retrying a larger
   * effect would also run its successful calls again.
   *
   * @example
   * ```ts fragment
   * const add = counters.client(Counter, "visits").Add({ by: 1 })
   * console.log(yield* SwormError.retrySafely(add)) // prints: 1
   * ```
   */
  <A, E, R>(self: Effect.Effect<A, E, R>, options?: RetryOptions): Effect.Effect<A, E, R>
} = /* @__PURE__ */ dual(
  (args) => Effect.isEffect(args[0]),
  (self: Effect.Effect<unknown, unknown>, options: RetryOptions = {}) =>
    Effect.suspend(() => {
      // `checks.ts` imports this file, so its functions aren't available here.
      const [mistake] = mistakesIn("retrySafely", { schedule: {}, times: {} }, options)
      if (mistake !== undefined) return Effect.die(new InvalidInput({ what: "options", detail: mistake }))
      const { schedule = defaultBackoff(), times = 5 } = options
      let mayHaveRun = false
      return self.pipe(
        Effect.tapError((error) => Effect.sync(() => mayHaveRun ||= !hasNotRun(error))),
        Effect.retry({ schedule, times, while: isRetryable }),
        Effect.mapError((error) => mayHaveRun ? asMayHaveRun(error) : error)
      )
    })
)

/** The reason why communication between two nodes failed. */
export type TransportFailure =
  /** The port is in use, or the program is not permitted to listen on it. */
  | "Listen"
  /** Nothing is listening at the address. */
  | "Refused"
  /** The host name doesn't exist. */
  | "UnknownHost"
  /** The other node did not respond in time. */
  | "Timeout"
  /** The other node has a different cluster name, protocol or hash function, or did not prove that it knows the secret. */
  | "Handshake"
  /** The connection was closed. */
  | "Closed"
  /** The address belongs to this node. */
  | "Self"
  /** An address or an option is invalid. */
  | "Configuration"

const transportFailures = [
  "Listen",
  "Refused",
  "UnknownHost",
  "Timeout",
  "Handshake",
  "Closed",
  "Self",
  "Configuration"
] as const

const TransportErrorBase: ErrorClass<
  TransportError,
  "TransportError",
  {
    readonly reason: Schema.Literals<typeof transportFailures>
    readonly address: Schema.String
    readonly detail: Schema.String
  }
> = /* @__PURE__ */ TaggedError<TransportError>()("TransportError", {
  reason: /* @__PURE__ */ Schema.Literals(transportFailures),
  address: Schema.String,
  detail: Schema.String
})

/** A node could not listen on its address, connect to another node, or send data. */
export class TransportError extends TransportErrorBase {
  override get message(): string {
    return `Transport failure (${this.reason}) at "${this.address}": ${this.detail}`
  }
}

/** The reason why a process could not be moved. */
export type HandoffFailure =
  /** Another operation on the process is in progress, or the current handler is taking too long. Retry the move. */
  | "Busy"
  /** The process is not running on the source node, has stopped in the meantime, or was registered with `adopt`. */
  | "NotRunning"
  /** There is no other node with this id. */
  | "UnknownNode"
  /** The process declined to move: its `beginHandoff` hook returned `Handoff.ignore`. */
  | "Ignored"
  /** The state can't be encoded, or the target node can't decode it. Retrying won't help until the code changes. */
  | "Encoding"
  /** The state exceeds `maxStateBytes` on the source node or the target node. */
  | "StateTooLarge"
  /** The target node is leaving, is full, could not run `init`, or knows a newer claim to the name. */
  | "Refused"
  /** The target node did not respond in time. */
  | "Unreachable"
  /** The `beginHandoff` hook raised a defect. */
  | "Died"

const handoffFailures = [
  "Busy",
  "NotRunning",
  "UnknownNode",
  "Ignored",
  "Encoding",
  "StateTooLarge",
  "Refused",
  "Unreachable",
  "Died"
] as const

const HandoffErrorBase: ErrorClass<
  HandoffError,
  "HandoffError",
  {
    readonly name: Schema.String
    readonly node: Schema.String
    readonly reason: Schema.Literals<typeof handoffFailures>
    readonly detail: Schema.String
  }
> = /* @__PURE__ */ TaggedError<HandoffError>()("HandoffError", {
  name: Schema.String,
  node: Schema.String,
  reason: /* @__PURE__ */ Schema.Literals(handoffFailures),
  detail: Schema.String
})

/** A process could not be moved. The process keeps running on its current node with its state intact. */
export class HandoffError extends HandoffErrorBase {
  override get message(): string {
    return `"${this.name}" was not moved to "${this.node}" (${this.reason}): ${this.detail}`
  }
}

/**
 * The errors with which `register` can fail.
 *
 * If `init` fails on the first start, the error is `StartFailed`, or `Unavailable` if the store of a durable sworm is
 * unreachable at that moment. After `StartFailed`, the name stays free. If the node dies during the first `init`, or
 * before it has stored that this `init` has failed, the name may be registered, and `init` then runs again.
 *
 * A registration that Sworm retries starts no second instance, and never fails with `NameTaken` because of its own
 * earlier attempt. If a node doesn't respond, a registration can fail with `Unavailable` although it has taken effect.
 */
export type RegisterError = NameTaken | StartFailed | TooManyProcesses | InvalidInput | Unregistered | Unavailable

const SnapshotStoreErrorBase: ErrorClass<
  SnapshotStoreError,
  "SnapshotStoreError",
  { readonly detail: Schema.String; readonly isDamaged: Schema.optionalKey<Schema.Boolean> }
> = /* @__PURE__ */ TaggedError<SnapshotStoreError>()("SnapshotStoreError", {
  detail: Schema.String,
  isDamaged: /* @__PURE__ */ Schema.optionalKey(Schema.Boolean)
})

/**
 * A request to the snapshot store failed. Sworm retries a failed write with the next snapshot.
 *
 * If `isDamaged` is set, the store is working, but the requested snapshot is corrupted. Restore the snapshot from a
 * backup, or replace it with `reset`.
 */
export class SnapshotStoreError extends SnapshotStoreErrorBase {
  override get message(): string {
    return `The snapshot store failed: ${this.detail}`
  }
}

const indexFailures = ["Building", "HostLacksIt", "UnreadableState", "Store"] as const

const IndexUnavailableBase: ErrorClass<
  IndexUnavailable,
  "IndexUnavailable",
  Record<"sworm" | "index" | "detail", Schema.String> & { readonly reason: Schema.Literals<typeof indexFailures> }
> = /* @__PURE__ */ TaggedError<IndexUnavailable>()("IndexUnavailable", {
  sworm: Schema.String,
  index: Schema.String,
  reason: /* @__PURE__ */ Schema.Literals(indexFailures),
  detail: Schema.String
})

/**
 * An index can't currently return complete results, for one of these reasons:
 *
 * - `"HostLacksIt"`: a host doesn't declare the index. Finish the deploy. On gossip, evict any host that has died
 *   without the index.
 * - `"Building"`: the index is being built. Retry later.
 * - `"UnreadableState"`: a process has an unreadable state or an invalid key, or has no stored state and can't start.
 *   Correct, reset or delete the process that the error names. The build then continues automatically.
 * - `"Store"`: the database is unavailable, or a node with `layerClient` reaches no host. Such a node tries up to three
 *   hosts. Retry when the database or a host is available.
 */
export class IndexUnavailable extends IndexUnavailableBase {
  override get message(): string {
    return `The index "${this.index}" of "${this.sworm}" can't be queried (${this.reason}): ${this.detail}`
  }
}

const FencedStoreErrorBase: ErrorClass<
  FencedStoreError,
  "FencedStoreError",
  { readonly detail: Schema.String }
> = /* @__PURE__ */ TaggedError<FencedStoreError>()("FencedStoreError", { detail: Schema.String })

/** A process could not read from or write to its fenced storage. */
export class FencedStoreError extends FencedStoreErrorBase {
  override get message(): string {
    return `The fenced store failed: ${this.detail}`
  }
}

const Token: Schema.Codec<{ readonly epoch: number; readonly node: string; readonly boot: number }> =
  /* @__PURE__ */ Schema.Struct({
    epoch: Schema.Number,
    node: Schema.String,
    boot: Schema.Number
  })

const StaleTokenBase: ErrorClass<
  StaleToken,
  "StaleToken",
  { readonly name: Schema.String; readonly token: typeof Token; readonly newer: typeof Token }
> = /* @__PURE__ */ TaggedError<StaleToken>()("StaleToken", { name: Schema.String, token: Token, newer: Token })

/**
 * A write was rejected because a newer instance of the process has already written. This instance has lost ownership of
 * the name, and will be stopped soon.
 */
export class StaleToken extends StaleTokenBase {
  override get message(): string {
    const { epoch, node } = this.newer
    return `"${this.name}" continues on "${node}" at epoch ${epoch}: this copy, at epoch ${this.token.epoch}, may no longer write`
  }
}
