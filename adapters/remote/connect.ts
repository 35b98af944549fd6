/** The typed client with effects and streams: calls to processes of a cluster from browsers, other servers and scripts. */
import { type Cause, Effect, Queue, type Schema, type Scope, Stream } from "effect"
import type * as Process from "../../src/Process.ts"
import type { AnyView, ViewError } from "../../src/View.ts"
import { type ConnectOptions, makeLink } from "./clientLink.ts"
import {
  clientsOf,
  everyMsOf,
  type ExposedTypes,
  type PaceOptions,
  type TypeClient,
  type ViewSource
} from "./clients.ts"
import type {
  AnyExposed,
  ClientErrorOf,
  Creatable,
  CreateSchema,
  Exposed,
  ExtensionOf,
  Listable,
  ListQuery,
  NamePage,
  RemoteClient,
  RemoteFailure
} from "./exposed.ts"
import { shareUnchanged } from "../../src/model/schemas/structuralSharing.ts"
import type { SendMessage } from "./sender.ts"

/** The errors that can end a remote client's subscription to a view. */
export type FollowFailure<W extends AnyView> =
  | RemoteFailure
  | ViewError<W>
  | ClientErrorOf<NonNullable<W["middleware"]>[number]>

/** Clients of the exposed processes by name: `chats("kitchen").Say({ text: "hello" })`. */
export interface RemoteClients<T extends Process.Any, Tags extends string, V extends AnyView> {
  (name: string): RemoteClient<T, Tags>
  /**
   * Streams an exposed view: first the current value, and then the latest value at the reader's pace. Once the first
   * value has arrived, the stream survives moves of the process and disconnections of any length.
   */
  readonly follow: <W extends V>(
    view: W,
    name: string,
    options?: PaceOptions
  ) => Stream.Stream<W["schema"]["Type"], FollowFailure<W>>
}

/** The argument of `create`, which you can omit if it has no required fields. */
export type CreateArguments<S extends Schema.Top, Rest extends ReadonlyArray<unknown> = []> =
  Record<never, never> extends S["~type.make.in"] ? readonly [input?: S["~type.make.in"], ...Partial<Rest>]
    : readonly [input: S["~type.make.in"], ...Partial<Rest>]

/** The type of the metadata that `list` returns with each name. */
export type ListedMetadata<L extends Listable> = L extends Schema.Top ? L["Type"] : never

/** The method of a client whose declaration has the option `create`. */
export interface RemoteCreating<S extends Schema.Top> {
  /** Creates a process. Returns `false`, and changes nothing, if the name is taken. */
  readonly create: (name: string, ...input: CreateArguments<S>) => Effect.Effect<boolean, RemoteFailure>
}

/** The method of a client whose declaration has the option `list`. */
export interface RemoteListing<Metadata> {
  /** Returns a page of stored names, including those of sleeping processes. */
  readonly list: (query?: ListQuery) => Effect.Effect<NamePage<Metadata>, RemoteFailure>
}

/** The client that `connect` returns for a declaration. */
export type EffectClient<E> = E extends Exposed<infer T, infer Tags, infer V, infer C, infer L, infer R> ?
    & RemoteClients<T, Tags, V>
    & ExtensionOf<T, R, "effects", RemoteClient<T, Tags>>
    & (false extends C ? unknown : RemoteCreating<CreateSchema<T, C>>)
    & (false extends L ? unknown : RemoteListing<ListedMetadata<L>>)
  : never

/** How many elements of a stream are buffered for its reader before the server has to wait. */
const STREAM_BUFFER_SIZE = 16

/** Runs an effect in the background, and returns a stream of the values that the effect offers to its queue. */
const streamFromProducer = <A>(
  options: { readonly bufferSize: number; readonly strategy?: "sliding" },
  run: (queue: Queue.Queue<A, unknown | Cause.Done>) => Effect.Effect<unknown, unknown>
): Stream.Stream<A, unknown> =>
  Stream.unwrap(Effect.gen(function* () {
    const queue = yield* Queue.make<A, unknown>({ capacity: options.bufferSize, strategy: options.strategy })
    const producer = Effect.onExit(
      run(queue),
      (exit) => exit._tag === "Success" ? Queue.end(queue) : Queue.failCause(queue, exit.cause)
    )
    // The fiber starts immediately, so that the stream keeps its position among the calls to the same process.
    yield* Effect.forkScoped(producer, { startImmediately: true })
    return Stream.fromQueue(queue)
  }))

