/**
 * This workload looks for places where a node takes silence for a response. Its nodes have the default options, no
 * database and no `resolveConflict`, so nothing repairs a loss before a checker sees it.
 *
 * Clients append to lists and read them. About 25 lists replicate each change, as a state does by default. Some seeds add
 * almost a thousand lists without snapshots, so that a new node has a backlog to merge. `init` and handlers take processor
 * time, and a new node may be throttled.
 *
 * Nodes join, leave and restart, and are killed. Nodes also stall for up to 3 s, which is too short for a death. Further
 * faults are _aimed_, which means that they wait for a step of a move or of a join (`plan.ts`). An aimed fault stalls or
 * kills a node, resets or cuts its connections, or cuts it from the store of a strict backend for up to 16 s.
 *
 * The setup `gossip` begins with two to seven hosts, and adds network partitions that last from 0.1 s to 15 minutes. They
 * have two or three sides, may work in one direction, and may follow each other without a pause. Nodes join, leave,
 * restart and are killed during them. No death is ever proved, as between separate machines. After the last heal, all
 * lists must respond without an operator, except in three situations (`groundTruth.ts`, `operator.ts`).
 *
 * The other setups have no partitions, and kill one node at a time. With `keepAll`, the cuts of a suspected node end
 * before that node is declared dead.
 *
 * `checkers.ts` says what must hold. A failing seed prints its faults together with Sworm's log, and `knownFailures.ts`
 * says when you can accept a failure.
 *
 * `simulate.long.test.ts` runs a few seeds, and `npm test -- --suite all` runs 100 seeds of each setup.
 *
 *   npm run sim -- --slow --setup gossip --seeds 300 --brief   # or keepAll, etcd, postgres
 */
import { type Script, shrink } from "../../support/faultScripts.ts"
import { kindOf } from "../report.ts"
import type { Result } from "../simulate.ts"
import type { Count } from "../tally.ts"
import { judge, type Violation } from "./checkers.ts"
import { Clients } from "./clients.ts"
import { Cluster } from "./cluster.ts"
import { Faults } from "./faults.ts"
import { GroundTruth, LOST_STATE } from "./groundTruth.ts"
import type { History, LogLine } from "./history.ts"
import { hasKillAndTwoFaults, isLossLogged, type KnownFailure, knownFailures } from "./knownFailures.ts"
import { Operator } from "./operator.ts"
import { CLIENT_NODE, type Plan, type Step } from "./plan.ts"
import { programOf } from "./program.ts"

/** The name under which the table of counts lists the aims that have hit each step. */
export const AIMS = "aims"
/** The name under which the table of counts lists what the seeds have reached, and the situations that may need a person. */
export const SITUATIONS = "situations"
const PATIENCE_MS = 90_000
/** The time after the last fault in which calls continue, and two instances of a process can meet. */
const CALM_MS = 4000
const MAX_LOG_LINES = 40

export interface SlowResult extends Result {
  /** Whether there are violations, and Sworm has logged the loss of each of their lists. */
  readonly isLossLogged: boolean
}

/** Tells what has happened to a list, between the faults and Sworm's log. */
const storyOf = ({ list }: Violation, { actions, log }: History): string => {
  const starts = list.starts.map(({ atMs, isEmpty, node }): LogLine => ({
    atMs,
    text: `${node} starts ${list.name} from ${isEmpty ? "its args" : "a state"}`
  }))
  const lines = [...actions, ...starts, ...log.slice(0, MAX_LOG_LINES)].sort((a, b) => a.atMs - b.atMs)
    .map(({ atMs, text }) => `${atMs.toFixed(1).padStart(14)}  ${text}`)
  const omitted = log.length > MAX_LOG_LINES
    ? [`      --trace shows ${log.length - MAX_LOG_LINES} more lines of the log`]
    : []
  return [...lines, ...omitted].join("\n")
}

const endOf = ({ atMs, operation }: Step): number => {
  const action = operation.kind === "aim" ? operation.action : operation
  return atMs + ("forMs" in action ? action.forMs : 0)
}

