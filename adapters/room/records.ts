/**
 * The stored data of a room: its connections, and a log of its latest entries. Both are collections, so they commit with
 * the turn. The process's memo caches the connections and the log's position, so a turn reads nothing from the store.
 */
import { Effect, HashMap, Iterable, Random, Schema } from "effect"
import { Collection, Process } from "../../mod.ts"
import type { RoomSettings } from "./options.ts"
import { audienceBytes, bytesIn, CloseReason, RoomEntry } from "./protocol.ts"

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
  /** The position at the end of its `connect`. Its client never gets an entry up to this position. */
  readonly since: number
  /** Set once the connection is closed for its client, while its `close` hook has yet to commit. */
  readonly closing?: CloseReason
}

/** A list of the entries that turns have appended, the latest first. Publishing cuts the list. */
export interface Appended {
  readonly entry: RoomEntry
  previous: Appended | undefined
  isPublished: boolean
}

/** The value of the memo. Each change replaces it, so that a rollback can restore it. */
export interface RoomImage {
  /** The position of the last entry, or 0. */
  readonly head: number
  /** The bytes of each stored entry. Invariant: the log has exactly the positions in `(head - sizes.length, head]`. */
  readonly sizes: ReadonlyArray<number>
  /** Invariant: `bytes = sum(sizes)`. */
  readonly bytes: number
  /** The open connections, by their keys. */
  readonly open: HashMap.HashMap<string, ConnectionRecord>
  /** The connections that wait for their `close` hook, by their ids. */
  readonly closing: HashMap.HashMap<number, ConnectionRecord>
  readonly appended?: Appended
}

const StoredConnection = Schema.Struct({
  key: Schema.String,
  since: Schema.Int,
  closing: Schema.optionalKey(CloseReason)
})

/** No value fits this schema, and the error repeats the value. */
const Rejection = Schema.String.check(Schema.makeFilter((detail: string) => detail))

const PAGE_ENTRIES = 1000

type Table<Value> = Collection.Collection<unknown, number, Value>

const readAll = Effect.fnUntraced(function* <Value>(table: Table<Value>, self: RoomSelf, after?: number) {
  const all: Array<Collection.CollectionEntry<number, Value>> = []
  let next: Collection.ListOptions<number> | undefined = { after, limit: PAGE_ENTRIES }
  while (next !== undefined) {
    const page: Collection.CollectionPage<number, Value> = yield* table.list(self, next)
    all.push(...page.entries)
    next = page.next
  }
  return all
})

const sizeOf = (entry: RoomEntry): number => bytesIn(entry.event ?? "") + audienceBytes(entry)

/** Returns the lowest position after which an open connection can replay. It stops looking at `floor`. */
const oldestPosition = ({ head, open }: RoomImage, floor: number): number => {
  let oldest = head
  for (const { since } of HashMap.values(open)) if ((oldest = Math.min(oldest, since)) <= floor) break
  return oldest
}

export class RoomRecords {
  readonly #settings: RoomSettings
  readonly #log: Table<RoomEntry>
  readonly #connections: Table<typeof StoredConnection.Type>
  /** The data has a collection of its own, so that `versions` applies to it unchanged. */
  readonly #data: Table<unknown>
  readonly #rejections: Table<string>

  constructor(type: Process.Any, settings: RoomSettings) {
    const keys = "integer"
    this.#settings = settings
    this.#log = Collection.of(type, "~room/log", RoomEntry, { keys })
    this.#connections = Collection.of(type, "~room/connections", StoredConnection, { keys })
    this.#data = Collection.of(type, "~room/data", settings.connection, { keys, versions: settings.versions })
    this.#rejections = Collection.of(type, "~room/rejected", Rejection, { keys })
  }

  /** Returns the image that the running code sees. Only a turn keeps an image that it had to load. */
  read(self: RoomSelf): Effect.Effect<RoomImage> {
    return Effect.suspend(() => {
      const image = Process.memo<RoomImage>(self).get()
      return image === undefined ? this.#load(self) : Effect.succeed(image)
    })
  }

