/**
 * Deduplication of calls between nodes, so that each is executed at most once (failure history H21 in protocol.md).
 *
 * Each caller numbers its calls. The node that runs the process records the number and the response, so it responds to
 * a retry from the table instead of executing the call again. Each call also carries the caller's low watermark, which
 * is the lowest number that the caller still waits for. Responses below the watermark are dropped. While a slow call
 * holds the watermark back, calls also carry a separate watermark for their name (`openCalls.ts`). When a process
 * moves, its responses and those watermarks move with it.
 *
 * ```text
 *  caller                                       node of the process
 *    call 7, watermark 5  ------------------->  drops responses below 5, records 7 as running, executes it
 *    call 7, watermark 5  -------(again)----->  7 is running: its response goes to the caller, too
 *                         <-------------------  records the response of 7, and sends it
 *    call 8, watermark 8  ------------------->  drops the response of 7
 * ```
 */
import { overloadResponse, SUCCESS } from "../wire/callFrames.ts"
import { asArray, asCount } from "../wire/decoders.ts"
import { CallsByProcess, type IndexedCall } from "./callsByProcess.ts"
import type { SectionId } from "./ids.ts"
import { isCallNoLongerOpen, mergedOpenCalls, type OpenCalls } from "./openCalls.ts"
import { RejectedCalls } from "./rejectedCalls.ts"

/** The state of one incoming call, as the receiving node has recorded it. */
export type CallRecord =
  | { readonly _tag: "Running"; readonly process: string; readonly deadlineMs: number }
  | { readonly _tag: "Answered"; readonly process: string; readonly deadlineMs: number; readonly reply: unknown }
  /** The caller has received the response or has stopped waiting, so this call is a late duplicate. */
  | { readonly _tag: "Settled" }

/**
 * The mutable form of a `CallRecord`. The object is changed in place, so that recording a response allocates nothing.
 */
interface StoredCall extends IndexedCall<StoredCall> {
  _tag: "Running" | "Answered"
  readonly caller: SectionId
  readonly seq: number
  readonly deadlineMs: number
  reply: unknown
}

/** The calls that this node has received from one other node, and that caller's watermarks. */
interface CallerRecord {
  readonly calls: Map<number, StoredCall>
  /**
   * The lowest number among the responses that have arrived with moved processes since `calls` was last sorted, or
   * `Infinity`. Sorting waits until the watermark passes it, since a sort for each arriving process would be quadratic.
   */
  lowestUnsorted: number
  /** The caller's low watermark: the caller waits for no call with a lower number than this. */
  watermark: number
  /** The highest number among the calls that have left or reached this node together with their process. */
  lastMoved: number
  /**
   * The caller's watermarks for individual processes, where these are above its overall watermark. Responses that the
   * caller no longer needs according to these watermarks are dropped lazily.
   */
  readonly processWatermarks: Map<string, { readonly calls: OpenCalls; readonly deadlineMs: number }>
  /** The time since which this record has contained nothing but the caller's low watermark. */
  emptySinceMs: number | undefined
}

/**
 * A duplicate of a call may arrive this long after its deadline, if the network or the caller was stalled. A response
 * is retained until then, or until the caller's watermark passes it, which usually happens much earlier.
 */
const MAX_DUPLICATE_DELAY_MS = 60_000

/**
 * If a caller sends nothing for this long, its watermark is dropped. The time is far longer than a duplicate call can
 * be in flight.
 */
export const FORGET_CALLER_MS = 10 * 60_000

/** The response to an executed call, which moves with its process. */
export interface MovedCall {
  readonly caller: SectionId
  readonly seq: number
  readonly deadlineMs: number
  readonly reply: unknown
}

/**
 * When a process moves, each caller's watermark for that process is sent among the responses, as a pseudo-call with
 * this call number. No real call has this number.
 */
export const WATERMARK_SEQ = 0

const isCallBelowWatermark = ({ watermark, processWatermarks }: CallerRecord, process: string, seq: number): boolean =>
  seq < watermark ||
  (processWatermarks.size > 0 && isCallNoLongerOpen(processWatermarks.get(process)?.calls ?? [], seq))

const storedCall = (
  _tag: StoredCall["_tag"],
  process: string,
  { caller, deadlineMs, reply, seq }: MovedCall
): StoredCall => (
  { _tag, process, caller, seq, deadlineMs, reply, list: undefined, position: 0 }
)

const sortCalls = (record: CallerRecord): void => {
  const sorted = [...record.calls].sort(([a], [b]) => a - b)
  record.calls.clear()
  for (const [seq, call] of sorted) record.calls.set(seq, call)
  record.lowestUnsorted = Infinity
}

