/**
 * Keeps a hub attached to its room. It turns the room's feed into frames for the clients, and reports to the room which
 * sockets this server has.
 */
import { Cause, Deferred, Effect, Exit, Latch, Random, Stream } from "effect"
import { SwormError } from "../../mod.ts"
import { resumeError, type RoomClient, runWhenOpened } from "./hubCommon.ts"
import type { HubMembers } from "./hubMembers.ts"
import { HubPresence } from "./hubPresence.ts"
import type { RoomSettings } from "./options.ts"
import { POSITION_INTERVAL_MS, PositionLag } from "./positionLag.ts"
import * as Protocol from "./protocol.ts"

/** The minimum time between two reports that tell the room which sockets this server has. */
const SOCKET_REPORT_INTERVAL_MS = 250
/** Clients are told that the room is unreachable after this time, so that they don't notice an ordinary move. */
const UNREACHABLE_NOTICE_DELAY_MS = 1000
const MAX_REOPEN_MS = 1000
/** The time between two checks that the alias by which clients have joined still belongs to their room. */
const ALIAS_CHECK_INTERVAL_MS = 1000

const UNREACHABLE_FRAME = '{"reachable":false}'
const REACHABLE_FRAME = '{"reachable":true}'

const isNotRegistered = (error: unknown): boolean =>
  error instanceof SwormError.CallError && error.code === "NotRegistered"

/** Whether a call has reached a process that is paused, has another type, or is closed to this visitor. */
const isRejectedByProcess = (error: unknown): boolean =>
  error instanceof SwormError.CallError && ["Crashed", "UnknownMessage", "Forbidden"].includes(error.code)

export class HubFeed {
  /** Clients can join once this is complete. */
  readonly firstOpened: Deferred.Deferred<void, unknown> = Deferred.makeUnsafe()
  readonly #name: string
  readonly #room: RoomClient
  readonly #settings: RoomSettings
  readonly #members: HubMembers
  readonly #presence = new HubPresence()
  readonly #feedBreakLatch = Latch.makeUnsafe()
  readonly #positionLag: PositionLag
  /**
   * The registered name of the room whose events this hub reads. It differs from `#name` if that name is an alias, and
   * is `undefined` until the first feed is open.
   */
  #roomName: string | undefined
  /** The position of the last entry in the room's log. It is `undefined` until the first feed is open. */
  #logPosition: number | undefined
  /**
   * The id of the stream through which this server reads the room's events, or `undefined` while that stream is broken.
   */
  #feedId: string | undefined
  #claimVersion = 0
  #isUnreachable = false

  constructor(name: string, room: RoomClient, settings: RoomSettings, members: HubMembers) {
    this.#name = name
    this.#room = room
    this.#settings = settings
    this.#members = members
    this.#positionLag = new PositionLag(settings)
  }

  get roomName(): string | undefined {
    return this.#roomName
  }

  get logPosition(): number | undefined {
    return this.#logPosition
  }

