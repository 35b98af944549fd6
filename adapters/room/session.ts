/**
 * A client's side of one connection. The session outlives sockets: it has the connection's secret and the position of its
 * last frame, and resumes through any web server. `clients.ts` gives it the forms for promises and for effects.
 */
import { Cause, Effect, type Fiber, Latch, Random } from "effect"
// by name, since esbuild keeps all of a module that is imported through an index
import { withHeaders } from "effect/rpc/RpcClient"
import { SwormError } from "../../mod.ts"
import { CallTurns } from "../remote/callOrder.ts"
import { Unreachable } from "../remote/errors.ts"
import type { ClientLink } from "../remote/link.ts"
import type { conversionOf, SendMessage } from "../remote/sending.ts"
import { CONNECTING, type ViewSnapshot } from "../remote/viewState.ts"
import { Kicked, NotConnected } from "./errors.ts"
import type { RoomSettings } from "./options.ts"
import { type ClientFrame, CONNECTION_HEADER, oversizedPresence, type RoomMessages } from "./protocol.ts"

/** What a client knows of its room. */
export interface RoomValue<out State, out Presence> {
  /** The id of this client's connection. It changes if the room has closed a lost connection before the client is back. */
  readonly id: number
  /** The latest snapshot, with all later events applied if the room has `reduce`. */
  readonly state: State
  /** The presence of each connection by its id, including this client's own. */
  readonly peers: Readonly<Record<number, Presence>>
}

/** Receives the snapshots and events of a room. */
export interface RoomListener<in State, in Event> {
  /** Receives a snapshot before the first event, and another one after each gap that the room can't replay. */
  readonly snapshot?: ((state: State) => void) | undefined
  /** Receives each event that follows the latest snapshot, once and in order. */
  readonly event?: ((event: Event) => void) | undefined
}

export type SessionSnapshot = ViewSnapshot<RoomValue<unknown, unknown>, unknown>
type RoomConversion = ReturnType<typeof conversionOf>

/** The parts that the sessions of one client and one room type share. */
export interface RoomSessionParts {
  readonly link: ClientLink
  readonly settings: RoomSettings
  readonly send: Readonly<Record<keyof RoomMessages["exposed"], SendMessage>>
  readonly decodeSnapshot: RoomConversion
  readonly decodeEvent: RoomConversion
  readonly decodePeer: RoomConversion
  readonly encodePresence: RoomConversion
  /** The sessions that are open. */
  readonly open: Set<RoomSession>
}

const PRESENCE_MS = 50
const PRESENCE_RETRY_MS = 1000
const MAX_REJOIN_MS = 5000
/** How long a leave may take. If it fails, the room closes the connection after `grace`. */
const LEAVE_MS = 2000
/** How often a client that had joined accepts `NotRegistered`, which a server may also answer while it starts. */
const NOT_REGISTERED_RETRIES = 4

/** The reasons that don't pass with time. `UnknownMessage` passes, since it comes from a node of an earlier deployment. */
const FINAL_REASONS: ReadonlyArray<SwormError.CallFailure> = ["NotRegistered", "Encoding", "Crashed"]

const isTransient = (error: unknown): boolean =>
  error instanceof Unreachable || (error instanceof SwormError.CallError && !FINAL_REASONS.includes(error.reason))

const newToken = (): string =>
  Array.from(crypto.getRandomValues(new Uint8Array(16)), (byte) => byte.toString(16).padStart(2, "0")).join("")

/** Calls the user's code. Its error is reported as uncaught, like that of an event listener, and the session goes on. */
const notify = <A>(listener: ((value: A) => void) | undefined, value: A): void => {
  try {
    listener?.(value)
  } catch (error) {
    queueMicrotask(() => {
      throw error
    })
  }
}