/** The one `CallRecord` that represents every call that this node has rejected because it was overloaded. */
const REJECTED_CALL_RECORD: CallRecord = {
  _tag: "Answered",
  process: "",
  deadlineMs: 0,
  reply: overloadResponse("it was overloaded")
}

/** The calls that this node has received from other nodes, with their responses. */
export class CallTable {
  readonly #callers = new Map<SectionId, CallerRecord>()
  readonly #rejectedCalls = new RejectedCalls()
  /**
   * An index that finds the calls of one process without a scan. The index is built when a process moves or takes a
   * snapshot, and dropped when it is idle, so that other calls don't pay for it.
   */
  #callsByProcess: CallsByProcess<StoredCall> | undefined
  /** Whether the index was used since the last `expire`. */
  #isIndexUsed = false

  #callerRecord(id: SectionId): CallerRecord {
    let caller = this.#callers.get(id)
    if (caller === undefined) {
      caller = {
        calls: new Map(),
        lowestUnsorted: Infinity,
        watermark: 0,
        lastMoved: 0,
        processWatermarks: new Map(),
        emptySinceMs: undefined
      }
      this.#callers.set(id, caller)
    }
    return caller
  }

  #add(record: CallerRecord, call: StoredCall): void {
    record.calls.set(call.seq, call)
    this.#callsByProcess?.add(call)
  }

  #getOrBuildIndex(): CallsByProcess<StoredCall> {
    this.#isIndexUsed = true
    if (this.#callsByProcess !== undefined) return this.#callsByProcess
    const index = this.#callsByProcess = new CallsByProcess<StoredCall>()
    for (const { calls } of this.#callers.values()) for (const call of calls.values()) index.add(call)
    return index
  }

  #drop(record: CallerRecord, call: StoredCall | undefined): void {
    if (call === undefined) return
    record.calls.delete(call.seq)
    this.#callsByProcess?.delete(call)
  }

  /** Returns what is known about a call, and records nothing. */
  find(caller: SectionId, seq: number): CallRecord | undefined {
    return this.#callers.get(caller)?.calls.get(seq) ??
      (this.#isRejected(caller, seq) ? REJECTED_CALL_RECORD : undefined)
  }

  #isRejected(caller: SectionId, seq: number): boolean {
    return !this.#rejectedCalls.isEmpty && this.#rejectedCalls.has(caller, seq)
  }

  /** Records that a new call was rejected, so that a late duplicate of the call is never executed. */
  reject(caller: SectionId, seq: number): void {
    this.#rejectedCalls.add(caller, seq)
  }

  /** Records that a call leaves or reaches this node together with its process. */
  noteMoved(caller: SectionId, seq: number): void {
    const record = this.#callerRecord(caller)
    record.lastMoved = Math.max(record.lastMoved, seq)
  }

  /**
   * Whether the call may have moved between nodes with its process, so that another node may have received it, too.
   * Only the highest moved call number is stored per caller, so all earlier calls count as moved as well.
   */
  mayHaveMoved(caller: SectionId, seq: number): boolean {
    return seq <= (this.#callers.get(caller)?.lastMoved ?? 0)
  }

  /**
   * Returns the record of a call that has arrived before. For a new call, records it as running and returns
   * `undefined`, which means that the call must be executed.
   */
  receive(caller: SectionId, seq: number, process: string, deadlineMs: number): CallRecord | undefined {
    const record = this.#callerRecord(caller)
    const { calls } = record
    const existingCall = calls.get(seq)
    if (existingCall !== undefined) return existingCall
    if (isCallBelowWatermark(record, process, seq)) return { _tag: "Settled" }
    if (this.#isRejected(caller, seq)) return REJECTED_CALL_RECORD
    record.emptySinceMs = undefined
    this.#add(record, storedCall("Running", process, { caller, seq, deadlineMs, reply: undefined }))
    return undefined
  }

  /**
   * Records the response, for retries of the call. The caller doesn't retry a call below its watermark, so the record
   * of such a call is dropped instead.
   */
  recordResponse(caller: SectionId, seq: number, reply: unknown): void {
    const record = this.#callers.get(caller)
    const call = record?.calls.get(seq)
    if (record === undefined || call === undefined) return
    if (seq < record.watermark) return this.#drop(record, call)
    call._tag = "Answered"
    call.reply = reply
  }

  /** Drops the record of a call that was not executed here and never will be. */
  forget(caller: SectionId, seq: number): void {
    const record = this.#callers.get(caller)
    if (record !== undefined) this.#drop(record, record.calls.get(seq))
  }

  /**
   * Raises the low watermark of a caller, and drops the responses below it. Call numbers rise, so the oldest calls come
   * first in the map.
   */
  raiseWatermark(caller: SectionId, watermark: number): void {
    const record = this.#callerRecord(caller)
    if (watermark > record.watermark) {
      record.watermark = watermark
      record.emptySinceMs = undefined
    }
    if (watermark > record.lowestUnsorted) sortCalls(record)
    for (const call of record.calls.values()) {
      if (call.seq >= watermark) break
      if (call._tag === "Answered") this.#drop(record, call)
    }
  }

  /**
   * Sets a caller's watermark for one process: the caller needs no more responses from that process below the last
   * number in `calls`, except for the listed numbers. The watermark expires `MAX_DUPLICATE_DELAY_MS` after `deadlineMs`.
   */
  setProcessWatermark(caller: SectionId, process: string, calls: OpenCalls, deadlineMs: number): void {
    const { processWatermarks } = this.#callerRecord(caller)
    const before = processWatermarks.get(process) ?? { calls: [], deadlineMs }
    processWatermarks.set(process, {
      calls: mergedOpenCalls(calls, before.calls),
      deadlineMs: Math.max(deadlineMs, before.deadlineMs)
    })
  }

  /** Yields each caller with its watermark, the lowest call number for which the caller may still wait. */
  *watermarks(): Generator<readonly [caller: SectionId, watermark: number]> {
    for (const [id, { watermark }] of this.#callers) if (watermark > 0) yield [id, watermark]
  }

  watermarkOf(caller: SectionId): number | undefined {
    return this.#callers.get(caller)?.watermark
  }

  /**
   * Drops the responses that no retry can request any more, and the records of callers that have been silent for long.
   */
  expire(nowMs: number): void {
    this.#rejectedCalls.expire(nowMs)
    if (!this.#isIndexUsed) this.#callsByProcess = undefined
    this.#callsByProcess?.dropEmptyLists()
    this.#isIndexUsed = false
    for (const [id, caller] of this.#callers) {
      for (const call of caller.calls.values()) {
        const { _tag, deadlineMs, process, seq } = call
        const isExpired = deadlineMs + MAX_DUPLICATE_DELAY_MS < nowMs ||
          (_tag === "Answered" && isCallBelowWatermark(caller, process, seq))
        if (isExpired) this.#drop(caller, call)
      }
      for (const [process, { calls, deadlineMs }] of caller.processWatermarks) {
        if (deadlineMs + MAX_DUPLICATE_DELAY_MS < nowMs || (calls.at(-1) ?? 0) <= caller.watermark) {
          caller.processWatermarks.delete(process)
        }
      }
      if (caller.calls.size + caller.processWatermarks.size > 0) caller.emptySinceMs = undefined
      else if (nowMs - (caller.emptySinceMs ??= nowMs) > FORGET_CALLER_MS) this.#callers.delete(id)
    }
  }

  get hasCallers(): boolean {
    return this.#callers.size > 0
  }

  /** Returns the responses and watermarks that must move with a process. */
  movingWith(process: string): Array<MovedCall> {
    if (this.#callers.size === 0) return []
    const movedCalls: Array<MovedCall> = []
    for (const call of this.#getOrBuildIndex().of(process)) {
      if (call._tag !== "Answered") continue
      const { caller, deadlineMs, reply, seq } = call
      const record = this.#callerRecord(caller)
      if (isCallBelowWatermark(record, process, seq)) this.#drop(record, call)
      else movedCalls.push({ caller, seq, deadlineMs, reply })
    }
    if (movedCalls.length > 1) movedCalls.sort((a, b) => a.seq - b.seq)
    for (const [caller, record] of this.#callers) {
      if (record.processWatermarks.size === 0) continue
      const processWatermark = record.processWatermarks.get(process)
      if (processWatermark !== undefined) {
        movedCalls.push({
          caller,
          seq: WATERMARK_SEQ,
          deadlineMs: processWatermark.deadlineMs,
          reply: [SUCCESS, processWatermark.calls]
        })
      }
    }
    return movedCalls
  }

  /** Adds the responses and watermarks that have arrived with a process that has moved to this node. */
  mergeMoved(process: string, movedCalls: ReadonlyArray<MovedCall>): void {
    for (const movedCall of movedCalls) {
      const { caller: id, deadlineMs, reply, seq } = movedCall
      const caller = this.#callerRecord(id)
      if (seq === WATERMARK_SEQ) {
        this.setProcessWatermark(id, process, asArray(asArray(reply)[1]).map(asCount), deadlineMs)
      }
      if (seq === WATERMARK_SEQ || seq < caller.watermark) continue
      this.#drop(caller, caller.calls.get(seq))
      this.#add(caller, storedCall("Answered", process, movedCall))
      caller.lowestUnsorted = Math.min(caller.lowestUnsorted, seq)
    }
  }

  get size(): number {
    return [...this.#callers.values()].reduce((sum, { calls }) => sum + calls.size, 0)
  }
}
