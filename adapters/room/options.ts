/** The options of `Room.from`, with their defaults and checks. */
import { Duration, type Effect, Option, Schema } from "effect"
import type { Rpc } from "effect/rpc"
import { SwormError, type Versions } from "../../mod.ts"
import { checkedOptions, rejectCalendarUnits } from "../../src/services/extensionPoints.ts"

/** A `Schema.Struct` with any fields. */
export type AnyStruct = Schema.Top & { readonly fields: Schema.Struct.Fields }

/** The messages and schemas of a room. */
export interface RoomSchemas<
  Join extends Rpc.Any,
  Data extends AnyStruct,
  Event extends Schema.Top,
  Presence,
  R,
  Signal extends Schema.Top = never
> {
  /**
   * Declares how clients join. Its payload goes to `connect`, its middleware and error can reject a client, and its
   * `success` is the schema of the snapshot. Its tag is not used.
   *
   * That middleware also runs when a client sets its presence or leaves, and sees the room's internal messages, so check
   * the payload of `join` in `connect`. If `allow` or that middleware rejects a client at a recheck, the client gets no
   * more events, and its connection closes after `grace` unless the client resumes with a valid login.
   */
  readonly join: Join
  /**
   * The schema of the events that the room emits.
   *
   * A client that can't decode an event logs one warning, skips the following events, and requests a snapshot. The
   * store stays `"live"`, and its calls and presence keep working.
   */
  readonly event: Event
  /**
   * The schema of the room's signals, such as reactions or ticks, which are not stored. Default: no signals.
   *
   * A page whose program declares no `signal` ignores signals. A page that can't decode a signal skips it, and logs one
   * warning.
   */
  readonly signal?: Signal | undefined
  /**
   * A struct for the data that `connect` returns, such as a user's name.
   *
   * The data is stored with the connection, and clients see only the fields that `presence` also has. Default: no data.
   */
  readonly connection?: Data | undefined
  /** The versions of the schema `connection`, with their migrations. Default: none. */
  readonly versions?: Versions.VersionList<NoInfer<Data>["Type"]> | undefined
  /**
   * A struct for what clients see of each other, such as a cursor.
   *
   * Presence is not stored. The fields that `connection` declares always come from the server, and each client sets the
   * others. Default: no presence.
   *
   * If the client's own fields are all optional, the client appears in `peers` as soon as it joins. Otherwise it
   * appears with its first `setPresence`. The client stays until its connection closes. After a room has moved, `peers`
   * can be incomplete for a moment, until the clients have sent their presence again. A peer whose presence can't be
   * decoded is missing from `peers`.
   */
  readonly presence?: Presence | undefined
  /**
   * Returns a stable id of the calling user, from the services that the middleware of `join` provides.
   *
   * Only that user can resume or use the connection. Required if `join` has middleware. Without an owner, a
   * connection's secret is its only credential.
   */
  readonly owner?: Effect.Effect<string, never, R> | undefined
  /**
   * Applies an event to the snapshot, to keep a client's `state` current. It runs on the client. Default: `state` stays
   * the latest snapshot.
   */
  readonly reduce?:
    | ((state: Rpc.Success<NoInfer<Join>>, event: NoInfer<Event>["Type"]) => Rpc.Success<NoInfer<Join>>)
    | undefined
}

/** The timing and the limits of a room. */
export interface RoomLimits {
  /**
   * How long a connection stays open without a socket, so that its client can resume it. At least 1 second. Default 30
   * seconds.
   */
  readonly grace?: Duration.Input | undefined
  /** The maximum number of open connections of one room. Further clients get `RoomFull`. Default 10,000. */
  readonly maxConnections?: number | undefined
  /**
   * The maximum size of an event or a signal as JSON. A larger one rolls its turn back, and the caller gets a `CallError`.
   * You can only lower this limit. Default 120 KiB.
   */
  readonly maxEventBytes?: number | undefined
  /** The maximum size of the presence that a client sets, as JSON. More is rejected with `InvalidInput`. Default 2 KiB. */
  readonly maxPresenceBytes?: number | undefined
  /**
   * How many of its latest events, connects and closes a room stores for replays, up to 5,000. A client that has missed
   * more gets a new snapshot. Default 1,000.
   */
  readonly maxReplayEvents?: number | undefined
  /** The total size of the events that a room stores for replays, up to 4 MiB. Default 256 KiB. */
  readonly maxReplayBytes?: number | undefined
  /**
   * How far a slow client may fall behind the room's events. Past this limit, the client resumes its connection with a
   * new snapshot. Past a quarter of the limit, it loses its signals. All clients of a room on one web server share
   * this memory. Default 4 MiB.
   *
   * A large burst of signals, or a slow web server, can cause that loss for any client. A metric counts these losses
   * (docs/api/metrics.md#room-metrics).
   */
  readonly maxLagBytes?: number | undefined
}

