/** Declares and implements rooms: `Room.from` and `Room.handlers`. */
import { Effect, type Schema } from "effect"
import type { Rpc } from "effect/rpc"
import { type Process, type Sworm, SwormError } from "../../mod.ts"
import { checkedOptions } from "../../src/services/extensionPoints.ts"
import type { Extensible, Extension } from "../remote/exposed.ts"
import type { ServedExtension } from "../web/extensions.ts"
import { extendClient, type RoomClients } from "./clients.ts"
import type { NotConnected } from "./errors.ts"
import { type AnyHooks, RoomHost } from "./host.ts"
import { serveRooms } from "./hub.ts"
import { checkAdmission, ConnectionSecret, withMemberCheck } from "./middleware.ts"
import { type AnyStruct, type RoomLimits, type RoomSchemas, type RoomSettings, settingsOf } from "./options.ts"
import { isSizeLimitDetail } from "./outputEncoding.ts"
import {
  type Audience,
  type CloseReason,
  CONNECTION_HEADER,
  HIDDEN,
  messagesOf,
  type RoomMessages
} from "./protocol.ts"
import type { RoomConnection } from "./records.ts"

// ---- the declaration

/** The `self` of a room's handler, hook or `run`. */
export type RoomOwner = Pick<Process.Self<unknown, never>, "name" | "stop">

/**
 * The operations that `Room.from` adds to a process type. `emit` and `kick` are part of the current turn, so use them in
 * a handler, in a hook of the room, or in `Process.commit`. `OwnerServices` are the services that `owner` needs.
 */
export interface Room<Join extends Rpc.Any, Data, Event, Presence, OwnerServices, Signal = never>
  extends Extensible<RoomClients<Join, Event, Presence, Omit<Presence, keyof Data>, Signal>> {
  /** Carries the types of the room to `Room.handlers`. It doesn't exist at run time. */
  readonly "~room"?: { readonly join: Join; readonly data: Data; readonly ownerServices: OwnerServices }
  /**
   * Sends an event to the open connections, or to some of them. Clients receive the event once the turn is stored, and
   * never if the turn is rolled back. Change the state and emit in the same turn, so that each snapshot matches the
   * events that follow it.
   *
   * Each id in `to` or `except` adds 9 bytes to a replay, and an event together with its ids must fit 128 KiB. An event
   * that you emit separately for each connection counts once for each connection. Each event also takes up to two
   * writes to a collection, which count towards the limits of a turn (docs/api/options.md#limits).
   */
  readonly emit: (self: RoomOwner, event: Event, audience?: Audience) => Effect.Effect<void>
  /**
   * Sends a signal to the clients that are online, or to some of them. A signal is not stored and needs no turn, so `run`
   * can send it directly. It leaves immediately, even if its turn is rolled back later. It arrives at most once, and is
   * never replayed. The room needs the option `signal`.
   *
   * A client gets the signals that are sent after its `connect` or its resume, in order. A signal never overtakes an
   * event that is already stored. An invalid signal rolls its turn back, or crashes the room if `run` has sent it.
   *
   * A client gets no signal after `kick`, even while the kick is not stored yet. During a network partition, an
   * outdated instance of the room doesn't know of later kicks, and can still send signals to the clients on its side.
   */
  readonly signal: (self: RoomOwner, signal: Signal, audience?: Audience) => Effect.Effect<void>
  /** Returns the open connections, the oldest first. The list includes connections that are in their grace period. */
  readonly connections: (self: RoomOwner) => Effect.Effect<ReadonlyArray<RoomConnection<Data>>>
  /**
   * Returns the connection from which the current message came. The message needs the middleware `Room.Member` or
   * `Room.Connected`. If the room has an `owner`, the message also needs the middleware of `join`.
   *
   * The effect succeeds only while the connection is open.
   */
  readonly caller: (
    self: RoomOwner
  ) => Effect.Effect<RoomConnection<Data>, NotConnected, ConnectionSecret | OwnerServices>
  /**
   * Closes a connection, if it is open. Its client gets `Kicked` after the earlier events, and the `close` hook runs in
   * a later turn. A kick is no ban, and a client whose socket is broken at that time connects again by itself. To keep
   * a user out, reject the user in `connect`.
   */
  readonly kick: (self: RoomOwner, id: number) => Effect.Effect<void>
}

