/**
 * Deduplication of calls between nodes, so that each is executed at most once (H21).
 *
 * Each caller numbers its calls. The node that runs the process records the number and the response, so it answers a
 * repeated call from the table instead of executing it again. Each call also carries the caller's low watermark, the
 * lowest number that it still waits for; responses below it are dropped. While a slow call holds that back, calls also carry a
 * watermark for their name (`openCalls.ts`). When a process moves, its responses and those watermarks move with it.
 *
 * ```text
 *  caller                                       node of the process
 *    call 7, watermark 5  ------------------->  drops responses below 5, records 7 as running, executes it
 *    call 7, watermark 5  -------(again)----->  7 is running: its response goes to the caller, too
 *                         <-------------------  records the response of 7, and sends it
 *    call 8, watermark 8  ------------------->  drops the response of 7
 * ```
 */
import { refusal, SUCCESS } from "../wire/callFrames.ts"
import { asArray, asCount } from "../wire/reading.ts"
import type { SectionId } from "./ids.ts"
import { RefusedCalls } from "./refusedCalls.ts"
import { isSettledBy, mergedOpenCalls, type OpenCalls } from "./openCalls.ts"

/** Record of one call. */
export type CallRecord =
  | { readonly _tag: "Running"; readonly process: string; readonly deadlineMs: number }
  | { readonly _tag: "Answered"; readonly process: string; readonly deadlineMs: number; readonly reply: unknown }
  /** The caller has its response, or gave up: this is a late copy. */
  | { readonly _tag: "Settled" }

/** A record that is changed in place, so that an answer allocates nothing. */
interface StoredCall {
  _tag: "Running" | "Answered"
  readonly process: string
  readonly deadlineMs: number
  reply: unknown
}

interface CallerRecord {
  readonly calls: Map<number, StoredCall>
  /** Low watermark: the caller waits for no call below it. */
  floor: number
  /** The highest number among the calls that have left or reached this node together with their process. */
  lastMoved: number
  /** Watermarks of single processes above `floor`. Their responses are dropped when they are next looked at. */
  readonly open: Map<string, { readonly calls: OpenCalls; readonly deadlineMs: number }>
  /** Since when nothing but the watermark is known of the caller. */
  emptySinceMs: number | undefined
}

/**
 * A copy of a call may arrive this long after its deadline, if the network or the caller was stalled. Responses are kept
 * until then, or until the caller's watermark passes them, which is usually much earlier.
 */
const LATE_MS = 60_000

/** Time after which the watermark of a silent caller is dropped: far longer than a copy of a call can be in flight. */
export const FORGET_CALLER_MS = 10 * 60_000

/** The response to an executed call, which moves with its process. */
export interface MovedCall {
  readonly caller: SectionId
  readonly seq: number
  readonly deadlineMs: number
  readonly reply: unknown
}

/** The number under which the watermark of a process moves among its responses. Earlier releases skip it as settled. */
const WATERMARK = 0

const isSettled = ({ floor, open }: CallerRecord, process: string, seq: number): boolean =>
  seq < floor || (open.size > 0 && isSettledBy(open.get(process)?.calls ?? [], seq))

/** The record of every refused call. */
const REFUSED: CallRecord = {
  _tag: "Answered",
  process: "",
  deadlineMs: 0,
  reply: refusal("it was overloaded")
}

export class CallTable {
  readonly #callers = new Map<SectionId, CallerRecord>()
  readonly #refused = new RefusedCalls()
  /**
   * The calls of each process, by caller, so that those of a moving process are found without a scan. Built for the
   * first process that moves, and dropped afterwards: kept up to date for every call, it would cost more than the rest
   * of the table.
   */
  #processes: Map<string, Map<SectionId, Set<number>>> | undefined
  /** Whether the index was used since the last `expire`. */
  #isIndexUsed = false

