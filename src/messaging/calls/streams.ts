/**
 * Streams between nodes. The holder of the process runs the stream and sends its elements in numbered chunks. The
 * caller acknowledges how many chunks it has received, so that lost chunks are resent, and how many its reader has
 * consumed, so that a slow reader slows the stream down (flow control).
 */
import { Cause, Effect, Exit, Fiber, Latch, Stream } from "effect"
import type { Message } from "../../model/hosted/hostedSworm.ts"
import { msgpack } from "../../protocol/wire/codec.ts"
import type { SectionId } from "../../protocol/rules/ids.ts"
import { estimateBytes } from "../../protocol/wire/estimateBytes.ts"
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
import { describe } from "../../util/describe.ts"
import { decodeResponse, encodingError } from "./responses.ts"

/** The maximum number of chunks that are in flight or waiting for the reader. */
const WINDOW = 16
/** The size up to which the elements of a stream are collected in one chunk. */
const CHUNK_BYTES = 32 * 1024
/** How long the sender waits for a chunk to be acknowledged before it sends the chunk again. */
const RESEND_MS = 500
/** How long the reader of a stream waits for a frame before it probes the sender. */
const READER_PROBE_MS = 3000
/**
 * After this long without an acknowledgement, the sending node checks that the stream still has a reader, because a
 * cancellation may have been lost.
 */
const HOLDER_PROBE_MS = 15_000
/** After this much silence from the caller, the stream is cancelled. */
const SILENCE_TIMEOUT_MS = 60_000
/** Space in a frame for everything besides the elements. */
const FRAME_HEADER_BYTES = 256

type Send = (to: SectionId, frame: ReadonlyArray<unknown>) => void

/** Runs a stream on the node's own scheduler. */
export type ForkStream = (run: Effect.Effect<void, unknown>) => Fiber.Fiber<void, unknown>

// ---- sending

interface OutboundStream {
  readonly caller: SectionId
  readonly seq: number
  /** The frames that the reader has not acknowledged yet, by index. */
  readonly unconfirmed: Map<number, ReadonlyArray<unknown>>
  nextIndex: number
  taken: number
  resendAtMs: number
  /** When the reader's node last sent an acknowledgement. */
  lastAckMs: number
  readonly windowOpen: Latch.Latch
  fiber: Fiber.Fiber<unknown, unknown> | undefined
  isCancelled: boolean
}

/** Runs the streams that other nodes read from this node's processes, and sends their elements with flow control. */
export class OutboundStreams {
  readonly #streams = new Map<string, OutboundStream>()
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

  /** Runs a stream and sends its elements. `encodeEnd` encodes the stream's final success or failure. */
  start(
    caller: SectionId,
    seq: number,
    message: Message,
    stream: Stream.Stream<unknown, unknown>,
    encodeEnd: (exit: Exit.Exit<unknown, unknown>) => readonly [kind: number, value: unknown]
  ): void {
    const outbound: OutboundStream = {
      caller,
      seq,
      unconfirmed: new Map(),
      nextIndex: 0,
      taken: 0,
      resendAtMs: Infinity,
      lastAckMs: this.#nowMs(),
      windowOpen: Latch.makeUnsafe(true),
      fiber: undefined,
      isCancelled: false
    }
    this.#streams.set(`${caller}:${seq}`, outbound)
    const run = Stream.runForEachArray(stream, (items) => this.#sendAll(outbound, message, items))
    outbound.fiber = this.#fork(run)
    // A reader on this node receives chunks synchronously, so it may have cancelled the stream before `fiber` was set.
    if (outbound.isCancelled) return outbound.fiber.interruptUnsafe()
    outbound.fiber.addObserver((exit) => {
      if (outbound.isCancelled) return
      const interrupted = exit._tag === "Failure" && Cause.hasInterruptsOnly(exit.cause)
      const end = interrupted ? [CALL_ERROR, ["Stopped", "the stream was interrupted"]] : encodeEnd(exit)
      const tooLarge = this.#whyTooLarge("the reply is", end, estimateBytes(end))
      const sent = tooLarge === undefined ? end : [CALL_ERROR, ["Encoding", tooLarge]]
      this.#transmit(outbound, (index) => [END, seq, index, ...sent])
    })
  }

  #sendAll(outbound: OutboundStream, message: Message, items: ReadonlyArray<unknown>): Effect.Effect<void, CallError> {
    return Effect.gen({ self: this }, function* () {
      const maxBytes = Math.min(CHUNK_BYTES, this.#frameBytes >>> 2)
      let chunk: Array<unknown> = []
      let bytes = 0
      for (const item of items) {
        const encoded = message.success.encode(item)
        const size = encoded._tag === "Success" ? estimateBytes(encoded.value) : 0
        const problem = encoded._tag === "Failure"
          ? describe(encoded)
          : this.#whyTooLarge("an element is", encoded.value, size)
        if (problem !== undefined || encoded._tag === "Failure") {
          // The elements before the failure are sent first.
          if (chunk.length > 0) yield* this.#sendChunk(outbound, chunk)
          return yield* Effect.fail(new CallError({ name: "", code: "Encoding", detail: problem ?? "" }))
        }
        if (chunk.length > 0 && bytes + size > maxBytes) {
          yield* this.#sendChunk(outbound, chunk)
          chunk = []
          bytes = 0
        }
        chunk.push(encoded.value)
        bytes += size
      }
      if (chunk.length > 0) yield* this.#sendChunk(outbound, chunk)
    })
  }

  /**
   * Returns an error text if an element or the stream's final result doesn't fit into a frame. UTF-8 needs at most
   * three bytes for each code unit, so smaller values need not be measured exactly.
   */
  #whyTooLarge(part: FramedPart, value: unknown, size: number): string | undefined {
    const bytes = size * 3 < this.#frameBytes ? 0 : msgpack.encode(value).byteLength + FRAME_HEADER_BYTES
    return bytes < this.#frameBytes ? undefined : exceedsFrame(part, bytes, this.#frameBytes)
  }

