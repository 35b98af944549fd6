/**
 * Each checker of the slow cluster compares the history of one list with one guarantee. The checkers see only
 * responses, the code of the lists, and what Sworm reports:
 *
 * - `lost`: each acknowledged value is in the final list.
 * - `doubled`: no list has a value twice.
 * - `stale`: each response continues all responses that had arrived before its call began.
 * - `twice`: no instance serves after its successor, no executions of `run` overlap, and Sworm merges no second
 *   instance of a list without snapshots.
 * - `restarted`: a list that has acknowledged a value never starts from its args again.
 * - `epochs`: on a strict backend, no lower epoch serves after a higher one.
 * - `outage`: during a partition, a majority that has the state of a list serves that list after a failover.
 * - `down`: after the faults, each list responds.
 *
 * A seed also fails as `stuck` if a node doesn't finish its join or its shutdown, and as `unadvised` if it needs an operator
 * whom the log gives no remedy. The checkers excuse these cases:
 *
 * - A list without snapshots loses its values when its node is killed, is cut from its store for more than 3 s, is
 *   declared dead in a partition, is stalled when the list starts again after one, or leaves while it reaches no host.
 * - On gossip, a list with snapshots loses its values when its node and its replica have both ended.
 * - An execution of `run` overlaps the next one, because its node was stalled when its lease or its majority ended.
 *   A stall of more than 3 s, which only a week has, can end them by itself.
 * - Except with the default majority, a list was registered while its previous registrar had been silent for 3 s.
 * - With `keepAll`, gossip has declared a living node dead after all, so the rest of the history is a network partition.
 */
import { Tally } from "../tally.ts"
import { LOST_STATE } from "./groundTruth.ts"
import type { Execution, History, ListHistory, Period, Response } from "./history.ts"
import { MAX_SILENCE_MS } from "./plan.ts"

/** The time for which a registrar waits for the previous registrar of a name. */
const REGISTRAR_WAIT_MS = 3000
/** The time in which a node that resumes notices that its lease has ended. */
const RESUME_MS = 100

interface Finding {
  readonly atMs: number
  readonly text: string
  readonly excuse?: string | undefined
}

interface Checker {
  /** The name of the checker, which is also the kind of its violations. */
  readonly name: string
  readonly check: (list: ListHistory, history: History) => ReadonlyArray<Finding>
}

const isPrefix = (part: ReadonlyArray<number>, whole: ReadonlyArray<number>): boolean =>
  part.every((value, at) => whole[at] === value)

const describe = ({ endedMs, node, values }: Response): string =>
  `[${values.join()}] through ${node} at ${Math.round(endedMs)} ms`

/** Excuses the loss of what a call has seen, if all nodes that had that state were lost in between. */
const excuseOfLoss = (list: ListHistory, earlier: Response, missedMs: number): string | undefined => {
  const isBetween = ({ sinceMs, untilMs }: Period): boolean => earlier.sinceMs <= untilMs && sinceMs <= missedMs
  if (list.hasSnapshots) return list.stateLosses.some(isBetween) ? LOST_STATE : undefined
  return list.nodeLosses.some(isBetween) ? "no snapshots, and the node was lost" : undefined
}

const lost: Checker = {
  name: "lost",
  check: (list) => {
    const { audit } = list
    if (audit === undefined) return []
    return list.responses
      .filter(({ endedMs, value }) => value !== undefined && endedMs < audit.sinceMs && !audit.values.includes(value))
      .map((append) => ({
        atMs: audit.endedMs,
        text: `has acknowledged ${append.value} as ${describe(append)}, but ends as ${describe(audit)}`,
        excuse: excuseOfLoss(list, append, audit.endedMs)
      }))
  }
}

const doubled: Checker = {
  name: "doubled",
  check: ({ responses }) =>
    responses.filter(({ values }) => new Set(values).size < values.length)
      .map((response) => ({ atMs: response.endedMs, text: `has a value twice in ${describe(response)}` }))
}

/** A response continues each response that had arrived before its call began. */
const stale: Checker = {
  name: "stale",
  check: (list) =>
    list.responses.flatMap((later) =>
      list.responses.filter(({ endedMs, values }) => endedMs < later.sinceMs && !isPrefix(values, later.values))
        .map((earlier) => ({
          atMs: later.endedMs,
          text: `was ${describe(earlier)}, and then ${describe(later)}`,
          excuse: excuseOfLoss(list, earlier, later.endedMs)
        }))
    )
}

/** An instance never serves again after its successor has begun to serve. */
const returningInstances = ({ turns }: ListHistory): ReadonlyArray<Finding> => {
  const seen = new Set<number>()
  return turns.flatMap(({ atMs, instance, node }, at) => {
    const previous = turns[at - 1]
    const hasReturned = previous !== undefined && previous.instance !== instance && seen.has(instance)
    seen.add(instance)
    const text = `serves on ${node} again at ${Math.round(atMs)} ms, after an instance on ${previous?.node} has served`
    return hasReturned ? [{ atMs, text }] : []
  })
}

/** Whether a node that may have lost its lease was stalled at this time, so that it couldn't end its executions. */
const isBlockedWithoutLease = (
  { cuts, keepsMajority, stalls, storeCuts }: History,
  { node }: Execution,
  atMs: number
): boolean => {
  const includes = (time: number, slackMs: number) => (period: Period): boolean =>
    period.node === node && period.sinceMs <= time && time <= period.untilMs + slackMs
  // On gossip, the contact with a majority is the lease.
  const leaseCuts = keepsMajority
    ? cuts.filter(({ from, to }) => from === node || to === node).map((cut): Period => ({ ...cut, node }))
    : storeCuts
  return stalls.filter(includes(atMs, RESUME_MS)).some(({ sinceMs }) =>
    atMs - sinceMs > MAX_SILENCE_MS + RESUME_MS || leaseCuts.some(includes(sinceMs, RESUME_MS))
  )
}

