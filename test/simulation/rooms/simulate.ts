/**
 * This workload checks the four guarantees of rooms, and the rules for logins (docs/logins.md). One room runs on two or
 * three nodes: on gossip for odd seeds, and on a strict backend for even seeds. Each node serves the routes of
 * `Web.layer`. Up to four _pages_ at a time run the client of `Remote.connect`, each on a machine of its own. Only
 * their WebSockets and their `fetch` are simulated, and each socket or request goes to a random node.
 *
 * In one seed of three, every page behaves as a script does, and sends a token over a WebSocket. In the other seeds,
 * three of the four pages behave as in a browser: they use a WebSocket that keeps the cookie of its handshake, or the
 * shared HTTP stream with a cookie or a token. Only those seeds have views, `Remote.reconnect` and failing checks. The
 * stores of `Remote.client` and the automatic fallback to HTTP are not part of this simulation, so
 * `test/adapters/web/page` tests them.
 *
 * A script combines faults of the cluster and of sockets with failing turns, kicks, forged presence, reloads, and
 * logins that are renewed, revoked or can't be checked (`plan.ts`).
 *
 * Each change of the room emits its own number, and makes that number the state. The last stored state therefore
 * identifies all committed changes. After the faults, each open page must get all events and all presence. Finally the
 * pages leave, or die together with all nodes, and every connection must close.
 *
 * CI runs 50 seeds, and `npm test -- --suite all` runs 400.
 *
 *   npm run sim -- --rooms --seeds 2000 --brief
 */
import { Effect, Exit } from "effect"
import process from "node:process"
import { Handoff } from "@sworm/sworm"
import { Simulation } from "@sworm/sworm/testing"
import { TIMINGS } from "../../../src/util/time/defaultTimings.ts"
import { mix32 } from "../../../src/protocol/rules/hash.ts"
import { seededRandom } from "../../../src/protocol/rules/random.ts"
import * as FaultScripts from "../../support/faultScripts.ts"
import type { Result } from "../simulate.ts"
import { Tally } from "../tally.ts"
import { checkers, Facts, RECOVERY_MS, unsettledIn } from "./checkers.ts"
import { History } from "./history.ts"
import { Page, type Surroundings } from "./page.ts"
import { type Operation, type Plan, SEATS } from "./plan.ts"
import { changeIn, NAME, Program, type Services } from "./program.ts"

const POLL_MS = 250
const RESTART_MS = 500
const IDLE_MS = 1000
/** A room that has lost its node together with all web servers closes its connections after this time, plus `grace`. */
const IDLE_SWEEP_MS = 300_000
/** The faults of a script that are no outage: the remaining nodes must keep their connections through these. */
const ORDERLY: ReadonlyArray<FaultScripts.Fault["_tag"]> = ["Crash", "Start", "Leave"]

const text = new TextDecoder()

class Run implements Surroundings {
  readonly history: History = new History(() => this.world.timeline.nowMs)
  readonly world: Simulation.World<Services, unknown>
  readonly program: Program
  readonly dice: FaultScripts.Dice
  readonly violations: Array<string> = []
  readonly #plan: Plan
  readonly #pages: Array<Page> = []
  readonly #seats = new Map<number, Page>()
  /** The nodes that a deploy has yet to replace. The first one is leaving. */
  #undeployed: Array<string> = []

  constructor(plan: Plan) {
    const { seed, setup } = this.#plan = plan
    this.dice = new FaultScripts.Dice(seededRandom(mix32(seed ^ 0x9a6e)))
    this.program = new Program(setup, this.history)
    this.world = new Simulation.World({
      seed,
      promises: false,
      silenceTimeoutMs: TIMINGS.silenceTimeout,
      node: this.program.layerOf
    })
    this.world.stores.observe(({ args: [request], method, result }) => {
      if (method !== "commit" || result !== true) return
      const change = changeIn(text.decode((request as { readonly data: Uint8Array }).data))
      if (change !== undefined) this.history.store(change)
    })
  }

