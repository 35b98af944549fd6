/**
 * The default workload starts five nodes with three sworms: one is placed by hash, one is sticky and has passive
 * processes, and one has a quorum. Clients make `--steps` requests during 12 s of faults. Every guarantee must then
 * hold within 30 s, and keep holding.
 *
 * The seed also selects variations: silent connections, links, leases, streams, competing clients without faults, runs
 * of several minutes, and outages longer than `forgetAfter`. `--losses` runs only the seeds that lose a node with
 * `"eachCall"` processes. `npm test -- --suite all` runs 260 fixed seeds.
 *
 * Processes and clients report what really happened to an _oracle_ (`oracle.ts`), and each file in `checkers` compares
 * that record with one guarantee. `checkers.long.test.ts` lists the cases that the checkers excuse.
 */
import { mix32 } from "../../src/protocol/rules/hash.ts"
import { seededRandom } from "../../src/protocol/rules/random.ts"
import { Simulation } from "@sworm/sworm/testing"
import * as FaultScripts from "../support/faultScripts.ts"
import { checkers } from "./checkers/all.ts"
import { excuseLost, excuseReturned } from "./checkers/registrations.ts"
import { ask } from "./client.ts"
import { extras } from "./extras.ts"
import { nodesOf, quorumOf, type Services } from "./nodes.ts"
import { command, type Operation, operation, together } from "./operations.ts"
import { Oracle } from "./oracle.ts"
import { Outages, peersOf } from "./outages.ts"
import { type Count, Tally } from "./tally.ts"

export type Script = FaultScripts.Script<Operation>
export type World = Simulation.World<Services, unknown>

export interface Plan {
  readonly seed: number
  readonly nodes: ReadonlyArray<string>
  readonly script: Script
}

export interface Result {
  readonly violations: ReadonlyArray<string>
  /** For each violation, the part of the history that leads to it, if the workload tells that. */
  readonly stories?: ReadonlyMap<string, string>
  readonly hash: string
  readonly trace: ReadonlyArray<string>
  /** How long after the calm everything was as promised, in ms of the simulated time. */
  readonly settledMs: number
  /** What the checkers have judged and excused. */
  readonly counts: ReadonlyArray<Count>
}

export interface Shape {
  /** Default 5. */
  readonly nodes?: number | undefined
  /** Requests of clients. Default 60. */
  readonly steps?: number | undefined
}

/** Every how many seeds nodes are also cordoned, drained and paused. */
const COMMANDS_EVERY = 4

/** Every how many seeds names are also registered and ended several at a time. */
const TOGETHER_EVERY = 3

/** Every how many seeds nodes detect silent connections and use relays, as over WebSockets; some are evicted. */
const WATCHING_EVERY = 2
/** Seeds below this one keep their histories, because their traces are compared. */
const COMPARED_BEFORE = 21
const SILENCE_MS = 4000

const BOOT_MS = 1500
const STORM_MS = 12_000
/** Everything is as promised this long after the last fault at the latest. */
export const QUIET_MS = 30_000
/** How long all promises must stay true at the end. */
const STABLE_MS = 3000

/** Time in which a leaving node answers. Processes that no other node has taken by then are lost. */
const LEAVING_MS = 6000
const endings: ReadonlySet<string> = new Set(["Crash", "Leave"])

/** Every how many seeds there are no faults, and clients compete for each name. */
const CALM_EVERY = 8

/** Every how many seeds nodes that are away for long are evicted. These last longer, so that some are. */
const FORGETTING_EVERY = 50
const SLOWER = 24
/** Most of these keep nodes away. */
const absences = ["part", "hold", "crash", "weather"] as const

const forgetfulOf = (seed: number): Oracle["forgetful"] =>
  seed % FORGETTING_EVERY !== 43 ? undefined : seed % (2 * FORGETTING_EVERY) === 43 ? "register" : "stop"

/** The script of a seed. */
export const planOf = (seed: number, shape: Shape = {}): Plan => {
  const plan = stormOf(seed, shape)
  if (forgetfulOf(seed) === undefined) return plan
  const later = (atMs: number): number => atMs <= BOOT_MS ? atMs : BOOT_MS + SLOWER * (atMs - BOOT_MS)
  return { ...plan, script: plan.script.map((step) => ({ ...step, atMs: later(step.atMs) })) }
}

