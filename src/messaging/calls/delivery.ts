/**
 * Delivers calls of other nodes to processes of this one, executes each at most once (PROTOCOL H21), and sends the
 * response. Callers repeat a call under its number until they have a response, so the outcome is remembered until they
 * have settled it.
 *
 * A call ends in one of three ways: the process answers it, the process moves and takes it along (`forward`), or its
 * caller cancels it. Messages that a move brings are delivered here as well (`adopt`).
 */
import { Exit, type Stream, type Tracer } from "effect"
import type { Headers } from "effect/http"
import { CallTable, type MovedCall } from "../../protocol/rules/calls.ts"
import { msgpack } from "../../protocol/wire/codec.ts"
import { nodeOf, type SectionId } from "../../protocol/rules/ids.ts"
import { Channel } from "../../protocol/wire/wire.ts"
import type { CallFailure } from "../../SwormError.ts"
import {
  CALL_ERROR,
  type Forwarded,
  isNumbered,
  KEY_REUSED,
  NOT_HERE,
  readReply,
  REPLY,
  type Reply,
  STREAM,
  timerOf
} from "../../protocol/wire/callFrames.ts"
import { findViewMessage, whyUnknownView } from "../../process/views/viewMessages.ts"
import type { Message } from "../../model/hosted/hosted.ts"
import { describe } from "../../util/describe.ts"
import { CastReceiver, type CastReceiverParts } from "./castReceiver.ts"
import type { LocalProcess } from "../../process/localProcess.ts"
import { type Envelope, NO_CHAIN } from "../../process/envelope.ts"
import { wasShed, wasUntaken } from "../../process/untaken.ts"
import { gather } from "../../process/admission.ts"
import { type EncodedResponse, encodeExit, encodeReply, TOO_LARGE } from "./responses.ts"
import { findSendMessage } from "./sendMessages.ts"
import { type ForkStream, OutboundStreams } from "./streams.ts"
import { type OnceStored, UnstoredAnswers } from "./unstoredAnswers.ts"

export interface DeliveryParts extends Omit<CastReceiverParts, "hand"> {
  readonly forkStream: ForkStream
  /** Logs a warning, rate-limited by kind. */
  readonly warn: (kind: string, text: string) => void
  /** Takes responses to calls that this node has made to itself. */
  readonly caller: { onReply(from: string, seq: number, reply: Reply): void }
  /** Sends a frame of a stream, also to this node itself. */
  readonly transmit: (to: SectionId, frame: ReadonlyArray<unknown>) => void
}

interface RunningCall {
  readonly process: LocalProcess
  readonly envelope: Envelope
  /** Copies that came meanwhile: the caller counts one "not here" for each copy that it has sent. */
  repeats: number
}

/** Response to a call that was cancelled before it was executed. */
const GIVEN_UP = [CALL_ERROR, ["Timeout", "its caller has given up"]]