  #load(self: RoomSelf): Effect.Effect<RoomImage> {
    return Effect.gen({ self: this }, function* () {
      const log = yield* readAll(this.#log, self)
      const stored = yield* readAll(this.#connections, self)
      const data = new Map((yield* readAll(this.#data, self)).map(({ key, value }) => [key, value]))
      const all = stored.map(({ key: id, value }): ConnectionRecord => ({ ...value, id, data: data.get(id) }))
      const sizes = log.map(({ value }) => sizeOf(value))
      const memo = Process.memo<RoomImage>(self)
      // Another fiber of this turn may have loaded and changed the image in the meantime.
      const image = memo.get() ?? {
        head: log.at(-1)?.key ?? 0,
        sizes,
        bytes: sizes.reduce((sum, size) => sum + size, 0),
        open: HashMap.fromIterable(all.filter(({ closing }) => !closing).map((one) => [one.key, one])),
        closing: HashMap.fromIterable(all.filter(({ closing }) => closing).map((one) => [one.id, one]))
      }
      memo.set(image)
      return image
    })
  }

  /**
   * Rolls the turn back, and fails its message with a `CallError`. A failed write to a collection has exactly that effect,
   * whereas a defect would restart the room.
   */
  reject(self: RoomSelf, detail: string): Effect.Effect<never> {
    return this.#rejections.set(self, 0, detail) as Effect.Effect<never>
  }

  /** Replaces the image, and then makes the writes that match the new image. */
  #change<A>(self: RoomSelf, change: (image: RoomImage) => readonly [RoomImage, Effect.Effect<A>]): Effect.Effect<A> {
    return Effect.flatMap(this.read(self), (loaded) => {
      const memo = Process.memo<RoomImage>(self)
      const [image, writes] = change(memo.get() ?? loaded)
      if (memo.set(image)) return writes
      return this.reject(self, "only a handler that may change the state, or Process.commit, can change a room")
    })
  }

  /** Appends an entry, erases the entries that no connection can replay any more, and returns the new position. */
  append(self: RoomSelf, content: Omit<RoomEntry, "seq">): Effect.Effect<number> {
    // A log begins at a random position, so that the ids and positions of a deleted room of the same name match nothing.
    return Effect.flatMap(Random.nextIntBetween(1, 2 ** 40), (first) =>
      this.#change(self, (image) => {
        const entry = { seq: image.head === 0 ? first : image.head + 1, ...content }
        const size = sizeOf(entry)
        const appended = { entry, previous: image.appended, isPublished: false }
        const grown = {
          ...image,
          head: entry.seq,
          sizes: image.sizes.concat(size),
          bytes: image.bytes + size,
          appended
        }
        const [trimmed, erased] = this.#trim(grown, entry.closed !== undefined || HashMap.isEmpty(image.open))
        const erase = Effect.forEach(erased, (seq) => this.#log.remove(self, seq), { discard: true })
        return [trimmed, Effect.as(Effect.andThen(this.#log.set(self, entry.seq, entry), erase), entry.seq)]
      }))
  }

  /** Returns the image without its useless entries, and their positions. The last entry stays, since it has the position. */
  #trim(image: RoomImage, mayHaveLostReader: boolean): readonly [RoomImage, ReadonlyArray<number>] {
    const { maxReplayBytes, maxReplayEvents } = this.#settings
    const { head, sizes } = image
    const floor = head - sizes.length
    const unread = mayHaveLostReader ? oldestPosition(image, floor) - floor : 0
    const erased: Array<number> = []
    let { bytes } = image
    for (let at = 0; at < sizes.length - 1; at++) {
      if (at >= unread && sizes.length - at <= maxReplayEvents && bytes <= maxReplayBytes) break
      bytes -= sizes[at]!
      erased.push(floor + 1 + at)
    }
    return [erased.length === 0 ? image : { ...image, bytes, sizes: sizes.slice(erased.length) }, erased]
  }

  /** Returns all entries after a position, or `undefined` if the log lacks some of them. */
  entriesAfter(self: RoomSelf, after: number): Effect.Effect<ReadonlyArray<RoomEntry> | undefined> {
    return Effect.flatMap(this.read(self), ({ head, sizes }) => {
      if (after > head || after < head - sizes.length) return Effect.undefined
      if (after === head) return Effect.succeed([])
      return Effect.map(readAll(this.#log, self, after), (entries) => entries.map(({ value }) => value))
    })
  }

  add(self: RoomSelf, record: ConnectionRecord): Effect.Effect<void> {
    const { data, id, key, since } = record
    return this.#change(self, (image) => [
      { ...image, open: HashMap.set(image.open, key, record) },
      Effect.andThen(this.#connections.set(self, id, { key, since }), this.#data.set(self, id, data))
    ])
  }

  /** Closes an open connection for its client. The record stays until `remove`, in the turn of the `close` hook. */
  beginClose(self: RoomSelf, record: ConnectionRecord, reason: CloseReason): Effect.Effect<void> {
    const { id, key, since } = record
    const stored = this.#change(self, (image) => [
      {
        ...image,
        open: HashMap.remove(image.open, key),
        closing: HashMap.set(image.closing, id, { ...record, closing: reason })
      },
      this.#connections.set(self, id, { key, since, closing: reason })
    ])
    return Effect.asVoid(Effect.andThen(stored, this.append(self, { closed: { id, reason } })))
  }

  /** Deletes a connection that is closing. */
  remove(self: RoomSelf, id: number): Effect.Effect<void> {
    return this.#change(self, (image) => [
      { ...image, closing: HashMap.remove(image.closing, id) },
      Effect.andThen(this.#connections.remove(self, id), this.#data.remove(self, id))
    ])
  }
}

/** Returns the open and the closing connections. */
export const recordsIn = ({ closing, open }: RoomImage): Iterable<ConnectionRecord> =>
  Iterable.appendAll(HashMap.values(open), HashMap.values(closing))

/** Returns the part of a record that the user's code sees. */
export const connectionOf = ({ data, id }: ConnectionRecord): RoomConnection<unknown> => ({ id, data })
