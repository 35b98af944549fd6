/**
 * The deduplication table of a process: the responses to calls, the progress of casts, and each caller's watermark:
 * the lowest sequence number that the caller still waits for. Without the table, the next instance would execute
 * late retries of old calls again. The node holds the table, since it must outlive the process. The table is captured
 * when the process's state is sent to another node or to the store, and installed once the new instance has started.
 */
import { type CallTable, type MovedCall, WATERMARK_SEQ } from "../../protocol/rules/calls.ts"
import type { CastProgress } from "../../protocol/rules/casts.ts"
import type { SectionId } from "../../protocol/rules/ids.ts"
import { keyOf } from "../../protocol/table/keyOf.ts"
import { CALL_ERROR, STREAM } from "../../protocol/wire/callFrames.ts"
import { asArray, asCount, asSection, asText } from "../../protocol/wire/decoders.ts"
import { estimateBytes } from "../../protocol/wire/estimateBytes.ts"

/** The members of a process that are needed to install its deduplication table. */
interface ProcessWithSnapshots {
  readonly snapshots: {
    noteCaller(caller: SectionId): void
    readonly onceStored: (settle: (isStored: boolean) => void) => void
  } | undefined
}

/** The parts of a node that hold the deduplication tables of its processes. */
export interface DedupTables<P> {
  readonly dispatch: {
    readonly calls: Pick<CallTable, "movingWith" | "hasCallers" | "raiseWatermark">
    readonly casts: {
      progress(process: P): ReadonlyArray<CastProgress>
      mergeDedup(process: P, progress: ReadonlyArray<CastProgress>, isComplete: boolean): void
    }
    readonly mergeDedup: (
      process: string,
      answered: ReadonlyArray<MovedCall>,
      onceStored?: (settle: (isStored: boolean) => void) => void
    ) => void
  }
  readonly nowMs: () => number
}

/** The lowest sequence number for whose response each caller still waits. */
export type CallerWatermarks = ReadonlyArray<readonly [caller: SectionId, watermark: number]>

export interface DedupTableOptions {
  /** Calls whose responses the node's table doesn't have yet, but that the encoded table must list as answered. */
  readonly answered?: ReadonlyArray<MovedCall>
  readonly watermarks: CallerWatermarks
  /**
   * Whether the table is for a snapshot, which is read after this node is lost. Open streams then count as failed,
   * whereas after a move their calls are retried.
   */
  readonly isForFailover?: boolean
  /** The room for responses. The earliest responses beyond it only record that their calls were executed. */
  readonly maxResponseBytes?: number | undefined
}

const NONE: ReadonlyArray<never> = []
/** The table of a process that has had messages only from its own node. */
const EMPTY_TABLE: ReadonlyArray<unknown> = [NONE, NONE, NONE]

/** Captures and encodes the table. */
export const encodeDedup = <P>(
  { dispatch, nowMs }: DedupTables<P>,
  sworm: string,
  name: string,
  process: P | undefined,
  { answered = NONE, watermarks, isForFailover = false, maxResponseBytes = Infinity }: DedupTableOptions
): ReadonlyArray<unknown> => {
  const calls: ReadonlyArray<MovedCall> = dispatch.calls.hasCallers
    ? dispatch.calls.movingWith(keyOf(sworm, name))
    : NONE
  const casts = process === undefined ? NONE : dispatch.casts.progress(process)
  if (calls.length + answered.length + casts.length + watermarks.length === 0) return EMPTY_TABLE
  return [
    (isForFailover ? encodeCallsForSnapshot : encodeCallsForMove)(
      withinBytes(calls.concat(answered), maxResponseBytes),
      nowMs()
    ),
    encodeCasts(casts),
    watermarks
  ]
}

/** The options for installing a deduplication table. */
export interface AbsorbOptions {
  /** Whether the process continues from the state that the table belongs to, which makes the table complete. */
  readonly isComplete: boolean
  /** Whether the state includes the effects of the answered calls. The default is `true`. */
  readonly includesResponses?: boolean
  /** Whether the store may lack the state. The responses are then withheld until the state is stored. */
  readonly isUnstored?: boolean
}

/** A decoded table. */
export interface DedupTable {
  readonly calls: ReadonlyArray<MovedCall>
  readonly casts: ReadonlyArray<CastProgress>
  readonly watermarks: CallerWatermarks
}

/** Decodes the whole table before any of it is applied. */
export const decodeDedup = (encoded: unknown, nowMs: number): DedupTable => {
  const [calls, casts, watermarks] = asArray(encoded, 3)
  return {
    calls: asArray(calls).map((call) => decodeMovedCall(call, nowMs)),
    casts: decodeCasts(casts),
    watermarks: readWatermarks(watermarks)
  }
}

