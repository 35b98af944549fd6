/** Sends one client its frames from the lists that all clients of a hub share. */
import { Effect } from "effect"
import type { EnterContext } from "../../src/util/effect/asyncContext.ts"
import type { PushedStream } from "../web/extensions.ts"
import { isSignalFor, NO_SIGNAL, type SignalLink } from "./hubSignals.ts"
import * as Protocol from "./protocol.ts"

/**
 * No further frame is added to a write once the write has this many characters. The web server would split a larger
 * message into parts, which is slower.
 */
const MAX_WRITE_LENGTH = 6000

export interface HubFrame {
  readonly text: string
  /** The entry of the room's log that this frame carries. A frame without an entry goes to all clients. */
  readonly entry: Protocol.RoomEntry | undefined
  /**
   * The estimated memory use of this frame and all earlier frames, in bytes. The difference of two offsets shows how
   * far a client lags behind.
   */
  readonly offset: number
  next: HubFrame | undefined
}

const isOnlyPosition = ({ entry }: HubFrame): boolean =>
  entry !== undefined && entry.event === undefined && entry.closed === undefined

const joinFrames = (first: string, second: string): string => first === "" ? second : `${first},${second}`

/** A client whose join the room has accepted. */
export interface JoinedClient {
  readonly welcome: Protocol.Welcome
  readonly position: HubFrame
  readonly signalPosition: SignalLink
  readonly stream: PushedStream
  /** Enters the `AsyncLocalStorage` context of the client's request, in which its access is checked again. */
  readonly enterRequest: EnterContext
}

/** A web client that is connected to the room through this server, with its position in the list of frames. */
export class HubMember {
  readonly id: number
  readonly owner: string
  readonly stream: PushedStream
  readonly enterRequest: EnterContext
  readonly end: (outcome: Effect.Effect<void, unknown>) => void
  readonly #welcomeSeq: number
  /** The last frame that the client has been sent, or that was not for the client. */
  #position: HubFrame
  /** The last signal that the client has been sent, that was dropped, or that was not for the client. */
  #signalPosition: SignalLink
  #signalsAfter: Protocol.SignalStamp | undefined
  /**
   * The latest frame with only a log position that the client has passed during a write, or `""`. Waiting at such a frame
   * would make all later events for others count as this client's lag.
   */
  #deferredText = ""
  /**
   * The status of the client's stream. It begins as `"writing"`, so that no frame is sent before the response to the
   * client's join.
   */
  #status: "idle" | "writing" | "closing" | "ended" = "writing"

  constructor({ enterRequest, position, signalPosition, stream, welcome }: JoinedClient, end: HubMember["end"]) {
    this.id = welcome.id
    this.owner = welcome.owner
    this.#welcomeSeq = welcome.seq
    this.#position = position
    this.#signalPosition = signalPosition
    this.#signalsAfter = welcome.signalsAfter
    this.stream = stream
    this.enterRequest = enterRequest
    this.end = end
  }

  get offset(): number {
    return this.#position.offset
  }

  get signalOffset(): number {
    return this.#signalPosition.offset
  }

  write(text: string, isLast = false): void {
    this.#status = isLast ? "closing" : "writing"
    this.stream.write(text, this.#onWritten)
  }

  readonly #onWritten = (): void => {
    if (this.#status === "closing") return this.end(Effect.void)
    if (this.#status === "ended") return
    this.#status = "idle"
    this.deliver()
  }

  /**
   * Stops sending to this client, and drops its position in the list of frames. A pending write can retain this object
   * while its socket is open, and the position would retain all later frames.
   */
  release(): void {
    this.#status = "ended"
    this.#position = NO_FRAME
    this.#signalPosition = NO_SIGNAL
  }

  /** Writes the new frames for this client, unless a write is pending. */
  deliver(): void {
    let text = ""
    if (this.#status === "idle") {
      text = this.#deferredText
      this.#deferredText = ""
    }
    for (let frame = this.#position.next; frame !== undefined; frame = frame.next) {
      const { entry } = frame
      if (entry === undefined || this.#receives(entry)) {
        text = this.#withSignals(text, frame.offset)
        if (this.#canExtend(text)) text = joinFrames(text, frame.text)
        else if (isOnlyPosition(frame)) this.#deferredText = frame.text
        else break
        if (entry?.closed !== undefined) return this.write(text, true)
      }
      this.#position = frame
    }
    text = this.#withSignals(text, Infinity)
    if (text !== "") this.write(text)
  }

  #canExtend(text: string): boolean {
    return this.#status === "idle" && text.length < MAX_WRITE_LENGTH
  }

  /** Extends a write by this client's signals that precede the frame at `frameOffset`, as far as they fit. */
  #withSignals(text: string, frameOffset: number): string {
    for (
      let frame = this.#signalPosition.next;
      frame !== undefined && frame.frameOffset < frameOffset;
      frame = frame.next
    ) {
      if (isSignalFor(frame, this.id, this.#signalsAfter)) {
        if (!this.#canExtend(text)) break
        text = joinFrames(text, frame.text)
      }
      this.#signalPosition = frame
    }
    return text
  }

  /** Skips the waiting signals, and returns how many of them were for this client. */
  dropSignals(): number {
    let count = 0
    for (let frame = this.#signalPosition.next; frame !== undefined; frame = frame.next) {
      if (isSignalFor(frame, this.id, this.#signalsAfter)) count++
      this.#signalPosition = frame
    }
    return count
  }

  /**
   * Accepts signals with any stamp. A feed that is opened after a client has joined carries only later signals, but its
   * stamps can be lower, for example after a backup was restored.
   */
  onNewFeed(): void {
    // A client whose first write is pending has yet to skip the signals from before its join.
    this.deliver()
    this.#signalsAfter = undefined
  }

  #receives(entry: Protocol.RoomEntry): boolean {
    if (entry.seq <= this.#welcomeSeq) return false
    return entry.closed === undefined ? Protocol.isInAudience(entry, this.id) : entry.closed.id === this.id
  }
}

export const NO_FRAME: HubFrame = { text: "", entry: undefined, offset: 0, next: undefined }
