/** Calls of this node that wait for a response, by number. */
import type { Reply } from "../../protocol/wire/callFrames.ts"
import { MAX_OPEN_CALLS, type OpenCalls } from "../../protocol/rules/openCalls.ts"
import { nodeOf, type SectionId } from "../../protocol/rules/ids.ts"
import type { Locator } from "./locator.ts"

/**
 * A call without a response is resent under the same sequence number after this time, because the call or the response
 * may have been lost.
 */
const RESEND_MS = 500
/**
 * Pending calls are checked four times a second, so a gap of this length between two checks means that this node was
 * suspended.
 */
const SUSPENSION_MS = 500
/**
 * Receivers may forget all calls below this node's watermark, which is its lowest pending sequence number, so one slow
 * call makes them remember many. Once enough calls above the watermark have finished, each call also lists the open
 * calls to its process, so that the receiver can forget the others. Concurrent calls overtake each other even if none is
 * slow, so the threshold grows from the first number to the second with the pending calls.
 */
const MIN_LAG = 8
const MAX_LAG = 128

/** An attempt of a call. */
export interface CallAttempt {
  /** The callee's name, which is the same for all attempts of a call. */
  readonly name: string
  /** The sworm of the called process. This field is absent until the call is sent. */
  readonly sworm?: string | undefined
  readonly node: string
  readonly resume: (reply: Reply) => void
  readonly resend: () => void
}

interface PendingAttempt extends CallAttempt {
  resendAtMs: number
  /**
   * `sentFrames` counts the frames sent to `node`, and `rejectedFrames` counts those that got the response "not here".
   */
  sentFrames: number
  rejectedFrames: number
  answer?: Extract<Reply, { _tag: "Answer" }>
}

/** The calls of this node that wait for a response. Assigns their sequence numbers, and resends unanswered calls. */
export class PendingCalls {
  readonly #nowMs: () => number
  readonly #calls = new Map<number, PendingAttempt>()
  /**
   * The sequence numbers of the pending calls to each process name, in ascending order. This index exists only while
   * `openCallsTo` needs it, which is while a slow call keeps the watermark from advancing.
   */
  #seqsByName: Map<string, Set<number>> | undefined
  readonly #possibleHolders = new Map<number, Set<SectionId>>()
  #indexUsedAtSeq = 0
  /**
   * A lower bound of the pending sequence numbers. Invariant: no pending call has a lower number. The bound is stored
   * because reading the first key of `#calls` would step over all deleted entries.
   */
  #watermark = 0
  #lastSeq: number
  #lastCheckMs: number
  #wasSuspended = false

  /** The first call gets the number `lastSeq + 1`. */
  constructor(nowMs: () => number, lastSeq: number = 0) {
    this.#lastSeq = lastSeq
    this.#nowMs = nowMs
    this.#lastCheckMs = nowMs()
  }

  get size(): number {
    return this.#calls.size
  }

  get lastSeq(): number {
    return this.#lastSeq
  }

  /** Returns the number of a new call. */
  next(): number {
    return ++this.#lastSeq
  }

