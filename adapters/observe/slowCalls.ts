/** The checks of `sworm doctor` for slow calls. */
import type { CallTimes, Parts } from "../../src/services/inspection/callTimes.ts"
import type { Condition } from "../../src/services/inspection/conditions.ts"
import { SWORM_PREFIX } from "../workflow/sworms.ts"
import { hasFailingStore, obstaclesIn } from "./conditions.ts"
import type { Finding } from "./finding.ts"

/** Average duration above which calls are reported. */
const SLOW_MS = 200
/** Minimum number of calls for a report: a few may have been slow because the machine was stalled. */
const MIN_CALLS = 5
const MAX_FOUND = 5
/** Time in the store, or in a busy event loop, from which on it can explain why other calls wait. */
const SLOW_PART_MS = 20

/** For each part of a call's duration: its description, and advice. */
const causes: Readonly<Record<keyof Parts, readonly [of: string, advice: string]>> = {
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
  store: ["in the snapshot store", "look at why the store is slow, or take snapshots less often"],
  busy: [
    "waiting for the node's busy event loop",
    "other code keeps the node busy: shorten handlers that compute, move that work to a worker thread, or add nodes"
  ]
}

export const inMs = (ms: number): string => `${ms < 10 ? Number(ms.toPrecision(2)) : Math.round(ms)} ms`

interface NodeCallTimes extends CallTimes {
  readonly node: string
}

const slowestFirst = (
  conditions: ReadonlyArray<Condition>,
  which: "messages" | "processes"
): ReadonlyArray<NodeCallTimes> =>
  conditions.flatMap(({ node, times }) => (times?.[which] ?? []).map((one) => ({ ...one, node })))
    .sort((a, b) => b.ms - a.ms)

/** The call by which `execute` waits for a workflow takes as long as the workflow. */
const awaitsExecution = ({ message, sworm }: CallTimes): boolean =>
  message === "Await" && sworm.startsWith(SWORM_PREFIX)

const describe = ({ message, ms, node, sworm, type }: NodeCallTimes): string =>
  `Calls of "${message}" to "${type}" of "${sworm}" take ${inMs(ms)} on "${node}"`

/** The advice for calls that queue because the turns before them spend more time elsewhere than in handlers. */
const queueAdvice = (
  { node, sworm, type }: NodeCallTimes,
  messages: ReadonlyArray<NodeCallTimes>
): string | undefined => {
  const alike = messages.filter((other) => other.node === node && other.sworm === sworm && other.type === type)
  const total = (part: keyof Parts): number => alike.reduce((sum, { calls, parts }) => sum + calls * parts[part], 0)
  const most = total("busy") > total("store") ? "busy" : "store"
  if (total(most) <= total("handler")) return undefined
  const isSlow = alike.some(({ parts }) => parts[most] >= SLOW_PART_MS)
  if (most === "busy") return isSlow ? `the turns before them wait for the event loop: ${causes.busy[1]}` : undefined
  const shared = 'let them share writes, by snapshot: { every: "call", groupCommit: true }'
  return `the turns before them wait for the store: ${isSlow ? `${causes.store[1]}; or ` : ""}${shared}`
}

export const slowCalls = (conditions: ReadonlyArray<Condition>): ReadonlyArray<Finding> => {
  const messages = slowestFirst(conditions, "messages").filter((one) => !awaitsExecution(one))
  const processes = slowestFirst(conditions, "processes")
  const slow = messages.filter(({ calls, ms }) => ms >= SLOW_MS && calls >= MIN_CALLS)
  const failing = new Set(obstaclesIn(conditions).filter(hasFailingStore).map(({ node }) => node))
  const waitsForStore = ({ mostly, node }: NodeCallTimes): boolean => failing.has(node) && mostly !== "handler"
  if (slow.length === 0) {
    const slowest = messages.find(({ calls }) => calls >= MIN_CALLS)
    return slowest === undefined ? [] : [{ of: "load", isWell: true, text: `${describe(slowest)}: none are slower` }]
  }
  // a store that fails delays all messages, and has a finding of its own: the slowest one stands for them
  const delayed = slow.find(waitsForStore)
  return slow.filter((one) => one === delayed || !waitsForStore(one)).slice(0, MAX_FOUND).map((one) => {
    const { mostly, node, parts, sworm, type } = one
    const [of, usual] = causes[mostly]
    const advice = one === delayed
      ? "calls wait for the store, which fails: repair that first"
      : (mostly === "waiting" ? queueAdvice(one, messages) : undefined) ?? usual
    const slowest = processes.find((other) => other.node === node && other.sworm === sworm && other.type === type)
    const where = slowest === undefined ? "" : `. The slowest process is "${slowest.name}", with ${inMs(slowest.ms)}`
    return { of: "load", isWell: false, text: `${describe(one)}, ${inMs(parts[mostly])} of that ${of}${where}`, advice }
  })
}