const readWatermarks = (encoded: unknown): CallerWatermarks =>
  asArray(encoded).map((item) => {
    const [caller, watermark] = asArray(item, 2)
    return [asSection(caller), asCount(watermark)]
  })

/**
 * Records each caller's watermark: the sequence number below which the caller waits for no response, so that late
 * retries of those calls are not executed.
 */
export const applyWatermarks = <P>(
  { dispatch }: Pick<DedupTables<P>, "dispatch">,
  watermarks: CallerWatermarks
): void => {
  for (const [caller, watermark] of watermarks) dispatch.calls.raiseWatermark(caller, watermark)
}

/** Installs a deduplication table, or merges it into the table that this node already has. */
export const applyDedup = <P extends ProcessWithSnapshots>(
  { dispatch }: Pick<DedupTables<P>, "dispatch">,
  sworm: string,
  name: string,
  process: P | undefined,
  { calls, casts, watermarks }: DedupTable,
  { isComplete, isUnstored = false, includesResponses = true }: AbsorbOptions
): void => {
  // Retries of the answered calls must get the same responses on this node.
  if (includesResponses) {
    dispatch.mergeDedup(keyOf(sworm, name), calls, isUnstored ? process?.snapshots?.onceStored : undefined)
  }
  applyWatermarks({ dispatch }, watermarks)
  if (process === undefined) return
  dispatch.casts.mergeDedup(process, casts, isComplete)
  for (const [caller] of watermarks) process.snapshots?.noteCaller(caller)
}

// ---- encoding

/** Removes the responses whose deadlines have passed from a table that was encoded `ageMs` ago. */
export const withoutLapsedCalls = (table: unknown, ageMs: number): unknown => {
  const [calls, ...rest] = asArray(table)
  return [asArray(calls).filter((call) => Number(asArray(call)[2]) > ageMs), ...rest]
}

/**
 * Encodes responses, except for streams. A stream ends with the old instance, and the retried call opens a new stream.
 */
const encodeCallsForMove = (calls: ReadonlyArray<MovedCall>, nowMs: number): ReadonlyArray<unknown> =>
  calls.filter((call) => !isStream(call)).map((call) => encodeMovedCall(call, nowMs))

const LOST_STREAM_RESPONSE = [CALL_ERROR, ["OutcomeUnknown", "the stream's node was lost"]]

/** Encodes responses for an instance that starts after this node is lost, for which open streams have failed. */
const encodeCallsForSnapshot = (calls: ReadonlyArray<MovedCall>, nowMs: number): ReadonlyArray<unknown> =>
  calls.map((call) => encodeMovedCall(isStream(call) ? { ...call, reply: LOST_STREAM_RESPONSE } : call, nowMs))

/** A response of up to this size is never omitted, since `OMITTED_RESPONSE` would take as much room. */
const SMALL_RESPONSE_BYTES = 100
const OMITTED_RESPONSE = [CALL_ERROR, ["OutcomeUnknown", "it was executed, but its response was lost with its node"]]

/**
 * Replaces the responses that exceed `maxBytes` together, in place. The latest responses stay, since the callers have most
 * likely received the others.
 */
const withinBytes = (calls: Array<MovedCall>, maxBytes: number): ReadonlyArray<MovedCall> => {
  let remainingBytes = maxBytes
  for (let at = maxBytes === Infinity ? -1 : calls.length - 1; at >= 0; at--) {
    const call = calls[at]!
    const bytes = estimateBytes(call.reply)
    if (bytes <= remainingBytes) remainingBytes -= bytes
    else if (bytes > SMALL_RESPONSE_BYTES && call.seq !== WATERMARK_SEQ) {
      calls[at] = { ...call, reply: OMITTED_RESPONSE }
    }
  }
  return calls
}

const isStream = ({ reply }: MovedCall): boolean => (reply as readonly [number])[0] === STREAM

const encodeMovedCall = (call: MovedCall, nowMs: number): ReadonlyArray<unknown> => [
  call.caller,
  call.seq,
  Math.max(0, Math.ceil(call.deadlineMs - nowMs)),
  call.reply
]

const decodeMovedCall = (encoded: unknown, nowMs: number): MovedCall => {
  const [caller, seq, remainingMs, reply] = asArray(encoded, 4)
  return { caller: asText(caller), seq: asCount(seq), deadlineMs: nowMs + asCount(remainingMs), reply }
}

const encodeCasts = (progress: ReadonlyArray<CastProgress>): ReadonlyArray<unknown> =>
  progress.map(({ last, sender, series }) => [sender, series, last])

const decodeCasts = (encoded: unknown): ReadonlyArray<CastProgress> =>
  asArray(encoded).map((item) => {
    const [sender, series, last] = asArray(item, 3)
    return { sender: asText(sender), series: asCount(series), last: asCount(last) }
  })
