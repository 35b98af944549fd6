/** The checks of `sworm doctor` for slow calls. */
import type { CallTimes, PhaseTimes } from "../../src/services/inspection/callTimes.ts"
import type { Condition } from "../../src/services/inspection/conditions.ts"
import { SWORM_PREFIX } from "../workflow/workflowSworms.ts"
import { hasFailingStore, obstaclesInReports } from "./conditions.ts"
import type { Finding } from "./doctorFinding.ts"

/** Calls are reported as slow if their average duration is at least this long. */
const SLOW_MS = 200
/** A message needs this many calls to be reported, since a brief stall of the machine can slow down a few calls. */
const MIN_CALLS = 5
const MAX_FINDINGS = 5
/**
 * If the calls of a process type spend at least this long in the store or behind a busy event loop, that delay is
 * reported as the reason why other calls queue.
 */
const SLOW_PART_MS = 20

/** The description and the advice for each phase of a call. */
const adviceByPhase: Readonly<Record<keyof PhaseTimes, readonly [of: string, advice: string]>> = {
  waiting: [
    "waiting for their turn",
    "a process handles one message at a time: shorten its handlers, or share its work among several; if its whole node is busy, add nodes"
  ],
  handler: [
    "in the handler",
    "look at what the handler waits for or computes; a caller that needs no answer can use cast"
  ],
  replicas: [
    "copying the state to other nodes",
    "look at the network and at how large the state is, or take snapshots less often"
  ],
  store: ["in the snapshot store", "look at why the store is slow, or let calls share their writes with groupCommit"],
  busy: [
    "waiting for the node's busy event loop",
    "other code keeps the node busy: shorten handlers that compute, move that work to a worker thread, or add nodes"
  ]
}

/** Formats a duration in ms, with two significant digits below 10 ms. */
export const formatMillis = (ms: number): string => `${ms < 10 ? Number(ms.toPrecision(2)) : Math.round(ms)} ms`

interface NodeCallTimes extends CallTimes {
  readonly node: string
}

const slowestFirst = (
  nodeReports: ReadonlyArray<Condition>,
  grouping: "messages" | "processes"
): ReadonlyArray<NodeCallTimes> =>
  nodeReports.flatMap(({ node, times }) => (times?.[grouping] ?? []).map((entry) => ({ ...entry, node })))
    .sort((a, b) => b.ms - a.ms)

/**
 * Whether `execute` uses this message to wait for a workflow. Such a call lasts as long as the workflow, so it isn't
 * reported.
 */
const awaitsExecution = ({ message, sworm }: CallTimes): boolean =>
  message === "Await" && sworm.startsWith(SWORM_PREFIX)

const describe = ({ message, ms, node, sworm, type }: NodeCallTimes): string =>
  `Calls of "${message}" to "${type}" of "${sworm}" take ${formatMillis(ms)} on "${node}"`

/**
 * Returns the advice for calls that queue because earlier turns wait for the store or the event loop for longer than
 * their handlers run.
 */
const queueAdvice = (
  { node, sworm, type }: NodeCallTimes,
  messages: ReadonlyArray<NodeCallTimes>
): string | undefined => {
  const messagesOfType = messages.filter((other) => other.node === node && other.sworm === sworm && other.type === type)
  const total = (part: keyof PhaseTimes): number =>
    messagesOfType.reduce((sum, { calls, parts }) => sum + calls * parts[part], 0)
  const bottleneck = total("busy") > total("store") ? "busy" : "store"
  if (total(bottleneck) <= total("handler")) return undefined
  const isSlow = messagesOfType.some(({ parts }) => parts[bottleneck] >= SLOW_PART_MS)
  if (bottleneck === "busy") {
    return isSlow ? `the turns before them wait for the event loop: ${adviceByPhase.busy[1]}` : undefined
  }
  const groupCommitAdvice = 'let them share writes, by snapshot: { every: "call", groupCommit: true }'
  return `the turns before them wait for the store: ${
    isSlow ? `${adviceByPhase.store[1]}; or ` : ""
  }${groupCommitAdvice}`
}

/** Returns a finding for each of the slowest messages, with the phase that takes the most time. */
export const slowCalls = (nodeReports: ReadonlyArray<Condition>): ReadonlyArray<Finding> => {
  const messages = slowestFirst(nodeReports, "messages").filter((entry) => !awaitsExecution(entry))
  const processes = slowestFirst(nodeReports, "processes")
  const slowMessages = messages.filter(({ calls, ms }) => ms >= SLOW_MS && calls >= MIN_CALLS)
  const nodesWithFailingStore = new Set(obstaclesInReports(nodeReports).filter(hasFailingStore).map(({ node }) => node))
  const waitsForStore = ({ mostly, node }: NodeCallTimes): boolean =>
    nodesWithFailingStore.has(node) && mostly !== "handler"
  if (slowMessages.length === 0) {
    const slowest = messages.find(({ calls }) => calls >= MIN_CALLS)
    return slowest === undefined ? [] : [{ of: "load", isWell: true, text: `${describe(slowest)}: none are slower` }]
  }
  // A failing store delays all messages and has its own finding, so only the slowest of those messages is reported.
  const slowestDelayedByStore = slowMessages.find(waitsForStore)
  return slowMessages.filter((entry) => entry === slowestDelayedByStore || !waitsForStore(entry)).slice(0, MAX_FINDINGS)
    .map((entry) => {
      const { mostly, node, parts, sworm, type } = entry
      const [phaseText, defaultAdvice] = adviceByPhase[mostly]
      const advice = entry === slowestDelayedByStore
        ? "calls wait for the store, which fails: repair that first"
        : (mostly === "waiting" ? queueAdvice(entry, messages) : undefined) ?? defaultAdvice
      const slowest = processes.find((other) => other.node === node && other.sworm === sworm && other.type === type)
      const slowestProcessText = slowest === undefined
        ? ""
        : `. The slowest process is "${slowest.name}", with ${formatMillis(slowest.ms)}`
      return {
        of: "load",
        isWell: false,
        text: `${describe(entry)}, ${formatMillis(parts[mostly])} of that ${phaseText}${slowestProcessText}`,
        advice
      }
    })
}