const stormOf = (seed: number, { nodes: count = 5, steps = 60 }: Shape): Plan => {
  const dice = new FaultScripts.Dice(seededRandom(seed))
  const nodes = Array.from({ length: count }, (_, index) => `n${index + 1}`)
  const script: Array<FaultScripts.Step<Operation>> = []
  // the nodes start at once, one after the other, or in two halves that find each other later
  const spreadMs = dice.pick([0, 0, 500, BOOT_MS])
  if (dice.chance(0.2)) {
    const half = 1 + dice.below(count - 1)
    script.push({ atMs: 0, fault: { _tag: "Part", sides: [nodes.slice(0, half), nodes.slice(half)] } })
    script.push({ atMs: BOOT_MS + dice.below(STORM_MS / 2), fault: { _tag: "Heal" } })
  }
  for (const node of nodes) script.push({ atMs: Math.round(dice.between(0, spreadMs)), fault: { _tag: "Start", node } })
  let next = 1
  for (let i = 0; i < steps; i++) {
    const asked = operation(dice, nodes, next)
    next += 3
    const atMs = Math.round(BOOT_MS / 2 + dice.between(0, STORM_MS + BOOT_MS / 2))
    script.push({ atMs, node: dice.pick(nodes), operation: asked })
  }
  if (seed % COMMANDS_EVERY === 0) script.push(...commanding(seed, nodes))
  if (isWatching(seed)) script.push(...forgetting(seed, nodes))
  if (seed >= COMPARED_BEFORE && seed % TOGETHER_EVERY === 2) script.push(...gathering(seed, nodes))
  script.push(...extras(seed, nodes, BOOT_MS, STORM_MS))
  if (seed % CALM_EVERY === 0) return { seed, nodes, script: FaultScripts.inOrder(rivalled(dice, nodes, script)) }
  const kinds = forgetfulOf(seed) === undefined ? undefined : dice.shuffled(absences).slice(0, 1 + dice.below(3))
  for (const step of FaultScripts.storm<Operation>(dice, { nodes, forMs: STORM_MS, kinds })) {
    script.push({ ...step, atMs: step.atMs + BOOT_MS })
  }
  return { seed, nodes, script: FaultScripts.inOrder(script) }
}

/** Uses dice of its own, so that the other requests of a seed are the same without it. */
const commanding = (seed: number, nodes: ReadonlyArray<string>): ReadonlyArray<FaultScripts.Step<Operation>> => {
  const dice = new FaultScripts.Dice(seededRandom(mix32(seed ^ 0xc0d0)))
  return Array.from({ length: 2 + dice.below(8) }, () => {
    const atMs = Math.round(BOOT_MS + dice.between(0, STORM_MS))
    return { atMs, node: dice.pick(nodes), operation: command(dice, nodes) }
  })
}

/** Uses dice of its own, like `commanding`. */
const gathering = (seed: number, nodes: ReadonlyArray<string>): Script => {
  const dice = new FaultScripts.Dice(seededRandom(mix32(seed ^ 0xa11)))
  return Array.from({ length: 2 + dice.below(8) }, () => {
    const atMs = Math.round(BOOT_MS / 2 + dice.between(0, STORM_MS + BOOT_MS / 2))
    return { atMs, node: dice.pick(nodes), operation: together(dice) }
  })
}

const isWatching = (seed: number): boolean => seed >= COMPARED_BEFORE && seed % WATCHING_EVERY === 1

/** Uses dice of its own, like `commanding`. */
const forgetting = (seed: number, nodes: ReadonlyArray<string>): Script => {
  const dice = new FaultScripts.Dice(seededRandom(mix32(seed ^ 0xf0e6)))
  return Array.from({ length: dice.below(4) }, () => {
    const [from, to] = dice.shuffled(nodes) as [string, string]
    return { atMs: Math.round(BOOT_MS + dice.between(0, STORM_MS)), fault: { _tag: "Forget", from, to } }
  })
}

/** Removes all faults, and repeats each registration on another node at about the same time. */
const rivalled = (dice: FaultScripts.Dice, nodes: ReadonlyArray<string>, script: Script): Script =>
  script.flatMap((step): Script => {
    if ("fault" in step) return step.fault._tag === "Start" ? [step] : []
    if (step.operation._tag !== "Register") return [step]
    return [step, { ...step, atMs: step.atMs + dice.below(5), node: dice.pick(nodes) }]
  })

/** Every how many seeds the states of Cells are kept on other nodes with each call. */
const KEEPING_EVERY = 3
const keepsEachCall = (seed: number): boolean => seed % KEEPING_EVERY === 1

/** Whether states are kept with each call, and a node ends. */
export const losesKeptStates = ({ script, seed }: Plan): boolean =>
  keepsEachCall(seed) && script.some((step) => "fault" in step && endings.has(step.fault._tag))

