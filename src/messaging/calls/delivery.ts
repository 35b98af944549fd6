/**
 * Delivers the calls of other nodes to local processes, executes each call at most once (failure history H21 in protocol.md),
 * and sends the response. A caller retries a call under the same number until it has a response, so the outcome is
 * remembered until the caller reports that the call has finished.
 *
 * A call ends in one of three ways: the process responds, the process moves and takes the call along (`forward`), or
 * the call is cancelled. The messages that arrive with a move are delivered here as well (`adopt`).
 */
import { Exit, type Stream, type Tracer } from "effect"
import type { Headers } from "effect/http"
import { labelOf, type Message } from "../../model/hosted/hostedSworm.ts"
import { whyUnknownMessage } from "../../model/hosted/typeMismatches.ts"
import { copyData } from "../../model/schemas/copyData.ts"
import { droppedFields, NO_FIELDS, whyUnknownFields } from "../../model/schemas/droppedFields.ts"
import type { LocalProcess } from "../../process/localProcess.ts"
import { type Envelope, NO_CHAIN } from "../../process/messages/envelope.ts"
import { receiveBatch } from "../../process/messages/mailbox.ts"
import { exitForCaller, wasCallUndelivered, wasShed } from "../../process/messages/notRunErrors.ts"
import { findViewMessage, whyUnknownView } from "../../process/views/viewMessages.ts"
import { CallTable, type MovedCall } from "../../protocol/rules/calls.ts"
import { nodeOf, type SectionId } from "../../protocol/rules/ids.ts"
import * as Frame from "../../protocol/wire/callFrames.ts"
import { msgpack } from "../../protocol/wire/codec.ts"
import { Channel } from "../../protocol/wire/wire.ts"
import type { CallCode } from "../../SwormError.ts"
import { describe } from "../../util/describe.ts"
import type { throttledWarnings } from "../../util/log.ts"
import { CastReceiver, type CastReceiverParts } from "./castReceiver.ts"
import { describeUndeclaredError, encodeExit, encodeReply } from "./responses.ts"
import { findSendMessage } from "./storedSendMessages.ts"
import { type ForkStream, OutboundStreams } from "./streams.ts"
import { type OnceStored, UnstoredResponses } from "./unstoredResponses.ts"

export interface DeliveryParts extends Omit<CastReceiverParts, "deliver"> {
  readonly forkStream: ForkStream
  /** Logs a warning, rate-limited by kind. */
  readonly warn: ReturnType<typeof throttledWarnings>
  /** Receives the responses to calls that this node has made to itself. */
  readonly caller: { onReply(from: string, seq: number, reply: Frame.Reply): void }
  /** Sends one frame of a stream to the stream's caller, which may be this node itself. */
  readonly transmit: (to: SectionId, frame: ReadonlyArray<unknown>) => void
}

type CallExit = Exit.Exit<unknown, unknown>

interface RunningCall {
  readonly process: LocalProcess
  readonly envelope: Envelope
  /**
   * The number of duplicate frames that have arrived while the call was waiting or running. If the process turns out
   * not to be here, the caller expects one "not here" response for each frame that it has sent.
   */
  duplicates: number
  /**
   * When this node cancels the call, in case the caller has died or is unreachable. `Infinity` once the call is
   * cancelled.
   */
  cancelAtMs: number
}

/**
 * How long after a call's deadline this node waits for the caller to cancel the call, before this node cancels the call
 * itself.
 */
const CANCEL_GRACE_MS = 1000

/** Response to a call that was cancelled before it was executed. */
const CANCELLED_RESPONSE = [Frame.CALL_ERROR, ["Timeout", "its caller has given up"]]

