/** Calls of this node that wait for a response, by number. */
import type { Reply } from "../../protocol/wire/callFrames.ts"
import { MAX_OPEN_CALLS, type OpenCalls } from "../../protocol/rules/openCalls.ts"
import { nodeOf, type SectionId } from "../../protocol/rules/ids.ts"
import type { Locator } from "./locator.ts"

/** A call without a response is repeated after this time, under its number: the call or the response may be lost. */
const RESEND_MS = 500
/** Calls are checked four times a second; a node that is this late has been suspended. */
const HELD_UP_MS = 500
/** Number of settled calls above the low watermark from which on calls carry a watermark for their name. */
const MAX_LAG = 8

/** An attempt of a call. */
export interface CallAttempt {
  /** The same for all attempts under one number. */
  readonly name: string
  /** Absent until the call is sent. */
  readonly sworm?: string | undefined
  readonly node: string
  readonly resume: (reply: Reply) => void
  readonly resend: () => void
}

interface Pending extends CallAttempt {
  resendAtMs: number
  /** Copies sent to `node`, and how many of them it refused. */
  sent: number
  misses: number
  answer?: Extract<Reply, { _tag: "Answer" }>
}

export class PendingCalls {
  readonly #nowMs: () => number
  readonly #calls = new Map<number, Pending>()
  /** The numbers of the calls to each name, in rising order. Kept only while a slow call makes watermarks necessary. */
  #byName: Map<string, Set<number>> | undefined
  readonly #holders = new Map<number, Set<SectionId>>()
  #neededAtSeq = 0
  /** Invariant: no pending call has a lower number. Asking `#calls` for its first key would step over all deleted entries. */
  #floor = 0
  #lastSeq: number
  #lookedThroughAtMs: number
  #isLate = false

  /** `lastSeq`: the number below that of the first call. */
  constructor(nowMs: () => number, lastSeq: number = 0) {
    this.#lastSeq = lastSeq
    this.#nowMs = nowMs
    this.#lookedThroughAtMs = nowMs()
  }

  get size(): number {
    return this.#calls.size
  }

  /** Returns the number of a new call. */
  next(): number {
    return ++this.#lastSeq
  }

  /** Registers a call before it is sent, so that no other call reports its number as settled. */
  reserve(seq: number, name: string): void {
    this.#add(seq, { name, node: "", resume: () => {}, resend: () => {}, resendAtMs: Infinity, sent: 0, misses: 0 })
  }

  /** Registers an attempt. */
  set(seq: number, { name, node, resend, resume, sworm }: CallAttempt): void {
    this.#add(seq, { sworm, name, node, resume, resend, resendAtMs: this.#nowMs() + RESEND_MS, sent: 1, misses: 0 })
  }

  #add(seq: number, call: Pending): void {
    if (this.#calls.size === 0 || seq < this.#floor) this.#floor = seq
    this.#calls.set(seq, call)
    this.#index(seq, call)
  }

  #index(seq: number, { name }: Pending): void {
    this.#byName?.set(name, (this.#byName.get(name) ?? new Set<number>()).add(seq))
  }

  delete(seq: number): void {
    if (this.#holders.size > 0) this.#holders.delete(seq)
    if (this.#byName === undefined) return void this.#calls.delete(seq)
    const name = this.#calls.get(seq)?.name
    if (name === undefined) return
    this.#calls.delete(seq)
    // An empty set stays, since deleting and adding one key repeatedly is slow in a large `Map`. `openTo` rebuilds the index without them.
    this.#byName.get(name)!.delete(seq)
    if (this.#byName.size > 2 * this.#calls.size) this.#byName = undefined
  }

  /** The watermark of a name; `undefined` while `floor` is good enough. */
  openTo(name: string, floor: number): OpenCalls | undefined {
    if (this.#lastSeq - floor - this.#calls.size < MAX_LAG) {
      // not at once, since building it again takes a step for each call
      if (this.#lastSeq - this.#neededAtSeq > this.#calls.size) this.#byName = undefined
      return undefined
    }
    this.#neededAtSeq = this.#lastSeq
    if (this.#byName === undefined) {
      this.#byName = new Map()
      for (const [seq, call] of this.#calls) this.#index(seq, call)
    }
    const open: Array<number> = []
    for (const seq of this.#byName.get(name) ?? []) if (open.push(seq) === MAX_OPEN_CALLS) break
    return open
  }

  /** The lowest pending number: holders may forget their responses to all calls below. */
  floor(): number {
    if (this.#calls.size === 0) return this.#lastSeq + 1
    while (!this.#calls.has(this.#floor)) this.#floor++
    return this.#floor
  }

  reply(from: string, seq: number, reply: Reply): void {
    const call = this.#calls.get(seq)
    if (call === undefined || (reply._tag !== "Answer" && from !== call.node)) return
    if (reply._tag === "Answer") call.answer = reply
    // one copy may be refused and another executed, so all copies have to be answered
    if (reply._tag === "Answer" || ++call.misses >= call.sent) return call.resume(reply)
    call.resendAtMs = this.#nowMs() + RESEND_MS
  }

  /** The response that has arrived between two attempts, if any. */
  lateAnswer(seq: number): Pending["answer"] {
    return this.#calls.get(seq)?.answer
  }

  /** Whether some copies were refused and others not answered: one of those may have been executed. */
  isUncertain(seq: number): boolean {
    const { misses = 0, sent = 1 } = this.#calls.get(seq) ?? {}
    return sent > 1 && misses < sent
  }

  /** The holders that may have received a call. The caller adds those of its attempts. */
  holders(seq: number): Set<SectionId> {
    if (!this.#holders.has(seq)) this.#holders.set(seq, new Set())
    return this.#holders.get(seq)!
  }

  /** Notes a node for calls that were sent elsewhere, if it has their process now: a move may have taken them along. */
  noteMovesTo(node: string, directory: Locator): void {
    for (const [seq, { name, node: sentTo, sworm }] of this.#calls) {
      const at = sworm === undefined || sentTo === node ? undefined : directory.find(sworm, name)
      if (at !== undefined && nodeOf(at.section) === node) this.holders(seq).add(at.section)
    }
  }

  /** A node is unreachable. */
  lose(node: string, reply: Reply): void {
    for (const call of [...this.#calls.values()]) if (call.node === node) call.resume(reply)
  }

  /** Repeats calls without a response. */
  resend(): void {
    const now = this.#nowMs()
    // a node that was suspended first reads what has arrived meanwhile
    this.#isLate = now - this.#lookedThroughAtMs > HELD_UP_MS && !this.#isLate
    this.#lookedThroughAtMs = now
    if (this.#isLate) return
    for (const call of this.#calls.values()) {
      if (call.resendAtMs > now) continue
      call.resendAtMs = now + RESEND_MS
      if (call.misses > 0) {
        call.resume({ _tag: "NotHere" })
        continue
      }
      call.sent++
      call.resend()
    }
  }
}