/**
 * The messages that `Room.from` adds to a process type for internal use, as far as `toLayer` needs their types to infer
 * services.
 */
export type HiddenMessages<Join> = Join extends Rpc.Rpc<infer _T, infer _P, infer _S, infer _E, infer M, infer _R>
  ? Rpc.Rpc<"~Join", Schema.Never, Schema.Void, Schema.Never, M> | Rpc.Rpc<"~Sweep", Schema.Never>
  : never

/** Makes `owner` required if `join` has middleware. */
export type OwnerRule<Join> = [Rpc.Middleware<Join>] extends [never] ? unknown : { readonly owner: unknown }

/** The result of `Room.from`: the process type `T`, with the hidden messages and the operations of a room. */
export type RoomType<
  T extends Process.Any,
  Join extends Rpc.Any,
  Data,
  Event,
  Presence,
  OwnerServices,
  Signal = never
> =
  & Process.ProcessType<T["name"], T["args"], T["state"], T["protocol"][number] | HiddenMessages<Join>>
  & Omit<T, keyof Process.Any>
  & Room<Join, Data, Event, Presence, OwnerServices, Signal>

interface DeclaredRoom {
  readonly settings: RoomSettings
  readonly messages: RoomMessages
  /**
   * The room's implementation. `Room.handlers` creates it, so that a page that only declares the room doesn't load the
   * code of collections.
   */
  host?: RoomHost
}

/**
 * The declared rooms. The key is the `views` object of a room's process type, because that object stays the same when
 * `Sends.from` copies the type. All copies of Sworm in a program share the map.
 */
const declaredRooms = (): WeakMap<object, DeclaredRoom> =>
  (globalThis as Record<symbol, WeakMap<object, DeclaredRoom>>)[Symbol.for("sworm/room/declaredRooms")] ??=
    new WeakMap()

const invalidInputError = (what: string, detail: string): SwormError.InvalidInput =>
  new SwormError.InvalidInput({ what, detail })

/** Checks a call of `Remote.expose`, and returns what the room adds to its clients and web servers. */
const makeRemoteExtension = (
  { messages, settings }: DeclaredRoom,
  protocol: ReadonlyArray<Rpc.Any>,
  tags: ReadonlyArray<string>,
  isEnabled: boolean
): (Extension & ServedExtension) | undefined => {
  const internalTag = tags.find((tag) => tag.startsWith(HIDDEN))
  if (internalTag !== undefined) {
    throw invalidInputError(
      "exposed message",
      `"${internalTag}" is internal to rooms. To let clients join, use the option room: true`
    )
  }
  if (!isEnabled) return undefined
  const conflictingTag = tags.find((tag) => Object.hasOwn(messages.exposed, tag))
  if (conflictingTag !== undefined) {
    throw invalidInputError("option room", `a message or view is exposed as "${conflictingTag}" already`)
  }
  for (const rpc of protocol) if (tags.includes(rpc._tag)) checkAdmission(rpc as Rpc.AnyWithProps)
  return {
    messages: Object.values(messages.exposed),
    headers: [CONNECTION_HEADER],
    // A page that is closing sends `leave`, and then closes its socket without waiting for the response.
    outlivingClient: [messages.exposed.leave],
    isPublicDetail: isSizeLimitDetail,
    serve: (host) => serveRooms(settings, host),
    client: (client) => extendClient(settings, messages, client)
  }
}

/**
 * Makes a process type a room: a durable process that knows its connected clients, and sends events to them. Servers and
 * browsers share this declaration. Implement it with `Room.handlers`, and let clients join with the option `room` of
 * `Remote.expose`.
 *
 * The type needs a state, and its sworm needs `durable: true`. Throws
 * `InvalidInput` if an option is invalid.
 *
 * If you remove `Room.from`, the process keeps its state, and no further `close` runs. The room's stored connections
 * and events stay in hidden collections until the process is deleted.
 *
 * @example
 * ```ts
 * import { Schema } from "effect"
 * import { Rpc } from "effect/rpc"
 * import { Process } from "@sworm/sworm"
 * import * as Remote from "@sworm/sworm/remote"
 * import * as Room from "@sworm/sworm/room"
 *
 * const Vote = Rpc.make("Vote").middleware(Room.Member)
 * export const Poll = Room.from(
 *   Process.make("Poll", { state: Schema.Int, protocol: [Vote] }),
 *   {
 *     join: Rpc.make("Join", { success: Schema.Int }),
 *     event: Schema.Literal("Voted"),
 *     reduce: (votes) => votes + 1
 *   }
 * )
 * export const PollApi = Remote.expose(Poll, ["Vote"], { room: true })
 * ```
 */
