/**
 * Health of each node, and its view of the members, for the page and the command. Requested from all nodes when somebody
 * looks. Members answer members only, so visitors have no health data.
 */
import { Duration, Effect, Metric } from "effect"
import { webConnections } from "../../messaging/calls/webConnections.ts"
import { sectionOf } from "../../membership/views.ts"
import { isGone, type MemberRecord } from "../../protocol/rules/members.ts"
import { Method } from "../../messaging/requests/table.ts"
import { usage } from "../../util/environment.ts"
import { type NodeTimes, nodeTimesOf, receivedTimes } from "./callTimes.ts"
import type { InspectedParts } from "./parts.ts"
import { problemsOf } from "./problems.ts"
import type { SentCondition } from "../../messaging/requests/messages/reports.ts"

const TIMEOUT_MS = 2000
const ASKED_AT_A_TIME = 16
/** Cache time: each node is asked once in this time, however many people look. */
const FRESH_MS = 900
/** Number of processes with the longest mailboxes in a response. */
const BUSIEST = 5
/** Number of slowest messages and processes in a response. */
const SLOWEST = 5

export type Busy = SentCondition["busiest"][number]

export interface Condition extends Omit<SentCondition, "times"> {
  readonly node: string
  /** Round-trip time of the request, including delays on the node. */
  readonly answeredInMs: number
  /** Offset of its clock to this node's, with an error of up to half of `answeredInMs`. */
  readonly clockAheadMs: number
  /** Number of its changes that have not been replicated to this node. */
  readonly newsBehind: number
  /** The node's slowest calls. */
  readonly times?: NodeTimes | undefined
}

/** A node without health data. */
export interface SilentNode {
  readonly node: string
  readonly error: string
}

export type Conditions = ReadonlyArray<Condition | SilentNode>

type OwnCondition = Omit<Condition, "node" | "answeredInMs" | "clockAheadMs" | "newsBehind">

const own = Effect.fnUntraced(
  function* (engine: InspectedParts, withProblems: boolean): Effect.fn.Return<OwnCondition> {
    const { parts } = engine.core
    let [count, waiting] = [0, 0]
    let busiest: Array<Busy> = []
    for (const { id: sworm } of parts.processes.sworms()) {
      for (const { name, queued: { length } } of parts.processes.of(sworm)) {
        count++
        waiting += length
        if (length <= (busiest[BUSIEST - 1]?.waiting ?? 0)) continue
        busiest = [...busiest, { sworm, name, waiting: length }].sort((a, b) => b.waiting - a.waiting).slice(0, BUSIEST)
      }
    }
    return {
      ...usage(),
      memoryFull: parts.memory.fullness(),
      processes: count,
      waiting,
      busiest,
      sees: Object.fromEntries(parts.members.everyone().map(({ id, status }) => [id, status])),
      times: nodeTimesOf(parts.timings.recent, SLOWEST),
      problems: withProblems ? problemsOf(engine) : undefined,
      webConnections: (yield* Metric.value(webConnections)).value
    }
  }
)

export interface ConditionRequests {
  /** Health of all nodes, and their views of the members. */
  readonly conditions: Effect.Effect<Conditions>
  /** The same with their problems, which `sworm top` doesn't need. */
  readonly conditionsWithProblems: Effect.Effect<Conditions>
}

export const makeConditions = (engine: InspectedParts): ConditionRequests => {
  const { isVisitor, members, node, nowMs, requests, sections: { replica }, wallMs } = engine.core.parts
  if (isVisitor) return { conditions: Effect.succeed([]), conditionsWithProblems: Effect.succeed([]) }
  const versionOfOwn = (): number => replica.version(replica.own)
  requests.answer(
    Method.condition,
    (withProblems) =>
      Effect.map(own(engine, withProblems), (condition) => ({ wallMs: wallMs(), version: versionOfOwn(), condition }))
  )
  const ask = Effect.fnUntraced(
    function* (member: MemberRecord, withProblems: boolean): Effect.fn.Return<Condition | SilentNode> {
      const { id } = member
      if (id === node.id) {
        return { node: id, answeredInMs: 0, clockAheadMs: 0, newsBehind: 0, ...yield* own(engine, withProblems) }
      }
      const beganMs = nowMs()
      const reply = yield* Effect.result(requests.ask(id, Method.condition, withProblems, TIMEOUT_MS))
      if (reply._tag === "Failure") return { node: id, error: reply.failure.detail }
      const { condition, version, wallMs: theirMs } = reply.success
      const answeredInMs = nowMs() - beganMs
      return {
        node: id,
        answeredInMs,
        clockAheadMs: Math.round(theirMs - (wallMs() - answeredInMs / 2)),
        newsBehind: Math.max(0, version - replica.version(sectionOf(member))),
        ...condition,
        times: condition.times && receivedTimes(condition.times)
      }
    }
  )
  const askAll = (withProblems: boolean): Effect.Effect<Conditions> => {
    const all = Effect.suspend(() => {
      const here = members.everyone().filter(({ status }) => !isGone(status))
      return Effect.forEach(here, (member) => ask(member, withProblems), { concurrency: ASKED_AT_A_TIME })
    })
    return Effect.runSync(Effect.cachedWithTTL(all, Duration.millis(FRESH_MS)))
  }
  return { conditions: askAll(false), conditionsWithProblems: askAll(true) }
}

export { STORE_ADVICE } from "../../node/storeFailures.ts"