  /** Adds a call before it is sent, so that no other call tells a receiver that this sequence number has finished. */
  reserve(seq: number, name: string): void {
    this.#add(seq, {
      name,
      node: "",
      resume: () => {},
      resend: () => {},
      resendAtMs: Infinity,
      sentFrames: 0,
      rejectedFrames: 0
    })
  }

  /** Adds or replaces the current attempt of a call, and schedules its first resend. */
  set(seq: number, { name, node, resend, resume, sworm }: CallAttempt): void {
    this.#add(seq, {
      sworm,
      name,
      node,
      resume,
      resend,
      resendAtMs: this.#nowMs() + RESEND_MS,
      sentFrames: 1,
      rejectedFrames: 0
    })
  }

  #add(seq: number, call: PendingAttempt): void {
    if (this.#calls.size === 0 || seq < this.#watermark) this.#watermark = seq
    this.#calls.set(seq, call)
    this.#addToIndex(seq, call)
  }

  #addToIndex(seq: number, { name }: PendingAttempt): void {
    this.#seqsByName?.set(name, (this.#seqsByName.get(name) ?? new Set<number>()).add(seq))
  }

  delete(seq: number): void {
    if (this.#possibleHolders.size > 0) this.#possibleHolders.delete(seq)
    if (this.#seqsByName === undefined) return void this.#calls.delete(seq)
    const name = this.#calls.get(seq)?.name
    if (name === undefined) return
    this.#calls.delete(seq)
    // A name's set stays in the index even when it is empty, since deleting and adding one key repeatedly is slow in a
    // large `Map`. An index that has grown too large is dropped, and `openCallsTo` rebuilds it without the empty sets.
    this.#seqsByName.get(name)!.delete(seq)
    if (this.#seqsByName.size > 2 * this.#calls.size) this.#seqsByName = undefined
  }

  /**
   * Returns the sequence numbers of the pending calls to a name, so that the receiver can forget this node's other
   * calls to that name. Returns `undefined` if so few calls above `watermark` have finished that the list isn't needed.
   */
  openCallsTo(name: string, watermark: number): OpenCalls | undefined {
    if (this.#lastSeq - watermark - this.#calls.size < Math.min(MIN_LAG + 2 * (this.#calls.size - 1), MAX_LAG)) {
      // The index is dropped only after it has been unused for a while, because rebuilding it takes a step for each
      // pending call.
      if (this.#lastSeq - this.#indexUsedAtSeq > this.#calls.size) this.#seqsByName = undefined
      return undefined
    }
    this.#indexUsedAtSeq = this.#lastSeq
    if (this.#seqsByName === undefined) {
      this.#seqsByName = new Map()
      for (const [seq, call] of this.#calls) this.#addToIndex(seq, call)
    }
    const open: Array<number> = []
    for (const seq of this.#seqsByName.get(name) ?? []) if (open.push(seq) === MAX_OPEN_CALLS) break
    return open
  }

  /**
   * Returns the lowest sequence number of a pending call. Receivers may drop their remembered responses to all calls
   * below that number.
   */
  watermark(): number {
    if (this.#calls.size === 0) return this.#lastSeq + 1
    while (!this.#calls.has(this.#watermark)) this.#watermark++
    return this.#watermark
  }

  reply(from: string, seq: number, reply: Reply): void {
    const call = this.#calls.get(seq)
    if (call === undefined || (reply._tag !== "Answer" && from !== call.node)) return
    if (reply._tag === "Answer") call.answer = reply
    // One frame of a call may be rejected while another is executed, so a rejection counts only once all frames are
    // rejected.
    if (reply._tag === "Answer" || ++call.rejectedFrames >= call.sentFrames) return call.resume(reply)
    call.resendAtMs = this.#nowMs() + RESEND_MS
  }

  /** The response that has arrived between two attempts, if any. */
  lateResponse(seq: number): PendingAttempt["answer"] {
    return this.#calls.get(seq)?.answer
  }

  /** Whether the call was resent and some of its frames have no response. Such a frame may have been executed. */
  isUncertain(seq: number): boolean {
    const { rejectedFrames: rejectedCount = 0, sentFrames: sent = 1 } = this.#calls.get(seq) ?? {}
    return sent > 1 && rejectedCount < sent
  }

  /** Whether every frame of the call's current attempt has got the response "not here". */
  isRejected(seq: number): boolean {
    const call = this.#calls.get(seq)
    return call !== undefined && call.rejectedFrames >= call.sentFrames
  }

  /** Returns the set of nodes that may have received a call. `Caller` adds the node of each attempt to this set. */
  holders(seq: number): Set<SectionId> {
    if (!this.#possibleHolders.has(seq)) this.#possibleHolders.set(seq, new Set())
    return this.#possibleHolders.get(seq)!
  }

  /**
   * Records that `node` may have received each pending call whose process now runs on `node`, because a move may have
   * taken the call along.
   */
  recordMovesTo(node: string, directory: Locator): void {
    for (const [seq, { name, node: sentTo, sworm }] of this.#calls) {
      const location = sworm === undefined || sentTo === node ? undefined : directory.find(sworm, name)
      if (location !== undefined && nodeOf(location.section) === node) this.holders(seq).add(location.section)
    }
  }

  /** Resumes all calls to an unreachable node with `reply`. */
  onNodeLost(node: string, reply: Reply): void {
    for (const call of [...this.#calls.values()]) if (call.node === node) call.resume(reply)
  }

  /** Resends the calls that have no response yet, and passes each to `onResend`. */
  resend(onResend?: (sworm: string, name: string) => void): void {
    const now = this.#nowMs()
    // After a suspension, one round is skipped, so that the node first reads the responses that have arrived meanwhile.
    this.#wasSuspended = now - this.#lastCheckMs > SUSPENSION_MS && !this.#wasSuspended
    this.#lastCheckMs = now
    if (this.#wasSuspended) return
    for (const call of this.#calls.values()) {
      if (call.resendAtMs > now) continue
      call.resendAtMs = now + RESEND_MS
      if (call.rejectedFrames > 0) {
        call.resume({ _tag: "NotHere" })
        continue
      }
      call.sentFrames++
      call.resend()
      if (call.sworm !== undefined) onResend?.(call.sworm, call.name)
    }
  }
}
