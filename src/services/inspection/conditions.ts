/**
 * Collects the health of each node and its view of the members, for the dashboard and the CLI. The data is requested
 * from all nodes on demand. Members respond only to members, so a visitor gets no health data.
 */
import { Duration, Effect, Metric } from "effect"
import { sectionOf } from "../../membership/memberViews.ts"
import { webConnections } from "../../messaging/calls/webConnections.ts"
import { isGone, type MemberRecord } from "../../protocol/rules/members.ts"
import { Method } from "../../messaging/requests/table.ts"
import { usage } from "../../util/environment.ts"
import { type NodeTimes, nodeTimesOf, receivedTimes } from "./callTimes.ts"
import type { InspectedParts } from "./inspectedParts.ts"
import { problemsOf } from "./problems.ts"
import type { SentCondition } from "../../messaging/requests/messages/reports.ts"

const TIMEOUT_MS = 2000
const REQUEST_CONCURRENCY = 16
/** Each node gets at most one request in this time, however many dashboards are open. */
const CACHE_TTL_MS = 900
/** A response lists this many processes with the longest mailboxes. */
const MAX_BUSIEST = 5
/** A response lists this many of the slowest messages, and of the slowest processes. */
const MAX_SLOWEST = 5

export type BusyProcess = SentCondition["busiest"][number]

export interface Condition extends Omit<SentCondition, "times"> {
  readonly node: string
  /** The round-trip time of the request, including delays on the other node. */
  readonly answeredInMs: number
  /** How far the node's clock is ahead of this node's. The error is at most half of `answeredInMs`. */
  readonly clockAheadMs: number
  /** The number of the node's changes that have not been replicated to this node yet. */
  readonly newsBehind: number
  /** The node's slowest calls. */
  readonly times?: NodeTimes | undefined
}

/** A node that hasn't responded to the request for its health. */
export interface SilentNode {
  readonly node: string
  readonly error: string
}

export type Conditions = ReadonlyArray<Condition | SilentNode>

type OwnCondition = Omit<Condition, "node" | "answeredInMs" | "clockAheadMs" | "newsBehind">

const ownCondition = Effect.fnUntraced(
  function* (engine: InspectedParts, withProblems: boolean): Effect.fn.Return<OwnCondition> {
    const { parts } = engine.core
    const count = parts.processes.sworms().reduce((sum, { id }) => sum + parts.processes.count(id), 0)
    let waiting = 0
    let busiest: Array<BusyProcess> = []
    for (const { name, queued: { length }, sworm } of parts.processes.census.noteworthy()) {
      waiting += length
      if (length <= (busiest[MAX_BUSIEST - 1]?.waiting ?? 0)) continue
      busiest = [...busiest, { sworm, name, waiting: length }].sort((a, b) => b.waiting - a.waiting).slice(
        0,
        MAX_BUSIEST
      )
    }
    return {
      ...usage(),
      memoryFull: parts.memory.usageRatio(),
      processes: count,
      waiting,
      busiest,
      sees: Object.fromEntries(parts.members.everyone().map(({ id, status }) => [id, status])),
      times: nodeTimesOf(parts.timings.recent, MAX_SLOWEST),
      problems: withProblems ? problemsOf(engine) : undefined,
      webConnections: (yield* Metric.value(webConnections)).value
    }
  }
)

export interface ConditionRequests {
  /** The health of all nodes, and their views of the members. */
  readonly conditions: Effect.Effect<Conditions>
  /** Reads the cluster's conditions together with each node's problems, which `sworm top` doesn't need. */
  readonly conditionsWithProblems: Effect.Effect<Conditions>
}

export const makeConditions = (engine: InspectedParts): ConditionRequests => {
  const { isVisitor, members, node, nowMs, requests, sections: { replica }, wallMs } = engine.core.parts
  if (isVisitor) return { conditions: Effect.succeed([]), conditionsWithProblems: Effect.succeed([]) }
  const ownVersion = (): number => replica.version(replica.own)
  requests.answer(
    Method.condition,
    (withProblems) =>
      Effect.map(
        ownCondition(engine, withProblems),
        (condition) => ({ wallMs: wallMs(), version: ownVersion(), condition })
      )
  )
  const requestCondition = Effect.fnUntraced(
    function* (member: MemberRecord, withProblems: boolean): Effect.fn.Return<Condition | SilentNode> {
      const { id } = member
      if (id === node.id) {
        return {
          node: id,
          answeredInMs: 0,
          clockAheadMs: 0,
          newsBehind: 0,
          ...yield* ownCondition(engine, withProblems)
        }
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
  const cachedConditions = (withProblems: boolean): Effect.Effect<Conditions> => {
    const requestAll = Effect.suspend(() => {
      const runningMembers = members.everyone().filter(({ status }) => !isGone(status))
      return Effect.forEach(runningMembers, (member) => requestCondition(member, withProblems), {
        concurrency: REQUEST_CONCURRENCY
      })
    })
    return Effect.runSync(Effect.cachedWithTTL(requestAll, Duration.millis(CACHE_TTL_MS)))
  }
  return { conditions: cachedConditions(false), conditionsWithProblems: cachedConditions(true) }
}

export { STORE_ADVICE } from "../../node/storeFailures.ts"
