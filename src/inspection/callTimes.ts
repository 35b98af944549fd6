/** Call times as nodes send them to each other and as they are shown: the JSON of `/times` and `/nodes`. */
import { asArray, asMillis, asText, optional } from "../protocol/wire/reading.ts"
import { PARTS } from "../process/recordedCalls.ts"
import type { Parts, Recent, Sum } from "../process/timings.ts"

export { noParts, PARTS } from "../process/recordedCalls.ts"
export type { Parts } from "../process/timings.ts"

/** The calls of one message, or to one process. Times are averages in ms. */
export interface CallTimes {
  readonly sworm: string
  readonly type: string
  readonly message?: string
  readonly name?: string
  /** The estimated number of calls. */
  readonly calls: number
  /** The time from the arrival at the node to the answer. */
  readonly ms: number
  readonly longestMs: number
  /** The parts of `ms`. */
  readonly parts: Parts
  /** The part that takes most. */
  readonly mostly: keyof Parts
}

/** The call times of a node, the slowest first. */
export interface NodeTimes {
  /** The length of the period in which the calls were made. */
  readonly forMs: number
  readonly messages: ReadonlyArray<CallTimes>
  readonly processes: ReadonlyArray<CallTimes>
}

const rounded = (ms: number): number => Math.round(ms * 1000) / 1000

const timesOf = ({ calls, longest, message, name, parts, sworm, type }: Sum): CallTimes => {
  const average = Object.fromEntries(PARTS.map((part) => [part, rounded(parts[part] / calls)])) as unknown as Parts
  return {
    sworm,
    type,
    ...message === undefined ? {} : { message },
    ...name === undefined ? {} : { name },
    calls,
    ms: rounded(PARTS.reduce((sum, part) => sum + parts[part], 0) / calls),
    longestMs: rounded(longest),
    parts: average,
    mostly: PARTS.reduce((most, part) => parts[part] > parts[most] ? part : most)
  }
}

/** Sorts and averages; `limit` is the most messages, and the most processes. */
export const nodeTimesOf = ({ forMs, messages, processes }: Recent, limit = Infinity): NodeTimes => {
  const slowest = (sums: ReadonlyArray<Sum>) => sums.map(timesOf).sort((a, b) => b.ms - a.ms).slice(0, limit)
  return { forMs: Math.round(forMs), messages: slowest(messages), processes: slowest(processes) }
}

// ---- between nodes

/** `busy` is sent as a share of `waiting`, so that the sum is right on nodes of releases that know only four parts. */
export const encodeParts = ({ busy, handler, replicas, store, waiting }: Parts): ReadonlyArray<number> => [
  waiting + busy,
  handler,
  replicas,
  store,
  busy
]

export const decodeParts = (u: unknown, factor = 1): Parts => {
  const [waiting = 0, handler = 0, replicas = 0, store = 0, busy = 0] = asArray(u).slice(0, PARTS.length)
    .map((ms) => asMillis(ms) * factor)
  return { waiting: Math.max(0, waiting - busy), handler, replicas, store, busy }
}

const encodeOne = ({ calls, longestMs, message, name, parts, sworm, type }: CallTimes): ReadonlyArray<unknown> => [
  sworm,
  type,
  message ?? null,
  name ?? null,
  calls,
  longestMs,
  encodeParts(parts)
]

const decodeOne = (u: unknown): CallTimes => {
  const [sworm, type, messageField, nameField, callsField, longest, partsField] = asArray(u)
  const [message, name] = [optional(messageField, asText), optional(nameField, asText)]
  const calls = Math.max(1, asMillis(callsField))
  const parts = decodeParts(partsField, calls)
  const of = { ...message === undefined ? {} : { message }, ...name === undefined ? {} : { name } }
  return timesOf({ sworm: asText(sworm), type: asText(type), ...of, calls, longest: asMillis(longest), parts })
}

export const encodeTimes = ({ forMs, messages, processes }: NodeTimes): ReadonlyArray<unknown> => [
  forMs,
  messages.map(encodeOne),
  processes.map(encodeOne)
]

export const decodeTimes = (u: unknown): NodeTimes => {
  const [forMs, messages, processes] = asArray(u)
  return {
    forMs: asMillis(forMs),
    messages: asArray(messages).map(decodeOne),
    processes: asArray(processes).map(decodeOne)
  }
}
