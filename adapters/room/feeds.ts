/**
 * Publishes the stored entries and the presence of a room to the web servers, over one feed for each server. All of this
 * is only in memory: after a move, the servers reopen their feeds, and the clients resend their presence.
 */
import { type Cause, type Context, Effect, Function, Metric, Queue, Stream } from "effect"
import { Process } from "../../mod.ts"
import { roomCloses, roomEvents } from "./metrics.ts"
import { audienceBytes, type FeedItem, type RoomEntry } from "./protocol.ts"
import type { RoomImage, RoomSelf } from "./records.ts"

/** A feed whose reader falls this far behind is ended. The server then reopens the feed at its position. */
const MAX_UNREAD_BYTES = 32 * 1024 * 1024
/** The estimated memory of an item besides its text. */
const ITEM_BYTES = 128

const weightOf = (item: FeedItem): number =>
  ITEM_BYTES +
  ("presence" in item ? item.presence.length : "event" in item ? item.event!.length + audienceBytes(item) : 0)

export class Feed {
  /** The connections whose sockets the feed's server has, and the version of that claim. */
  claimed: ReadonlyArray<number> = []
  version = 0
  readonly #queue = Effect.runSync(Queue.unbounded<FeedItem, Cause.Done>())
  #unreadBytes = 0

  readonly items: Stream.Stream<FeedItem> = Stream.mapArray(Stream.fromQueue(this.#queue), (items) => {
    for (const item of items) this.#unreadBytes -= weightOf(item)
    return items
  })

  push(item: FeedItem): void {
    if ((this.#unreadBytes += weightOf(item)) > MAX_UNREAD_BYTES) this.end()
    else Queue.offerUnsafe(this.#queue, item)
  }

  end(): void {
    Queue.endUnsafe(this.#queue)
  }
}

export class Feeds {
  readonly open: Map<string, Feed> = new Map()
  readonly #presence = new Map<number, { readonly version: number; readonly json: string }>()
  /** The services of the room's code, which have the registry of metrics. */
  #services: Context.Context<never> | undefined
  /** The position up to which the feeds have all entries. */
  #head: number | undefined

  /** Returns the feeds of a room. From the first call on, they get each entry once its turn is stored. */
  static of(self: RoomSelf): Effect.Effect<Feeds> {
    return Effect.contextWith((services: Context.Context<never>) => {
      const feeds = Feeds.#ofMemo(Process.memo<RoomImage>(self))
      feeds.#services ??= services
      return Effect.succeed(feeds)
    })
  }

  static readonly #ofMemo = Function.memoize((memo: ReturnType<typeof Process.memo<RoomImage>>): Feeds => {
    const feeds = new Feeds()
    memo.onStored((image) => feeds.#publish(image))
    return feeds
  })

  /** The presence of all connections, for a new feed. */
  get peers(): ReadonlyArray<FeedItem> {
    return Array.from(this.#presence, ([peer, { json }]) => ({ peer, presence: json }))
  }

  setPresence(id: number, version: number, json: string): void {
    if (version < (this.#presence.get(id)?.version ?? 0)) return
    this.#presence.set(id, { version, json })
    this.#push({ peer: id, presence: json })
  }

  #push(item: FeedItem): void {
    for (const feed of this.open.values()) feed.push(item)
  }

  #publish(image: RoomImage | undefined): void {
    const entries: Array<RoomEntry> = []
    for (let one = image?.appended; one?.isPublished === false; one = one.previous) {
      one.isPublished = true
      entries.push(one.entry)
    }
    if (image?.appended !== undefined) image.appended.previous = undefined
    // The room continues with stored data that it has not published, such as the data of another instance.
    if (image === undefined || (this.#head ?? 0) > 0 && image.head - entries.length !== this.#head) {
      for (const feed of this.open.values()) feed.end()
      this.#presence.clear()
    }
    this.#head = image?.head
    for (const entry of entries.reverse()) {
      this.#push(entry)
      if (entry.event !== undefined) roomEvents.updateUnsafe(1, this.#services!)
      if (entry.closed === undefined) continue
      this.#presence.delete(entry.closed.id)
      Metric.withAttributes(roomCloses, { reason: entry.closed.reason }).updateUnsafe(1, this.#services!)
    }
  }
}