export const from = <
  T extends Process.Any,
  Join extends Rpc.Any,
  Event extends Schema.Top,
  Data extends AnyStruct = Schema.Struct<Record<never, never>>,
  Presence extends AnyStruct = never,
  OwnerServices = never,
  Signal extends Schema.Top = never
>(
  type: T,
  options: RoomSchemas<Join, Data, Event, Presence, OwnerServices, Signal> & RoomLimits & NoInfer<OwnerRule<Join>>
): RoomType<T, Join, Data["Type"], Event["Type"], Presence["Type"], OwnerServices, Signal["Type"]> => {
  const settings = settingsOf(type.name, options)
  const reservedMessage = type.protocol.find(({ _tag }) => _tag.startsWith(HIDDEN))
  if (reservedMessage !== undefined || declaredRooms().has(type.views)) {
    const detail = `Room.from takes a type once, and reserves the tags that begin with "${HIDDEN}"`
    throw invalidInputError(`process type "${type.name}"`, detail)
  }
  const declaredRoom: DeclaredRoom = { settings, messages: messagesOf(settings) }
  const onHost = <A, E>(operation: (host: RoomHost) => Effect.Effect<A, E>): Effect.Effect<A, E> =>
    Effect.suspend(() =>
      declaredRoom.host === undefined
        ? Effect.die(invalidInputError(`room "${type.name}"`, "spread Room.handlers into the handlers of its layer"))
        : operation(declaredRoom.host)
    )
  const room: Room<Join, unknown, unknown, unknown, never, unknown> = {
    "~extend": (tags, isEnabled) => makeRemoteExtension(declaredRoom, type.protocol, tags, isEnabled),
    emit: (self, event, audience) => onHost((host) => host.emit(self as never, event, audience)),
    signal: (self, signal, audience) => onHost((host) => host.signal(self as never, signal, audience)),
    connections: (self) => onHost((host) => host.connections(self as never)),
    caller: (self) => Effect.flatMap(ConnectionSecret, (token) => onHost((host) => host.caller(self as never, token))),
    kick: (self, id) => onHost((host) => host.kick(self as never, id))
  }
  const protocol = type.protocol.map((rpc) => withMemberCheck(rpc as Rpc.AnyWithProps, settings, room.caller))
  declaredRooms().set(type.views, declaredRoom)
  return { ...type, protocol: [...protocol, ...declaredRoom.messages.hidden], ...room } as never
}

// ---- the implementation

/** Any result of `Room.from`. */
export type AnyRoom = Process.Any & {
  readonly "~room"?: { readonly join: Rpc.Any; readonly data: unknown; readonly ownerServices: unknown }
  readonly kick: unknown
}

/** The types that `Room.from` has recorded for a room. */
export type TypesOf<T extends AnyRoom> = NonNullable<T["~room"]>