/** Sends a message whose response is a stream, and returns the stream's elements. */
export const elementsOf = (send: SendMessage, name: string, input: unknown): Stream.Stream<unknown, unknown> =>
  streamFromProducer(
    { bufferSize: STREAM_BUFFER_SIZE },
    (queue) => send(name, input, (values) => Effect.asVoid(Queue.offerAll(queue, values)))
  )

/** Returns the values of a view. A value is only decoded when the reader takes it. */
export const valuesOf = (
  { decode, follow }: ViewSource,
  name: string,
  options: PaceOptions | undefined
): Stream.Stream<unknown, unknown> => {
  let previous: unknown
  return Stream.mapEffect(
    streamFromProducer<Schema.Json>({ bufferSize: 1, strategy: "sliding" }, (queue) =>
      follow(name, {
        everyMs: everyMsOf(options),
        onValue: (value) => Effect.asVoid(Queue.offer(queue, value))
      })),
    (value) => Effect.map(decode(name, value), (decoded) => previous = shareUnchanged(previous, decoded))
  )
}

const makeEffectClient = ({ create, list, methods, view }: TypeClient): object =>
  Object.assign(
    (name: string) =>
      methods((send, isStream) => (input: unknown) => isStream ? elementsOf(send, name, input) : send(name, input)),
    {
      follow: (followedView: AnyView, name: string, options?: PaceOptions) =>
        valuesOf(view(followedView), name, options),
      ...create && { create },
      ...list && { list }
    }
  )

/**
 * Returns a client for the exposed messages. Its connection opens with the first call, and ends with the scope. Given an
 * object of several declarations, it returns an object of clients that share one connection to `Web.layerAll`.
 *
 * The client side of a middleware runs if its `RpcMiddleware.layerClient` is provided to this effect. Otherwise it
 * doesn't run, even if the middleware declares `requiredForClient`.
 *
 * @example
 * ```ts
 * import { Effect, Schema } from "effect"
 * import { Rpc } from "effect/rpc"
 * import { Process } from "@sworm/sworm"
 * import * as Remote from "@sworm/sworm/remote"
 *
 * const Chat = Process.make("Chat", {
 *   protocol: [Rpc.make("Say", { payload: { text: Schema.String } })]
 * })
 * const ChatApi = Remote.expose(Chat, ["Say"])
 *
 * export const program = Effect.gen(function* () {
 *   const chats = yield* Remote.connect(ChatApi, {
 *     url: "https://chat.example/chats"
 *   })
 *   yield* chats("kitchen").Say({ text: "hello" })
 * })
 * ```
 */
export const connect: {
  <Types extends ExposedTypes>(
    exposed: Types,
    options: ConnectOptions
  ): Effect.Effect<{ readonly [Key in keyof Types]: EffectClient<Types[Key]> }, never, Scope.Scope>
  <
    T extends Process.Any,
    Tags extends string,
    V extends AnyView,
    C extends Creatable = Creatable,
    L extends Listable = Listable,
    R extends boolean = boolean
  >(
    exposed: Exposed<T, Tags, V, C, L, R>,
    options: ConnectOptions
  ): Effect.Effect<
    & RemoteClients<T, Tags, V>
    & ExtensionOf<T, R, "effects", RemoteClient<T, Tags>>
    & (false extends C ? unknown : RemoteCreating<CreateSchema<T, C>>)
    & (false extends L ? unknown : RemoteListing<ListedMetadata<L>>),
    never,
    Scope.Scope
  >
} = (exposed: AnyExposed | ExposedTypes, options: ConnectOptions) =>
  Effect.map(makeLink(options), (link) => clientsOf(link, exposed, makeEffectClient) as never)
