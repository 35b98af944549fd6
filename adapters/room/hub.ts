/**
 * A hub serves the clients of one room on one web server. It reads the room's feed into one list of encoded frames, and
 * each client has a position in that list. A client therefore needs no queue, fiber or timer of its own, and a slow
 * client delays nobody. The garbage collector frees the frames that all clients have passed.
 */
import { Cause, type Context, Deferred, type Duration, Effect, Exit, type Fiber, Latch, Random, Stream } from "effect"
import { RpcClient } from "effect/rpc"
import { SwormError } from "../../mod.ts"
import type { ExtensionHandlers, ExtensionHost, PushedStream } from "../web/extensions.ts"
import { roomConnections, slowClients } from "./metrics.ts"
import type { RoomSettings } from "./options.ts"
import * as Protocol from "./protocol.ts"

/** The shortest times between two frames of presence, and between two claims. */
const PRESENCE_MS = 50
const CLAIM_MS = 250
/** Clients are told that the room is unreachable after this time, so that they don't notice an ordinary move. */
const UNREACHABLE_MS = 1000
const MAX_REOPEN_MS = 1000
/** A write takes no further frame once it has this many characters. The web server splits larger messages, which is slower. */
const WRITE_LENGTH = 6000
/** The estimated memory of a frame besides its text. */
const FRAME_BYTES = 128
const CONCURRENT_RECHECKS = 64

const UNREACHABLE = '{"reachable":false}'
const REACHABLE = '{"reachable":true}'

/** The client of a room's hidden messages. */
interface RoomClient {
  "~Join"(request: Protocol.JoinRequest): Effect.Effect<Protocol.Welcome, unknown>
  "~Owner"(): Effect.Effect<string, unknown>
  "~Presence"(request: unknown): Effect.Effect<void, unknown>
  "~Leave"(request: unknown): Effect.Effect<void, unknown>
  "~Feed"(request: Protocol.FeedRequest): Stream.Stream<Protocol.FeedItem, unknown>
  "~Claim"(request: Protocol.ClaimRequest): Effect.Effect<void, unknown>
}

interface Frame {
  readonly text: string
  /** The entry from which the frame stems. A frame without one goes to all clients. */
  readonly entry: Protocol.RoomEntry | undefined
  /** The memory of this frame and all earlier ones. */
  readonly offset: number
  next: Frame | undefined
}

/** A client whose stream is open. */
class HubMember {
  readonly id: number
  readonly owner: string
  readonly stream: PushedStream
  readonly end: (outcome: Effect.Effect<void, unknown>) => void
  readonly #welcomeSeq: number
  /** The last frame that the client has been sent, or that was not for the client. */
  #position: Frame
  /** A member begins as `"writing"`, so that nothing precedes its welcome. */
  #status: "idle" | "writing" | "closing" | "ended" = "writing"

  constructor(welcome: Protocol.Welcome, position: Frame, stream: PushedStream, end: HubMember["end"]) {
    this.id = welcome.id
    this.owner = welcome.owner
    this.#welcomeSeq = welcome.seq
    this.#position = position
    this.stream = stream
    this.end = end
  }

  get offset(): number {
    return this.#position.offset
  }

