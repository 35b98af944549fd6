/**
 * A hub serves the clients of one room on one web server, and runs for as long as it has a client. This file lets clients
 * join. `hubFeed.ts` reads the room's events, `hubMembers.ts` delivers them, and `hubAccessChecks.ts` checks access
 * again.
 */
import { Deferred, type Duration, Effect, type Fiber } from "effect"
import { SwormError } from "../../mod.ts"
import { captureContext, outsideRequests } from "../../src/util/effect/asyncContext.ts"
import type { ExtensionHandlers, ExtensionHost, PushedStream } from "../web/extensions.ts"
import { recheckMembers } from "./hubAccessChecks.ts"
import { resumeError, type RoomClient } from "./hubCommon.ts"
import { HubFeed } from "./hubFeed.ts"
import { HubMember, type JoinedClient } from "./hubMember.ts"
import { HubMembers } from "./hubMembers.ts"
import type { RoomSettings } from "./options.ts"
import type * as Protocol from "./protocol.ts"

/** Rewrites the error for a reply that exceeds a frame between nodes, since the user knows that reply as the snapshot. */
const namingSnapshot = (error: unknown): unknown => {
  if (!(error instanceof SwormError.CallError && error.detail.startsWith("the reply is larger"))) return error
  return new SwormError.CallError({ ...error, detail: error.detail.replace("the reply", "the snapshot") })
}

class Hub {
  readonly #name: string
  readonly #room: RoomClient
  readonly #members: HubMembers
  readonly #feed: HubFeed
  readonly #onEnd: () => void
  readonly #fiber: Fiber.Fiber<unknown, unknown>
  /** The number of clients that are connected or joining. The hub stops when this number reaches 0. */
  #clientCount = 0
  #failure: Effect.Effect<never, unknown> | undefined

  constructor(name: string, room: RoomClient, settings: RoomSettings, host: ExtensionHost, onEnd: () => void) {
    this.#name = name
    this.#room = room
    this.#members = new HubMembers(name, settings, host.services)
    this.#feed = new HubFeed(name, room, settings, this.#members)
    this.#onEnd = onEnd
    const run = Effect.andThen(Effect.yieldNow, this.#run(settings, host.recheckEvery))
    this.#fiber = outsideRequests(() => Effect.runForkWith(host.services)(run))
  }

  #run(settings: RoomSettings, recheckEvery: Duration.Duration): Effect.Effect<unknown> {
    const recheck = Effect.suspend(() => recheckMembers(this.#name, this.#room, settings, this.#members.all))
    const tasks = Effect.raceAllFirst([...this.#feed.tasks(), Effect.forever(Effect.delay(recheck, recheckEvery))])
    return Effect.catchCause(tasks, (cause) => Effect.sync(() => this.#fail(Effect.failCause(cause))))
  }

  #fail(failure: Effect.Effect<never, unknown>): void {
    this.#failure = failure
    this.#onEnd()
    Deferred.doneUnsafe(this.#feed.firstOpened, failure)
    for (const member of this.#members.all) member.end(failure)
  }

  /** Serves a client until its connection is closed, or until the client has to resume. */
  serve(request: Protocol.JoinRequest, stream: PushedStream): Effect.Effect<void, unknown> {
    this.#clientCount++
    return Effect.onExit(
      Effect.flatMap(Deferred.await(this.#feed.firstOpened), () => this.#join(request, stream)),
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
    const [position, signalPosition, head] = [
      this.#members.lastFrame,
      this.#members.lastSignal,
      this.#feed.logPosition!
    ]
    return Effect.flatMap(this.#requestJoin(request), (welcome) => {
      if (welcome.room !== this.#feed.roomName) this.#fail(this.#feed.otherRoomError())
      else if (welcome.seq < head) return resumeError(this.#name, "an outdated instance of the room has responded")
      return this.#failure ?? this.#admit({ welcome, position, signalPosition, stream, enterRequest: captureContext() })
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
      (error) => after !== undefined && error instanceof SwormError.CallError && error.code === "Encoding",
      () => this.#room["~Join"](withoutPosition)
    ).pipe(Effect.mapError(namingSnapshot))
  }

  /**
   * Adds a client that has joined, sends its first frames, and waits until its stream ends. `joinedClient` is cleared
   * after use, because its position would otherwise retain all later frames in memory.
   */
  #admit(joinedClient: JoinedClient | undefined): Effect.Effect<void, unknown> {
    return Effect.callback((resume) => {
      const member = new HubMember(joinedClient!, (outcome) => {
        this.#members.remove(member)
        resume(outcome)
      })
      const { welcome } = joinedClient!
      joinedClient = undefined
      this.#members.add(member)
      member.write(this.#feed.firstFrames(welcome))
      this.#members.socketReportLatch.openUnsafe()
      return Effect.sync(() => this.#members.remove(member))
    })
  }
}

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