const overlappingRuns = ({ executions }: ListHistory, history: History): ReadonlyArray<Finding> =>
  executions.flatMap(({ node, sinceMs }, at) =>
    executions.slice(0, at).filter(({ endedMs = Infinity }) => endedMs > sinceMs).map((earlier) => ({
      atMs: sinceMs,
      text: `begins its run on ${node} at ${Math.round(sinceMs)} ms, while that run is active on ${earlier.node}`,
      excuse: isBlockedWithoutLease(history, earlier, sinceMs) ? "stalled while its lease ended" : undefined
    }))
  )

/**
 * Finds the second instances that no caller has reached, but that Sworm has met and merged. For a list with snapshots,
 * the report proves no second instance, because Sworm reports the merge of an old snapshot in the same words.
 */
const mergedInstances = ({ hasSnapshots, lossReports }: ListHistory): ReadonlyArray<Finding> =>
  lossReports.filter(({ detail }) => !hasSnapshots && detail.includes("ran twice"))
    .map(({ atMs, detail, node }) => ({ atMs, text: `is reported by ${node} at ${Math.round(atMs)} ms: ${detail}` }))

const twice: Checker = {
  name: "twice",
  check: (list, history) => [...returningInstances(list), ...overlappingRuns(list, history), ...mergedInstances(list)]
}

/** A list that has acknowledged a change never starts from its args again, even if no caller reaches that instance. */
const restarted: Checker = {
  name: "restarted",
  check: (list) =>
    list.starts.filter(({ isEmpty, isUnused }) => isEmpty && isUnused !== true).flatMap(({ atMs, node }) =>
      list.responses.filter(({ endedMs, value }) => value !== undefined && endedMs < atMs).map((append) => ({
        atMs,
        text: `starts from its args on ${node} at ${Math.round(atMs)} ms, although it was ${describe(append)}`,
        excuse: excuseOfLoss(list, append, atMs)
      }))
    )
}

/** On a strict backend, no lower epoch serves after a higher one. */
const epochs: Checker = {
  name: "epochs",
  check: ({ turns }, { isStrict }) =>
    turns.flatMap(({ atMs, epoch, node }, at) => {
      const previous = turns[at - 1]
      if (!isStrict || previous === undefined || previous.epoch <= epoch) return []
      const text = `serves on ${node} with epoch ${epoch} at ${Math.round(atMs)} ms`
      return [{ atMs, text: `${text}, after epoch ${previous.epoch} on ${previous.node}` }]
    })
}

const outage: Checker = {
  name: "outage",
  check: ({ needlessFailures }) => needlessFailures.map(({ atMs, text }) => ({ atMs, text: `fails a call ${text}` }))
}

const down: Checker = {
  name: "down",
  // A partition has healed long before the audit, so it doesn't excuse this violation.
  check: ({ audit }) => audit === undefined ? [{ atMs: -Infinity, text: "doesn't respond after the faults" }] : []
}

export const checkers: ReadonlyArray<Checker> = [lost, doubled, stale, twice, restarted, epochs, outage, down]

/** Returns the time at which a list has started from its args because its previous registrar was silent for too long. */
const unconfirmedStartMs = ({ registrarQueries, starts }: ListHistory): number =>
  starts.find(({ atMs, isEmpty }) =>
    isEmpty && registrarQueries.some(({ respondedMs = Infinity, sinceMs }) => {
      // The registrar's timer began a moment before its request was sent.
      const timeoutMs = sinceMs + REGISTRAR_WAIT_MS - 1
      return respondedMs >= timeoutMs && atMs >= timeoutMs
    })
  )?.atMs ?? Infinity

const excuseOf = (
  { atMs, excuse }: Finding,
  list: ListHistory,
  { keepsMajority, partitionedMs }: History
): string | undefined => {
  if (excuse !== undefined || keepsMajority) return excuse
  if (atMs >= unconfirmedStartMs(list)) return "the previous registrar was silent for 3 s"
  return atMs >= partitionedMs ? "a living node was declared dead" : undefined
}

export interface Violation {
  readonly list: ListHistory
  readonly atMs: number
  /** The kind, a colon, and what has happened. */
  readonly text: string
}

/** Returns the first violation of each guarantee by each list, and the verdicts. `mustRespond` selects the lists for `down`. */
export const judge = (
  history: History,
  mustRespond: (name: string) => boolean = () => true
): { readonly violations: ReadonlyArray<Violation>; readonly tally: Tally } => {
  const tally = new Tally()
  const violations = checkers.flatMap(({ check, name }) =>
    [...history.lists.values()].filter((list) => name !== down.name || mustRespond(list.name)).flatMap((list) => {
      const findings = check(list, history).map((one) => ({ ...one, excuse: excuseOf(one, list, history) }))
      const finding = findings.find(({ excuse }) => excuse === undefined) ?? findings[0]
      return tally.judgeOf(name)({
        unit: list.hasSnapshots ? "lists with snapshots" : "other lists",
        id: list.name,
        violations: finding === undefined ? [] : [`${name}: ${list.name} ${finding.text}`],
        excuse: finding?.excuse
      }).map((text) => ({ list, atMs: finding!.atMs, text }))
    })
  )
  return { violations, tally }
}
