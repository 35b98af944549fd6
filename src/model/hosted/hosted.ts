/** A sworm and its process types as the engine sees them: implementations without their types, codecs ready to use. */
import type { Context, Effect, Exit, Schema, SchemaAST, Stream } from "effect"
import type { Rpc, RpcMiddleware } from "effect/rpc"
import type { Placement } from "../../Placement.ts"
import type { EnterContext } from "../../util/asyncContext.ts"
import type * as Process from "../../Process.ts"
import type { RestartLimit } from "../../protocol/rules/restarts.ts"
import type { Declared } from "../../Sends.ts"

/** Encodes to plain data and back; a failure is the text of what does not fit. */
export interface PlainConversion {
  readonly encode: (value: unknown) => Exit.Exit<unknown, unknown>
  readonly decode: (data: unknown) => Exit.Exit<unknown, unknown>
}

export interface PlainCodec extends PlainConversion {
  /** Set if values have had earlier shapes: the codec of each, and the number of the one that is written. */
  readonly versions?: {
    readonly all: ReadonlyArray<PlainCodec>
    readonly written: number
    readonly writing: (version: number) => PlainCodec
  } | undefined
  /** Schema of the values and of their encoding. */
  readonly schema: SchemaAST.AST
}

export interface Message {
  /** Name of the process type that has it. */
  readonly type: string
  readonly tag: string
  readonly make: (input: unknown) => unknown
  readonly payload: PlainCodec
  /** Schema of the answer, or of an element if the answer is a stream. */
  readonly success: PlainCodec
  readonly error: PlainCodec
  readonly isStream: boolean
  /** Runs around the handler, the last one outermost. */
  readonly middleware?: ReadonlyArray<RpcMiddleware.AnyService> | undefined
  /** Whether it only reads, beside other messages. */
  readonly isRead?: boolean | undefined
  /** Whether the payload has a primary key, and the message is executed once for each. */
  readonly hasKey?: boolean | undefined
  /** Returns the caller for whom the key counts, within the middleware; `undefined` if all callers share keys. */
  readonly keyCaller?: Effect.Effect<string, never, unknown> | undefined
  /** Whether a key that comes again with another payload is refused. */
  readonly needsSamePayload?: boolean | undefined
  /** Whether the handler runs to its end when its caller gives up. */
  readonly isUninterruptible?: boolean | undefined
  /** Set for the internal messages of stored sends, which no handler of the program gets. */
  readonly isOfSends?: boolean | undefined
  readonly rpc?: Rpc.AnyWithProps | undefined
  /** Set for the message that follows a view of the state. */
  readonly view?: Process.StateView | undefined
  /** Number of further messages to check, on a node that verifies what it delivers to its own processes. */
  unchecked?: number
  /**
   * Sampling of call times: one call in `timedEvery` is timed. `untimed` counts down to the next one, from `untimedFrom`, so
   * the difference is the number of calls that have not been counted yet.
   */
  untimed?: number
  untimedFrom?: number
  timedEvery?: number
}

export interface HostedType {
  readonly name: string
  readonly args: PlainCodec
  readonly state: PlainCodec
  readonly hasState: boolean
  /** Whether it has messages with a key, whose answers are kept like a state. */
  readonly hasKeys?: boolean | undefined
  /** Whether it has messages that only read. */
  readonly hasReads?: boolean | undefined
  readonly messages: ReadonlyMap<string, Message>
  readonly options: ResolvedProcessOptions
  readonly implementation: ErasedImplementation | undefined
  /** The services that its code was built with. */
  readonly context: Context.Context<never>
  /** Enters the `AsyncLocalStorage` context in which its layer was built. */
  readonly inLayer: EnterContext
  readonly declared: Process.Any
  /** The process types to which it sends. */
  readonly receivers?: ReadonlyArray<HostedReceiver> | undefined
}

/** A process type to which another one sends, with what a sender needs to know of its sworm. */
export interface HostedReceiver {
  readonly sworm: string
  readonly isDurable: boolean
  readonly type: HostedType
  /** Both throw `InvalidInput` if their argument doesn't fit the sworm's keys. */
  readonly nameOf: (key: unknown) => string
  readonly keyOf: (name: string) => unknown
}

type ErasedHandler = (
  payload: unknown,
  self: Process.Self<unknown>
) => Effect.Effect<unknown, unknown> | Stream.Stream<unknown, unknown>

// The implementation of a process type. Its types are `unknown`, since one table has all those of a sworm;
// `Sworm.toLayer` has checked them.
export interface ErasedImplementation
  extends Process.Implementation<unknown, unknown, Rpc.Any, Readonly<Record<string, ErasedHandler>>, unknown, never> {
  readonly acquire?:
    | ((context: Process.AcquireContext<unknown, unknown>) => Effect.Effect<unknown, unknown>)
    | undefined
  readonly sends?: ReadonlyArray<Declared> | undefined
  readonly returned?: ((send: unknown, self: Process.Self<unknown>) => Effect.Effect<void>) | undefined
}

export interface ResolvedProcessOptions {
  readonly restart: Process.Restart
  readonly restartLimit: RestartLimit
  readonly backoff: Process.ProcessOptions["backoff"]
  readonly startTimeoutMs: number
  readonly mailboxCapacity: number
  readonly handoff: boolean
  /** 0: nothing is waited for; `Infinity`: no limit. */
  readonly shutdownTimeoutMs: number
  readonly idleTimeoutMs: number | undefined
  readonly reentrant: boolean
  readonly rememberKeysMs: number
  readonly snapshot: SnapshotPlan | undefined
}

export interface SnapshotPlan {
  /** 0: after each call. */
  readonly everyMs: number
  readonly replicas: number
  /** Whether the type has set `replicas`: then it has them although a store has each of its turns. */
  readonly hasOwnReplicas?: boolean | undefined
  readonly groupCommit?: boolean | undefined
}

/** A sworm with the process types that this node can run. */
export interface Hosted {
  readonly id: string
  readonly types: ReadonlyMap<string, HostedType>
  readonly placement: Placement
  readonly redistribution: "active" | "passive"
  /** Limit on this node; `Infinity` for none. */
  readonly maxChildren: number
  readonly maxResident: number
  /** As the program has given it. Default `"memory"`. */
  readonly names?: "memory" | "durable" | undefined
  /** As the program has given it. */
  readonly durable?: boolean | undefined
  /** The service of the sworm, by which queries find its indexes. */
  readonly client?: object | undefined
  /** Schemas of names and metadata, if the sworm has any. */
  readonly schemas?: { readonly names: Schema.Top | undefined; readonly metadata: Schema.Top | undefined }
}

/** Handlers of an adopted name, with the services that they need. */
export interface Answering {
  readonly type: HostedType
  readonly handlers: ErasedImplementation["handlers"]
  readonly context: Context.Context<never>
}
