/**
 * Streams between nodes. The holder of the process runs the stream and sends its elements in numbered chunks. The caller
 * confirms how many it has received, so that lost chunks are repeated, and how many its reader has taken, so that a slow
 * reader slows the stream down (flow control).
 */
import { Cause, Effect, Exit, Fiber, Latch, Stream } from "effect"
import { msgpack } from "../../protocol/wire/codec.ts"
import type { SectionId } from "../../protocol/rules/ids.ts"
import { weigh } from "../../protocol/wire/weigh.ts"
import { CallError } from "../../SwormError.ts"
import {
  CALL_ERROR,
  CANCEL,
  CHUNK,
  END,
  exceedsFrame,
  type FramedPart,
  MORE,
  SUCCESS
} from "../../protocol/wire/callFrames.ts"
import type { Message } from "../../model/hosted/hosted.ts"
import { describe } from "../../util/describe.ts"
import { encodingError, readAnswer } from "./responses.ts"

/** Window: chunks in flight or waiting for the reader. */
const WINDOW = 16
const CHUNK_BYTES = 32 * 1024
const RESEND_MS = 500
const ASK_MS = 3000
/** After this silence the holder asks whether the stream still has a reader: its cancellation may be lost. */
const DOUBT_MS = 15_000
/** After this silence the stream ends. */
const GONE_MS = 60_000
/** Space in a frame for everything besides the elements. */
const FRAME_HEADER = 256

type Send = (to: SectionId, frame: ReadonlyArray<unknown>) => void

/** Runs a stream on the node's own scheduler. */
export type ForkStream = (run: Effect.Effect<void, unknown>) => Fiber.Fiber<void, unknown>

// ---- sending

interface Outbound {
  readonly caller: SectionId
  readonly seq: number
  /** Unconfirmed frames, by number. */
  readonly unconfirmed: Map<number, ReadonlyArray<unknown>>
  next: number
  taken: number
  resendAtMs: number
  /** When the caller last sent a confirmation. */
  heardAtMs: number
  readonly room: Latch.Latch
  fiber: Fiber.Fiber<unknown, unknown> | undefined
  isCancelled: boolean
}

export class OutboundStreams {
  readonly #streams = new Map<string, Outbound>()
  readonly #send: Send
  readonly #nowMs: () => number
  readonly #frameBytes: number
  readonly #fork: ForkStream

  constructor(send: Send, nowMs: () => number, maxFrameBytes: number, fork: ForkStream) {
    this.#fork = fork
    this.#send = send
    this.#nowMs = nowMs
    this.#frameBytes = maxFrameBytes
  }

  get size(): number {
    return this.#streams.size
  }

  /** Runs a stream and sends its elements. `encodeEnd` encodes its end. */
  start(
    caller: SectionId,
    seq: number,
    message: Message,
    stream: Stream.Stream<unknown, unknown>,
    encodeEnd: (exit: Exit.Exit<unknown, unknown>) => readonly [kind: number, value: unknown]
  ): void {
    const out: Outbound = {
      caller,
      seq,
      unconfirmed: new Map(),
      next: 0,
      taken: 0,
      resendAtMs: Infinity,
      heardAtMs: this.#nowMs(),
      room: Latch.makeUnsafe(true),
      fiber: undefined,
      isCancelled: false
    }
    this.#streams.set(`${caller}:${seq}`, out)
    const run = Stream.runForEachArray(stream, (items) => this.#sendAll(out, message, items))
    out.fiber = this.#fork(run)
    out.fiber.addObserver((exit) => {
      if (out.isCancelled) return
      const interrupted = exit._tag === "Failure" && Cause.hasInterruptsOnly(exit.cause)
      const end = interrupted ? [CALL_ERROR, ["Stopped", "the stream was interrupted"]] : encodeEnd(exit)
      const tooLarge = this.#tooLarge("the reply is", end, weigh(end))
      const sent = tooLarge === undefined ? end : [CALL_ERROR, ["Encoding", tooLarge]]
      this.#transmit(out, (index) => [END, seq, index, ...sent])
    })
  }

  #sendAll(out: Outbound, message: Message, items: ReadonlyArray<unknown>): Effect.Effect<void, CallError> {
    return Effect.gen({ self: this }, function* () {
      const maxBytes = Math.min(CHUNK_BYTES, this.#frameBytes >>> 2)
      let chunk: Array<unknown> = []
      let bytes = 0
      for (const item of items) {
        const encoded = message.success.encode(item)
        const size = encoded._tag === "Success" ? weigh(encoded.value) : 0
        const wrong = encoded._tag === "Failure"
          ? describe(encoded)
          : this.#tooLarge("an element is", encoded.value, size)
        if (wrong !== undefined || encoded._tag === "Failure") {
          // sends the elements before the failure first
          if (chunk.length > 0) yield* this.#sendChunk(out, chunk)
          return yield* Effect.fail(new CallError({ name: "", reason: "Encoding", detail: wrong ?? "" }))
        }
        if (chunk.length > 0 && bytes + size > maxBytes) {
          yield* this.#sendChunk(out, chunk)
          chunk = []
          bytes = 0
        }
        chunk.push(encoded.value)
        bytes += size
      }
      if (chunk.length > 0) yield* this.#sendChunk(out, chunk)
    })
  }

  /**
   * Checks that an element or the end fits a frame. Text takes at most three times its length, so only larger ones
   * are measured.
   */
  #tooLarge(part: FramedPart, value: unknown, size: number): string | undefined {
    const bytes = size * 3 < this.#frameBytes ? 0 : msgpack.encode(value).byteLength + FRAME_HEADER
    return bytes < this.#frameBytes ? undefined : exceedsFrame(part, bytes, this.#frameBytes)
  }