  write(text: string, isLast = false): void {
    this.#status = isLast ? "closing" : "writing"
    this.stream.write(text, this.#written)
  }

  readonly #written = (): void => {
    if (this.#status === "closing") return this.end(Effect.void)
    if (this.#status === "ended") return
    this.#status = "idle"
    this.deliver()
  }

  /** Drops the position, since a pending write can keep this object for as long as its socket is open. */
  release(): void {
    this.#status = "ended"
    this.#position = NO_FRAME
  }

  /** Writes the new frames for this client, unless a write is pending. */
  deliver(): void {
    let text = ""
    for (let frame = this.#position.next; frame !== undefined; frame = frame.next) {
      const { entry } = frame
      if (entry === undefined || this.#receives(entry)) {
        if (this.#status !== "idle" || text.length >= WRITE_LENGTH) break
        text = text === "" ? frame.text : `${text},${frame.text}`
        if (entry?.closed !== undefined) return this.write(text, true)
      }
      this.#position = frame
    }
    if (text !== "") this.write(text)
  }

  #receives(entry: Protocol.RoomEntry): boolean {
    if (entry.seq <= this.#welcomeSeq) return false
    return entry.closed === undefined ? Protocol.isFor(entry, this.id) : entry.closed.id === this.id
  }
}

const NO_FRAME: Frame = { text: "", entry: undefined, offset: 0, next: undefined }

/** Runs an effect whenever a latch has been opened, with a pause after each run. */
const paced = (due: Latch.Latch, pauseMs: number, run: () => Effect.Effect<unknown>): Effect.Effect<never> =>
  Effect.forever(due.await.pipe(Effect.andThen(due.close), Effect.andThen(run), Effect.andThen(Effect.sleep(pauseMs))))

class Hub {
  readonly #name: string
  readonly #room: RoomClient
  readonly #settings: RoomSettings
  readonly #services: Context.Context<never>
  readonly #onEnd: () => void
  readonly #fiber: Fiber.Fiber<unknown, unknown>
  readonly #opened = Deferred.makeUnsafe<void, unknown>()
  /** By the ids of their connections. */
  readonly #members = new Map<number, HubMember>()
  /** The JSON of each connection's presence, and the connections whose presence has changed since the last frame. */
  readonly #peers = new Map<number, string>()
  readonly #changedPeers = new Set<number>()
  readonly #presenceDue = Latch.makeUnsafe()
  readonly #claimDue = Latch.makeUnsafe()
  readonly #feedBroke = Latch.makeUnsafe()
  #last: Frame = { ...NO_FRAME }
  /** The position of the last entry in the room's log. It is `undefined` until the first feed is open. */
  #head: number | undefined
  /** The id of the open feed. */
  #feed: string | undefined
  #claims = 0
  #isUnreachable = false
  /** The members, and the clients that are joining. */
  #users = 0
  #failure: Effect.Effect<never, unknown> | undefined

  constructor(name: string, room: RoomClient, settings: RoomSettings, host: ExtensionHost, onEnd: () => void) {
    this.#name = name
    this.#room = room
    this.#settings = settings
    this.#services = host.services
    this.#onEnd = onEnd
    this.#fiber = Effect.runForkWith(host.services)(Effect.andThen(Effect.yieldNow, this.#run(host.recheckEvery)))
  }

  #run(recheckEvery: Duration.Duration): Effect.Effect<unknown> {
    const tasks = Effect.raceAllFirst([
      this.#follow(),
      paced(this.#presenceDue, PRESENCE_MS, () => Effect.sync(() => this.#showPeers())),
      paced(this.#claimDue, CLAIM_MS, () => this.#claim()),
      paced(this.#feedBroke, 0, () => Effect.delay(Effect.sync(() => this.#showUnreachable()), UNREACHABLE_MS)),
      Effect.forever(Effect.delay(Effect.suspend(() => this.#recheck()), recheckEvery))
    ])
    return Effect.catchCause(tasks, (cause) => Effect.sync(() => this.#fail(Effect.failCause(cause))))
  }

  /** Returns the failure after which a client resumes its connection. */
  #mustResume(detail: string): Effect.Effect<never, SwormError.CallError> {
    return Effect.fail(new SwormError.CallError({ name: this.#name, reason: "Stopped", detail }))
  }

  #fail(failure: Effect.Effect<never, unknown>): void {
    this.#failure = failure
    this.#onEnd()
    Deferred.doneUnsafe(this.#opened, failure)
    for (const member of this.#members.values()) member.end(failure)
  }

  // ---- the feed

  /** Reads the feed, and reopens it after each move or failover. The sockets and positions of the clients stay. */
  #follow(): Effect.Effect<never, unknown> {
    return Effect.gen({ self: this }, function* () {
      for (let failures = 0;; failures++) {
        const feed = String(yield* Random.nextInt)
        const items = this.#room["~Feed"]({ feed, ...this.#head !== undefined && { after: this.#head } })
        let hasGap = false
        const exit = yield* Effect.exit(Stream.runForEachArray(items, (chunk) => {
          failures = 0
          hasGap = !chunk.every((item) => this.#take(item, feed))
          this.#deliver()
          return hasGap ? Exit.fail(undefined) : Exit.void
        }))
        if (hasGap) return yield* this.#mustResume("this server has missed more events than the room keeps")
        const error = Exit.isFailure(exit) ? Cause.squash(exit.cause) : undefined
        const isDeleted = error instanceof SwormError.CallError && error.reason === "NotRegistered"
        if (isDeleted || (error !== undefined && this.#head === undefined)) return yield* Effect.fail(error)
        this.#feed = undefined
        this.#feedBroke.openUnsafe()
        yield* Effect.sleep(Math.min(MAX_REOPEN_MS, 10 * 2 ** failures))
      }
    })
  }

  /** Returns `false` if the hub has missed entries. */
  #take(item: Protocol.FeedItem, feed: string): boolean {
    if ("seq" in item) return this.#takeEntry(item)
    if ("gap" in item) return false
    if ("peer" in item) this.#setPeer(item.peer, item.presence)
    else {
      if (this.#head !== undefined) this.#add(REACHABLE)
      this.#head = item.head
      this.#feed = feed
      this.#isUnreachable = false
      this.#claimDue.openUnsafe()
      Deferred.doneUnsafe(this.#opened, Exit.void)
    }
    return true
  }

  #takeEntry(entry: Protocol.RoomEntry): boolean {
    const { closed, event, seq } = entry
    // A duplicate counts here, since the feed can repeat an earlier presence of the closed connection, too.
    if (closed !== undefined) this.#setPeer(closed.id, undefined)
    if (seq <= this.#head!) return true
    if (this.#head !== 0 && seq !== this.#head! + 1) return false
    this.#head = seq
    if (event !== undefined) this.#add(Protocol.eventFrame(entry), entry)
    if (closed !== undefined) this.#add(`{"closed":"${closed.reason}"}`, entry)
    return true
  }

  #add(text: string, entry?: Protocol.RoomEntry): void {
    this.#last = this.#last.next = {
      text,
      entry,
      offset: this.#last.offset + text.length + FRAME_BYTES + Protocol.audienceBytes(entry ?? {}),
      next: undefined
    }
  }

  #deliver(): void {
    const lowestOffset = this.#last.offset - this.#settings.maxLagBytes
    for (const member of this.#members.values()) {
      member.deliver()
      if (member.offset >= lowestOffset || this.#members.get(member.id) !== member) continue
      slowClients.updateUnsafe(1, this.#services)
      member.end(this.#mustResume("the client has fallen more than maxLagBytes behind"))
    }
  }

  #showUnreachable(): void {
    if (this.#feed !== undefined || this.#isUnreachable) return
    this.#isUnreachable = true
    this.#add(UNREACHABLE)
    this.#deliver()
  }

  // ---- presence

  #setPeer(id: number, json: string | undefined): void {
    if (this.#peers.get(id) === json) return
    if (json === undefined) this.#peers.delete(id)
    else this.#peers.set(id, json)
    this.#changedPeers.add(id)
    this.#presenceDue.openUnsafe()
  }

  #peersField(ids: Iterable<number>): string {
    return `"peers":{${Array.from(ids, (id) => `"${id}":${this.#peers.get(id) ?? null}`).join()}}`
  }

  #showPeers(): void {
    this.#add(`{${this.#peersField(this.#changedPeers)}}`)
    this.#changedPeers.clear()
    this.#deliver()
  }

  // ---- clients

  #claim(): Effect.Effect<unknown> {
    if (this.#feed === undefined) return Effect.void
    const request = { feed: this.#feed, version: ++this.#claims, ids: [...this.#members.keys()] }
    return Effect.catch(this.#room["~Claim"](request), () => this.#claimDue.open)
  }

  /** Runs `allow` and the middleware of `join` again for all clients. A room that is unreachable ends nobody's stream. */
  #recheck(): Effect.Effect<void> {
    const checkOwner = (member: HubMember): Effect.Effect<void> =>
      Effect.match(RpcClient.withHeaders(this.#room["~Owner"](), member.stream.headers), {
        onSuccess: (owner) => void (owner === member.owner || member.end(this.#mustResume("the user has changed"))),
        onFailure: (error) => void (isTransient(error) || member.end(Effect.fail(error)))
      })
    const check = (member: HubMember): Effect.Effect<void> =>
      this.#settings.owner === undefined
        ? member.stream.recheck()
        : Effect.andThen(member.stream.recheck(), checkOwner(member))
    return Effect.forEach([...this.#members.values()], check, { concurrency: CONCURRENT_RECHECKS, discard: true })
  }

  /** Serves a client until its connection is closed, or until the client has to resume. */
  serve(request: Protocol.JoinRequest, stream: PushedStream): Effect.Effect<void, unknown> {
    this.#users++
    return Effect.onExit(Effect.flatMap(Deferred.await(this.#opened), () => this.#join(request, stream)), this.#release)
  }

  readonly #release = (): Effect.Effect<void> => {
    if (--this.#users > 0) return Effect.void
    this.#onEnd()
    this.#fiber.interruptUnsafe()
    return Effect.void
  }

  #join(request: Protocol.JoinRequest, stream: PushedStream): Effect.Effect<void, unknown> {
    // The feed is open before the turn of the welcome, so all that follows the welcome also follows this position.
    const [position, head] = [this.#last, this.#head!]
    return Effect.flatMap(this.#welcome(request), (welcome) => {
      if (welcome.seq < head) return this.#mustResume("an outdated instance of the room has responded")
      return this.#failure ?? this.#admit({ welcome, position, stream })
    })
  }

  /** A replay can be larger than a frame between nodes. The client then gets a snapshot instead. */
  #welcome(request: Protocol.JoinRequest): Effect.Effect<Protocol.Welcome, unknown> {
    const { after, ...withoutPosition } = request
    return Effect.catchIf(
      this.#room["~Join"](request),
      (error) => after !== undefined && error instanceof SwormError.CallError && error.reason === "Encoding",
      () => this.#room["~Join"](withoutPosition)
    )
  }

  /** Waits until the member ends. The wait must not keep the welcome or the first position, which keeps all later frames. */
  #admit(joined: JoinedClient | undefined): Effect.Effect<void, unknown> {
    return Effect.callback((resume) => {
      const member = this.#addMember(joined!, (outcome) => {
        this.#removeMember(member)
        resume(outcome)
      })
      const { frames } = joined!.welcome
      joined = undefined
      const peers = this.#settings.presence === undefined ? "" : `,{"all":true,${this.#peersField(this.#peers.keys())}}`
      member.write(frames + peers + (this.#isUnreachable ? `,${UNREACHABLE}` : ""))
      this.#claimDue.openUnsafe()
      return Effect.sync(() => this.#removeMember(member))
    })
  }

  #addMember({ position, stream, welcome }: JoinedClient, end: HubMember["end"]): HubMember {
    const member = new HubMember(welcome, position, stream, end)
    this.#members.get(member.id)?.end(this.#mustResume("the connection has been resumed on another socket"))
    this.#members.set(member.id, member)
    roomConnections.modifyUnsafe(1, this.#services)
    return member
  }

  #removeMember(member: HubMember): void {
    if (this.#members.get(member.id) !== member) return
    this.#members.delete(member.id)
    member.release()
    roomConnections.modifyUnsafe(-1, this.#services)
    this.#claimDue.openUnsafe()
  }
}

interface JoinedClient {
  readonly welcome: Protocol.Welcome
  readonly position: Frame
  readonly stream: PushedStream
}

/** Whether the error of a recheck says nothing about the client. A middleware that dies has not admitted the client. */
const isTransient = (error: unknown): boolean => error instanceof SwormError.CallError && error.reason !== "Crashed"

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
