/**
 * This workload looks for ordinary operations that end in an outage. It runs the slow cluster on gossip with the default
 * options, as one to four workers that host the lists, and up to two web nodes that only call them.
 *
 * A week has four or five operations on either pool: rolling and blue-green deploys, canaries, drains, and scaling to zero and
 * back. Some of them add a sworm or a type, and most give their nodes new ids. Each operation gets one kill, stall or
 * partition at a random step (`plan.ts`, `deployer.ts`). The quiet hours between the operations are left out.
 *
 * After each operation, every list with a host must respond, and so must a new list of each type. Otherwise the week fails
 * as `down`, unless `excuses.ts` accepts an operator. That operator runs `sworm forget` for the nodes that the log names. The
 * checkers of the slow cluster judge the responses.
 *
 *   npm run sim -- --week --seeds 300 --brief
 */
import type { Result } from "../../simulate.ts"
import type { Count } from "../../tally.ts"
import { judge } from "../checkers.ts"
import { Clients } from "../clients.ts"
import { Cluster } from "../cluster.ts"
import { Faults } from "../faults.ts"
import { FAILOVER_MS } from "../groundTruth.ts"
import { forget, nodesInAdvice } from "../operator.ts"
import { SITUATIONS } from "../simulate.ts"
import { Chronicle } from "./chronicle.ts"
import { Deployer, Halt, type Role } from "./deployer.ts"
import { excusesOf, VOTE_MS } from "./excuses.ts"
import type { Part, Plan } from "./plan.ts"
import { partOf, PREFIXES, programOf } from "./program.ts"

/** The number of lists of each type that are called all the time. */
const ACTIVE_LISTS = 3
const MAX_STORY_LINES = 90
/** The beginning of a line in the table of counts that says why an operator was accepted. */
export const REMEDIES = "remedies, because "

class Week {
  /** What the week has reached, for the table of counts. */
  readonly reached: Array<string> = []
  readonly cluster: Cluster<Chronicle>
  readonly #plan: Plan
  readonly #clients: Clients
  readonly #deployer: Deployer
  readonly #calledParts = new Set<Part>()
  readonly #forgotten = new Set<string>()
  #listCount = 0

  constructor(plan: Plan) {
    const roles = new Map<string, Role>()
    const cluster = new Cluster(plan, programOf((node) => roles.get(node)!.parts), (one) => new Chronicle(one))
    const faults = new Faults(cluster)
    this.cluster = cluster
    this.#plan = plan
    this.#clients = new Clients(cluster, () => faults.lastChangeMs)
    this.#deployer = new Deployer(
      { cluster, faults, roles, onReady: (parts) => this.#beginCalls(parts), onDelay: () => this.#review() },
      plan.programs
    )
  }

  async play(): Promise<void> {
    const { cluster } = this
    await this.#deployer.found(this.#plan.nodes)
    await cluster.pass(VOTE_MS)
    for (const { atMs, node: pool, operation } of this.#plan.script) {
      const calmSinceMs = Math.max(-FAILOVER_MS, ...cluster.truth.incidents.map(({ untilMs }) => untilMs))
      await cluster.pass(Math.max(0, calmSinceMs + atMs + 1 - cluster.nowMs))
      await this.#deployer.operate(pool, operation)
      this.reached.push(`operations: ${operation.task.kind}`)
      await this.#review()
    }
  }

  hasHost(name: string): boolean {
    return this.#hostedParts().includes(partOf(name))
  }

  #hostedParts(): ReadonlyArray<Part> {
    const { livingBoots, truth } = this.cluster
    return [...new Set(livingBoots.flatMap((boot) => truth.lifeOf(boot).parts))]
  }

  #newNames(parts: ReadonlyArray<Part>): ReadonlyArray<string> {
    return parts.flatMap((part) => PREFIXES[part]).map((prefix) => `${prefix}-${this.#listCount++}`)
  }

  #beginCalls(parts: ReadonlyArray<Part>): void {
    const newParts = parts.filter((part) => !this.#calledParts.has(part))
    for (const part of newParts) this.#calledParts.add(part)
    for (let count = 0; count < ACTIVE_LISTS; count++) {
      for (const name of this.#newNames(newParts)) this.#clients.keepCalling(name)
    }
  }

  /** Calls each list, and an operator if some don't respond. A new list has no state for which it could wait. */
  async #review(): Promise<void> {
    const { history } = this.cluster
    const names = [...history.lists.keys().filter((name) => this.hasHost(name)), ...this.#newNames(this.#hostedParts())]
    this.#clients.startAudit(names)
    for (let silent = await this.#clients.awaitAudit(); silent.length > 0; silent = await this.#clients.awaitAudit()) {
      this.#callOperator(silent)
    }
  }

  /** Evicts the nodes that the log names, provided that each silent list has a reason to wait for one of them. */
  #callOperator(silentNames: ReadonlyArray<string>): void {
    const { cluster } = this
    const { incidents, lives } = cluster.truth
    const named = nodesInAdvice(cluster, "").filter((node) => !this.#forgotten.has(node))
    const reasons = silentNames.map((name) => {
      const excuses = excusesOf(cluster.list(name), lives, incidents)
        .filter(({ lost }) => lost.some(({ node }) => !this.#forgotten.has(node)))
      const excuse = excuses.find(({ lost }) => lost.some(({ node }) => named.includes(node)))
      if (excuse !== undefined) return excuse.why
      throw new Halt(
        named.length === 0 && excuses.length > 0
          ? `unadvised: ${name} doesn't respond, and the log has no remedy that names a node`
          : `down: ${name} doesn't respond, and may not wait for an operator. The log names [${named}]`
      )
    })
    for (const why of new Set(reasons)) this.reached.push(`${REMEDIES}${why}`)
    for (const node of named) {
      this.#forgotten.add(node)
      forget(cluster, node)
    }
  }
}

/** Tells what has happened up to a violation: the operations, the faults, the voters and Sworm's warnings. */
const storyOf = ({ history: { actions, log } }: Cluster, untilMs: number): string =>
  [...actions, ...log.filter(({ text }) => !text.includes(" Info: "))].filter(({ atMs }) => atMs <= untilMs)
    .sort((a, b) => a.atMs - b.atMs).slice(-MAX_STORY_LINES)
    .map(({ atMs, text }) => `${atMs.toFixed(1).padStart(14)}  ${text}`).join("\n")

export const simulate = async (plan: Plan, verbose = false): Promise<Result> => {
  const week = new Week(plan)
  const { cluster, cluster: { history, world } } = week
  world.trace.isVerbose = verbose
  const halts = await week.play().then(
    () => [],
    (error) => error instanceof Halt ? [error.message] : Promise.reject(error)
  )
  for (const machine of world.timeline.machines) machine.die()

  // A halt already reports the silent lists, and a list without a host can't respond.
  const { tally, violations } = judge(history, (name) => halts.length === 0 && week.hasHost(name))
  const stories = new Map<string, string>([
    ...violations.map(({ atMs, text }) => [text, storyOf(cluster, atMs)] as const),
    ...halts.map((text) => [text, storyOf(cluster, Infinity)] as const)
  ])
  return {
    violations: [...stories.keys()],
    stories,
    hash: world.trace.hash,
    trace: verbose ? [JSON.stringify({ ...plan, script: undefined }), ...world.trace.lines] : [],
    settledMs: Math.round(cluster.nowMs),
    counts: [
      ...tally.counts,
      ...week.reached.map((unit): Count => ({ checker: SITUATIONS, unit, units: 1, broken: 0 }))
    ]
  }
}
