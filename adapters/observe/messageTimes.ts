/** Times of calls by message, merged from all nodes, for `/messages`. */
import { noParts, PARTS } from "../../src/services/inspection/callTimes.ts"
import type { NodeMessages, RecordedMessage } from "../../src/services/inspection/clusterRecord.ts"
import { addSparse, makeLatencies, percentile } from "../../src/util/latencies.ts"
import type { MessagesResponse, MessageTimes } from "./responses.ts"

const MAX_MESSAGES = 500

const rounded = (ms: number): number => Math.round(ms * 1000) / 1000

const timesOf = (recorded: ReadonlyArray<RecordedMessage>): MessageTimes => {
  const latencies = makeLatencies()
  const parts = noParts()
  let [calls, errors] = [0, 0]
  for (const one of recorded) {
    calls += one.calls
    errors += one.errors
    addSparse(latencies, one.latencies)
    for (const part of PARTS) parts[part] += one.parts[part]
  }
  for (const part of PARTS) parts[part] = rounded(parts[part] / Math.max(1, calls))
  return {
    calls,
    errors,
    mean: rounded(PARTS.reduce((sum, part) => sum + parts[part], 0)),
    p99: rounded(percentile(latencies, 0.99) ?? 0),
    parts,
    mostly: PARTS.reduce((most, part) => parts[part] > parts[most] ? part : most)
  }
}

interface OnNode {
  readonly node: string
  readonly recorded: RecordedMessage
}

export const messagesOf = (nodes: ReadonlyArray<NodeMessages>, minutes: number): MessagesResponse => {
  const byMessage = new Map<string, Array<OnNode>>()
  for (const { messages = [], node } of nodes) {
    for (const recorded of messages) {
      const key = `${recorded.sworm}\n${recorded.type}\n${recorded.message}`
      const known = byMessage.get(key)
      if (known === undefined) byMessage.set(key, [{ node, recorded }])
      else known.push({ node, recorded })
    }
  }
  const messages = Array.from(byMessage.values(), (all) => {
    const { message, sworm, type } = all[0]!.recorded
    const times = timesOf(all.map(({ recorded }) => recorded))
    const nodes = all.map(({ node, recorded }) => ({ node, ...timesOf([recorded]) }))
    return { sworm, type, message, ...times, nodes: nodes.sort((a, b) => b.mean - a.mean) }
  })
  return {
    minutes,
    silent: nodes.flatMap(({ messages, node }) => messages === undefined ? [node] : []),
    messages: messages.sort((a, b) => b.calls * b.mean - a.calls * a.mean).slice(0, MAX_MESSAGES)
  }
}