/** The hooks of a room. Each runs as a turn, so its changes and events are stored together with the connection. */
export interface Hooks<T extends AnyRoom, RConnect, RSnapshot, RClose> {
  /**
   * Runs once for each new connection, and not when a client resumes one. It returns the connection's data, or fails
   * with the error of `join` to reject the client. The new client doesn't receive the events that this hook emits, since
   * its snapshot follows them. You can omit this hook if the room's `connection` has no required fields.
   *
   * A client that its own `connect` kicks still gets its snapshot and the current presence. To show the client nothing,
   * fail instead.
   */
  readonly connect?: (
    joining: { readonly id: number; readonly payload: Rpc.Payload<TypesOf<T>["join"]> },
    self: Sworm.SelfOf<T>
  ) => Effect.Effect<TypesOf<T>["data"], Rpc.Error<TypesOf<T>["join"]>, RConnect>
  /**
   * Returns the state with which a client begins. It runs after `connect`, and again if the client has missed too much.
   *
   * A snapshot must fit into one frame between nodes, or `join` fails with a `CallError`, unless the client's server
   * also runs the room.
   */
  readonly snapshot: (
    connection: RoomConnection<TypesOf<T>["data"]>,
    self: Sworm.SelfOf<T>
  ) => Effect.Effect<Rpc.Success<TypesOf<T>["join"]>, never, RSnapshot>
  /**
   * Commits exactly once for each connection, unless the process is deleted. `connections` no longer lists the
   * connection. If this hook dies, its turn is rolled back, and it is retried with growing delays.
   *
   * The same applies if the hook hangs until its turn times out, or emits an invalid event. The delays grow to five
   * minutes. The client is disconnected regardless, and other closes continue.
   *
   * If the hook leaves a state that doesn't fit its schema, the room crashes, as for any handler, and the hook is
   * retried with growing delays. `connections` can then list the connection until the hook succeeds, and a client that
   * has left counts as `"Lost"`.
   */
  readonly close?: (
    closed: RoomConnection<TypesOf<T>["data"]> & { readonly reason: CloseReason },
    self: Sworm.SelfOf<T>
  ) => Effect.Effect<void, never, RClose>
}

/** Makes `connect` required if a connection has data. */
export type ConnectRule<Data> = Record<never, never> extends Data ? unknown : { readonly connect: unknown }

/** The result of `Room.handlers`, with the services that the hooks need. */
export interface HiddenHandlers<RJoin, RClose> {
  readonly "~Join": () => Effect.Effect<never, never, RJoin>
  readonly "~Sweep": () => Effect.Effect<never, never, RClose>
}

/**
 * Returns the handlers of a room's hidden messages, which run the given hooks. Spread the result into the `handlers` of
 * `toLayer`. `connect` and `snapshot` can use the services that the middleware of `join` provides.
 *
 * Each committed `connect` has exactly one committed `close`, unless the process is deleted or `Room.from` is removed.
 * Hooks are turns, so their effects outside Sworm can repeat.
 *
 * @example
 * ```ts
 * import { Effect, Ref, Schema } from "effect"
 * import { Rpc } from "effect/rpc"
 * import { Process, Sworm } from "@sworm/sworm"
 * import * as Room from "@sworm/sworm/room"
 *
 * const Poll = Room.from(
 *   Process.make("Poll", { state: Schema.Int, protocol: [Rpc.make("Vote")] }),
 *   { join: Rpc.make("Join", { success: Schema.Int }), event: Schema.Int }
 * )
 * class Polls extends Sworm.Service<Polls>()("Polls", {
 *   processes: [Poll],
 *   durable: true
 * }) {}
 *
 * export const PollLayer = Polls.toLayer(Poll, {
 *   init: () => Effect.succeed(0),
 *   handlers: {
 *     ...Room.handlers(Poll, { snapshot: (_, self) => Ref.get(self.state) }),
 *     Vote: (_, self) =>
 *       Effect.flatMap(
 *         Ref.updateAndGet(self.state, (votes) => votes + 1),
 *         (votes) => Poll.emit(self, votes)
 *       )
 *   }
 * })
 * ```
 */
export const handlers = <T extends AnyRoom, RConnect = never, RSnapshot = never, RClose = never>(
  type: T,
  hooks: Hooks<NoInfer<T>, RConnect, RSnapshot, RClose> & NoInfer<ConnectRule<TypesOf<T>["data"]>>
): HiddenHandlers<RConnect | RSnapshot | TypesOf<T>["ownerServices"], RClose> => {
  const declaredRoom = declaredRooms().get(type.views)
  if (declaredRoom === undefined) {
    throw invalidInputError(`process type "${type.name}"`, "Room.handlers takes the result of Room.from")
  }
  checkedOptions("Room.handlers", { connect: {}, snapshot: {}, close: {} }, hooks)
  declaredRoom.host ??= new RoomHost(type, declaredRoom.settings, declaredRoom.messages)
  return declaredRoom.host.handlers(hooks as unknown as AnyHooks) as never
}
