/**
 * The deduplication table of an image: responses to calls, progress with casts, and the lowest number that each caller still
 * waits for. Without it the next holder would execute late copies of old calls again. The node keeps it, and not the process,
 * since it must outlive the process; so it is captured when an image is sent, and installed once the copy has started.
 */
import type { CallTable, MovedCall } from "../../protocol/rules/calls.ts"
import type { CastProgress } from "../../protocol/rules/casts.ts"
import type { SectionId } from "../../protocol/rules/ids.ts"
import { asArray, asCount, asSection, asText } from "../../protocol/wire/reading.ts"
import { CALL_ERROR, STREAM } from "../../protocol/wire/callFrames.ts"
import { keyOf } from "../../util/keyOf.ts"

/** A process, as its table sees it. */
interface Handling {
  readonly snapshots: {
    noteCaller(caller: SectionId): void
    readonly onceStored: (settle: (isStored: boolean) => void) => void
  } | undefined
}

/** The parts of a node that keep the tables of its processes. */
export interface HandledTables<P> {
  readonly dispatch: {
    readonly calls: Pick<CallTable, "movingWith" | "hasCallers" | "settleBelow">
    readonly casts: {
      progress(process: P): ReadonlyArray<CastProgress>
      absorb(process: P, progress: ReadonlyArray<CastProgress>, isAll: boolean): void
    }
    readonly absorb: (
      process: string,
      answered: ReadonlyArray<MovedCall>,
      onceStored?: (settle: (isStored: boolean) => void) => void
    ) => void
  }
  readonly nowMs: () => number
}

export type Floors = ReadonlyArray<readonly [caller: SectionId, floor: number]>

export interface HandledTableOptions {
  /** Further calls that count as answered. */
  readonly answered?: ReadonlyArray<MovedCall>
  readonly floors: Floors
  /**
   * Set for snapshots: their reader continues without this node, whose streams have ended then. In a move, streams go
   * along.
   */
  readonly isForLoss?: boolean
}

const NONE: ReadonlyArray<never> = []
/** The table of a process that has had messages only from its own node. */
const EMPTY_TABLE: ReadonlyArray<unknown> = [NONE, NONE, NONE]

/** Captures and encodes the table. */
export const encodeHandled = <P>(
  { dispatch, nowMs }: HandledTables<P>,
  sworm: string,
  name: string,
  process: P | undefined,
  { answered = NONE, floors, isForLoss = false }: HandledTableOptions
): ReadonlyArray<unknown> => {
  const calls: ReadonlyArray<MovedCall> = dispatch.calls.hasCallers
    ? dispatch.calls.movingWith(keyOf(sworm, name))
    : NONE
  const casts = process === undefined ? NONE : dispatch.casts.progress(process)
  if (calls.length + answered.length + casts.length + floors.length === 0) return EMPTY_TABLE
  return [(isForLoss ? callsForLoss : movedCalls)(calls.concat(answered), nowMs()), movedCasts(casts), floors]
}

export interface Absorbing {
  /** Whether the process continues from the state that the table belongs to, which makes the table complete. */
  readonly isAll: boolean
  /** Whether the state contains the answered calls. Default `true`. */
  readonly withAnswers?: boolean
  /** Whether the snapshot store may lack the state: then the responses wait until it is stored. */
  readonly isUnstored?: boolean
}

/** A decoded table. */
export interface HandledTable {
  readonly calls: ReadonlyArray<MovedCall>
  readonly casts: ReadonlyArray<CastProgress>
  readonly floors: Floors
}

/** Decodes the whole table before any of it is applied. */
export const decodeHandled = (u: unknown, nowMs: number): HandledTable => {
  const [calls, casts, floors] = asArray(u, 3)
  return {
    calls: asArray(calls).map((call) => decodeMovedCall(call, nowMs)),
    casts: decodeCasts(casts),
    floors: readFloors(floors)
  }
}

const readFloors = (u: unknown): Floors =>
  asArray(u).map((item) => {
    const [caller, floor] = asArray(item, 2)
    return [asSection(caller), asCount(floor)]
  })

export const applyFloors = <P>({ dispatch }: Pick<HandledTables<P>, "dispatch">, floors: Floors): void => {
  for (const [caller, floor] of floors) dispatch.calls.settleBelow(caller, floor)
}

/** Installs a table, or merges it into the node's. */
export const applyHandled = <P extends Handling>(
  { dispatch }: Pick<HandledTables<P>, "dispatch">,
  sworm: string,
  name: string,
  process: P | undefined,
  { calls, casts, floors }: HandledTable,
  { isAll, isUnstored = false, withAnswers = true }: Absorbing
): void => {
  // repeated calls get the same response here
  if (withAnswers) dispatch.absorb(keyOf(sworm, name), calls, isUnstored ? process?.snapshots?.onceStored : undefined)
  applyFloors({ dispatch }, floors)
  if (process === undefined) return
  dispatch.casts.absorb(process, casts, isAll)
  for (const [caller] of floors) process.snapshots?.noteCaller(caller)
}

// ---- encoding

/** Drops from an encoded table of this age the responses whose deadlines have passed. */
export const withoutLapsedCalls = (table: unknown, ageMs: number): unknown => {
  const [calls, ...rest] = asArray(table)
  return [asArray(calls).filter((call) => Number(asArray(call)[2]) > ageMs), ...rest]
}

/** Encodes responses, without streams: those end with the old copy, and a repeated call begins a new one. */
const movedCalls = (calls: ReadonlyArray<MovedCall>, nowMs: number): ReadonlyArray<unknown> =>
  calls.filter((call) => !isStream(call)).map((call) => encodeMovedCall(call, nowMs))

const LOST_STREAM = [CALL_ERROR, ["OutcomeUnknown", "the stream's node was lost"]]

/** Encodes responses for a reader that continues without this node: streams count as ended. */
const callsForLoss = (calls: ReadonlyArray<MovedCall>, nowMs: number): ReadonlyArray<unknown> =>
  calls.map((call) => encodeMovedCall(isStream(call) ? { ...call, reply: LOST_STREAM } : call, nowMs))

const isStream = ({ reply }: MovedCall): boolean => (reply as readonly [number])[0] === STREAM

const encodeMovedCall = (call: MovedCall, nowMs: number): ReadonlyArray<unknown> => [
  call.caller,
  call.seq,
  Math.max(0, Math.ceil(call.deadlineMs - nowMs)),
  call.reply
]

const decodeMovedCall = (u: unknown, nowMs: number): MovedCall => {
  const [caller, seq, remainingMs, reply] = asArray(u, 4)
  return { caller: asText(caller), seq: asCount(seq), deadlineMs: nowMs + asCount(remainingMs), reply }
}

/** Encodes the progress with casts. */
const movedCasts = (progress: ReadonlyArray<CastProgress>): ReadonlyArray<unknown> =>
  progress.map(({ last, sender, series }) => [sender, series, last])

const decodeCasts = (u: unknown): ReadonlyArray<CastProgress> =>
  asArray(u).map((item) => {
    const [sender, series, last] = asArray(item, 3)
    return { sender: asText(sender), series: asCount(series), last: asCount(last) }
  })