  /** Returns the first frames of a client: the room's response to its join, the presence, and whether the room is unreachable. */
  firstFrames({ frames }: Protocol.Welcome): string {
    const peers = this.#settings.presence === undefined ? "" : `,${this.#presence.fullFrame}`
    return frames + peers + (this.#isUnreachable ? `,${UNREACHABLE_FRAME}` : "")
  }

  /** Returns the loops that the hub runs concurrently. The failure of a loop ends the streams of all clients. */
  tasks(): ReadonlyArray<Effect.Effect<never, unknown>> {
    return [
      this.#followFeed(),
      this.#watchAlias(),
      this.#presence.sendChanges(this.#members),
      runWhenOpened(this.#positionLag.dueLatch, POSITION_INTERVAL_MS, () => Effect.sync(() => this.#sendPosition())),
      runWhenOpened(this.#members.socketReportLatch, SOCKET_REPORT_INTERVAL_MS, () => this.#reportSockets()),
      runWhenOpened(
        this.#feedBreakLatch,
        0,
        () => Effect.delay(Effect.sync(() => this.#sendUnreachable()), UNREACHABLE_NOTICE_DELAY_MS)
      )
    ]
  }

  /**
   * Reads the room's stream of events, and reopens the stream after each move or failover of the room. The clients keep
   * their sockets and positions meanwhile.
   */
  #followFeed(): Effect.Effect<never, unknown> {
    return Effect.gen({ self: this }, function* () {
      for (let failures = 0;; failures++) {
        const feed = String(yield* Random.nextInt)
        for (const member of this.#members.all) member.onNewFeed()
        const items = this.#room["~Feed"]({ feed, ...this.#logPosition !== undefined && { after: this.#logPosition } })
        let hasGap = false
        const exit = yield* Effect.exit(Stream.runForEachArray(items, (chunk) => {
          failures = 0
          hasGap = !chunk.every((item) => this.#handleFeedItem(item, feed))
          this.#members.deliver()
          return hasGap ? Exit.fail(undefined) : Exit.void
        }))
        if (hasGap) return yield* resumeError(this.#name, "this server has missed more events than the room keeps")
        const error = Exit.isFailure(exit) ? Cause.squash(exit.cause) : undefined
        if (isNotRegistered(error) || (error !== undefined && this.#logPosition === undefined)) {
          return yield* Effect.fail(error)
        }
        this.#feedId = undefined
        this.#feedBreakLatch.openUnsafe()
        yield* Effect.sleep(Math.min(MAX_REOPEN_MS, 10 * 2 ** failures))
      }
    })
  }

  /** Handles an item of the room's stream. Returns `false` if this server has missed entries of the room's log. */
  #handleFeedItem(item: Protocol.FeedItem, feed: string): boolean {
    if ("seq" in item) return this.#handleLogEntry(item)
    if ("gap" in item) return false
    if ("signal" in item) this.#members.appendSignal(item)
    else if ("peer" in item) this.#presence.set(item.peer, item.presence)
    else {
      if (item.room !== (this.#roomName ??= item.room)) return false
      if (this.#logPosition !== undefined) this.#members.append(REACHABLE_FRAME)
      this.#logPosition = item.head
      this.#feedId = feed
      this.#isUnreachable = false
      this.#members.socketReportLatch.openUnsafe()
      Deferred.doneUnsafe(this.firstOpened, Exit.void)
    }
    return true
  }

  #handleLogEntry(entry: Protocol.RoomEntry): boolean {
    const { closed, event, seq } = entry
    // The presence of a closed connection is removed even if the entry is a duplicate, because the room's stream may
    // also have repeated an earlier presence of that connection.
    if (closed !== undefined) this.#presence.set(closed.id, undefined)
    if (seq <= this.#logPosition!) return true
    if (Protocol.positionBefore(entry) !== this.#logPosition) return false
    this.#logPosition = seq
    if (event !== undefined) this.#members.append(Protocol.eventFrame(entry), entry)
    if (closed !== undefined) this.#members.append(`{"closed":"${closed.reason}"}`, entry)
    this.#positionLag.add(entry)
    return true
  }

  /** Sends the position as a log entry, so that it follows all earlier events, and skips the clients that joined later. */
  #sendPosition(): void {
    const entry = { seq: this.#logPosition! }
    this.#positionLag.reset()
    this.#members.append(JSON.stringify(entry), entry)
    this.#members.deliver()
  }

  #sendUnreachable(): void {
    if (this.#feedId !== undefined || this.#isUnreachable) return
    this.#isUnreachable = true
    this.#members.append(UNREACHABLE_FRAME)
    this.#members.deliver()
  }

  #reportSockets(): Effect.Effect<unknown> {
    if (this.#feedId === undefined) return Effect.void
    const request = { feed: this.#feedId, version: ++this.#claimVersion, ids: this.#members.all.map(({ id }) => id) }
    return Effect.catch(this.#room["~Claim"](request), () => this.#members.socketReportLatch.open)
  }

  /**
   * Fails when this hub's name is an alias that has been removed or given to another room. The feed doesn't notice
   * either change, because an open stream stays with its process. A room that serves a feed never rejects the check,
   * so a rejection comes from another process.
   */
  #watchAlias(): Effect.Effect<never, unknown> {
    const check = Effect.matchEffect(Effect.suspend(() => this.#room["~Name"]()), {
      onSuccess: (roomName) => roomName === this.#roomName ? Effect.void : this.otherRoomError(),
      onFailure: (error) => {
        if (isNotRegistered(error)) return Effect.fail(error)
        return this.#feedId !== undefined && isRejectedByProcess(error) ? this.otherRoomError() : Effect.void
      }
    })
    return Effect.flatMap(
      Deferred.await(this.firstOpened),
      () => this.#roomName === this.#name ? Effect.never : Effect.forever(Effect.delay(check, ALIAS_CHECK_INTERVAL_MS))
    )
  }

  otherRoomError(): Effect.Effect<never, SwormError.CallError> {
    return resumeError(this.#name, "the name now belongs to another room")
  }
}
