/**
 * Queues the messages of other nodes while this node is busy, so that the node's pacer can run them later. A call and
 * all its duplicates share one entry in the queue.
 */
import type { SectionId } from "../../protocol/rules/ids.ts"
import { CALL } from "../../protocol/wire/callFrames.ts"
import type { Pacer } from "../../util/pacing/pacer.ts"

type CallFrame = ReadonlyArray<unknown>

interface WaitingCall {
  readonly timeoutMs: number
  deadlineMs: number
  /** The number of duplicates that the caller has sent meanwhile. */
  copies: number
  readonly refuse: (why: string) => void
}

export interface InboundQueueParts {
  readonly nowMs: () => number
  readonly pacer: Pacer
  /** Handles a message that has waited for `waitedMs`, during which `copies` duplicates have arrived. */
  readonly handle: (caller: SectionId, frame: CallFrame, copies: number, waitedMs: number) => void
  /** Rejects a call that would miss its deadline. */
  readonly refuse: (caller: SectionId, frame: CallFrame, why: string, copies: number) => void
  /** Called if a message turns out to break the protocol. */
  readonly onProtocolViolation: (caller: SectionId, error: unknown) => void
}

/** Handles incoming calls and casts immediately, or queues them while this node is busy. */
export class InboundQueue {
  readonly #parts: InboundQueueParts
  /** Waiting calls, by caller and number. */
  readonly #calls = new Map<SectionId, Map<number, WaitingCall>>()

  constructor(parts: InboundQueueParts) {
    this.#parts = parts
  }

  /**
   * Counts a duplicate of a waiting call, which shares the outcome of that call. Duplicates arrive because callers
   * resend a call that has no response. Returns `false` if no such call is waiting.
   */
  addDuplicate(caller: SectionId, frame: CallFrame): boolean {
    const waiting = this.#calls.size === 0 ? undefined : this.#calls.get(caller)?.get(frame[1] as number)
    if (waiting === undefined) return false
    waiting.copies++
    // The duplicate can bring the deadline forward, because the first frame may have been delayed.
    waiting.deadlineMs = Math.min(waiting.deadlineMs, this.#parts.nowMs() + Number(frame[8]))
    return true
  }

  /** Handles a message immediately, or queues it if the node is busy. */
  take(caller: SectionId, frame: CallFrame): void {
    const { handle, pacer } = this.#parts
    if (pacer.mustQueueQuickWork(pacer.messages)) this.#queue(caller, frame)
    else handle(caller, frame, 0, 0)
  }

  #queue(caller: SectionId, frame: CallFrame): void {
    const { handle, nowMs, pacer } = this.#parts
    const atMs = nowMs()
    const call = frame[0] === CALL ? this.#addWaitingCall(caller, frame, atMs) : undefined
    const run = (): boolean => {
      if (call !== undefined) this.#removeWaitingCall(caller, frame)
      const now = nowMs()
      if (now >= (call?.deadlineMs ?? Infinity)) return false
      this.#catchViolation(caller, () => handle(caller, frame, call?.copies ?? 0, now - atMs))
      return true
    }
    pacer.messages.add({ call, kind: call && frame[6], run })
  }

  #addWaitingCall(caller: SectionId, frame: CallFrame, atMs: number): WaitingCall {
    const timeoutMs = Number(frame[8])
    const refuse = (why: string): void => {
      this.#removeWaitingCall(caller, frame)
      this.#catchViolation(caller, () => this.#parts.refuse(caller, frame, why, call.copies))
    }
    const call: WaitingCall = { timeoutMs, deadlineMs: atMs + timeoutMs, copies: 0, refuse }
    this.#calls.set(caller, (this.#calls.get(caller) ?? new Map<number, WaitingCall>()).set(frame[1] as number, call))
    return call
  }

  #removeWaitingCall(caller: SectionId, frame: CallFrame): void {
    const calls = this.#calls.get(caller)
    calls?.delete(frame[1] as number)
    if (calls?.size === 0) this.#calls.delete(caller)
  }

  #catchViolation(caller: SectionId, action: () => void): void {
    try {
      action()
    } catch (error) {
      this.#parts.onProtocolViolation(caller, error)
    }
  }
}
