/** Defines call times as nodes exchange them, and as the JSON routes `/times` and `/nodes` show them. */
import type { SentTimes } from "../../messaging/requests/messages/reports.ts"
import type { CallTotals, RecentCallTotals } from "../../process/load/callLatency.ts"
import { CALL_PHASES, type PhaseTimes } from "../../process/load/callStatistics.ts"

export { CALL_PHASES, type PhaseTimes, zeroPhaseTimes } from "../../process/load/callStatistics.ts"

/** The times of the calls with one message, or to one process. All times are averages in ms, except `longestMs`. */
export interface CallTimes {
  readonly sworm: string
  readonly type: string
  readonly message?: string
  readonly name?: string
  /** The estimated number of calls. */
  readonly calls: number
  /** The time from a call's arrival at the node to its response. */
  readonly ms: number
  readonly longestMs: number
  /** The breakdown of `ms` into phases. */
  readonly parts: PhaseTimes
  /** The phase that takes the most time. */
  readonly mostly: keyof PhaseTimes
}

/** The call times of a node, the slowest first. */
export interface NodeTimes {
  /** The length of the period in which the calls were made. */
  readonly forMs: number
  readonly messages: ReadonlyArray<CallTimes>
  readonly processes: ReadonlyArray<CallTimes>
}

const rounded = (ms: number): number => Math.round(ms * 1000) / 1000

const timesOf = ({ calls, longest, message, name, parts, sworm, type }: CallTotals): CallTimes => {
  const average = Object.fromEntries(
    CALL_PHASES.map((part) => [part, rounded(parts[part] / calls)])
  ) as unknown as PhaseTimes
  return {
    sworm,
    type,
    ...message === undefined ? {} : { message },
    ...name === undefined ? {} : { name },
    calls,
    ms: rounded(CALL_PHASES.reduce((sum, part) => sum + parts[part], 0) / calls),
    longestMs: rounded(longest),
    parts: average,
    mostly: CALL_PHASES.reduce((slowestPart, part) => parts[part] > parts[slowestPart] ? part : slowestPart)
  }
}

/** Computes average call times, slowest first. At most `limit` messages and `limit` processes are returned. */
export const nodeTimesOf = ({ forMs, messages, processes }: RecentCallTotals, limit = Infinity): NodeTimes => {
  const slowest = (sums: ReadonlyArray<CallTotals>) => sums.map(timesOf).sort((a, b) => b.ms - a.ms).slice(0, limit)
  return { forMs: Math.round(forMs), messages: slowest(messages), processes: slowest(processes) }
}

/** Computes the derived fields of another node's call times, which that node doesn't send. */
export const receivedTimes = ({ forMs, messages, processes }: SentTimes): NodeTimes => {
  const complete = ({ calls: sentCalls, longestMs, parts, ...identity }: SentTimes["messages"][number]): CallTimes => {
    const calls = Math.max(1, sentCalls)
    const sums = Object.fromEntries(CALL_PHASES.map((part) => [part, parts[part] * calls])) as unknown as PhaseTimes
    return timesOf({ ...identity, calls, longest: longestMs, parts: sums } as CallTotals)
  }
  return { forMs, messages: messages.map(complete), processes: processes.map(complete) }
}
