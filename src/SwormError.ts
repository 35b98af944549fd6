/**
 * Every failure that Sworm reports, typed. Each is a schema, so it crosses nodes and logs as data; each message says what
 * went wrong and what to do.
 *
 * @module
 */
import { Effect, Equal, Hash, Schedule, Schema } from "effect"
import { dual } from "effect/Function"
import { asMayHaveRun, hasNotRun } from "./util/mayHaveRun.ts"
import { type ErrorClass, TaggedError } from "./util/readable.ts"

/** A process as it was when it was looked up: which node ran it, at which epoch. */
export interface ProcessRef {
  readonly sworm: string
  readonly name: string
  readonly node: string
  readonly epoch: number
}

/** The schema of a reference to a process, for payloads and states. */
export const ProcessRef: Schema.Codec<ProcessRef> = Schema.Struct({
  sworm: Schema.String,
  name: Schema.String,
  node: Schema.String,
  epoch: Schema.Number
})

const NameTakenBase: ErrorClass<
  NameTaken,
  "NameTaken",
  { readonly ref: typeof ProcessRef; readonly detail: Schema.optionalKey<Schema.String> }
> = TaggedError<
  NameTaken
>()("NameTaken", { ref: ProcessRef, detail: Schema.optionalKey(Schema.String) })

/** The name is registered already; `ref` is the process that has it. `detail` is set if that does not run at present. */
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
> = TaggedError<StartFailed>()("StartFailed", { name: Schema.String, node: Schema.String, detail: Schema.String })

/** The process did not start: its `init` failed, died or took longer than `startTimeout`; or its args do not decode. */
export class StartFailed extends StartFailedBase {
  override get message(): string {
    return `Cannot start ${this.name === "" ? "the process" : `"${this.name}" on "${this.node}"`}: ${this.detail}`
  }
}

const InvalidInputBase: ErrorClass<
  InvalidInput,
  "InvalidInput",
  { readonly what: Schema.String; readonly detail: Schema.String }
> = TaggedError<InvalidInput>()("InvalidInput", { what: Schema.String, detail: Schema.String })

/** A name, args, group or option that is not acceptable; nothing was done. */
export class InvalidInput extends InvalidInputBase {
  override get message(): string {
    return `Invalid ${this.what}: ${this.detail}`
  }
}

const NotRegisteredBase: ErrorClass<
  NotRegistered,
  "NotRegistered",
  { readonly sworm: Schema.String; readonly name: Schema.String }
> = TaggedError<NotRegistered>()("NotRegistered", { sworm: Schema.String, name: Schema.String })

/** No process has the name. */
export class NotRegistered extends NotRegisteredBase {
  override get message(): string {
    return `"${this.name}" is not registered in "${this.sworm}": register it first, or use whereisOrRegister`
  }
}

const UnregisteredBase: ErrorClass<
  Unregistered,
  "Unregistered",
  { readonly sworm: Schema.String; readonly name: Schema.String }
> = TaggedError<Unregistered>()("Unregistered", { sworm: Schema.String, name: Schema.String })

/** The registration was made and ended again (by `unregister`, or by its process) before `register` could answer. */
export class Unregistered extends UnregisteredBase {
  override get message(): string {
    return `"${this.name}" in "${this.sworm}" was unregistered while it was being registered: register it again if you want it`
  }
}

const NotOwnerBase: ErrorClass<NotOwner, "NotOwner", { readonly ref: typeof ProcessRef }> = TaggedError<
  NotOwner
>()("NotOwner", { ref: ProcessRef })

/** Only the node that holds the name can do this. */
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
  }
> = TaggedError<TooManyProcesses>()("TooManyProcesses", {
  sworm: Schema.String,
  node: Schema.String,
  max: Schema.Number,
  isOutOfMemory: Schema.optionalKey(Schema.Boolean)
})

/**
 * No node that may run the process has room for it: each has `maxChildren` processes of the sworm already, or has little
 * memory left (`isOutOfMemory`). `node` is the one that placement picked first. Nothing was registered.
 */
export class TooManyProcesses extends TooManyProcessesBase {
  override get message(): string {
    const { isOutOfMemory = false, max, node, sworm } = this
    if (isOutOfMemory) {
      return `"${node}" has little memory left for processes of "${sworm}", and no other node has room: add one, or more memory`
    }
    return `"${node}" runs ${max} processes of "${sworm}" already, and no other node has room: add one, or raise maxChildren`
  }
}