export class CallDelivery {
  /** Deduplicates calls, by caller and number. */
  readonly calls = new CallTable()
  readonly streams: OutboundStreams
  readonly casts: CastReceiver
  readonly #parts: DeliveryParts
  /** Calls that wait or run here, by caller and number. */
  readonly #running = new Map<SectionId, Map<number, RunningCall>>()
  readonly #unstored = new UnstoredAnswers(({ caller, reply, seq }, isAsked) => {
    const [kind, value] = reply as [number, unknown]
    this.calls.answer(caller, seq, reply)
    if (isAsked) this.reply(caller, seq, kind, value)
  })

  constructor(parts: DeliveryParts) {
    this.#parts = parts
    const { forkStream, nowMs, transmit, transport } = parts
    this.casts = new CastReceiver({ ...parts, hand: (process, cast) => this.#hand(process, cast, NO_CHAIN, false, 0) })
    this.streams = new OutboundStreams(transmit, nowMs, transport.maxFrameBytes, forkStream)
  }

  /**
   * Delivers the messages that a move has brought, before those that arrived here meanwhile. Numbered casts keep the order
   * of their numbers.
   */
  adopt(process: LocalProcess, moved: ReadonlyArray<Forwarded>): void {
    const waiting = process.takeWaiting()
    const isLater = ({ cast, isMoved }: Envelope): boolean => cast === undefined && isMoved !== true
    gather(process, () => {
      for (const envelope of waiting) if (!isLater(envelope)) process.receive(envelope)
      for (const message of moved) {
        if (isNumbered(message)) this.casts.adopt(process, message)
        else this.deliver(process, message, NO_CHAIN, true)
      }
      for (const envelope of waiting) if (isLater(envelope)) process.receive(envelope)
    })
  }

  /** Hands a call to its process, at most once: a copy of an answered call gets the same response again. */
  deliver(
    process: LocalProcess,
    forwarded: Forwarded,
    chain: ReadonlyArray<string> = NO_CHAIN,
    isMoved = false,
    waitedMs = 0
  ): void {
    const { caller, deadlineMs, seq } = forwarded
    if (seq !== undefined) {
      const known = this.calls.receive(caller, seq, `${process.sworm}\n${process.name}`, deadlineMs)
      if (known?._tag === "Answered") {
        if (this.#unstored.defers(caller, seq)) return
        const [kind, value] = known.reply as [number, unknown]
        return void this.reply(caller, seq, kind, value)
      }
      if (known !== undefined) {
        const running = this.#running.get(caller)?.get(seq)
        if (running !== undefined) running.repeats++
        return
      }
    }
    this.#hand(process, forwarded, chain, isMoved, waitedMs)
  }

  #hand(
    process: LocalProcess,
    forwarded: Forwarded,
    chain: ReadonlyArray<string>,
    isMoved: boolean,
    waitedMs: number
  ): void {
    const { caller, payload, seq, tag, type } = forwarded
    const message = process.type.name === type
      ? process.type.messages.get(tag) ?? findViewMessage(process.type.declared, tag)
      : findSendMessage(type, tag)
    if (message === undefined) {
      const detail = whyUnknownView(type, tag) ?? `it is a "${process.type.name}", which has no "${tag}" of "${type}"`
      return this.#refuse(process, forwarded, "UnknownMessage", detail)
    }
    const decoded = message.payload.decode(payload)
    if (decoded._tag === "Failure") return this.#refuse(process, forwarded, "Encoding", describe(decoded))
    const timer = timerOf(forwarded)
    const envelope: Envelope = {
      message,
      payload: decoded.value,
      from: undefined,
      chain,
      answer: (exit) => {
        if (seq !== undefined) this.#answered(process, message, caller, seq, exit)
        else this.casts.answered(process, tag, exit, () => forwarded)
      },
      forward: () => {
        if (seq !== undefined) {
          this.#ran(caller, seq)
          this.calls.forget(caller, seq)
        }
        return forwarded
      },
      record: seq === undefined || process.snapshots === undefined ? undefined : (exit) => {
        const isStream = message.isStream && Exit.isSuccess(exit)
        const reply = isStream ? [STREAM, null] : this.#encode(process, message, caller, exit)
        return { caller, seq, deadlineMs: forwarded.deadlineMs, reply }
      },
      cast: isNumbered(forwarded) ? forwarded : undefined,
      span: forwarded.span as Tracer.AnySpan | undefined,
      headers: forwarded.headers as Headers.Headers | undefined,
      isAnswered: seq !== undefined,
      timer,
      isMoved,
      waitedMs,
      deadlineMs: seq === undefined ? undefined : forwarded.deadlineMs - waitedMs,
      timeoutMs: undefined,
      timing: undefined
    }
    if (seq !== undefined) this.#runs(caller, seq, { process, envelope, repeats: 0 })
    process.receive(envelope)
  }

  #runs(caller: SectionId, seq: number, call: RunningCall): void {
    const calls = this.#running.get(caller)
    if (calls === undefined) this.#running.set(caller, new Map([[seq, call]]))
    else calls.set(seq, call)
  }

  #ran(caller: SectionId, seq: number): void {
    this.#running.get(caller)?.delete(seq)
  }

  /** Number of calls of other nodes that wait or run here. */
  get running(): number {
    return [...this.#running.values()].reduce((sum, calls) => sum + calls.size, 0)
  }

  /** Forgets callers that have nothing under way here; called periodically. */
  expire(nowMs: number): void {
    this.calls.expire(nowMs)
    this.casts.expire(nowMs)
    for (const [caller, calls] of this.#running) if (calls.size === 0) this.#running.delete(caller)
  }

  cancel(caller: SectionId, seq: number): void {
    const running = this.#running.get(caller)?.get(seq)
    if (running?.process.cancel(running.envelope) === true) {
      this.#ran(caller, seq)
      // never executed: late copies of it must not be, either
      this.calls.answer(caller, seq, GIVEN_UP)
    }
    this.streams.cancel(caller, seq)
  }

  /**
   * Takes over responses that another copy of the process has given. The process is frozen: calls of these that wait here
   * are answered, and not executed.
   */
  readonly absorb = (process: string, answered: ReadonlyArray<MovedCall>, onceStored?: OnceStored): void => {
    this.calls.absorb(process, answered)
    if (onceStored !== undefined && answered.length > 0) this.#unstored.hold(answered, onceStored)
    for (const { caller, reply, seq } of answered) {
      const running = this.#running.get(caller)?.get(seq)
      if (running === undefined) continue
      this.#ran(caller, seq)
      running.process.cancel(running.envelope)
      const [kind, value] = reply as [number, unknown]
      if (!this.#unstored.defers(caller, seq)) this.reply(caller, seq, kind, value)
    }
  }

  // ---- responses

  #refuse({ name, sworm }: LocalProcess, { caller, seq, tag }: Forwarded, reason: CallFailure, detail: string): void {
    if (seq === undefined) return this.#parts.drops.add(sworm, name, tag, detail)
    this.calls.answer(caller, seq, [CALL_ERROR, [reason, detail]])
    this.reply(caller, seq, CALL_ERROR, [reason, detail])
  }

  #answered(
    process: LocalProcess,
    message: Message,
    caller: SectionId,
    seq: number,
    exit: Exit.Exit<unknown, unknown>
  ): void {
    const repeats = this.#running.get(caller)?.get(seq)?.repeats ?? 0
    this.#ran(caller, seq)
    if (message.isStream && exit._tag === "Success") {
      this.calls.answer(caller, seq, [STREAM, null])
      this.reply(caller, seq, STREAM, null)
      const encodeEnd = (end: Exit.Exit<unknown, unknown>) => this.#encode(process, message, caller, end)
      const stream = exit.value as Stream.Stream<unknown, unknown>
      return process.type.inLayer(() => this.streams.start(caller, seq, message, stream, encodeEnd))
    }
    if (wasUntaken(exit)) {
      // the caller looks for the process elsewhere
      this.calls.forget(caller, seq)
      for (let copies = 0; copies <= repeats; copies++) this.reply(caller, seq, NOT_HERE, null)
      return
    }
    const [kind, value] = this.#encode(process, message, caller, exit)
    if (kind === CALL_ERROR && wasShed(exit)) {
      // the answers of a process are part of its snapshots, which refusals would bloat
      this.calls.forget(caller, seq)
      this.calls.refuse(caller, seq)
    } else this.calls.answer(caller, seq, [kind, value])
    if (!this.reply(caller, seq, kind, value)) this.#cannotAnswer(process, message, caller, TOO_LARGE)
  }

  #encode(
    process: LocalProcess,
    message: Message,
    caller: SectionId,
    exit: Exit.Exit<unknown, unknown>
  ): EncodedResponse {
    const answer = encodeExit(process.name, message, exit)
    const [reason, detail, kind] = answer[0] === CALL_ERROR ? answer[1] as readonly [CallFailure, string, string?] : []
    if (reason === "Encoding" && kind !== KEY_REUSED) this.#cannotAnswer(process, message, caller, detail)
    return answer
  }

  /** Logs a response that could not be encoded or sent: the cause is in this node's program. */
  #cannotAnswer({ name, sworm }: LocalProcess, { tag, type }: Message, caller: SectionId, detail = ""): void {
    const text = `"${name}" of "${sworm}" can't answer "${tag}" to "${nodeOf(caller)}": ${detail}`
    this.#parts.warn(`${sworm} ${type} ${tag}`, text)
  }

  /** Sends a response; `false` if it was too large, and an error was sent instead. */
  reply(caller: SectionId, seq: number, kind: number, value: unknown): boolean {
    const { caller: own, node, transport } = this.#parts
    if (caller === node.section) {
      own.onReply(node.id, seq, readReply(kind, value))
      return true
    }
    const to = nodeOf(caller)
    const frame = encodeReply(seq, kind, value)
    if (transport.send(to, Channel.call, frame, "user")) return true
    // the caller gets an error instead of a timeout
    transport.send(to, Channel.call, msgpack.encode([REPLY, seq, CALL_ERROR, ["Encoding", TOO_LARGE]]), "user")
    return frame.byteLength <= transport.maxFrameBytes
  }
}
