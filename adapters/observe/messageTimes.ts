/** Merges the call durations of all nodes by message, for `/messages`. */
import { CALL_PHASES, zeroPhaseTimes } from "../../src/services/inspection/callTimes.ts"
import type { NodeMessages, RecordedMessage } from "../../src/services/inspection/clusterRecord.ts"
import { addSparse, makeLatencies, percentile } from "../../src/util/pacing/latencyHistogram.ts"
import type { MessagesResponse, MessageTimes } from "./responses.ts"

const MAX_MESSAGES = 500

const roundToMicroseconds = (ms: number): number => Math.round(ms * 1000) / 1000

const timesOf = (recordedTimes: ReadonlyArray<RecordedMessage>): MessageTimes => {
  const latencies = makeLatencies()
  const parts = zeroPhaseTimes()
  let [calls, errors] = [0, 0]
  for (const record of recordedTimes) {
    calls += record.calls
    errors += record.errors
    addSparse(latencies, record.latencies)
    for (const part of CALL_PHASES) parts[part] += record.parts[part]
  }
  for (const part of CALL_PHASES) parts[part] = roundToMicroseconds(parts[part] / Math.max(1, calls))
  return {
    calls,
    errors,
    mean: roundToMicroseconds(CALL_PHASES.reduce((sum, part) => sum + parts[part], 0)),
    p99: roundToMicroseconds(percentile(latencies, 0.99) ?? 0),
    parts,
    mostly: CALL_PHASES.reduce((most, part) => parts[part] > parts[most] ? part : most)
  }
}

interface NodeMessageRecord {
  readonly node: string
  readonly recorded: RecordedMessage
}

/** Builds the response of `/messages`, in which the messages with the most total time come first. */
export const messagesOf = (nodes: ReadonlyArray<NodeMessages>, minutes: number): Omit<MessagesResponse, "partial"> => {
  const byMessage = new Map<string, Array<NodeMessageRecord>>()
  for (const { messages = [], node } of nodes) {
    for (const recordedTimes of messages) {
      const key = `${recordedTimes.sworm}\n${recordedTimes.type}\n${recordedTimes.message}`
      const group = byMessage.get(key)
      if (group === undefined) byMessage.set(key, [{ node, recorded: recordedTimes }])
      else group.push({ node, recorded: recordedTimes })
    }
  }
  const messages = Array.from(byMessage.values(), (nodeRecords) => {
    const { message, sworm, type } = nodeRecords[0]!.recorded
    const times = timesOf(nodeRecords.map(({ recorded: recordedTimes }) => recordedTimes))
    const nodes = nodeRecords.map(({ node, recorded: recordedTimes }) => ({ node, ...timesOf([recordedTimes]) }))
    return { sworm, type, message, ...times, nodes: nodes.sort((a, b) => b.mean - a.mean) }
  })
  return {
    minutes,
    silent: nodes.flatMap(({ messages, node }) => messages === undefined ? [node] : []),
    messages: messages.sort((a, b) => b.calls * b.mean - a.calls * a.mean).slice(0, MAX_MESSAGES)
  }
}