const UnavailableBase: ErrorClass<
  Unavailable,
  "Unavailable",
  { readonly operation: Schema.String; readonly detail: Schema.String }
> = TaggedError<Unavailable>()("Unavailable", { operation: Schema.String, detail: Schema.String })

/**
 * The cluster could not do it within the time limit: no node hosts the sworm, this node has not joined yet, or nodes
 * could not be reached. It may or may not have happened; asking again is safe.
 */
export class Unavailable extends UnavailableBase {
  override get message(): string {
    return `Cannot ${this.operation}: ${this.detail}`
  }
}

/** Why a call was not answered by its handler. */
export type CallFailure =
  /** No process has the name. */
  | "NotRegistered"
  /** The process's mailbox is full: slow down, or raise `mailboxCapacity`. */
  | "MailboxFull"
  /** No answer within the deadline. A running handler has been interrupted. */
  | "Timeout"
  /** The node died, or the process was restarted, with the call under way: it may have been executed. */
  | "OutcomeUnknown"
  /** The handler died; the process is restarted as its policy says. */
  | "Crashed"
  /** The process ended before it handled the call, or its node has lost the quorum or its lease. */
  | "Stopped"
  /** The process called itself, directly or through other processes. */
  | "Reentrant"
  /** Payload, reply or error does not fit its schema. */
  | "Encoding"
  /** The process type has no such message. */
  | "UnknownMessage"

const callFailures = [
  "NotRegistered",
  "MailboxFull",
  "Timeout",
  "OutcomeUnknown",
  "Crashed",
  "Stopped",
  "Reentrant",
  "Encoding",
  "UnknownMessage"
] as const

/** The schema of the reasons of a `CallError`. */
export const CallFailure: Schema.Literals<typeof callFailures> = Schema.Literals(callFailures)

/** The codes of a `CallError` that this release knows. Later releases may add codes. */
export type CallCode = CallFailure | "Overloaded" | "StoreUnavailable" | "Forbidden" | "KeyReused"

const CallErrorBase: ErrorClass<
  CallError,
  "CallError",
  { readonly name: Schema.String; readonly reason: typeof CallFailure; readonly detail: Schema.String }
> = TaggedError<CallError>()("CallError", { name: Schema.String, reason: CallFailure, detail: Schema.String })

/** Messages of errors without a more exact detail. */
const meanings: Readonly<Record<CallFailure, string>> = {
  NotRegistered: "no process has this name. Register it first, or call it by ensure",
  MailboxFull: "too many messages wait",
  Timeout: "no answer in time",
  OutcomeUnknown: "its process was lost",
  Crashed: "its handler died",
  Stopped: "the process ended before it handled the call",
  Reentrant: "the process waits for this call itself",
  Encoding: "payload, reply or error does not fit its schema",
  UnknownMessage: "the process type has no such message"
}

const advice: Readonly<Partial<Record<CallFailure, string>>> = {
  MailboxFull: "Send less at a time, or raise mailboxCapacity",
  OutcomeUnknown: "It may have been executed: check before you repeat it",
  Reentrant: "Cast instead, or declare the process type reentrant"
}

/**
 * A call that no handler answered. Errors that the protocol declares come back as themselves, never as this.
 *
 * `code` and `mayHaveRun` reach callers on other nodes and in browsers. They are not fields of the schema, so they don't affect
 * how an error is encoded or compared, and an error that you decode yourself has their defaults.
 */
export class CallError extends CallErrorBase {
  /** The code of a subclass that is more exact than its reason. @internal */
  static readonly defaultCode: CallCode | undefined
  /** The exact cause. A newer node may send a code that this release doesn't know: fall back on `reason` then. */
  declare readonly code: CallCode | (string & Record<never, never>)
  /**
   * `false` guarantees that no handler has begun this call, or will begin it. Only a message with `Process.Reads` may have been
   * begun and interrupted. The default is `true`.
   */
  declare readonly mayHaveRun: boolean

  constructor(
    props: {
      readonly _tag?: "CallError" | undefined
      readonly name: string
      readonly reason: CallFailure
      readonly detail: string
      readonly code?: string | undefined
      readonly mayHaveRun?: boolean | undefined
    },
    options?: Schema.MakeOptions
  ) {
    super(props as never, options)
    const code = props.code ?? new.target.defaultCode ?? props.reason
    for (const [key, value] of Object.entries({ code, mayHaveRun: props.mayHaveRun !== false })) {
      // A program's subclass may have a member of the same name.
      if (!(key in this)) Object.defineProperty(this, key, { value, configurable: true, writable: true })
    }
  }

