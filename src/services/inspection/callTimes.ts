/** Call times as nodes send them to each other and as they are shown: the JSON of `/times` and `/nodes`. */
import { PARTS, type Parts } from "../../process/recordedCalls.ts"
import type { Recent, Sum } from "../../process/callLatency.ts"
import type { SentTimes } from "../../messaging/requests/messages/reports.ts"

export { noParts, PARTS, type Parts } from "../../process/recordedCalls.ts"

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

/** Completes the times of another node, which sends only what can't be computed from the rest. */
export const receivedTimes = ({ forMs, messages, processes }: SentTimes): NodeTimes => {
  const complete = ({ calls: sent, longestMs, parts, ...of }: SentTimes["messages"][number]): CallTimes => {
    const calls = Math.max(1, sent)
    const sums = Object.fromEntries(PARTS.map((part) => [part, parts[part] * calls])) as unknown as Parts
    return timesOf({ ...of, calls, longest: longestMs, parts: sums } as Sum)
  }
  return { forMs, messages: messages.map(complete), processes: processes.map(complete) }
}
