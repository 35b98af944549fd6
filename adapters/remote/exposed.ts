/** The messages of a process type that clients outside the cluster may send. */
import { Context, type Effect, PrimaryKey, Schema, type Stream } from "effect"
import { Rpc, type RpcMiddleware, RpcSchema } from "effect/rpc"
import * as Process from "../../src/Process.ts"
import type { RpcsOf } from "../../src/SwormClient.ts"
import { CallError, InvalidInput } from "../../src/SwormError.ts"
import * as Known from "../../src/util/options/knownOptions.ts"
import type { AnyView, ViewOf } from "../../src/View.ts"
import { NotAllowed, Unreachable } from "./errors.ts"
import { CREATE, LIST } from "./frames.ts"
import { checkedOptions } from "../../src/util/options/checks.ts"
import { atLeast } from "../../src/util/options/numericOptions.ts"

/** The errors with which any remote call can fail, in addition to those that its message declares. */
export type RemoteFailure = CallError | NotAllowed | Unreachable

/** The input with which a client creates a process: the type's args, or custom fields. `false` disables creation. */
export type Creatable = boolean | Schema.Struct.Fields

/** What a client can list: names, or names with the metadata that a schema selects. `false` disables listing. */
export type Listable = boolean | Schema.Top

/** The options of `Remote.expose`. */
export interface ExposeOptions<
  V extends AnyView = AnyView,
  C extends Creatable = false,
  L extends Listable = false,
  R extends boolean = false
> {
  /** Views of the state that clients may follow. */
  readonly views?: ReadonlyArray<V> | undefined
  /**
   * Lets clients create processes if `allow` accepts the tag `"create"`. With `true`, clients pass the args of the
   * process type. With schema fields, clients pass those fields, and the server's `create` option converts them to
   * args. Default `false`.
   */
  readonly create?: C | undefined
  /**
   * Lets clients list the stored names for which `allow` accepts the tag `"list"`. With a schema, clients also receive
   * the metadata fields that the schema includes. Default `false`.
   */
  readonly list?: L | undefined
  /**
   * Lets clients join a process type from `Room.from`, if `allow` accepts the tags `"join"`, `"presence"` and `"leave"`.
   * Default `false`.
   */
  readonly room?: R | undefined
  /** The maximum size of a message in bytes. The client rejects a larger message before sending it. Default 65,536. */
  readonly maxBytes?: number | undefined
}

/**
 * The additions that another module, such as `room`, makes to an exposed type. A page loads that module only if it
 * declares such a type.
 */
export interface Extension {
  /** The messages that the web server passes to the extension instead of a process. They have no plain HTTP routes. */
  readonly messages: ReadonlyArray<Rpc.AnyWithProps>
  /** Builds the type's client. Its argument is internal to Sworm. */
  readonly client: (client: never) => object
}

/** The members that an extension adds to each kind of client. They can refer to a process's methods as `this["calls"]`. */
export interface ExtensionTypes {
  readonly calls: unknown
  readonly promises: unknown
  readonly effects: unknown
}

/** A process type that has an extension, such as the result of `Room.from`. */
export interface Extensible<out Types extends ExtensionTypes = ExtensionTypes> {
  /** Carries the extension's types for the compiler. The property doesn't exist at run time. */
  readonly "~clients"?: Types
  /** Checks the exposed tags and views, and returns the extension if it is enabled. */
  readonly "~extend": (tags: ReadonlyArray<string>, isEnabled: boolean) => Extension | undefined
}

/** The members that the extension of `T` adds to a client, if `R` enables it. */
export type ExtensionOf<T, R extends boolean, Style extends "promises" | "effects", Calls> = false extends R ? unknown
  : T extends Extensible<infer Types> ? (Types & { readonly calls: Calls })[Style]
  : unknown

/** The result of `Remote.expose`: the messages and views that clients outside the cluster can use. */
export interface Exposed<
  out T extends Process.Any,
  out Tags extends string,
  out V extends AnyView = AnyView,
  out C extends Creatable = Creatable,
  out L extends Listable = Listable,
  out R extends boolean = boolean
> {
  readonly type: T
  readonly tags: ReadonlyArray<Tags>
  readonly views: ReadonlyArray<V>
  readonly create: C
  readonly list: L
  readonly maxBytes: number
  readonly room?: R | undefined
  readonly extension?: Extension | undefined
}