/** Every how many seeds the simulation continues for minutes, to check that data which only faults need is dropped. */
const REST_EVERY = 10
const REST_MS = 300_000
/** No multiple of the periods of the nodes: looks at such times could all meet the questions that are asked just then. */
const REST_STEP_MS = 4987

type When = "quiet" | "rest" | "end" | "closed"

/** Runs a script to its end. */
export const simulate = async ({ nodes, script, seed }: Plan, verbose = false): Promise<Result> => {
  const oracle = new Oracle(nodes.length, keepsEachCall(seed), forgetfulOf(seed))
  // A node without a quorum evicts no other node, so a script of evictions gets a quorum only if it uses that sworm.
  const isGuarded = oracle.forgetful === undefined ||
    script.some((step) => "operation" in step && step.operation.sworm === "Guarded")
  const world: World = new Simulation.World<Services, unknown>({
    seed,
    node: nodesOf(oracle, isGuarded ? quorumOf(nodes.length) : 1),
    silenceTimeoutMs: isWatching(seed) ? SILENCE_MS : undefined,
    promises: false
  })
  world.trace.isVerbose = verbose
  oracle.note = (text) => world.trace.note(world.timeline.nowMs, text)
  const { timeline } = world
  const outages = new Outages(world, oracle, SILENCE_MS)
  oracle.viewOf = (id) => {
    const node = world.nodes.get(id)!
    return () => peersOf(world, node)
  }
  oracle.returned = (node) => {
    world.trace.note(timeline.nowMs, `${node} was forgotten, and is back`)
    outages.returned(node)
    excuseReturned(world, oracle, node)
  }
  const tally = new Tally()
  const look = (when: When): ReadonlyArray<string> =>
    checkers.flatMap((checker) => checker[when]?.(world, oracle, tally.judgeOf(checker.name)) ?? [])
  const watch = (): void => {
    outages.watch()
    for (const { during } of checkers) during?.(world, oracle)
  }

  for (const step of script) {
    await timeline.pass(step.atMs)
    watch()
    if ("fault" in step) {
      world.trace.note(timeline.nowMs, JSON.stringify(step.fault))
      oracle.faults.add(step.fault._tag)
      outages.before(step.fault)
      if ("node" in step.fault && endings.has(step.fault._tag)) {
        oracle.loses(step.fault.node, timeline.nowMs + (step.fault._tag === "Leave" ? LEAVING_MS : 0))
      }
      FaultScripts.inflict(world, step.fault, (node) => nodes.filter((other) => other !== node))
      if (step.fault._tag === "Crash") {
        oracle.crashed(timeline.nowMs)
        excuseLost(world, oracle)
      }
    } else {
      ask(world, oracle, step.node, step.operation)
    }
  }
  FaultScripts.calm(world)
  outages.calm()
  world.trace.note(timeline.nowMs, "calm")
  const calmMs = timeline.nowMs

  /** Waits until all checks pass and keep passing; returns the violations that are left at the end. */
  const becomes = async (when: When, stepMs: number, forMs: number, limitMs: number) => {
    const untilMs = timeline.nowMs + limitMs
    watch()
    let wrong = look(when)
    let sinceMs = timeline.nowMs
    while (wrong.length > 0 || timeline.nowMs - sinceMs < forMs) {
      if (timeline.nowMs >= untilMs) return wrong.length > 0 ? wrong : [`${when}: it does not stay as it should be`]
      await timeline.pass(timeline.nowMs + stepMs)
      watch()
      wrong = look(when)
      if (wrong.length > 0) sinceMs = timeline.nowMs
    }
    settledMs = sinceMs - calmMs
    return []
  }
  const closes = async (): Promise<ReadonlyArray<string>> => {
    const leaving = world.running.map((node) => world.leave(node.id))
    await timeline.pass(timeline.nowMs + 30_000, () => leaving.every((one) => one?.exit !== undefined))
    await timeline.pass(timeline.nowMs + 1)
    return look("closed")
  }
  let settledMs = QUIET_MS
  let wrong = await becomes("quiet", 250, STABLE_MS, QUIET_MS)
  const quietMs = settledMs
  if (wrong.length === 0) wrong = look("end")
  const rests = seed % REST_EVERY === 0 || oracle.forgetful !== undefined
  if (wrong.length === 0 && rests) wrong = await becomes("rest", REST_STEP_MS, 0, REST_MS)
  if (wrong.length === 0 && rests) wrong = look("quiet")
  if (wrong.length === 0) wrong = await closes()
  const { hash, lines } = world.trace
  return { violations: [...oracle.violations, ...wrong], hash, trace: lines, settledMs: quietMs, counts: tally.counts }
}
