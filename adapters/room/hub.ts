/**
 * A hub serves the clients of one room on one web server. It reads the room's stream of events (its _feed_) into one
 * list of encoded frames, and each client has a position in that list. A client therefore needs no queue, fiber or
 * timer of its own, and a slow client delays nobody. The garbage collector frees the frames that all clients have
 * passed.
 */
import { Cause, type Context, Deferred, type Duration, Effect, Exit, type Fiber, Latch, Random, Stream } from "effect"
import { RpcClient } from "effect/rpc"
import { SwormError } from "../../mod.ts"
import type { ExtensionHandlers, ExtensionHost, PushedStream } from "../web/extensions.ts"
import { type HubFrame, HubMember, NO_FRAME } from "./hubMember.ts"
import { roomConnections, slowClients } from "./metrics.ts"
import type { RoomSettings } from "./options.ts"
import { POSITION_INTERVAL_MS, PositionLag } from "./positions.ts"
import * as Protocol from "./protocol.ts"

/** The minimum time between two presence updates to the clients. */
const PRESENCE_INTERVAL_MS = 50
/** The minimum time between two reports that tell the room which sockets this server has. */
const SOCKET_REPORT_INTERVAL_MS = 250
/** Clients are told that the room is unreachable after this time, so that they don't notice an ordinary move. */
const UNREACHABLE_NOTICE_DELAY_MS = 1000
const MAX_REOPEN_MS = 1000
/** The time between two checks that the alias by which clients have joined still belongs to their room. */
const ALIAS_CHECK_INTERVAL_MS = 1000
/** The estimated memory use of a frame, in addition to its text. */
const FRAME_OVERHEAD_BYTES = 128
const CONCURRENT_RECHECKS = 64

const UNREACHABLE_FRAME = '{"reachable":false}'
const REACHABLE_FRAME = '{"reachable":true}'

/** The client with which a web server sends the internal messages to a room's process. */
interface RoomClient {
  "~Join"(request: Protocol.JoinRequest): Effect.Effect<Protocol.Welcome, unknown>
  "~Owner"(): Effect.Effect<string, unknown>
  "~Presence"(request: unknown): Effect.Effect<void, unknown>
  "~Leave"(request: unknown): Effect.Effect<void, unknown>
  "~Name"(): Effect.Effect<string, unknown>
  "~Feed"(request: Protocol.FeedRequest): Stream.Stream<Protocol.FeedItem, unknown>
  "~Claim"(request: Protocol.ClaimRequest): Effect.Effect<void, unknown>
}

/** Runs an effect whenever a latch has been opened, with a pause after each run. */
const runOnSignal = (signal: Latch.Latch, pauseMs: number, run: () => Effect.Effect<unknown>): Effect.Effect<never> =>
  Effect.forever(
    signal.await.pipe(Effect.andThen(signal.close), Effect.andThen(run), Effect.andThen(Effect.sleep(pauseMs)))
  )

class Hub {
  readonly #name: string
  readonly #room: RoomClient
  readonly #settings: RoomSettings
  readonly #services: Context.Context<never>
  readonly #onEnd: () => void
  readonly #fiber: Fiber.Fiber<unknown, unknown>
  readonly #firstFeedOpened = Deferred.makeUnsafe<void, unknown>()
  /** The clients that are connected through this server, by the ids of their connections. */
  readonly #members = new Map<number, HubMember>()
  /** The JSON of each connection's presence, and the connections whose presence has changed since the last frame. */
  readonly #presenceById = new Map<number, string>()
  readonly #changedPresenceIds = new Set<number>()
  readonly #presenceChangeLatch = Latch.makeUnsafe()
  readonly #socketReportLatch = Latch.makeUnsafe()
  readonly #feedBreakLatch = Latch.makeUnsafe()
  readonly #positionLag: PositionLag
  /**
   * The registered name of the room whose events this hub reads. It differs from `#name` if that name is an alias, and
   * is `undefined` until the first feed is open.
   */
  #roomName: string | undefined
  #lastFrame: HubFrame = { ...NO_FRAME }
  /** The position of the last entry in the room's log. It is `undefined` until the first feed is open. */
  #logPosition: number | undefined
  /**
   * The id of the stream through which this server reads the room's events, or `undefined` while that stream is broken.
   */
  #feedId: string | undefined
  #claimVersion = 0
  #isUnreachable = false
  /** The number of clients that are connected or joining. The hub stops when this number reaches 0. */
  #clientCount = 0
  #failure: Effect.Effect<never, unknown> | undefined