/** Any declaration of `expose`. */
export type AnyExposed = Exposed<Process.Any, string>

/** The errors that the client sides of these middlewares declare. */
export type ClientErrorOf<M> = M extends RpcMiddleware.AnyService ? M["~ClientError"] : never

type MiddlewareOf<R> = R extends Rpc.Rpc<infer _Tag, infer _P, infer _S, infer _E, infer M, infer _R> ? M : never

/** The client of one process: a method for each exposed message. */
export type RemoteClient<T extends Process.Any, Tags extends string> = {
  readonly [Tag in Tags]: Process.Client<
    RpcsOf<T>,
    RemoteFailure | ClientErrorOf<MiddlewareOf<Process.Tagged<RpcsOf<T>, Tag>>>
  >[Tag & RpcsOf<T>["_tag"]]
}

/** The schema of the input that a client passes to `create`. */
export type CreateSchema<T extends Process.Any, C extends Creatable> = C extends Schema.Struct.Fields ? Schema.Struct<C>
  : T["args"]

/**
 * Selects a page of names, sorted in UTF-8 byte order.
 *
 * `list` reads the same names as the sworm's own `list`, including those of sleeping processes. The server reads a
 * limited number of names to fill one page (docs/api/options.md#limits). If `allow` rejects them all, the call fails
 * with `Timeout`. To avoid that, give each user's processes a prefix, such as `"ada/"`, and list by that prefix.
 *
 * The call also fails with `Timeout` if the database of a durable sworm is unavailable.
 */
export interface ListQuery {
  readonly prefix?: string | undefined
  /** The `next` cursor of the previous page. */
  readonly after?: string | undefined
  /** The maximum number of names in the page, up to 200. Default 50. */
  readonly limit?: number | undefined
}

/** A page of names. */
export interface NamePage<out Metadata> {
  /** The names in the page. An entry lacks `metadata` if the process has no metadata that matches the schema. */
  readonly entries: ReadonlyArray<{ readonly name: string; readonly metadata?: Metadata }>
  /** The cursor of the next page. It is missing on the last page. */
  readonly next?: string
}

/** The result of a call on the client of a process. */
export type RemoteResult = Effect.Effect<unknown, unknown> | Stream.Stream<unknown, unknown>

const DEFAULT_MAX_BYTES = 64 * 1024

/**
 * Declares which messages of a process type can be reached from outside the cluster. Servers and browsers share this
 * declaration; other messages can't be reached.
 *
 * @example
 * ```ts
 * import { Schema } from "effect"
 * import { Rpc } from "effect/rpc"
 * import { Process } from "@sworm/sworm"
 * import * as Remote from "@sworm/sworm/remote"
 *
 * export const Chat = Process.make("Chat", {
 *   protocol: [
 *     Rpc.make("Say", { payload: { text: Schema.String } }),
 *     Rpc.make("Clear")
 *   ]
 * })
 * export const ChatApi = Remote.expose(Chat, ["Say"])
 * ```
 */
export const expose = <
  T extends Process.Any,
  const Tags extends ReadonlyArray<RpcsOf<T>["_tag"]>,
  V extends ViewOf<T, Schema.Top, RpcMiddleware.AnyService> = never,
  C extends Creatable = false,
  L extends Listable = false,
  R extends boolean = false
>(
  type: T,
  tags: Tags,
  { create = false as C, list = false as L, maxBytes = DEFAULT_MAX_BYTES, room, views = [], ...unknownOptions }:
    ExposeOptions<
      V,
      C,
      L,
      R
    > = {}
): Exposed<T, Tags[number], V, C, L, R> => {
  checkedOptions("Remote.expose", Known.expose, { maxBytes, views, ...unknownOptions }, { maxBytes: atLeast(1) })
  const missingTag = tags.find((tag) => type.protocol.every(({ _tag }) => _tag !== tag))
  if (missingTag !== undefined) {
    throw new InvalidInput({ what: "exposed message", detail: `"${type.name}" has no message "${missingTag}"` })
  }
  const ambiguousView = views.find(({ name }) => tags.includes(name))
  if (ambiguousView !== undefined) {
    throw new InvalidInput({ what: "exposed view", detail: `"${ambiguousView.name}" is the name of a message, too` })
  }
  const names = [...tags, ...views.map(({ name }) => name)]
  const conflictingTag = names.find((tag) => tag === CREATE && create || tag === LIST && list)
  if (conflictingTag !== undefined) {
    throw new InvalidInput({
      what: `option ${conflictingTag}`,
      detail: `a message or view is exposed as "${conflictingTag}" already`
    })
  }
  const extension = (type as Partial<Extensible>)["~extend"]?.(names, !!room)
  return { type, tags, views, create, list, maxBytes, room, extension }
}