const KIB = 1024

/**
 * The default and the maximum of each limit. `maxEventBytes` can't be raised, because an event and its list of
 * receivers must fit into one value of a collection.
 */
const LIMITS = {
  maxConnections: [10_000, Infinity],
  maxEventBytes: [120 * KIB, 120 * KIB],
  maxPresenceBytes: [2 * KIB, Infinity],
  maxReplayEvents: [1000, 5000],
  maxReplayBytes: [256 * KIB, 4096 * KIB],
  maxLagBytes: [4096 * KIB, Infinity]
} as const

/**
 * The shortest allowed grace period. A web server needs only a fraction of this time to report a new socket to the
 * room.
 */
const MIN_GRACE_MS = 1000

type LimitName = keyof typeof LIMITS
type AnyOptions = RoomSchemas<Rpc.AnyWithProps, AnyStruct, Schema.Top, AnyStruct, never, Schema.Top> & RoomLimits

const ROOM_OPTIONS: Record<keyof AnyOptions, object> = {
  join: {},
  event: {},
  signal: {},
  connection: {},
  versions: {},
  presence: {},
  owner: {},
  reduce: {},
  grace: {},
  maxConnections: {},
  maxEventBytes: {},
  maxPresenceBytes: {},
  maxReplayEvents: {},
  maxReplayBytes: {},
  maxLagBytes: {}
}

/** The options of a room with their defaults, and with erased types. */
export interface RoomSettings extends Readonly<Record<LimitName, number>> {
  readonly join: Rpc.AnyWithProps
  readonly event: Schema.Top
  readonly signal: Schema.Top | undefined
  readonly connection: AnyStruct
  readonly versions: Versions.VersionList<unknown> | undefined
  readonly presence: AnyStruct | undefined
  readonly owner: Effect.Effect<string> | undefined
  readonly reduce: ((state: unknown, event: unknown) => unknown) | undefined
  readonly graceMs: number
}

/** Applies the defaults to the options of a room. Throws `InvalidInput` if an option is invalid. */
export const settingsOf = (typeName: string, options: object): RoomSettings => {
  checkedOptions(`the room "${typeName}"`, ROOM_OPTIONS, options)
  const {
    connection = Schema.Struct({}),
    event,
    grace = 30_000,
    join,
    owner,
    presence,
    reduce,
    signal,
    versions,
    ...givenLimits
  } = options as AnyOptions
  const reject = (option: string, detail: string): never => {
    throw new SwormError.InvalidInput({ what: `option ${option} of the room "${typeName}"`, detail })
  }
  if (join?.middlewares === undefined) reject("join", 'give a message, such as Rpc.make("Join")')
  if (!Schema.isSchema(event)) reject("event", "give a schema")
  if (signal !== undefined && !Schema.isSchema(signal)) reject("signal", "give a schema")
  for (const [option, schema] of Object.entries({ connection, presence })) {
    if (schema !== undefined && schema.ast?._tag !== "Objects") reject(option, "give a Schema.Struct")
  }
  if (join.middlewares.size > 0 && owner === undefined) {
    reject(
      "owner",
      "join has middleware, so give an effect that returns the id of the user whom that middleware provides"
    )
  }
  rejectCalendarUnits("grace", grace)
  const graceMs = Option.match(Duration.fromInput(grace), { onNone: () => NaN, onSome: Duration.toMillis })
  if (!(graceMs >= MIN_GRACE_MS && graceMs < Infinity)) reject("grace", "give a finite duration of at least 1 second")
  const limits = Object.entries(LIMITS).map(([option, [defaultValue, maximum]]) => {
    const value = givenLimits[option as LimitName] ?? defaultValue
    if (Number.isInteger(value) && value >= 1 && value <= maximum) return [option, value]
    return reject(option, `give an integer ${maximum === Infinity ? "above 0" : `from 1 to ${maximum}`}, not ${value}`)
  })
  return { ...Object.fromEntries(limits), connection, event, graceMs, join, owner, presence, reduce, signal, versions }
}