export class RoomSession {
  readonly name: string
  readonly #parts: RoomSessionParts
  readonly #payload: unknown
  readonly #subscribers = new Set<(snapshot: SessionSnapshot) => void>()
  /** For each listener, whether it has had a snapshot. */
  readonly #listeners = new Map<RoomListener<unknown, unknown>, boolean>()
  /** Open while calls needn't wait: the room has welcomed the client, or the session has ended or is not started. */
  readonly #settled = Latch.makeUnsafe(true)
  readonly #presenceDue = Latch.makeUnsafe()
  readonly #callOrder = new CallTurns()
  #snapshot: SessionSnapshot = CONNECTING
  #fiber: Fiber.Fiber<unknown, unknown> | undefined
  #token: string | undefined
  /** Whether the value's `state` includes all events so far, so that a new listener can begin with it. */
  #isStateCurrent = false
  #presence: unknown
  #presenceVersion = 0

  constructor(parts: RoomSessionParts, name: string, payload: unknown) {
    this.name = name
    this.#parts = parts
    this.#payload = payload
    // A client whose own fields are all optional is shown without a call of `setPresence`.
    if (parts.settings.presence !== undefined && parts.encodePresence(name, {})._tag === "Success") this.#presence = {}
  }

  get snapshot(): SessionSnapshot {
    return this.#snapshot
  }

  get isStarted(): boolean {
    return this.#fiber !== undefined
  }

  get isUsed(): boolean {
    return this.#subscribers.size + this.#listeners.size > 0
  }