  #caller(id: SectionId): CallerRecord {
    let caller = this.#callers.get(id)
    if (caller === undefined) {
      caller = { calls: new Map(), floor: 0, lastMoved: 0, open: new Map(), emptySinceMs: undefined }
      this.#callers.set(id, caller)
    }
    return caller
  }

  /** Calls without a process (`""`) never move. */
  #index(process: string, caller: SectionId, seq: number): void {
    const processes = this.#processes
    if (processes === undefined || process === "") return
    let callers = processes.get(process)
    if (callers === undefined) processes.set(process, callers = new Map())
    const seqs = callers.get(caller)
    if (seqs === undefined) callers.set(caller, new Set([seq]))
    else seqs.add(seq)
  }

  #indexed(): Map<string, Map<SectionId, Set<number>>> {
    this.#isIndexUsed = true
    if (this.#processes !== undefined) return this.#processes
    const processes = this.#processes = new Map()
    for (const [caller, { calls }] of this.#callers) {
      for (const [seq, { process }] of calls) this.#index(process, caller, seq)
    }
    return processes
  }

  #drop(record: CallerRecord, caller: SectionId, seq: number): void {
    const process = this.#processes && record.calls.get(seq)?.process
    record.calls.delete(seq)
    if (process === undefined) return
    const processes = this.#processes!
    const callers = processes.get(process)
    const seqs = callers?.get(caller)
    if (callers === undefined || seqs?.delete(seq) !== true || seqs.size > 0) return
    callers.delete(caller)
    if (callers.size === 0) processes.delete(process)
  }

  /** Returns what is known about a call, and records nothing. */
  find(caller: SectionId, seq: number): CallRecord | undefined {
    return this.#callers.get(caller)?.calls.get(seq) ?? (this.#isRefused(caller, seq) ? REFUSED : undefined)
  }

  #isRefused(caller: SectionId, seq: number): boolean {
    return !this.#refused.isEmpty && this.#refused.has(caller, seq)
  }

  /** Remembers an unknown call as refused, so that no later copy of it is executed. */
  refuse(caller: SectionId, seq: number): void {
    this.#refused.add(caller, seq)
  }

  /** Records that a call leaves or reaches this node together with its process. */
  noteMoved(caller: SectionId, seq: number): void {
    const record = this.#caller(caller)
    record.lastMoved = Math.max(record.lastMoved, seq)
  }

  /** Whether another node may have had a copy of the call. To keep one number per caller, earlier calls count as moved, too. */
  mayHaveMoved(caller: SectionId, seq: number): boolean {
    return seq <= (this.#callers.get(caller)?.lastMoved ?? 0)
  }

  /** Receives a call. Returns what is known about it; an unknown call is recorded as running, and is to be executed. */
  receive(caller: SectionId, seq: number, process: string, deadlineMs: number): CallRecord | undefined {
    const record = this.#caller(caller)
    const { calls } = record
    const known = calls.get(seq)
    if (known !== undefined) return known
    if (isSettled(record, process, seq)) return { _tag: "Settled" }
    if (this.#isRefused(caller, seq)) return REFUSED
    record.emptySinceMs = undefined
    calls.set(seq, { _tag: "Running", process, deadlineMs, reply: undefined })
    this.#index(process, caller, seq)
    return undefined
  }

  /** Records the response for copies of the call. Below the watermark copies need no response, so the record is dropped. */
  answer(caller: SectionId, seq: number, reply: unknown): void {
    const record = this.#callers.get(caller)
    const call = record?.calls.get(seq)
    if (record === undefined || call === undefined) return
    if (seq < record.floor) return this.#drop(record, caller, seq)
    call._tag = "Answered"
    call.reply = reply
  }

  /** Drops the record of a call that was not executed here and never will be. */
  forget(caller: SectionId, seq: number): void {
    const record = this.#callers.get(caller)
    if (record !== undefined) this.#drop(record, caller, seq)
  }

  /**
   * Sets the low watermark of a caller, and drops its responses below. Numbers rise, so old calls come first in the map.
   */
  settleBelow(caller: SectionId, floor: number): void {
    const record = this.#caller(caller)
    if (floor > record.floor) {
      record.floor = floor
      record.emptySinceMs = undefined
    }
    for (const [seq, call] of record.calls) {
      if (seq >= floor) break
      if (call._tag === "Answered") this.#drop(record, caller, seq)
    }
  }

  /** Sets the watermark of a caller for one process. It is kept as long as a response with this deadline. */
  settleExcept(caller: SectionId, process: string, calls: OpenCalls, deadlineMs: number): void {
    const { open } = this.#caller(caller)
    const before = open.get(process) ?? { calls: [], deadlineMs }
    open.set(process, {
      calls: mergedOpenCalls(calls, before.calls),
      deadlineMs: Math.max(deadlineMs, before.deadlineMs)
    })
  }

  /** The low watermark of each caller. */
  *floors(): Generator<readonly [caller: SectionId, floor: number]> {
    for (const [id, { floor }] of this.#callers) if (floor > 0) yield [id, floor]
  }

  floorOf(caller: SectionId): number | undefined {
    return this.#callers.get(caller)?.floor
  }

  /** Drops responses that no copy of their call can ask for any more, and callers that have been silent for long. */
  expire(nowMs: number): void {
    this.#refused.expire(nowMs)
    if (!this.#isIndexUsed) this.#processes = undefined
    this.#isIndexUsed = false
    for (const [id, caller] of this.#callers) {
      for (const [seq, { _tag, deadlineMs, process }] of caller.calls) {
        const isOver = deadlineMs + LATE_MS < nowMs || (_tag === "Answered" && isSettled(caller, process, seq))
        if (isOver) this.#drop(caller, id, seq)
      }
      for (const [process, { calls, deadlineMs }] of caller.open) {
        if (deadlineMs + LATE_MS < nowMs || (calls.at(-1) ?? 0) <= caller.floor) caller.open.delete(process)
      }
      if (caller.calls.size + caller.open.size > 0) caller.emptySinceMs = undefined
      else if (nowMs - (caller.emptySinceMs ??= nowMs) > FORGET_CALLER_MS) this.#callers.delete(id)
    }
  }

  get hasCallers(): boolean {
    return this.#callers.size > 0
  }

  /** The responses that move with a process. */
  extract(process: string): Array<MovedCall> {
    if (this.#callers.size === 0) return []
    const moved: Array<MovedCall> = []
    for (const [caller, seqs] of this.#indexed().get(process) ?? []) {
      const record = this.#caller(caller)
      for (const seq of [...seqs].sort((a, b) => a - b)) {
        const call = record.calls.get(seq)
        if (call?._tag !== "Answered") continue
        if (isSettled(record, process, seq)) this.#drop(record, caller, seq)
        else moved.push({ caller, seq, deadlineMs: call.deadlineMs, reply: call.reply })
      }
    }
    for (const [caller, record] of this.#callers) {
      const open = record.open.get(process)
      if (open !== undefined) {
        moved.push({ caller, seq: WATERMARK, deadlineMs: open.deadlineMs, reply: [SUCCESS, open.calls] })
      }
    }
    return moved
  }

  /** Merges the responses that have come with a process. */
  absorb(process: string, moved: ReadonlyArray<MovedCall>): void {
    const touched = new Set<CallerRecord>()
    for (const { caller: id, deadlineMs, reply, seq } of moved) {
      const caller = this.#caller(id)
      if (seq === WATERMARK) this.settleExcept(id, process, asArray(asArray(reply)[1]).map(asCount), deadlineMs)
      if (seq === WATERMARK || seq < caller.floor) continue
      this.#drop(caller, id, seq)
      caller.calls.set(seq, { _tag: "Answered", process, deadlineMs, reply })
      this.#index(process, id, seq)
      touched.add(caller)
    }
    for (const { calls } of touched) {
      const sorted = [...calls].sort(([a], [b]) => a - b)
      calls.clear()
      for (const [seq, call] of sorted) calls.set(seq, call)
    }
  }

  get size(): number {
    return [...this.#callers.values()].reduce((sum, { calls }) => sum + calls.size, 0)
  }
}