  get facts(): Facts {
    return new Facts(this.history, this.#plan.setup)
  }

  // ---- nodes

  #inflict(fault: FaultScripts.Fault): void {
    const { history, world } = this
    history.note(JSON.stringify(fault))
    // A clock that jumps forward also shortens the grace periods that have begun.
    const fromMs = history.nowMs - (fault._tag === "Jump" ? this.#plan.setup.graceMs : 0)
    if (!ORDERLY.includes(fault._tag)) history.outages.push({ fromMs, toMs: Infinity })
    FaultScripts.inflict(world, fault, (node) => this.#plan.setup.nodes.filter((other) => other !== node))
    for (const page of this.#pages) page.network.checkServers()
  }

  #inflictOn(nodes: ReadonlyArray<string>, _tag: "Crash" | "Start"): void {
    for (const node of nodes) this.#inflict({ _tag, node })
  }

  #startStopped(): void {
    const { nodes } = this.world
    const isStopped = (node: string): boolean => nodes.get(node)!.machine.isDead || !!nodes.get(node)!.leaving?.exit
    this.#inflictOn(this.#plan.setup.nodes.filter(isStopped), "Start")
  }

  #restart(nodes: ReadonlyArray<string>): void {
    this.#inflictOn(nodes, "Crash")
    this.world.timeline.at(this.history.nowMs + RESTART_MS, () => this.#inflictOn(nodes, "Start"))
  }

  /** Replaces the nodes one after the other, each once the previous one is ready again. */
  #deploy(): void {
    const [node] = this.#undeployed
    if (node === undefined) return
    const run = this.world.nodes.get(node)!
    this.#inflict({ _tag: "Leave", node })
    const proceed = (): void => {
      const now = this.world.nodes.get(node)!
      if (now.machine.isDead || now.leaving?.exit !== undefined) this.#inflictOn([node], "Start")
      if (now === run || now.services === undefined) this.world.timeline.at(this.history.nowMs + POLL_MS, proceed)
      else {
        this.#undeployed.shift()
        this.#deploy()
      }
    }
    proceed()
  }

  // ---- the script

