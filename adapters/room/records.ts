/**
 * The stored data of a room: its connections, and a log of its latest entries. Both are collections, so they commit
 * with the turn. `memoOf` caches the connections and the log's position, so a turn reads nothing from the store.
 */
import { Effect, HashMap, Iterable, Random, Schema } from "effect"
import { Collection, Process } from "../../mod.ts"
import { describeCollectionAs, memoOf, rejectTurn } from "../../src/services/extensionPoints.ts"
import type { RoomSettings } from "./options.ts"
import { CloseReason, positionBefore, replayBytes, RoomEntry } from "./protocol.ts"

/** The `self` of a handler, of a hook or of `run`. */
export type RoomSelf = Collection.CollectionOwner<unknown>

/** A client's connection to a room. It is stored, and outlives the client's sockets. */
export interface RoomConnection<out Data> {
  /** Identifies the connection within its room. Later connections have higher ids. */
  readonly id: number
  /** The result of `connect`. */
  readonly data: Data
}

export interface ConnectionRecord extends RoomConnection<unknown> {
  /** The hash of the connection's owner and secret. The store never has the secret itself. */
  readonly key: string
  /**
   * The position of the room's log when the connection's `connect` hook finished. The client receives only later
   * entries.
   */
  readonly since: number
  /**
   * The reason why the connection was closed. The field is set from the moment that the client is disconnected until
   * the `close` hook has committed.
   */
  readonly closing?: CloseReason
}

/**
 * A linked list of the log entries that turns have appended, the latest first. The list is truncated when its entries
 * are published to the web servers.
 */
export interface Appended {
  readonly entry: RoomEntry
  previous: Appended | undefined
  isPublished: boolean
}

/** The part of a stored log entry that a room keeps in memory. */
interface EntrySummary {
  readonly seq: number
  readonly previous: number
  readonly bytes: number
  /**
   * The whole entry, once a replay has read it. Clients tend to resume together, and share that read. The replay limits
   * bound this memory, and a room without resumes keeps no events in memory.
   */
  entry?: RoomEntry | undefined
}

/**
 * A room's in-memory cache of its stored data. Each change creates a new object, so that a rollback can restore the
 * previous object.
 */
export interface RoomImage {
  /** The position of the last entry in the room's log, or 0 if the log is empty. */
  readonly head: number
  /** The stored entries. Invariant: `log[i].previous = log[i - 1].seq`, and the last `seq` is `head`. */
  readonly log: ReadonlyArray<EntrySummary>
  /** Invariant: `bytes = sum(log[i].bytes)`. */
  readonly bytes: number
  /** The open connections, by their keys. */
  readonly open: HashMap.HashMap<string, ConnectionRecord>
  /** The connections that wait for their `close` hook, by their ids. */
  readonly closing: HashMap.HashMap<number, ConnectionRecord>
  /** The latest entry, if it was appended after this data was loaded from the store. */
  readonly appended?: Appended
}

const StoredConnection = Schema.Struct({
  key: Schema.String,
  since: Schema.Int,
  closing: Schema.optionalKey(CloseReason)
})

const PAGE_ENTRIES = 1000

type Table<Value> = Collection.Collection<unknown, number, Value>

const readAll = Effect.fnUntraced(
  function* <Value>(table: Table<Value>, self: RoomSelf, range: Collection.ListOptions<number> = {}) {
    const all: Array<Collection.CollectionEntry<number, Value>> = []
    let next: Collection.ListOptions<number> | undefined = { ...range, limit: PAGE_ENTRIES }
    while (next !== undefined) {
      const page: Collection.CollectionPage<number, Value> = yield* table.list(self, next)
      all.push(...page.entries)
      next = page.next
    }
    return all
  }
)

const summaryOf = (entry: RoomEntry): EntrySummary => ({
  seq: entry.seq,
  previous: positionBefore(entry),
  bytes: replayBytes(entry)
})

const MAX_FIRST_POSITION = 2 ** 40
/** With this limit, positions stay safe integers for about 60 million instances of one room. */
const MAX_SKIPPED_POSITIONS = 2 ** 28

/**
 * Returns the position of the next log entry, given a random number in `[0, 1)`. The first entry of each instance skips
 * a random number of positions, because clients may remember positions that the store no longer has: after the room
 * was deleted, after a backup was restored, or after a database failover has lost writes. If other events reused those
 * positions, such a client would resume with a wrong state instead of getting a snapshot.
 */
