/**
 * Queue of messages from other nodes that arrive faster than they are handled. The node handles them in short turns, so
 * that it goes on answering health checks. It estimates the waiting time, and refuses calls at once that would be too
 * late.
 */
import { CALL } from "../protocol/wire/callFrames.ts"
import type { SectionId } from "../protocol/rules/ids.ts"

/** Length of a turn; other tasks of the node run in between. */
const TURN_MS = 5
/** Shorter work does not count as a turn: occasional messages are never delayed. */
const NOTED_MS = 1
/** Sampling rate of messages that need not wait: reading the clock takes time, too. */
const MEASURED = 4
/** Share of its timeout that a new call may wait. Calls that wait already may use all of it. */
const MAX_WAIT = 1 / 2
/** Limit of the queue. */
const MAX_WAITING = 100_000
/** Number of recent turns that the estimate is based on. */
const TURNS = 32
/** Minimum for an estimate: an overloaded machine may suspend a node several times in a row. */
const LEAST_TURNS = 8

type CallFrame = ReadonlyArray<unknown>

interface ReceivedMessage {
  readonly caller: SectionId
  readonly frame: CallFrame
  readonly atMs: number
  /** Deadline of the caller; `Infinity` for messages that are no calls. */
  deadlineMs: number
  /** Number of copies that the caller has sent meanwhile. */
  copies: number
}

interface Stint {
  readonly tookMs: number
  readonly handled: number
}

export interface InboxParts {
  readonly nowMs: () => number
  /** Handles a message that has waited for `waitedMs`; `copies` more of it have arrived meanwhile. */
  readonly handle: (caller: SectionId, frame: CallFrame, copies: number, waitedMs: number) => void
  /** Refuses a call that would be too late. */
  readonly refuse: (caller: SectionId, frame: CallFrame, why: string, copies: number) => void
  /** Called if a message turns out to break the protocol. */
  readonly broke: (caller: SectionId, error: unknown) => void
  /** Runs a function after everything that is due now. */
  readonly later: (run: () => void) => void
}

export class Inbox {
  readonly #parts: InboxParts
  #waiting: Array<ReceivedMessage> = []
  /** Index of the first message that was not handled. */
  #first = 0
  /** Waiting calls, by caller and number. */
  readonly #calls = new Map<SectionId, Map<number, ReceivedMessage>>()
  /** Time spent on messages since other tasks ran. */
  #spentMs = 0
  #hasEnd = false
  #count = 0
  /** Recent turns since the queue was last empty: their duration, including other tasks, and number of messages. */
  #turns: Array<Stint> = []
  /** The turn before: its start, and number of messages. */
  #turn: { readonly beganMs: number; readonly handled: number } | undefined
  /** Estimated time for each message, including other tasks; 0 while unknown. */
  #paceMs = 0

  constructor(parts: InboxParts) {
    this.#parts = parts
  }

  get size(): number {
    return this.#waiting.length - this.#first
  }

  /** Returns why a call with this timeout should be refused, if so. */
  refuses(timeoutMs: number): string | undefined {
    const { size } = this
    const isLong = size > 0 && (size * this.#paceMs > timeoutMs * MAX_WAIT || size >= MAX_WAITING)
    return isLong ? this.#why() : undefined
  }

  #why(): string {
    return `${this.size} messages from other nodes are queued there, for about ${
      Math.ceil(this.size * this.#paceMs)
    } ms`
  }