  #sendChunk(outbound: OutboundStream, items: ReadonlyArray<unknown>): Effect.Effect<void> {
    return Effect.map(outbound.windowOpen.await, () => {
      this.#transmit(outbound, (index) => [CHUNK, outbound.seq, index, items])
      if (outbound.nextIndex - outbound.taken >= WINDOW) outbound.windowOpen.closeUnsafe()
    })
  }

  #transmit(outbound: OutboundStream, frameOf: (index: number) => ReadonlyArray<unknown>): void {
    const index = outbound.nextIndex++
    const frame = frameOf(index)
    if (outbound.unconfirmed.size === 0) outbound.resendAtMs = this.#nowMs() + RESEND_MS
    outbound.unconfirmed.set(index, frame)
    this.#send(outbound.caller, frame)
  }

  /** Handles an acknowledgement. Returns `false` if there is no such stream. */
  onAcknowledgement(caller: SectionId, seq: number, received: number, taken: number): boolean {
    const key = `${caller}:${seq}`
    const outbound = this.#streams.get(key)
    if (outbound === undefined) return false
    for (const index of outbound.unconfirmed.keys()) {
      if (index >= received) break
      outbound.unconfirmed.delete(index)
    }
    outbound.lastAckMs = this.#nowMs()
    outbound.resendAtMs = outbound.lastAckMs + RESEND_MS
    outbound.taken = Math.max(outbound.taken, taken)
    if (outbound.nextIndex - outbound.taken < WINDOW) outbound.windowOpen.openUnsafe()
    if (outbound.unconfirmed.size === 0 && outbound.fiber?.pollUnsafe() !== undefined) this.#streams.delete(key)
    return true
  }

  cancel(caller: SectionId, seq: number): void {
    const key = `${caller}:${seq}`
    const outbound = this.#streams.get(key)
    this.#streams.delete(key)
    if (outbound === undefined) return
    outbound.isCancelled = true
    outbound.fiber?.interruptUnsafe()
  }

  /** Ends all streams to a node that is gone. */
  lose(isLost: (caller: SectionId) => boolean): void {
    for (const { caller, seq } of [...this.#streams.values()]) if (isLost(caller)) this.cancel(caller, seq)
  }

  /** Resends lost chunks, and checks that each stream still has a reader. Called periodically. */
  resend(): void {
    const now = this.#nowMs()
    for (const outbound of [...this.#streams.values()]) {
      const silentMs = now - outbound.lastAckMs
      if (silentMs > SILENCE_TIMEOUT_MS) this.cancel(outbound.caller, outbound.seq)
      else if (outbound.unconfirmed.size > 0) {
        if (outbound.resendAtMs > now) continue
        outbound.resendAtMs = now + RESEND_MS
        for (const frame of outbound.unconfirmed.values()) this.#send(outbound.caller, frame)
      } else if (silentMs > HOLDER_PROBE_MS) this.#probe(outbound)
    }
  }

  /**
   * Sends an empty chunk as a probe. The caller acknowledges it if the stream has a reader, and cancels the stream
   * otherwise.
   */
  #probe(outbound: OutboundStream): void {
    if (outbound.nextIndex === 0) this.#transmit(outbound, (index) => [CHUNK, outbound.seq, index, []])
    else this.#send(outbound.caller, [CHUNK, outbound.seq, 0, []])
  }
}

// ---- receiving

interface InboundStream {
  readonly name: string
  readonly message: Message
  /** The sending node, which is known once the first frame has arrived. */
  holder?: string
  received: number
  taken: number
  readonly chunks: Array<ReadonlyArray<unknown>>
  end?: Exit.Exit<unknown, unknown>
  resume?: (() => void) | undefined
}

/** Buffers and acknowledges the chunks of the streams that this node reads from other nodes. */
export class InboundStreams {
  readonly #streams = new Map<number, InboundStream>()
  readonly #send: (to: string, frame: ReadonlyArray<unknown>) => void

  constructor(send: (to: string, frame: ReadonlyArray<unknown>) => void) {
    this.#send = send
  }

  get size(): number {
    return this.#streams.size
  }

  /** Creates the buffer for a stream. This must happen before the call that opens the stream is sent. */
  open(seq: number, name: string, message: Message): void {
    this.#streams.set(seq, { name, message, received: 0, taken: 0, chunks: [] })
  }

  /** Records which node has begun to send the stream, although there may be no element yet. */
  begun(seq: number, holder: string): void {
    const inbound = this.#streams.get(seq)
    if (inbound !== undefined) inbound.holder ??= holder
  }

  /**
   * Drops a stream that has no reader any more, and cancels it on the sending node unless the stream has already
   * finished.
   */
  close(seq: number): void {
    const inbound = this.#streams.get(seq)
    this.#streams.delete(seq)
    if (inbound?.holder !== undefined && inbound.end === undefined) this.#send(inbound.holder, [CANCEL, seq])
  }

  chunk(from: string, seq: number, index: number, items: ReadonlyArray<unknown>): void {
    this.#onFrame(from, seq, index, (inbound) => inbound.chunks.push(items))
  }

  /** Receives the end of a stream, which is encoded like a response. */
  end(from: string, seq: number, index: number, kind: number, value: unknown): void {
    this.#onFrame(from, seq, index, (inbound) => {
      inbound.end = kind === SUCCESS ? Exit.void : decodeResponse(inbound.name, inbound.message, { kind, value })
    })
  }

  #onFrame(from: string, seq: number, index: number, apply: (inbound: InboundStream) => void): void {
    const inbound = this.#streams.get(seq)
    // A chunk of an unknown stream is answered with a cancellation. Cancellations get no response, so two nodes can't
    // respond to each other forever.
    if (inbound === undefined) return this.#send(from, [CANCEL, seq])
    // A call that was retried after a failover may stream from two instances of its process. Only the first stream is
    // read.
    if (inbound.received > 0 && from !== inbound.holder) return this.#send(from, [CANCEL, seq])
    inbound.holder = from
    // Frames that follow the stream's final frame are ignored. They come from a node that has already dropped the
    // stream.
    if (inbound.end !== undefined && index >= inbound.received) return
    if (index === inbound.received) {
      inbound.received++
      apply(inbound)
      inbound.resume?.()
    }
    this.#acknowledge(seq, inbound)
  }

  #acknowledge(seq: number, { holder, received, taken }: InboundStream): void {
    if (holder !== undefined) this.#send(holder, [MORE, seq, received, taken])
  }

  /** Fails all streams of an unreachable node. */
  lose(node: string): void {
    this.#fail((holder) => holder === node, `the stream's node "${node}" was lost`)
  }

  /**
   * Fails all streams when this node has left, because nothing more will arrive, and their readers may outlive the
   * node.
   */
  failAllStreams(): void {
    this.#fail(() => true, "this node has left")
  }

  #fail(isLost: (holder: string | undefined) => boolean, detail: string): void {
    for (const inbound of this.#streams.values()) {
      if (inbound.end !== undefined || !isLost(inbound.holder)) continue
      inbound.end = Exit.fail(new CallError({ name: "", code: "OutcomeUnknown", detail }))
      inbound.resume?.()
    }
  }

  /** Returns the decoded elements of a stream. */
  read(seq: number): Stream.Stream<unknown, unknown> {
    const pull = Effect.suspend((): Effect.Effect<ReadonlyArray<unknown>, unknown> => {
      const inbound = this.#streams.get(seq)
      const items = inbound?.chunks.shift()
      if (inbound === undefined) return Cause.done()
      if (items === undefined) {
        if (inbound.end === undefined) {
          // While no frame arrives, the last acknowledgement is repeated as a probe. A node that no longer has the
          // stream responds with an error that ends the stream.
          const probe = Effect.sync(() => {
            this.#acknowledge(seq, inbound)
            return []
          })
          return Effect.timeoutOrElse(awaitFrame(inbound), { duration: READER_PROBE_MS, orElse: () => probe })
        }
        return inbound.end._tag === "Success" ? Cause.done() : Effect.failCause(inbound.end.cause)
      }
      inbound.taken++
      if (inbound.end === undefined) this.#acknowledge(seq, inbound)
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

/** Waits until a frame has arrived, and returns no elements, so that the reader pulls again. */
const awaitFrame = (inbound: InboundStream): Effect.Effect<ReadonlyArray<unknown>> =>
  Effect.callback((resume) => {
    inbound.resume = () => {
      inbound.resume = undefined
      resume(Effect.succeed([]))
    }
    return Effect.sync(() => {
      inbound.resume = undefined
    })
  })