/** Returns the message that follows a view. Its response is a stream of `ViewFrame` values. */
const viewMessage = ({ middleware = [], name }: AnyView): Rpc.Any =>
  middleware.reduce<Rpc.AnyWithProps>(
    (rpc, service) => (rpc as unknown as Rpc.Rpc<string>).middleware(service) as unknown as Rpc.AnyWithProps,
    Rpc.make(name, {
      payload: { everyMs: Schema.optionalKey(Schema.Number), whileReachable: Schema.optionalKey(Schema.Boolean) },
      success: Schema.Any,
      stream: true
    })
      .annotate(Process.Reads, true) as unknown as Rpc.AnyWithProps
  )

const createMessage = (payload: Schema.Top | Schema.Struct.Fields): Rpc.Any =>
  Rpc.make(CREATE, { payload, success: Schema.Boolean })

const listMessage = (metadata: true | Schema.Top): Rpc.Any => {
  const optionalString = Schema.optionalKey(Schema.String)
  const limit = Schema.optionalKey(Schema.Int.check(Schema.isBetween({ minimum: 1, maximum: 200 })))
  const entry = { name: Schema.String, ...metadata !== true && { metadata: Schema.optionalKey(metadata) } }
  return Rpc.make(LIST, {
    payload: { prefix: optionalString, after: optionalString, limit },
    success: Schema.Struct({ entries: Schema.Array(Schema.Struct(entry)), next: optionalString })
  }).annotate(Process.Reads, true)
}

/**
 * Returns all messages that a client can send: the exposed messages, a message for each view, and `create` and `list`
 * if they are enabled.
 */
export const messagesOf = ({ create, list, tags, type, views }: AnyExposed): ReadonlyArray<Rpc.AnyWithProps> =>
  [
    ...type.protocol.filter(({ _tag }) => tags.includes(_tag)),
    ...views.map(viewMessage),
    ...create ? [createMessage(create === true ? type.args : create)] : [],
    ...list ? [listMessage(list)] : []
  ] as ReadonlyArray<Rpc.Any> as ReadonlyArray<Rpc.AnyWithProps>

/** Whether a message of `messagesOf` is the built-in `list`, which the server handles without calling a process. */
export const isList = ({ list }: AnyExposed, { _tag }: Rpc.Any): boolean => _tag === LIST && list !== false

/** Returns the schema of a message's stream, or `undefined` if its response is a single value. */
export const streamSchemaOf = (
  { successSchema }: Rpc.AnyWithProps
): RpcSchema.Stream<Schema.Top, Schema.Top> | undefined =>
  RpcSchema.isStreamSchema(successSchema) ? successSchema : undefined

/** The errors that a message and its middleware declare. */
export const declaredErrorsOf = (rpc: Rpc.AnyWithProps): ReadonlyArray<Schema.Top> => [
  streamSchemaOf(rpc)?.error ?? rpc.errorSchema,
  ...[...rpc.middlewares].map(({ error }) => error)
]

/**
 * Returns the union of all errors of a message. Sworm's errors come first, because a declared schema such as
 * `Schema.Unknown` would match them as well.
 */
export const errorsOf = (rpc: Rpc.AnyWithProps): Schema.Top =>
  Schema.Union([CallError, NotAllowed, Unreachable, ...declaredErrorsOf(rpc)])

/** Whether a message has an idempotency key. Keys have no effect on messages whose response is a stream. */
export const hasIdempotencyKey = (rpc: Rpc.AnyWithProps): boolean =>
  streamSchemaOf(rpc) === undefined &&
  PrimaryKey.symbol in ((rpc.payloadSchema as { readonly prototype?: object }).prototype ?? {})

export const isReadOnly = (rpc: Rpc.AnyWithProps): boolean => Context.get(rpc.annotations, Process.Reads)