const nextPosition = ({ appended, head }: RoomImage, random: number): Pick<RoomEntry, "seq" | "previous"> => {
  if (appended !== undefined) return { seq: head + 1 }
  const skipped = Math.floor(random * (head === 0 ? MAX_FIRST_POSITION : MAX_SKIPPED_POSITIONS))
  return { seq: head + 1 + skipped, previous: head }
}

/**
 * Returns the log position of the oldest open connection, up to which no client needs entries for a replay. The search
 * stops at a position that precedes all stored entries.
 */
const oldestPosition = ({ head, log, open }: RoomImage): number => {
  let oldest = head
  for (const { since } of HashMap.values(open)) if ((oldest = Math.min(oldest, since)) <= log[0]!.previous) break
  return oldest
}

export class RoomRecords {
  readonly #settings: RoomSettings
  readonly #log: Table<RoomEntry>
  readonly #connections: Table<typeof StoredConnection.Type>
  /**
   * The user's data of each connection. The data has its own collection, so that the option `versions` can migrate it
   * without a wrapper.
   */
  readonly #data: Table<unknown>

  constructor(type: Process.Any, settings: RoomSettings) {
    const keys = "integer"
    this.#settings = settings
    this.#log = Collection.of(type, "~room/log", RoomEntry, { keys })
    this.#connections = Collection.of(type, "~room/connections", StoredConnection, { keys })
    this.#data = Collection.of(type, "~room/data", settings.connection, { keys, versions: settings.versions })
    describeCollectionAs(this.#log, "the events of the room")
    describeCollectionAs(this.#data, "the data that connect has returned")
  }

  /**
   * Returns the room's connections and log position as the running code sees them, and loads them from the store if
   * they are not cached. The loaded data is cached only if this method runs in a turn.
   */
  read(self: RoomSelf): Effect.Effect<RoomImage> {
    return Effect.suspend(() => {
      const roomData = memoOf<RoomImage>(self).get()
      return roomData === undefined ? this.#load(self) : Effect.succeed(roomData)
    })
  }

  #load(self: RoomSelf): Effect.Effect<RoomImage> {
    return Effect.gen({ self: this }, function* () {
      const log = (yield* readAll(this.#log, self)).map(({ value }) => summaryOf(value))
      const stored = yield* readAll(this.#connections, self)
      const data = new Map((yield* readAll(this.#data, self)).map(({ key, value }) => [key, value]))
      const all = stored.map(({ key: id, value }): ConnectionRecord => ({ ...value, id, data: data.get(id) }))
      const memo = memoOf<RoomImage>(self)
      // The cached value takes precedence, because another fiber of this turn may have loaded and changed it in the
      // meantime.
      const roomData = memo.get() ?? {
        head: log.at(-1)?.seq ?? 0,
        log,
        bytes: log.reduce((sum, { bytes }) => sum + bytes, 0),
        open: HashMap.fromIterable(all.filter(({ closing }) => !closing).map((record) => [record.key, record])),
        closing: HashMap.fromIterable(all.filter(({ closing }) => closing).map((record) => [record.id, record]))
      }
      memo.set(roomData)
      return roomData
    })
  }

  /**
   * Applies a change to the room's cached data, and then makes the matching writes to the collections. The turn fails
   * if the running code may not change the state.
   */
  #change<A>(
    self: RoomSelf,
    change: (roomData: RoomImage) => readonly [RoomImage, Effect.Effect<A>]
  ): Effect.Effect<A> {
    return Effect.flatMap(this.read(self), (loadedData) => {
      const memo = memoOf<RoomImage>(self)
      const [roomData, writes] = change(memo.get() ?? loadedData)
      if (memo.set(roomData)) return writes
      return rejectTurn(
        self,
        "emit or kick",
        "only a handler that may change the state, or Process.commit, can change a room"
      )
    })
  }

  /**
   * Appends an entry to the room's log, erases the entries that no connection can replay any more, and returns the new
   * entry's position.
   */
  append(self: RoomSelf, content: Omit<RoomEntry, "seq">): Effect.Effect<number> {
    return Effect.flatMap(Random.next, (random) =>
      this.#change(self, (roomData) => {
        const entry = { ...nextPosition(roomData, random), ...content }
        const summary = summaryOf(entry)
        const appended = { entry, previous: roomData.appended, isPublished: false }
        const extendedData = {
          ...roomData,
          head: entry.seq,
          log: roomData.log.concat(summary),
          bytes: roomData.bytes + summary.bytes,
          appended
        }
        const [trimmedData, erasedPositions] = this.#trim(
          extendedData,
          entry.closed !== undefined || HashMap.isEmpty(roomData.open)
        )
        const erase = Effect.forEach(erasedPositions, (seq) => this.#log.remove(self, seq), { discard: true })
        return [trimmedData, Effect.as(Effect.andThen(this.#log.set(self, entry.seq, entry), erase), entry.seq)]
      }))
  }

  /**
   * Removes the oldest log entries from the cached data if no connection can replay them or if they exceed the replay
   * limits. Returns the new data and the positions to erase. The last entry always stays, because it records the log's
   * position.
   */
  #trim(roomData: RoomImage, mayHaveLostConnection: boolean): readonly [RoomImage, ReadonlyArray<number>] {
    const { maxReplayBytes, maxReplayEvents } = this.#settings
    const { log } = roomData
    const lastUnneededPosition = mayHaveLostConnection ? oldestPosition(roomData) : 0
    const erasedPositions: Array<number> = []
    let { bytes } = roomData
    for (let at = 0; at < log.length - 1; at++) {
      const summary = log[at]!
      if (summary.seq > lastUnneededPosition && log.length - at <= maxReplayEvents && bytes <= maxReplayBytes) break
      bytes -= summary.bytes
      erasedPositions.push(summary.seq)
    }
    return [
      erasedPositions.length === 0 ? roomData : { ...roomData, bytes, log: log.slice(erasedPositions.length) },
      erasedPositions
    ]
  }

  /** Returns all log entries after a position, or `undefined` if the log doesn't continue from that position. */
  entriesAfter(self: RoomSelf, after: number): Effect.Effect<ReadonlyArray<RoomEntry> | undefined> {
    return Effect.flatMap(this.read(self), ({ head, log }) => {
      if (after === head) return Effect.succeed([])
      const start = log.findIndex(({ previous }) => previous === after)
      return start < 0 ? Effect.undefined : this.#entriesOf(self, log.slice(start))
    })
  }

  /**
   * Returns the entries for consecutive summaries, or `undefined` if the store lacks one. Only the entries that no earlier
   * replay has read are read from the store.
   */
  #entriesOf(
    self: RoomSelf,
    summaries: ReadonlyArray<EntrySummary>
  ): Effect.Effect<ReadonlyArray<RoomEntry> | undefined> {
    return Effect.gen({ self: this }, function* () {
      const rows = new Map<number, RoomEntry>()
      for (const summary of summaries) {
        if (summary.entry !== undefined) continue
        if (!rows.has(summary.seq)) {
          const before = summaries.find(({ entry, seq }) => seq > summary.seq && entry !== undefined)?.seq
          for (const { key, value } of yield* readAll(this.#log, self, { after: summary.previous, before })) {
            rows.set(key, value)
          }
        }
        summary.entry = rows.get(summary.seq)
        if (summary.entry === undefined) return undefined
      }
      return summaries.map(({ entry }) => entry!)
    })
  }

  add(self: RoomSelf, record: ConnectionRecord): Effect.Effect<void> {
    const { data, id, key, since } = record
    return this.#change(self, (roomData) => [
      { ...roomData, open: HashMap.set(roomData.open, key, record) },
      Effect.andThen(this.#connections.set(self, id, { key, since }), this.#data.set(self, id, data))
    ])
  }

  /**
   * Marks an open connection as closing, and appends the log entry that disconnects its client. The connection stays
   * stored until `remove` deletes it, in the turn of the `close` hook.
   */
  beginClose(self: RoomSelf, record: ConnectionRecord, reason: CloseReason): Effect.Effect<void> {
    const { id, key, since } = record
    const stored = this.#change(self, (roomData) => [
      {
        ...roomData,
        open: HashMap.remove(roomData.open, key),
        closing: HashMap.set(roomData.closing, id, { ...record, closing: reason })
      },
      this.#connections.set(self, id, { key, since, closing: reason })
    ])
    return Effect.asVoid(Effect.andThen(stored, this.append(self, { closed: { id, reason } })))
  }

  /** Deletes a connection that is closing. */
  remove(self: RoomSelf, id: number): Effect.Effect<void> {
    return this.#change(self, (roomData) => [
      { ...roomData, closing: HashMap.remove(roomData.closing, id) },
      Effect.andThen(this.#connections.remove(self, id), this.#data.remove(self, id))
    ])
  }
}

/** Returns the open and the closing connections. */
export const allConnectionRecords = ({ closing, open }: RoomImage): Iterable<ConnectionRecord> =>
  Iterable.appendAll(HashMap.values(open), HashMap.values(closing))

/** Returns the part of a stored connection that the user's code sees. */
export const connectionOf = ({ data, id }: ConnectionRecord): RoomConnection<unknown> => ({ id, data })