/** Counts what a seed has reached. */
const situationsOf = (plan: Plan, history: History, { situations }: Operator): ReadonlyArray<Count> => {
  const cutsMs = history.cuts.map(({ sinceMs, untilMs }) => untilMs - sinceMs)
  const hasLostState = history.lists.values().some(({ stateLosses }) => stateLosses.length > 0)
  const reached = [
    `seeds that begin with ${plan.nodes.filter((node) => node !== CLIENT_NODE).length} hosts`,
    plan.nodes.includes(CLIENT_NODE) && "seeds with a client-only node",
    cutsMs.some((forMs) => forMs > 120_000) && "seeds with a partition of over two minutes",
    cutsMs.some((forMs) => forMs > (plan.forgetAfterMs ?? Infinity)) && "seeds with a partition beyond forgetAfter",
    history.owedCallCount > 0 && "seeds in which a majority had to serve during a partition",
    hasLostState && `seeds in which ${LOST_STATE}`,
    situations.length === 0 && "seeds that end without an operator",
    ...situations.map(({ kind }) => `remedies by ${plan.remedy ?? "forget"}, because ${kind}`)
  ]
  return reached.filter((unit) => unit !== false).map((unit) => ({ checker: SITUATIONS, unit, units: 1, broken: 0 }))
}

/** Plays a plan, whether or not its seed is a known failure. */
export const play = async (plan: Plan, verbose = false): Promise<SlowResult> => {
  const cluster = new Cluster(plan, programOf(plan.setup), (cluster) => new GroundTruth(cluster))
  const { history, world } = cluster
  world.trace.isVerbose = verbose
  const [faults, operator] = [new Faults(cluster), new Operator(cluster)]
  const clients = new Clients(cluster, () => faults.lastChangeMs)
  const haveAllJoined = (): boolean => cluster.serving.length === cluster.living.length

  for (const node of plan.nodes) cluster.start(node, false)
  await cluster.pass(PATIENCE_MS, haveAllJoined)
  await cluster.pass(1000)
  await clients.fill()

  cluster.note("the script begins")
  clients.start()
  for (const step of plan.script) faults.schedule(step)
  const isCalm = (): boolean => faults.isOver && haveAllJoined()
  const untilMs = cluster.nowMs + Math.max(0, ...plan.script.map(endOf)) + PATIENCE_MS
  // An aim may still hit while the cluster seems calm.
  do {
    await cluster.pass(untilMs - cluster.nowMs, isCalm)
    await cluster.pass(CALM_MS)
  } while (!isCalm() && cluster.nowMs < untilMs)
  const stuck = cluster.living.filter((node) => !cluster.serving.includes(node))
  clients.stop()

  const calmMs = cluster.nowMs
  clients.startAudit()
  let silentNames = await clients.awaitAudit()
  while (silentNames.length > 0 && plan.hasPartitions && operator.intervene(silentNames)) {
    silentNames = await clients.awaitAudit()
  }
  for (const machine of world.timeline.machines) machine.die()

  const { tally, violations } = judge(history)
  const firstOfEachKind = violations.filter(({ text }, at) => kindOf(text) !== kindOf(violations[at - 1]?.text))
  const hits = faults.hits.map(({ at }): Count => ({ checker: AIMS, unit: `hits of "${at}"`, units: 1, broken: 0 }))
  return {
    violations: [
      ...violations.map(({ text }) => text),
      ...operator.violations,
      ...stuck.map((node) => `stuck: ${node} has not finished its join or its shutdown`)
    ],
    stories: new Map(firstOfEachKind.map((violation) => [violation.text, storyOf(violation, history)])),
    isLossLogged: violations.length > 0 && stuck.length === 0 && isLossLogged(violations, history),
    hash: world.trace.hash,
    trace: verbose ? [JSON.stringify({ ...plan, script: undefined }), ...world.trace.lines] : [],
    settledMs: Math.round(cluster.nowMs - calmMs),
    counts: [...tally.counts, ...hits, ...plan.hasPartitions ? situationsOf(plan, history, operator) : []]
  }
}

/** Plays a plan, and excuses its failure if the seed is listed and meets the conditions of that list. */
export const simulate = async (
  plan: Plan,
  verbose = false,
  listed: ReadonlyArray<KnownFailure> = knownFailures
): Promise<Result> => {
  const result = await play(plan, verbose)
  const known = listed.find(({ seed, setup }) => seed === plan.seed && setup === plan.setup)
  const isLoss = result.violations.every((violation) => kindOf(violation) !== "down" && kindOf(violation) !== "doubled")
  if (known === undefined || !isLoss || !result.isLossLogged) return result
  if (!hasKillAndTwoFaults(plan.script)) return result
  const fails = async (script: Script<Step["operation"]>): Promise<boolean> =>
    (await play({ ...plan, script: plan.script.filter((step) => script.includes(step)) })).violations.length > 0
  const shortest = await shrink(plan.script, fails)
  if (!hasKillAndTwoFaults(plan.script.filter((step) => shortest.includes(step)))) return result
  const excused: Count = { checker: "lost", unit: "known failures", excuse: known.why, units: 1, broken: 1 }
  return { ...result, violations: [], counts: [...result.counts, excused] }
}