  subscribe(subscriber: (snapshot: SessionSnapshot) => void): () => void {
    const own = (snapshot: SessionSnapshot): void => subscriber(snapshot)
    subscriber(this.#snapshot)
    this.#subscribers.add(own)
    return () => void this.#subscribers.delete(own)
  }

  listen(listener: RoomListener<unknown, unknown>): () => void {
    const own: typeof listener = {
      snapshot: (state) => listener.snapshot?.(state),
      event: (event) => listener.event?.(event)
    }
    const { connection, value } = this.#snapshot
    const hasSnapshot = this.#isStateCurrent && value !== undefined
    this.#listeners.set(own, hasSnapshot)
    if (hasSnapshot) notify(own.snapshot, value.state)
    else if (value !== undefined && connection !== "ended") this.start()
    return () => void this.#listeners.delete(own)
  }

  /** Throws `InvalidInput` for a value that the room would reject. */
  setPresence(presence: unknown): void {
    const { encodePresence, settings } = this.#parts
    const invalid = (detail: string) => new SwormError.InvalidInput({ what: "presence", detail })
    if (settings.presence === undefined) throw invalid("give Room.from the option presence")
    const encoded = encodePresence(this.name, presence)
    if (encoded._tag === "Failure") throw invalid((Cause.squash(encoded.cause) as SwormError.CallError).detail)
    const oversized = oversizedPresence(JSON.stringify(encoded.value), settings.maxPresenceBytes)
    if (oversized !== undefined) throw oversized
    this.#presence = presence
    this.#presenceDue.openUnsafe()
  }

  /** Makes a message come from this connection. Calls wait while the session joins, and keep their order. */
  readonly fromConnection = (send: SendMessage): SendMessage => (name, input, onElements) =>
    this.#callOrder.use("", (turn) =>
      Effect.gen({ self: this }, function* () {
        if (!this.#settled.isOpen()) {
          const duration = this.#parts.link.connectMs
          yield* Effect.timeoutOrElse(this.#settled.await, { duration, orElse: () => Effect.fail(this.notJoined()) })
        }
        yield* turn.wait
        turn.end()
        return yield* withHeaders(send(name, input, onElements), { [CONNECTION_HEADER]: this.#token ?? "" })
      }))

  /** Returns the error of a wait for a welcome. */
  notJoined(): Unreachable {
    return new Unreachable({
      name: this.name,
      mayHaveRun: false,
      detail: "the room has not admitted the client in time"
    })
  }

  // ---- starting and leaving

  /** Joins with a snapshot. If the session has a connection, it keeps that connection. */
  start(): void {
    const { link, open } = this.#parts
    this.#stop()
    if (this.#token === undefined || this.#snapshot.connection === "ended") this.#settled.closeUnsafe()
    const token = this.#token ??= newToken()
    const joined = Effect.raceFirst(this.#stayJoined(token), this.#sendPresence(token))
    // The yield keeps the session from calling subscribers from within `subscribe`.
    const fiber = this.#fiber = Effect.runForkWith(link.services)(Effect.andThen(Effect.yieldNow, joined))
    open.add(this)
    fiber.addObserver((exit) => {
      if (this.#fiber !== fiber || exit._tag === "Success") return
      this.#settled.openUnsafe()
      this.#show(
        this.#snapshot.value,
        Cause.hasInterruptsOnly(exit.cause) ? undefined : Cause.squash(exit.cause),
        "ended"
      )
    })
  }

  /** Starts again after an error, or with the current headers. */
  retry(): void {
    if (!this.isStarted) return
    this.start()
    this.#showBreak(undefined)
  }

  #stop(): void {
    const fiber = this.#fiber
    this.#fiber = undefined
    fiber?.interruptUnsafe()
  }

  /** Stops the session and shows a status. The returned effect tells the room. A later start opens a new connection. */
  leave(status: "connecting" | "ended"): Effect.Effect<void> {
    const token = this.#token
    this.#stop()
    this.#token = undefined
    this.#isStateCurrent = false
    this.#parts.open.delete(this)
    this.#settled.openUnsafe()
    this.#show(status === "ended" ? this.#snapshot.value : undefined, undefined, status)
    if (token === undefined) return Effect.void
    const sent = Effect.timeoutOption(this.#parts.send.leave(this.name, { token }), LEAVE_MS)
    // The wait is not interruptible, since a scope also closes when its fiber is interrupted.
    return Effect.asVoid(Effect.exit(sent))
  }

  // ---- the stream

  /** Joins again and again, until an error that doesn't pass with time. */
  #stayJoined(token: string): Effect.Effect<never, unknown> {
    return Effect.gen({ self: this }, function* () {
      const { link, send } = this.#parts
      let after: number | undefined
      for (let failures = 0;; failures++) {
        let [wasLive, isKicked] = [false, false]
        const take = (elements: ReadonlyArray<unknown>): Effect.Effect<void, unknown> => {
          wasLive = true
          for (const frame of elements as ReadonlyArray<ClientFrame>) {
            if ("seq" in frame) after = frame.seq
            else if ("closed" in frame) isKicked = frame.closed === "Kicked"
          }
          const misfit = this.#take(elements as ReadonlyArray<ClientFrame>)
          return misfit === undefined ? Effect.void : Effect.fail(misfit)
        }
        const request = {
          token,
          input: this.#payload,
          ...after !== undefined && { after, id: this.#snapshot.value!.id }
        }
        const error = yield* Effect.match(send.join(this.name, request, take), {
          onFailure: (error) => error,
          onSuccess: () => new NotConnected({ name: this.name })
        })
        if (isKicked) return yield* new Kicked({ name: this.name })
        const reason = error instanceof SwormError.CallError ? error.reason : undefined
        const mayBeStarting = reason === "NotRegistered" && after !== undefined && failures <= NOT_REGISTERED_RETRIES
        // A stream that was live is retried even after a rejection, since the page may have renewed its login.
        if (wasLive && reason !== "Encoding") failures = 0
        else if (!isTransient(error) && !mayBeStarting) return yield* Effect.fail(error)
        // The room may close the connection meanwhile, so a call must not overtake the next join.
        this.#settled.closeUnsafe()
        this.#showBreak(error)
        const waitMs = Math.min(MAX_REJOIN_MS, 100 * 2 ** failures) * (1 + (yield* Random.next)) / 2
        yield* Effect.raceFirst(Effect.sleep(waitMs), link.closed)
      }
    })
  }

  /** Applies frames, and shows the result. Returns the error of a frame that doesn't fit its schema. */
  #take(frames: ReadonlyArray<ClientFrame>): unknown {
    const { decodeEvent, decodePeer, decodeSnapshot, settings: { reduce } } = this.#parts
    const fiber = this.#fiber
    let { connection, error } = this.#snapshot
    let isWelcomed = false
    let { id, peers, state }: RoomValue<unknown, unknown> = this.#snapshot.value ??
      { id: 0, peers: {}, state: undefined }
    // A listener may add another listener, which begins with the value of that moment.
    const apply = (): void => void (this.#snapshot = { value: { id, state, peers }, error, connection })
    for (const frame of frames) {
      if ("event" in frame) {
        const event = decodeEvent(this.name, frame.event)
        if (event._tag === "Failure") return Cause.squash(event.cause)
        if (reduce === undefined) this.#isStateCurrent = false
        else state = reduce(state, event.value)
        apply()
        for (const listener of [...this.#listeners.keys()]) {
          if (this.#listeners.get(listener) === true) notify(listener.event, event.value)
        }
      } else if ("id" in frame) {
        ;[id, connection, error] = [frame.id, "live", undefined]
        isWelcomed = true
        if (!("snapshot" in frame)) continue
        const snapshot = decodeSnapshot(this.name, frame.snapshot)
        if (snapshot._tag === "Failure") return Cause.squash(snapshot.cause)
        state = snapshot.value
        this.#isStateCurrent = true
        apply()
        for (const listener of [...this.#listeners.keys()]) {
          if (!this.#listeners.has(listener)) continue
          this.#listeners.set(listener, true)
          notify(listener.snapshot, state)
        }
      } else if ("peers" in frame) {
        const changed: Record<string, unknown> = frame.all ? {} : { ...peers }
        for (const [peer, json] of Object.entries(frame.peers)) {
          const presence = json === null ? undefined : decodePeer(this.name, json)
          if (presence?._tag === "Failure") return Cause.squash(presence.cause)
          if (presence === undefined) delete changed[peer]
          else changed[peer] = presence.value
        }
        peers = changed
      } else if ("reachable" in frame) {
        const detail = "its web server can't reach the room"
        connection = frame.reachable ? "live" : "reconnecting"
        error = frame.reachable ? undefined : new Unreachable({ name: this.name, mayHaveRun: false, detail })
        isWelcomed ||= frame.reachable
      }
      // A listener has restarted or left the session.
      if (this.#fiber !== fiber) return undefined
    }
    this.#show({ id, state, peers }, error, connection)
    // The latches resume their fibers immediately, so they open after the new status is set.
    if (isWelcomed && this.#fiber === fiber) {
      for (const latch of [this.#settled, this.#presenceDue]) {
        latch.openUnsafe()
      }
    }
    return undefined
  }

  #show(value: SessionSnapshot["value"], error: unknown, connection: SessionSnapshot["connection"]): void {
    const isBlank = value === undefined && error === undefined && connection === "connecting"
    this.#snapshot = isBlank ? CONNECTING : { value, error, connection }
    for (const subscriber of this.#subscribers) notify(subscriber, this.#snapshot)
  }

  #showBreak(error: unknown): void {
    const { value } = this.#snapshot
    this.#show(value, error, value === undefined ? "connecting" : "reconnecting")
  }

  /** Sends the latest presence, one request at a time. */
  #sendPresence(token: string): Effect.Effect<never> {
    return Effect.forever(Effect.gen({ self: this }, function* () {
      yield* this.#presenceDue.await
      this.#presenceDue.closeUnsafe()
      // The next welcome makes the presence due again.
      if (this.#presence === undefined || this.#snapshot.connection !== "live") return
      const request = { token, version: ++this.#presenceVersion, value: this.#presence }
      const retry = Effect.delay(this.#presenceDue.open, PRESENCE_RETRY_MS)
      yield* Effect.catch(
        this.#parts.send.presence(this.name, request),
        (error) =>
          isTransient(error) || error instanceof NotConnected
            ? retry
            : Effect.logWarning(`The room "${this.name}" has rejected this client's presence: ${error}`)
      )
      yield* Effect.sleep(PRESENCE_MS)
    }))
  }
}