  /** Compares the fields and the message. By default, Effect would also compare `code` and `mayHaveRun`. */
  [Equal.symbol](that: unknown): boolean {
    return that instanceof CallError && this.message === that.message && Equal.equals({ ...this }, { ...that })
  }

  /** Equal errors have the same message. */
  [Hash.symbol](): number {
    return Hash.string(this.message)
  }

  override get message(): string {
    const { detail, name, reason } = this
    const hint = advice[reason]
    return `Call to "${name}" failed (${reason}): ${detail || meanings[reason]}${hint === undefined ? "" : `. ${hint}`}`
  }
}

/**
 * The node of the process is overloaded, and has not executed the call. Its `reason` is `"MailboxFull"`, so code that
 * handles that reason handles this error, too.
 */
export class Overloaded extends CallError {
  /** @internal */
  static override readonly defaultCode: CallCode = "Overloaded"

  override get message(): string {
    return `Call to "${this.name}" failed (Overloaded): ${this.detail}. Wait before you repeat it, and longer each time`
  }
}

/**
 * The name is durable, and a store that has its record or its state has not answered until the call's deadline. Its `reason`
 * is `"Timeout"`, so code that handles that reason handles this error, too. If the message has a primary key, the error is also
 * an instance of `Repeatable`.
 */
export class StoreUnavailable extends CallError {
  /** @internal */
  static override readonly defaultCode: CallCode = "StoreUnavailable"

  override get message(): string {
    return `Call to "${this.name}" failed (${this.reason}): a store is unavailable: ${this.detail}`
  }
}

/** This node is a visitor, which may not call the process. Its `reason` is `"UnknownMessage"`. */
export class Forbidden extends CallError {
  /** @internal */
  static override readonly defaultCode: CallCode = "Forbidden"

  override get message(): string {
    return `Call to "${this.name}" failed (Forbidden): ${this.detail}. The members' option visitors says what a visitor may do`
  }
}

/**
 * Nobody can tell whether the call was executed, and its message has a primary key: repeat it, and it is executed once.
 * `reason` says what has happened.
 */
export class Repeatable extends CallError {
  /** `instanceof` also accepts the `StoreUnavailable` of a message with a key, which can extend only one of both classes. */
  static override [Symbol.hasInstance](value: unknown): boolean {
    return Function.prototype[Symbol.hasInstance].call(this, value) ||
      (this === Repeatable && value instanceof StoreUnavailable && "isRepeatable" in value)
  }

  override get message(): string {
    const { detail, name, reason } = this
    const what = `${detail || meanings[reason]}. Its message has a primary key: repeat it, and it is executed once`
    return `Call to "${name}" failed (${reason}): ${what}`
  }
}

/**
 * The message demands the same payload for a key (`Process.SamePayload`), and the key was used before with another one. This
 * call was not executed, and the first answer stays. Its `reason` is `"Encoding"`, as for other payloads that don't fit.
 */
export class KeyReused extends CallError {
  /** @internal */
  static override readonly defaultCode: CallCode = "KeyReused"

  override get message(): string {
    return `Call to "${this.name}" failed (KeyReused): ${this.detail}`
  }
}

/**
 * Recovers from a `CallError` that has this code, or one of these codes, as `Effect.catchTag` does for tags. `CallError` stays in the
 * error type, since the call can still fail with other codes.
 */