  /**
   * Counts a copy of a waiting call: callers repeat a call without a response. The copy shares the outcome of the call.
   * Returns `false` if no such call waits.
   */
  addCopy(caller: SectionId, frame: CallFrame): boolean {
    const waiting = this.#calls.size === 0 ? undefined : this.#calls.get(caller)?.get(frame[1] as number)
    if (waiting === undefined) return false
    waiting.copies++
    // the copy corrects the deadline, since frames may be delayed
    waiting.deadlineMs = Math.min(waiting.deadlineMs, this.#parts.nowMs() + Number(frame[8]))
    return true
  }

  /** Handles a message, now or in its turn. */
  take(caller: SectionId, frame: CallFrame): void {
    const isFree = this.size === 0 && this.#spentMs < TURN_MS
    if (isFree && ++this.#count % MEASURED !== 0) return this.#parts.handle(caller, frame, 0, 0)
    const now = this.#parts.nowMs()
    const isCall = frame[0] === CALL
    const deadlineMs = isCall ? now + Number(frame[8]) : Infinity
    const waiting: ReceivedMessage = { caller, frame, atMs: now, deadlineMs, copies: 0 }
    if (isFree) return this.#handle(waiting, now, MEASURED)
    this.#waiting.push(waiting)
    if (!isCall) return
    const calls = this.#calls.get(caller)
    if (calls === undefined) this.#calls.set(caller, new Map([[frame[1] as number, waiting]]))
    else calls.set(frame[1] as number, waiting)
  }

  #handle({ atMs, caller, copies, frame }: ReceivedMessage, now: number, times: number): void {
    try {
      this.#parts.handle(caller, frame, copies, now - atMs)
    } finally {
      this.#spentMs += times * (this.#parts.nowMs() - now)
      if (this.#spentMs >= NOTED_MS) this.#endTurn()
    }
  }

  #endTurn(): void {
    if (this.#hasEnd) return
    this.#hasEnd = true
    this.#parts.later(() => {
      this.#hasEnd = false
      this.#spentMs = 0
      if (this.size > 0) this.#goOn()
    })
  }

  #goOn(): void {
    const beganMs = this.#parts.nowMs()
    if (this.#turn !== undefined) {
      this.#turns.push({ tookMs: beganMs - this.#turn.beganMs, handled: this.#turn.handled })
      if (this.#turns.length > TURNS) this.#turns.shift()
      this.#paceMs = paceOf(this.#turns)
      this.#refuseLast(beganMs)
    }
    let handled = 0
    while (this.size > 0 && this.#spentMs < TURN_MS) {
      this.#handleFirst()
      handled++
    }
    if (this.size > 0) {
      this.#turn = { beganMs, handled }
      return this.#endTurn()
    }
    this.#waiting = []
    this.#first = 0
    this.#turns = []
    this.#turn = undefined
    this.#paceMs = 0
  }

  /** Refuses the last calls that can't be in time: many may have come before there was an estimate. */
  #refuseLast(nowMs: number): void {
    if (this.#paceMs === 0) return
    const why = this.#why()
    while (this.size > 0) {
      const { caller, copies, deadlineMs, frame } = this.#waiting.at(-1)!
      if (nowMs + this.size * this.#paceMs <= deadlineMs) return
      this.#waiting.pop()
      this.#forget(caller, frame)
      this.#attempt(caller, () => this.#parts.refuse(caller, frame, why, copies))
    }
  }

  #forget(caller: SectionId, frame: CallFrame): void {
    const calls = this.#calls.get(caller)
    calls?.delete(frame[1] as number)
    if (calls?.size === 0) this.#calls.delete(caller)
  }

  #handleFirst(): void {
    const waiting = this.#waiting[this.#first++]!
    const { caller, deadlineMs, frame } = waiting
    // handled messages are removed in batches
    if (this.#first > 1024 && this.#first * 2 > this.#waiting.length) {
      this.#waiting = this.#waiting.slice(this.#first)
      this.#first = 0
    }
    if (frame[0] === CALL) this.#forget(caller, frame)
    const now = this.#parts.nowMs()
    // the caller has timed out
    if (now >= deadlineMs) return
    this.#attempt(caller, () => this.#handle(waiting, now, 1))
  }

  #attempt(caller: SectionId, act: () => void): void {
    try {
      act()
    } catch (error) {
      this.#parts.broke(caller, error)
    }
  }
}

/** Ignores the slowest turn, in which the machine may have been suspended. */
const paceOf = (turns: ReadonlyArray<Stint>): number => {
  let [tookMs, handled, slowest] = [0, 0, turns[0]!]
  for (const turn of turns) {
    tookMs += turn.tookMs
    handled += turn.handled
    if (turn.tookMs / turn.handled > slowest.tookMs / slowest.handled) slowest = turn
  }
  return turns.length < LEAST_TURNS ? 0 : (tookMs - slowest.tookMs) / (handled - slowest.handled)
}