  #sendChunk(out: Outbound, items: ReadonlyArray<unknown>): Effect.Effect<void> {
    return Effect.map(out.room.await, () => {
      this.#transmit(out, (index) => [CHUNK, out.seq, index, items])
      if (out.next - out.taken >= WINDOW) out.room.closeUnsafe()
    })
  }

  #transmit(out: Outbound, frameOf: (index: number) => ReadonlyArray<unknown>): void {
    const index = out.next++
    const frame = frameOf(index)
    if (out.unconfirmed.size === 0) out.resendAtMs = this.#nowMs() + RESEND_MS
    out.unconfirmed.set(index, frame)
    this.#send(out.caller, frame)
  }

  /** Handles a confirmation; `false` if there is no such stream. */
  more(caller: SectionId, seq: number, received: number, taken: number): boolean {
    const key = `${caller}:${seq}`
    const out = this.#streams.get(key)
    if (out === undefined) return false
    for (const index of out.unconfirmed.keys()) {
      if (index >= received) break
      out.unconfirmed.delete(index)
    }
    out.heardAtMs = this.#nowMs()
    out.resendAtMs = out.heardAtMs + RESEND_MS
    out.taken = Math.max(out.taken, taken)
    if (out.next - out.taken < WINDOW) out.room.openUnsafe()
    if (out.unconfirmed.size === 0 && out.fiber?.pollUnsafe() !== undefined) this.#streams.delete(key)
    return true
  }

  cancel(caller: SectionId, seq: number): void {
    const key = `${caller}:${seq}`
    const out = this.#streams.get(key)
    this.#streams.delete(key)
    if (out === undefined) return
    out.isCancelled = true
    out.fiber?.interruptUnsafe()
  }

  /** Ends all streams to a node that is gone. */
  lose(isLost: (caller: SectionId) => boolean): void {
    for (const { caller, seq } of [...this.#streams.values()]) if (isLost(caller)) this.cancel(caller, seq)
  }

  /** Repeats lost chunks, and checks that each stream still has a reader; called periodically. */
  resend(): void {
    const now = this.#nowMs()
    for (const out of [...this.#streams.values()]) {
      const silentMs = now - out.heardAtMs
      if (silentMs > GONE_MS) this.cancel(out.caller, out.seq)
      else if (out.unconfirmed.size > 0) {
        if (out.resendAtMs > now) continue
        out.resendAtMs = now + RESEND_MS
        for (const frame of out.unconfirmed.values()) this.#send(out.caller, frame)
      } else if (silentMs > DOUBT_MS) this.#ask(out)
    }
  }

  /** Repeats the first unconfirmed chunk, which the caller confirms or rejects. */
  #ask(out: Outbound): void {
    if (out.next === 0) this.#transmit(out, (index) => [CHUNK, out.seq, index, []])
    else this.#send(out.caller, [CHUNK, out.seq, 0, []])
  }
}

// ---- receiving

interface Inbound {
  readonly name: string
  readonly message: Message
  /** The sending node; known from the first frame on. */
  holder?: string
  received: number
  taken: number
  readonly chunks: Array<ReadonlyArray<unknown>>
  end?: Exit.Exit<unknown, unknown>
  resume?: (() => void) | undefined
}

export class InboundStreams {
  readonly #streams = new Map<number, Inbound>()
  readonly #send: (to: string, frame: ReadonlyArray<unknown>) => void

  constructor(send: (to: string, frame: ReadonlyArray<unknown>) => void) {
    this.#send = send
  }

  get size(): number {
    return this.#streams.size
  }

  /** Registers a stream, before the call is sent. */
  open(seq: number, name: string, message: Message): void {
    this.#streams.set(seq, { name, message, received: 0, taken: 0, chunks: [] })
  }

  /** The holder has begun the stream, though there may be no element yet. */
  begun(seq: number, holder: string): void {
    const inbound = this.#streams.get(seq)
    if (inbound !== undefined) inbound.holder ??= holder
  }

  /** Drops a stream without a reader, and cancels it at its holder unless it has ended. */
  close(seq: number): void {
    const inbound = this.#streams.get(seq)
    this.#streams.delete(seq)
    if (inbound?.holder !== undefined && inbound.end === undefined) this.#send(inbound.holder, [CANCEL, seq])
  }

  chunk(from: string, seq: number, index: number, items: ReadonlyArray<unknown>): void {
    this.#arrived(from, seq, index, (inbound) => inbound.chunks.push(items))
  }

  /** Takes the end of a stream, which is encoded like an answer. */
  end(from: string, seq: number, index: number, kind: number, value: unknown): void {
    this.#arrived(from, seq, index, (inbound) => {
      inbound.end = kind === SUCCESS ? Exit.void : readAnswer(inbound.name, inbound.message, { kind, value })
    })
  }

  #arrived(from: string, seq: number, index: number, take: (inbound: Inbound) => void): void {
    const inbound = this.#streams.get(seq)
    // rejects chunks of an unknown stream with a frame that is never answered: two nodes could answer each other for ever
    if (inbound === undefined) return this.#send(from, [CANCEL, seq])
    // a call that was repeated after a failover may stream from both copies of its process: the first one is read
    if (inbound.received > 0 && from !== inbound.holder) return this.#send(from, [CANCEL, seq])
    inbound.holder = from
    // ignores what comes after the end, from a holder that has forgotten it
    if (inbound.end !== undefined && index >= inbound.received) return
    if (index === inbound.received) {
      inbound.received++
      take(inbound)
      inbound.resume?.()
    }
    this.#confirm(seq, inbound)
  }

  #confirm(seq: number, { holder, received, taken }: Inbound): void {
    if (holder !== undefined) this.#send(holder, [MORE, seq, received, taken])
  }

  /** Fails all streams of an unreachable node. */
  lose(node: string): void {
    this.#fail((holder) => holder === node, `the stream's node "${node}" was lost`)
  }

  /** Fails all streams when this node has left: nothing more arrives, and their readers may outlive it. */
  loseAll(): void {
    this.#fail(() => true, "this node has left")
  }

  #fail(isLost: (holder: string | undefined) => boolean, detail: string): void {
    for (const inbound of this.#streams.values()) {
      if (inbound.end !== undefined || !isLost(inbound.holder)) continue
      inbound.end = Exit.fail(new CallError({ name: "", reason: "OutcomeUnknown", detail }))
      inbound.resume?.()
    }
  }

  /** Decoded elements. */
  read(seq: number): Stream.Stream<unknown, unknown> {
    const pull = Effect.suspend((): Effect.Effect<ReadonlyArray<unknown>, unknown> => {
      const inbound = this.#streams.get(seq)
      const items = inbound?.chunks.shift()
      if (inbound === undefined) return Cause.done()
      if (items === undefined) {
        if (inbound.end === undefined) {
          // repeats the confirmation: a holder without such a stream answers that it has ended
          const ask = Effect.sync(() => {
            this.#confirm(seq, inbound)
            return []
          })
          return Effect.timeoutOrElse(waiting(inbound), { duration: ASK_MS, orElse: () => ask })
        }
        return inbound.end._tag === "Success" ? Cause.done() : Effect.failCause(inbound.end.cause)
      }
      inbound.taken++
      if (inbound.end === undefined) this.#confirm(seq, inbound)
      const { message, name } = inbound
      const decoded: Array<unknown> = []
      for (const item of items) {
        const exit = message.success.decode(item)
        if (exit._tag === "Failure") return Effect.fail(encodingError(name, exit))
        decoded.push(exit.value)
      }
      return Effect.succeed(decoded)
    })
    return Stream.fromIterableEffectRepeat(pull)
  }
}

/** Waits until something has arrived; the reader then asks again. */
const waiting = (inbound: Inbound): Effect.Effect<ReadonlyArray<unknown>> =>
  Effect.callback((resume) => {
    inbound.resume = () => {
      inbound.resume = undefined
      resume(Effect.succeed([]))
    }
    return Effect.sync(() => {
      inbound.resume = undefined
    })
  })