export const catchCode: {
  <const Code extends CallCode, A2, E2, R2>(
    code: Code | ReadonlyArray<Code>,
    recover: (error: CallError & { readonly code: Code }) => Effect.Effect<A2, E2, R2>
  ): <A, E, R>(self: Effect.Effect<A, E, R>) => Effect.Effect<A | A2, E | E2, R | R2>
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

/** The reasons that can pass by themselves. A call that fails with `Crashed` without having run has found its process paused. */
const TRANSIENT: ReadonlyArray<CallFailure> = ["MailboxFull", "Stopped", "Timeout", "Crashed"]

/**
 * Whether a retry is safe and may succeed: either the call has not run and the cause is transient, such as an overloaded node or an
 * unreachable server, or the error is `Repeatable` because the message has an idempotency key.
 */
export const isRetryable = (error: unknown): boolean =>
  hasNotRun(error) ? !(error instanceof CallError) || TRANSIENT.includes(error.reason) : error instanceof Repeatable

/** The options of `retrySafely`. */
export interface RetryOptions {
  /** The delays between attempts. Default: exponential backoff from 100 ms up to 5 seconds, with jitter. */
  readonly schedule?: Schedule.Schedule<unknown> | undefined
  /** The maximum number of retries. Default 5. */
  readonly times?: number | undefined
}

const backoff = (): Schedule.Schedule<unknown> =>
  Schedule.jittered(Schedule.min([Schedule.exponential("100 millis"), Schedule.spaced("5 seconds")]))

/**
 * Retries a call while its error `isRetryable`. The final error has `mayHaveRun: false` only if no attempt has run.
 *
 * Apply it to a single call. A retry of a larger effect would also repeat the calls that have succeeded.
 */
export const retrySafely: {
  (options?: RetryOptions): <A, E, R>(self: Effect.Effect<A, E, R>) => Effect.Effect<A, E, R>
  <A, E, R>(self: Effect.Effect<A, E, R>, options?: RetryOptions): Effect.Effect<A, E, R>
} = /* @__PURE__ */ dual(
  (args) => Effect.isEffect(args[0]),
  (self: Effect.Effect<unknown, unknown>, { schedule = backoff(), times = 5 }: RetryOptions = {}) =>
    Effect.suspend(() => {
      let mayHaveRun = false
      return self.pipe(
        Effect.tapError((error) => Effect.sync(() => mayHaveRun ||= !hasNotRun(error))),
        Effect.retry({ schedule, times, while: isRetryable }),
        Effect.mapError((error) => mayHaveRun ? asMayHaveRun(error) : error)
      )
    })
)

/** Why a connection or a frame between nodes failed. */
export type TransportFailure =
  /** The port to listen on is in use, or not permitted. */
  | "Listen"
  /** No program listens there. */
  | "Refused"
  /** No answer in time. */
  | "Timeout"
  /** The other side is of another cluster, protocol or hash, or did not prove that it knows the secret. */
  | "Handshake"
  /** The connection ended. */
  | "Closed"
  /** The address is this node's own. */
  | "Self"
  /** An address or option that cannot be used. */
  | "Configuration"

/** The schema of the reasons of a `TransportError`. */
export const TransportFailure: Schema.Literals<
  readonly ["Listen", "Refused", "Timeout", "Handshake", "Closed", "Self", "Configuration"]
> = Schema.Literals(["Listen", "Refused", "Timeout", "Handshake", "Closed", "Self", "Configuration"])

const TransportErrorBase: ErrorClass<
  TransportError,
  "TransportError",
  { readonly reason: typeof TransportFailure; readonly address: Schema.String; readonly detail: Schema.String }
> = TaggedError<TransportError>()("TransportError", {
  reason: TransportFailure,
  address: Schema.String,
  detail: Schema.String
})

/** A failure of listening, dialling or sending. */
export class TransportError extends TransportErrorBase {
  override get message(): string {
    return `Transport failure (${this.reason}) at "${this.address}": ${this.detail}`
  }
}

/** Why a process was not moved. */
export type HandoffFailure =
  /** Another operation on the process is under way, or the current message takes too long: try again. */
  | "Busy"
  /** The process does not run on the asked node, has ended meanwhile, or was adopted. */
  | "NotRunning"
  /** There is no other node with this id. */
  | "UnknownNode"
  /** The process type answered that the process stays. */
  | "Ignored"
  /** The state does not encode, or does not decode on the other node: only different code helps. */
  | "Encoding"
  /** The state is larger than `maxStateBytes`, here or on the other node. */
  | "StateTooLarge"
  /** The other node refused the process: it leaves, is full, its `init` failed, or it has a newer claim. */
  | "Refused"
  /** No answer from the other node in time. */
  | "Unreachable"
  /** `beginHandoff` died. */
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

/** The schema of the reasons of a `HandoffError`. */
export const HandoffFailure: Schema.Literals<typeof handoffFailures> = Schema.Literals(handoffFailures)

const HandoffErrorBase: ErrorClass<
  HandoffError,
  "HandoffError",
  {
    readonly name: Schema.String
    readonly node: Schema.String
    readonly reason: typeof HandoffFailure
    readonly detail: Schema.String
  }
> = TaggedError<HandoffError>()("HandoffError", {
  name: Schema.String,
  node: Schema.String,
  reason: HandoffFailure,
  detail: Schema.String
})

/** A process was not moved; it continues where it was, with its state. */
export class HandoffError extends HandoffErrorBase {
  override get message(): string {
    return `"${this.name}" was not moved to "${this.node}" (${this.reason}): ${this.detail}`
  }
}

/**
 * Reads the reason that another node gave; an unknown one counts as a refusal.
 *
 * @internal
 */
export const asHandoffFailure = (reason: unknown): HandoffFailure =>
  handoffFailures.find((known) => known === reason) ?? "Refused"

/** Errors of `register`. */
export type RegisterError = NameTaken | StartFailed | TooManyProcesses | InvalidInput | Unregistered | Unavailable

let union: Schema.Codec<RegisterError, unknown> | undefined

/** Built at its first use, so that bundlers leave these errors out of a browser's client. */
const registerErrorSchema = (): Schema.Codec<RegisterError, unknown> =>
  union ??= Schema.Union([NameTaken, StartFailed, TooManyProcesses, InvalidInput, Unregistered, Unavailable])

/**
 * Plain data for an error that crosses nodes.
 *
 * @internal
 */
export const encodeRegisterError = (error: RegisterError): unknown => {
  const exit = Schema.encodeUnknownExit(registerErrorSchema())(error)
  return exit._tag === "Success" ? exit.value : { _tag: "Unavailable", operation: "register", detail: String(error) }
}

/**
 * Reads what `encodeRegisterError` has written.
 *
 * @internal
 */
export const decodeRegisterError = (data: unknown): RegisterError => {
  const exit = Schema.decodeUnknownExit(registerErrorSchema())(data)
  return exit._tag === "Success"
    ? exit.value
    : new Unavailable({ operation: "register", detail: "the other node sent an answer that this node cannot read" })
}

const SnapshotStoreErrorBase: ErrorClass<
  SnapshotStoreError,
  "SnapshotStoreError",
  { readonly detail: Schema.String; readonly isDamaged: Schema.optionalKey<Schema.Boolean> }
> = TaggedError<SnapshotStoreError>()("SnapshotStoreError", {
  detail: Schema.String,
  isDamaged: Schema.optionalKey(Schema.Boolean)
})

/**
 * A snapshot store failed; the next snapshot is the retry. `isDamaged`: the store works, but the snapshot that was to be read
 * is damaged. A replica's state or `reset` replaces that one.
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
> = TaggedError<IndexUnavailable>()("IndexUnavailable", {
  sworm: Schema.String,
  index: Schema.String,
  reason: Schema.Literals(indexFailures),
  detail: Schema.String
})

/** An index can't give a complete answer now. Only `"UnreadableState"` needs more than time, or the end of a deploy. */
export class IndexUnavailable extends IndexUnavailableBase {
  override get message(): string {
    return `The index "${this.index}" of "${this.sworm}" can't be queried (${this.reason}): ${this.detail}`
  }
}

const FencedStoreErrorBase: ErrorClass<
  FencedStoreError,
  "FencedStoreError",
  { readonly detail: Schema.String }
> = TaggedError<FencedStoreError>()("FencedStoreError", { detail: Schema.String })

/** A process's own storage could not be read or written. */
export class FencedStoreError extends FencedStoreErrorBase {
  override get message(): string {
    return `The fenced store failed: ${this.detail}`
  }
}

const Token: Schema.Codec<{ readonly epoch: number; readonly node: string; readonly boot: number }> = Schema.Struct({
  epoch: Schema.Number,
  node: Schema.String,
  boot: Schema.Number
})

const StaleTokenBase: ErrorClass<
  StaleToken,
  "StaleToken",
  { readonly name: Schema.String; readonly token: typeof Token; readonly newer: typeof Token }
> = TaggedError<StaleToken>()("StaleToken", { name: Schema.String, token: Token, newer: Token })

/** A later copy of the process has written already: this one has lost its name, and is ended soon. Nothing was written. */
export class StaleToken extends StaleTokenBase {
  override get message(): string {
    const { epoch, node } = this.newer
    return `"${this.name}" continues on "${node}" at epoch ${epoch}: this copy, at epoch ${this.token.epoch}, may no longer write`
  }
}