/** Delivers the calls of other nodes to local processes, executes each call at most once, and sends the responses. */
export class CallDelivery {
  /** Deduplicates calls, by caller and number. */
  readonly calls = new CallTable()
  readonly streams: OutboundStreams
  readonly casts: CastReceiver
  /** The nodes that are known to declare the same messages as this node, so that no field of theirs can be dropped. */
  readonly callersWithSameSchemas = new Set<SectionId>()
  readonly #parts: DeliveryParts
  /** Calls that wait or run here, by caller and number. */
  readonly #runningCalls = new Map<SectionId, Map<number, RunningCall>>()
  readonly #heldResponses = new UnstoredResponses(({ caller, reply, seq }, isAwaited) => {
    this.calls.recordResponse(caller, seq, reply)
    if (isAwaited) this.reply(caller, seq, ...reply as Frame.EncodedResponse)
  })

  constructor(parts: DeliveryParts) {
    this.#parts = parts
    const { forkStream, nowMs, transmit, transport } = parts
    this.casts = new CastReceiver({
      ...parts,
      deliver: (process, cast) => this.#passToProcess(process, cast, NO_CHAIN, false, 0)
    })
    this.streams = new OutboundStreams(transmit, nowMs, transport.maxFrameBytes, forkStream)
  }

  /**
   * Delivers the messages that have moved here with a process, ahead of the messages that were sent directly to this
   * node during the move. Numbered casts keep the order of their sequence numbers.
   */
  adopt(process: LocalProcess, moved: ReadonlyArray<Frame.Forwarded>): void {
    const waiting = process.takeWaiting()
    const goesAfterMovedMessages = ({ cast, isMoved }: Envelope): boolean => cast === undefined && isMoved !== true
    receiveBatch(process, () => {
      for (const envelope of waiting) if (!goesAfterMovedMessages(envelope)) process.receive(envelope)
      for (const message of moved) {
        if (Frame.isNumbered(message)) this.casts.adopt(process, message)
        else this.deliver(process, message, NO_CHAIN, true)
      }
      for (const envelope of waiting) if (goesAfterMovedMessages(envelope)) process.receive(envelope)
    })
  }

  /** Delivers a call to its process at most once. A duplicate of a completed call gets the same response again. */
  deliver(
    process: LocalProcess,
    forwarded: Frame.Forwarded,
    chain: ReadonlyArray<string> = NO_CHAIN,
    isMoved = false,
    waitedMs = 0
  ): void {
    const { caller, deadlineMs, seq } = forwarded
    if (seq !== undefined) {
      if (isMoved) this.calls.noteMoved(caller, seq)
      const record = this.calls.receive(caller, seq, process.key, deadlineMs)
      if (record?._tag === "Answered") {
        if (this.#heldResponses.defers(caller, seq)) return
        return void this.reply(caller, seq, ...record.reply as Frame.EncodedResponse)
      }
      if (record !== undefined) {
        const running = this.#runningCalls.get(caller)?.get(seq)
        if (running !== undefined) running.duplicates++
        return
      }
    }
    this.#passToProcess(process, forwarded, chain, isMoved, waitedMs)
  }

  /**
   * Lets the duplicate of a call wait if the call's process has stopped, and the response awaits the stored deletion. A
   * "not here" would make the caller give up with `OutcomeUnknown`. Returns whether the duplicate waits.
   */
  holdDuplicateForDeletion(caller: SectionId, seq: number): boolean {
    const running = this.#runningCalls.get(caller)?.get(seq)
    if (running?.process.lifecycle.stopReason !== "Ended") return false
    running.duplicates++
    return true
  }

  #passToProcess(
    process: LocalProcess,
    forwarded: Frame.Forwarded,
    chain: ReadonlyArray<string>,
    isMoved: boolean,
    waitedMs: number
  ): void {
    const { caller, payload, seq, tag, type } = forwarded
    const message = process.type.name === type
      ? process.type.messages.get(tag) ?? findViewMessage(process.type.declared, tag)
      : findSendMessage(type, tag)
    if (message === undefined) {
      const viewDetail = process.type.name === type ? whyUnknownView(type, tag) : undefined
      const detail = viewDetail ?? whyUnknownMessage(process.type.name, type, tag)
      return this.#reject(process, forwarded, "UnknownMessage", detail)
    }
    const decoded = message.payload.decode(payload)
    if (decoded._tag === "Failure") return this.#reject(process, forwarded, "Encoding", describe(decoded))
    // A caller's program declares every field that it sends, so the call waits for no verdict of the other members.
    const unknownFields = this.callersWithSameSchemas.has(caller) ? NO_FIELDS : droppedFields(message.payload, payload)
    if (unknownFields.length > 0) {
      return this.#reject(process, forwarded, "UnknownMessage", whyUnknownFields(type, tag, unknownFields))
    }
    /** The response that was fixed for a commit, which later turns can't have changed. */
    let recorded: { readonly exit: CallExit; readonly call: MovedCall } | undefined
    const envelope: Envelope = {
      message,
      payload: decoded.value,
      from: undefined,
      chain,
      answer: (exit) => {
        if (seq !== undefined) {
          this.#onHandled(process, message, caller, seq, exit, recorded?.exit === exit ? recorded.call : undefined)
        } else this.casts.onOutcome(process, tag, exit, () => forwarded)
      },
      forward: () => {
        if (seq !== undefined) {
          this.#removeRunning(caller, seq)
          this.calls.forget(caller, seq)
          this.calls.noteMoved(caller, seq)
        }
        return forwarded
      },
      record: seq === undefined || process.snapshots === undefined ? undefined : (exit) => {
        if (recorded?.exit === exit) return recorded.call
        const isStream = message.isStream && Exit.isSuccess(exit)
        const outcome = exitForCaller(exit, envelope.refusal)
        const reply = isStream ? [Frame.STREAM, null] : this.#encodeResponse(process, message, caller, outcome)
        recorded = { exit: outcome, call: { caller, seq, deadlineMs: forwarded.deadlineMs, reply } }
        return recorded.call
      },
      cast: Frame.isNumbered(forwarded) ? forwarded : undefined,
      span: forwarded.span as Tracer.AnySpan | undefined,
      headers: forwarded.headers as Headers.Headers | undefined,
      expectsResponse: seq !== undefined,
      isMoved,
      waitedMs,
      deadlineMs: seq === undefined ? undefined : forwarded.deadlineMs - waitedMs,
      timeoutMs: undefined,
      timing: undefined
    }
    if (seq !== undefined) {
      const cancelAtMs = forwarded.deadlineMs + CANCEL_GRACE_MS
      this.#runningCalls.getOrInsertComputed(caller, () => new Map()).set(seq, {
        process,
        envelope,
        duplicates: 0,
        cancelAtMs
      })
    }
    // A node that is short of memory rejects new streams, except the stream of a view without middleware. All followers
    // on a node share that one stream, and it must open again after each move.
    const isShared = message.view !== undefined && message.view.middleware === undefined
    const rejection = message.isStream && !isShared ? process.loadMonitor.rejectsStream(process.name) : undefined
    if (rejection === undefined) process.receive(envelope)
    else envelope.answer(Exit.fail(rejection))
  }

  #removeRunning(caller: SectionId, seq: number): void {
    this.#runningCalls.get(caller)?.delete(seq)
  }

  /** Number of calls of other nodes that wait or run here. */
  get running(): number {
    return [...this.#runningCalls.values()].reduce((sum, calls) => sum + calls.size, 0)
  }

  /**
   * Cancels overdue calls, and drops the entries of callers that have no call in progress here. Called periodically.
   */
  expire(nowMs: number): void {
    this.calls.expire(nowMs)
    this.casts.expire(nowMs)
    for (const [caller, calls] of this.#runningCalls) {
      for (const [seq, { cancelAtMs }] of calls) if (cancelAtMs < nowMs) this.cancel(caller, seq)
      if (calls.size === 0) this.#runningCalls.delete(caller)
    }
  }

  cancel(caller: SectionId, seq: number): void {
    const running = this.#runningCalls.get(caller)?.get(seq)
    if (running !== undefined) running.cancelAtMs = Infinity
    if (running?.process.cancel(running.envelope) === true) {
      this.#removeRunning(caller, seq)
      // The call was never executed. Recording a response ensures that late duplicates aren't executed either.
      this.calls.recordResponse(caller, seq, CANCELLED_RESPONSE)
    }
    this.streams.cancel(caller, seq)
  }

  /**
   * Takes over the responses that another instance of the process has given. This instance is paused meanwhile, so a
   * duplicate of such a call that waits in its mailbox gets the recorded response instead of being executed.
   */
  readonly mergeDedup = (process: string, answered: ReadonlyArray<MovedCall>, onceStored?: OnceStored): void => {
    this.calls.mergeMoved(process, answered)
    if (onceStored !== undefined && answered.length > 0) this.#heldResponses.hold(answered, onceStored)
    for (const { caller, reply, seq } of answered) {
      const running = this.#runningCalls.get(caller)?.get(seq)
      if (running === undefined) continue
      this.#removeRunning(caller, seq)
      running.process.cancel(running.envelope)
      if (!this.#heldResponses.defers(caller, seq)) this.reply(caller, seq, ...reply as Frame.EncodedResponse)
    }
  }

  // ---- responses

  #reject(
    { name, sworm }: LocalProcess,
    { caller, seq, tag }: Frame.Forwarded,
    code: CallCode,
    detail: string
  ): void {
    if (seq === undefined) return this.#parts.drops.add(sworm, name, tag, detail)
    const response = Frame.notRunResponse(code, detail)
    this.calls.recordResponse(caller, seq, response)
    this.reply(caller, seq, ...response)
  }

  #onHandled(
    process: LocalProcess,
    message: Message,
    caller: SectionId,
    seq: number,
    exit: CallExit,
    recorded: MovedCall | undefined
  ): void {
    const duplicateCount = this.#runningCalls.get(caller)?.get(seq)?.duplicates ?? 0
    this.#removeRunning(caller, seq)
    if (message.isStream && exit._tag === "Success") {
      this.calls.recordResponse(caller, seq, [Frame.STREAM, null])
      this.reply(caller, seq, Frame.STREAM, null)
      const encodeEnd = (end: CallExit) => this.#encodeResponse(process, message, caller, end)
      const stream = exit.value as Stream.Stream<unknown, unknown>
      return process.type.enterLayerContext(() => this.streams.start(caller, seq, message, stream, encodeEnd))
    }
    if (wasCallUndelivered(exit)) {
      // No handler has begun, so the call is forgotten, and the response "not here" lets the caller look for the
      // process on another node.
      this.calls.forget(caller, seq)
      for (let copies = 0; copies <= duplicateCount; copies++) this.reply(caller, seq, Frame.NOT_HERE, null)
      return
    }
    const [kind, value] = recorded?.reply as Frame.EncodedResponse ??
      this.#encodeResponse(process, message, caller, exit)
    if (kind === Frame.CALL_ERROR && wasShed(exit)) {
      // A call that was rejected for overload is only marked as rejected, without a remembered response. Remembered
      // responses are part of snapshots, which many rejections would bloat.
      this.calls.forget(caller, seq)
      this.calls.reject(caller, seq)
    } else this.calls.recordResponse(caller, seq, [kind, value])
    const tooLarge = this.reply(caller, seq, kind, value)
    if (tooLarge !== undefined) this.#logUnsendable(process, message, caller, tooLarge)
  }

  #encodeResponse(process: LocalProcess, message: Message, caller: SectionId, exit: CallExit): Frame.EncodedResponse {
    const answer = encodeExit(process.name, message, exit)
    const [code, detail] = answer[0] === Frame.CALL_ERROR ? answer[1] as Frame.ErrorValue : []
    if (code === "Encoding") {
      this.#logUnsendable(process, message, caller, describeUndeclaredError(answer, exit) ?? detail)
    }
    // The response is remembered for retries, and must not share a value of `Schema.Json` with the state meanwhile.
    return [answer[0], copyData(answer[1])]
  }

  /**
   * Logs a response that could not be encoded or sent. The log is on this node because the bug is in this node's
   * program.
   */
  #logUnsendable({ name, node, sworm }: LocalProcess, message: Message, caller: SectionId, detail = ""): void {
    const text = `"${name}" of "${sworm}" can't answer "${labelOf(message)}" to "${nodeOf(caller)}": ${detail}`
    this.#parts.warn(`${sworm} ${message.type} ${message.tag}`, text, undefined, { sworm, name, node })
  }

  /** Sends a response. If the response is too large, sends an error instead, and returns its detail. */
  reply(caller: SectionId, seq: number, kind: number, rawValue: unknown): string | undefined {
    // If the call may have moved with its process, the error no longer states that the call has not run, because
    // another node may have executed a duplicate.
    const value = kind === Frame.CALL_ERROR && this.calls.mayHaveMoved(caller, seq)
      ? Frame.withoutNotRun(rawValue)
      : rawValue
    const { caller: localCaller, node, transport } = this.#parts
    if (caller === node.section) {
      localCaller.onReply(node.id, seq, Frame.readReply(kind, value))
      return undefined
    }
    const to = nodeOf(caller)
    const frame = encodeReply(seq, kind, value)
    if (transport.send(to, Channel.call, frame, "user")) return undefined
    const tooLarge = frame.byteLength > transport.maxFrameBytes
      ? Frame.exceedsFrame("the reply is", frame.byteLength, transport.maxFrameBytes)
      : undefined
    // The response could not be sent, so an error is sent instead. Otherwise, the caller would wait until its timeout.
    const error = ["Encoding", tooLarge ?? "the reply could not be sent"]
    transport.send(to, Channel.call, msgpack.encode([Frame.REPLY, seq, Frame.CALL_ERROR, error]), "user")
    return tooLarge
  }
}