  constructor(name: string, room: RoomClient, settings: RoomSettings, host: ExtensionHost, onEnd: () => void) {
    this.#name = name
    this.#room = room
    this.#settings = settings
    this.#positionLag = new PositionLag(settings)
    this.#services = host.services
    this.#onEnd = onEnd
    this.#fiber = Effect.runForkWith(host.services)(Effect.andThen(Effect.yieldNow, this.#run(host.recheckEvery)))
  }

  #run(recheckEvery: Duration.Duration): Effect.Effect<unknown> {
    const tasks = Effect.raceAllFirst([
      this.#followFeed(),
      this.#watchAlias(),
      runOnSignal(
        this.#presenceChangeLatch,
        PRESENCE_INTERVAL_MS,
        () => Effect.sync(() => this.#sendPresenceChanges())
      ),
      runOnSignal(this.#positionLag.dueLatch, POSITION_INTERVAL_MS, () => Effect.sync(() => this.#sendPosition())),
      runOnSignal(this.#socketReportLatch, SOCKET_REPORT_INTERVAL_MS, () => this.#reportSockets()),
      runOnSignal(
        this.#feedBreakLatch,
        0,
        () => Effect.delay(Effect.sync(() => this.#sendUnreachable()), UNREACHABLE_NOTICE_DELAY_MS)
      ),
      Effect.forever(Effect.delay(Effect.suspend(() => this.#recheck()), recheckEvery))
    ])
    return Effect.catchCause(tasks, (cause) => Effect.sync(() => this.#fail(Effect.failCause(cause))))
  }

  /** Returns a transient error that ends a client's stream, and makes the client resume its connection. */
  #resumeError(detail: string): Effect.Effect<never, SwormError.CallError> {
    return Effect.fail(new SwormError.CallError({ name: this.#name, reason: "Stopped", detail }))
  }

  #fail(failure: Effect.Effect<never, unknown>): void {
    this.#failure = failure
    this.#onEnd()
    Deferred.doneUnsafe(this.#firstFeedOpened, failure)
    for (const member of this.#members.values()) member.end(failure)
  }

  // ---- the stream of events from the room (the feed)

  /**
   * Reads the room's stream of events, and reopens the stream after each move or failover of the room. The clients keep
   * their sockets and positions meanwhile.
   */
  #followFeed(): Effect.Effect<never, unknown> {
    return Effect.gen({ self: this }, function* () {
      for (let failures = 0;; failures++) {
        const feed = String(yield* Random.nextInt)
        const items = this.#room["~Feed"]({ feed, ...this.#logPosition !== undefined && { after: this.#logPosition } })
        let hasGap = false
        const exit = yield* Effect.exit(Stream.runForEachArray(items, (chunk) => {
          failures = 0
          hasGap = !chunk.every((item) => this.#handleFeedItem(item, feed))
          this.#deliver()
          return hasGap ? Exit.fail(undefined) : Exit.void
        }))
        if (hasGap) return yield* this.#resumeError("this server has missed more events than the room keeps")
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
    if ("peer" in item) this.#setPeer(item.peer, item.presence)
    else {
      if (item.room !== (this.#roomName ??= item.room)) return false
      if (this.#logPosition !== undefined) this.#appendFrame(REACHABLE_FRAME)
      this.#logPosition = item.head
      this.#feedId = feed
      this.#isUnreachable = false
      this.#socketReportLatch.openUnsafe()
      Deferred.doneUnsafe(this.#firstFeedOpened, Exit.void)
    }
    return true
  }

  #handleLogEntry(entry: Protocol.RoomEntry): boolean {
    const { closed, event, seq } = entry
    // The presence of a closed connection is removed even if the entry is a duplicate, because the room's stream may
    // also have repeated an earlier presence of that connection.
    if (closed !== undefined) this.#setPeer(closed.id, undefined)
    if (seq <= this.#logPosition!) return true
    if (Protocol.positionBefore(entry) !== this.#logPosition) return false
    this.#logPosition = seq
    if (event !== undefined) this.#appendFrame(Protocol.eventFrame(entry), entry)
    if (closed !== undefined) this.#appendFrame(`{"closed":"${closed.reason}"}`, entry)
    this.#positionLag.add(entry)
    return true
  }

  #appendFrame(text: string, entry?: Protocol.RoomEntry): void {
    this.#lastFrame = this.#lastFrame.next = {
      text,
      entry,
      offset: this.#lastFrame.offset + text.length + FRAME_OVERHEAD_BYTES + Protocol.audienceBytes(entry ?? {}),
      next: undefined
    }
  }

  #deliver(): void {
    const lowestOffset = this.#lastFrame.offset - this.#settings.maxLagBytes
    for (const member of this.#members.values()) {
      member.deliver()
      if (member.offset >= lowestOffset || this.#members.get(member.id) !== member) continue
      slowClients.updateUnsafe(1, this.#services)
      member.end(this.#resumeError("the client has fallen more than maxLagBytes behind"))
    }
  }

  /** Sends the position as a log entry, so that it follows all earlier events, and skips the clients that joined later. */
  #sendPosition(): void {
    const entry = { seq: this.#logPosition! }
    this.#positionLag.reset()
    this.#appendFrame(JSON.stringify(entry), entry)
    this.#deliver()
  }

  #sendUnreachable(): void {
    if (this.#feedId !== undefined || this.#isUnreachable) return
    this.#isUnreachable = true
    this.#appendFrame(UNREACHABLE_FRAME)
    this.#deliver()
  }

  // ---- aliases

  /**
   * Fails when this hub's name is an alias that has been removed or given to another room. The feed doesn't notice
   * either change, because an open stream stays with its process. A room that serves a feed never rejects the check,
   * so a rejection comes from another process.
   */
  #watchAlias(): Effect.Effect<never, unknown> {
    const check = Effect.matchEffect(Effect.suspend(() => this.#room["~Name"]()), {
      onSuccess: (roomName) => roomName === this.#roomName ? Effect.void : this.#otherRoomError(),
      onFailure: (error) => {
        if (isNotRegistered(error)) return Effect.fail(error)
        return this.#feedId !== undefined && isRejectedByProcess(error) ? this.#otherRoomError() : Effect.void
      }
    })
    return Effect.flatMap(
      Deferred.await(this.#firstFeedOpened),
      () => this.#roomName === this.#name ? Effect.never : Effect.forever(Effect.delay(check, ALIAS_CHECK_INTERVAL_MS))
    )
  }

  #otherRoomError(): Effect.Effect<never, SwormError.CallError> {
    return this.#resumeError("the name now belongs to another room")
  }

  // ---- presence

  #setPeer(id: number, json: string | undefined): void {
    if (this.#presenceById.get(id) === json) return
    if (json === undefined) this.#presenceById.delete(id)
    else this.#presenceById.set(id, json)
    this.#changedPresenceIds.add(id)
    this.#presenceChangeLatch.openUnsafe()
  }

  #peersField(ids: Iterable<number>): string {
    return `"peers":{${Array.from(ids, (id) => `"${id}":${this.#presenceById.get(id) ?? null}`).join()}}`
  }

  #sendPresenceChanges(): void {
    this.#appendFrame(`{${this.#peersField(this.#changedPresenceIds)}}`)
    this.#changedPresenceIds.clear()
    this.#deliver()
  }

  // ---- clients

  #reportSockets(): Effect.Effect<unknown> {
    if (this.#feedId === undefined) return Effect.void
    const request = { feed: this.#feedId, version: ++this.#claimVersion, ids: [...this.#members.keys()] }
    return Effect.catch(this.#room["~Claim"](request), () => this.#socketReportLatch.open)
  }

  /**
   * Runs `allow` and the middleware of `join` again for all clients, and ends the streams of the clients that are
   * rejected. No stream is ended merely because the room is unreachable.
   */
  #recheck(): Effect.Effect<void> {
    const checkOwner = (member: HubMember): Effect.Effect<void> =>
      Effect.match(RpcClient.withHeaders(this.#room["~Owner"](), member.stream.headers), {
        onSuccess: (owner) => void (owner === member.owner || member.end(this.#resumeError("the user has changed"))),
        onFailure: (error) => void (isUnrelatedToClient(error) || member.end(Effect.fail(error)))
      })
    const check = (member: HubMember): Effect.Effect<void> =>
      this.#settings.owner === undefined
        ? member.stream.recheck()
        : Effect.andThen(member.stream.recheck(), checkOwner(member))
    return Effect.forEach([...this.#members.values()], check, { concurrency: CONCURRENT_RECHECKS, discard: true })
  }

  /** Serves a client until its connection is closed, or until the client has to resume. */
  serve(request: Protocol.JoinRequest, stream: PushedStream): Effect.Effect<void, unknown> {
    this.#clientCount++
    return Effect.onExit(
      Effect.flatMap(Deferred.await(this.#firstFeedOpened), () => this.#join(request, stream)),
      this.#release
    )
  }

  readonly #release = (): Effect.Effect<void> => {
    if (--this.#clientCount > 0) return Effect.void
    this.#onEnd()
    this.#fiber.interruptUnsafe()
    return Effect.void
  }

  #join(request: Protocol.JoinRequest, stream: PushedStream): Effect.Effect<void, unknown> {
    // The client's position in the list of frames is taken before the room handles the join. The room's stream is
    // already open, so every event after the join comes after this position.
    const [position, head] = [this.#lastFrame, this.#logPosition!]
    return Effect.flatMap(this.#requestJoin(request), (welcome) => {
      if (welcome.room !== this.#roomName) this.#fail(this.#otherRoomError())
      else if (welcome.seq < head) return this.#resumeError("an outdated instance of the room has responded")
      return this.#failure ?? this.#admit({ welcome, position, stream })
    })
  }

  /**
   * Asks the room to open or resume a connection. If the replay of the missed events is too large for a message between
   * nodes, the request is repeated without a position, so that the client gets a snapshot instead.
   */
  #requestJoin(request: Protocol.JoinRequest): Effect.Effect<Protocol.Welcome, unknown> {
    const { after, ...withoutPosition } = request
    return Effect.catchIf(
      this.#room["~Join"](request),
      (error) => after !== undefined && error instanceof SwormError.CallError && error.reason === "Encoding",
      () => this.#room["~Join"](withoutPosition)
    )
  }

  /**
   * Adds a client that has joined, sends its first frames, and waits until its stream ends. `joinedClient` is cleared
   * after use, because its position would otherwise retain all later frames in memory.
   */
  #admit(joinedClient: JoinedClient | undefined): Effect.Effect<void, unknown> {
    return Effect.callback((resume) => {
      const member = this.#addMember(joinedClient!, (outcome) => {
        this.#removeMember(member)
        resume(outcome)
      })
      const { frames } = joinedClient!.welcome
      joinedClient = undefined
      const peers = this.#settings.presence === undefined
        ? ""
        : `,{"all":true,${this.#peersField(this.#presenceById.keys())}}`
      member.write(frames + peers + (this.#isUnreachable ? `,${UNREACHABLE_FRAME}` : ""))
      this.#socketReportLatch.openUnsafe()
      return Effect.sync(() => this.#removeMember(member))
    })
  }

  #addMember({ position, stream, welcome }: JoinedClient, end: HubMember["end"]): HubMember {
    const member = new HubMember(welcome, position, stream, end)
    this.#members.get(member.id)?.end(this.#resumeError("the connection has been resumed on another socket"))
    this.#members.set(member.id, member)
    roomConnections.modifyUnsafe(1, this.#services)
    return member
  }

  #removeMember(member: HubMember): void {
    if (this.#members.get(member.id) !== member) return
    this.#members.delete(member.id)
    member.release()
    roomConnections.modifyUnsafe(-1, this.#services)
    this.#socketReportLatch.openUnsafe()
  }
}

interface JoinedClient {
  readonly welcome: Protocol.Welcome
  readonly position: HubFrame
  readonly stream: PushedStream
}

/**
 * Whether an error from the periodic check of a client's rights is unrelated to that client, for example a timeout.
 * `Crashed` is such an error only if a paused room has rejected the check, because a middleware that dies has not
 * admitted the client.
 */
const isUnrelatedToClient = (error: unknown): boolean =>
  error instanceof SwormError.CallError && (error.reason !== "Crashed" || !error.mayHaveRun)

const isNotRegistered = (error: unknown): boolean =>
  error instanceof SwormError.CallError && error.reason === "NotRegistered"

/** Whether a call has reached a process that is paused or has another type. */
const isRejectedByProcess = (error: unknown): boolean =>
  error instanceof SwormError.CallError && (error.reason === "Crashed" || error.reason === "UnknownMessage")

/** Returns the handlers of the messages that clients send to a web server, for all rooms of one type. */
export const serveRooms = (settings: RoomSettings, host: ExtensionHost): ExtensionHandlers => {
  const hubs = new Map<string, Hub>()
  const hubOf = (name: string, room: RoomClient): Hub => {
    const hub: Hub = hubs.get(name) ??
      new Hub(name, room, settings, host, () => hubs.get(name) === hub && hubs.delete(name))
    hubs.set(name, hub)
    return hub
  }
  return {
    join: ({ client, name, payload, stream }) =>
      Effect.suspend(() => hubOf(name, client as RoomClient).serve(payload as Protocol.JoinRequest, stream)),
    presence: ({ client, payload }) => (client as RoomClient)["~Presence"](payload),
    leave: ({ client, payload }) => (client as RoomClient)["~Leave"](payload)
  }
}