  #pageAt(seat: number): Page {
    if (this.#seats.get(seat)?.isOpen !== true) {
      this.#pages.push(new Page(this, this.#plan.setup.clients[seat]!))
      this.#seats.set(seat, this.#pages.at(-1)!)
    }
    return this.#seats.get(seat)!
  }

  #perform(node: string, operation: Operation): void {
    if ("seat" in operation) {
      this.#pageAt(operation.seat).act(operation)
      return void (operation.kind === "reload" && this.#pageAt(operation.seat))
    }
    const { program, world } = this
    const { nodes } = this.#plan.setup
    const host = program.host!
    this.history.note(`${node}: ${JSON.stringify(operation)}`)
    switch (operation.kind) {
      case "move":
        return void world.run(node, Effect.flatMap(Handoff.Handoff, (handoff) => handoff.move("Halls", NAME, node)))
      case "killHost":
        return this.#restart([host])
      case "isolateHost":
        return this.#inflict({ _tag: "Part", sides: [[host], nodes.filter((other) => other !== host)] })
      case "stallHost":
        this.#inflict({ _tag: "Hold", node: host })
        return void world.timeline.at(this.history.nowMs + operation.forMs, () => world.hold(host, false))
      case "killAll":
        return this.#restart(nodes)
      case "failCheck": {
        const { checkFailures, nowMs } = this.history
        return void checkFailures.push({ check: operation.check, fromMs: nowMs, toMs: nowMs + operation.forMs })
      }
      case "breakCloseHook":
        return void (program.closeDeaths += 2)
      case "stopHost":
      case "deploy":
        if (this.#undeployed.length > 0) return
        this.#undeployed = operation.kind === "deploy" ? [...nodes] : [host]
        return this.#deploy()
    }
  }

  async #until(limitMs: number, isDone: () => boolean): Promise<boolean> {
    const { timeline } = this.world
    for (const endMs = timeline.nowMs + limitMs; timeline.nowMs < endMs;) {
      if (isDone()) return true
      await timeline.pass(timeline.nowMs + POLL_MS)
    }
    return isDone()
  }

  /** Repeats a request on the first node until it succeeds. */
  async #ask<A>(what: string, request: Effect.Effect<A, unknown, Services>): Promise<A | undefined> {
    const running = this.world.run(this.#plan.setup.nodes[0]!, Effect.eventually(Effect.delay(request, 10)))
    await this.#until(2 * RECOVERY_MS, () => running?.exit !== undefined)
    if (running?.exit !== undefined && Exit.isSuccess(running.exit)) return running.exit.value
    return void this.violations.push(`stuck: ${what} has not succeeded`)
  }

  async #audit(): Promise<void> {
    const { Hall, Halls } = this.program.declared
    await this.#ask("the audit", Effect.flatMap(Halls, (halls) => halls.client(Hall, NAME).Audit()))
  }

  async storm(): Promise<void> {
    const { script, setup } = this.#plan
    const { history, program: { declared: { Hall, Halls } }, world } = this
    this.#inflictOn(setup.nodes, "Start")
    await this.#until(RECOVERY_MS, () => world.ready.length === setup.nodes.length)
    const options = setup.sleeps ? { idleTimeout: IDLE_MS } : {}
    await this.#ask("the registration", Effect.flatMap(Halls, (halls) => halls.register(NAME, Hall, {}, options)))
    for (let seat = 1; seat < SEATS; seat++) this.#pageAt(seat)
    const startMs = history.nowMs + POLL_MS
    for (const step of script) {
      await world.timeline.pass(startMs + step.atMs)
      if ("fault" in step) this.#inflict(step.fault)
      else this.#perform(step.node, step.operation)
    }
    history.note("calm")
    FaultScripts.calm(world)
    for (const outage of history.outages) outage.toMs = history.nowMs
    await this.#until(2 * RECOVERY_MS, () => {
      this.#startStopped()
      return this.#undeployed.length === 0 && world.ready.length === setup.nodes.length
    })
    // An event at the end of a check's failure shows whether any stream has outlasted its recheck.
    const checksWorkMs = Math.max(...history.checkFailures.map(({ toMs }) => toMs))
    if (checksWorkMs <= history.nowMs) return
    await world.timeline.pass(checksWorkMs - POLL_MS)
    await this.#audit()
  }

  /** Waits until the pages and the room agree, and again after one more event. */
  async settle(): Promise<void> {
    const { history } = this
    const hasPages = (): boolean => this.#pages.some(({ isOpen }) => isOpen)
    const troubledUntilMs = history.pages.flatMap(({ troubles }) => troubles.map(({ toMs }) => toMs))
    const calmMs = Math.max(history.nowMs, ...troubledUntilMs.filter(Number.isFinite))
    const limitMs = calmMs - history.nowMs + 2 * RECOVERY_MS + this.#plan.setup.graceMs
    const isSettled = (): boolean => unsettledIn(this.facts).next().done === true
    const settled = async (): Promise<boolean> =>
      await this.#until(limitMs, isSettled) || (!hasPages() && await this.#until(IDLE_SWEEP_MS, isSettled))
    if (await settled()) {
      await this.#audit()
      await settled()
    }
    this.violations.push(...unsettledIn(this.facts))
  }

  /** Ends all pages. In a blackout, no page leaves, and no node notices the end of a socket. */
  closePages(): void {
    const { endsInBlackout, nodes } = this.#plan.setup
    for (const page of this.#pages.filter(({ isOpen }) => isOpen)) {
      page.record.hasLeftCalmly = !endsInBlackout && page.record.troubles.every(({ toMs }) => toMs < this.history.nowMs)
      page.act({ kind: endsInBlackout ? "vanish" : "leave" })
    }
    if (endsInBlackout) this.#restart(nodes)
  }
}

const playAndJudge = async (plan: Plan, verbose: boolean): Promise<Result> => {
  const run = new Run(plan)
  const { history, violations } = run
  history.trace.isVerbose = verbose
  await run.storm()
  const calmMs = history.nowMs
  await run.settle()
  const settledMs = Math.round(history.nowMs - calmMs)
  if (violations.length === 0) {
    run.closePages()
    await run.settle()
  }

  const { facts } = run
  const tally = new Tally()
  const found = checkers.flatMap(({ check, name, unit }) =>
    check(facts).flatMap((violations, id) => tally.judgeOf(name)({ violations, id, unit }))
  )
  return {
    violations: [...found, ...violations],
    hash: history.trace.hash,
    trace: verbose ? [JSON.stringify(plan.setup), ...history.trace.lines] : [],
    settledMs,
    counts: tally.counts
  }
}

/** The client's transport spreads its attempts with `Math.random`, so the seed has to decide that function, too. */
export const simulate = async (plan: Plan, verbose = false): Promise<Result> => {
  const errors = new Set<string>()
  const note = ({ message }: Error): void => void errors.add(`internal: ${message}`)
  const { random } = Math
  Math.random = seededRandom(plan.seed)
  process.on("uncaughtException", note)
  try {
    const result = await playAndJudge(plan, verbose)
    return { ...result, violations: [...errors, ...result.violations] }
  } finally {
    Math.random = random
    process.off("uncaughtException", note)
  }
}
