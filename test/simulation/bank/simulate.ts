/**
 * The bank tests stored data. Six durable accounts run on gossip or on a strict backend (as with PostgreSQL and etcd),
 * with a simulated store. A run has three phases:
 *
 * 1. During 14 s of faults, clients make and retry deposits with idempotency keys, order transfers, set timers, follow
 *    views, read streams that change accounts, and close accounts.
 * 2. No client calls for at least 30 s, so timers must fire and sends must settle without a call to wake their
 *    processes.
 * 3. The accounts are audited from every node, again after all nodes were killed, and again after all deposits were
 *    retried.
 *
 * `checkers.ts` and `transferCheckers.ts` say what must hold, and `safes/safes.ts` describes the other processes of a
 * run. To narrow down a failure, turn off the features that `plan.ts` lists.
 *
 *   # lists failures by kind
 *   npm run sim -- --bank --seeds 150 --nodes 3 --brief
 *   # shortens the script for one kind of violation
 *   npm run sim -- --bank --from 47 --seeds 1 --kind lost
 *   # lets the database lose its last commits, and checks that no transfer is torn
 *   npm run sim -- --bank --failovers --seeds 150 --brief
 *   # switches features off, and keeps the rest of each script
 *   npm run sim -- --bank --seeds 150 --without timers,deaths
 *
 * In a trace, `<deposit7/12@4100>` is deposit 7, written by the twelfth handler run at 4,100 ms. A transfer is
 * identified by the number of the run that debited it, so `<credited12/…>` and `<returned12/…>` belong to
 * `<sent100003/12@4100>`.
 */
import { Effect } from "effect"
import { Simulation } from "@sworm/sworm/testing"
import * as FaultScripts from "../../support/faultScripts.ts"
import { QUIET_MS, type Result } from "../simulate.ts"
import { Tally } from "../tally.ts"
import { checkers } from "./checkers.ts"
import { AUDIT_MS, Clients } from "./client.ts"
import { entriesIn, subjectOf, subjects } from "./entries.ts"
import { Ledger } from "./ledger.ts"
import { type Bank, nodesOf, type World } from "./nodes.ts"
import { type Failover, isStubborn, type Plan, type Setup } from "./plan.ts"
import { safeCheckers } from "./safes/checkers.ts"
import { Safes } from "./safes/safes.ts"
import { SETTLE_MS, StoredSends } from "./storedSends.ts"
import { failoverCheckers, transferCheckers } from "./transferCheckers.ts"
import { writesOf } from "./writes.ts"

const SILENCE_MS = 4000
/** The id of the first deposit after the calm: above those of any script. */
const FIRST_PROBE = 1_000_000
const LOOK_MS = 100
/** The time for which a copy that was cut off may show an earlier state, once it is used. */
const STALE_MS = 60_000
/**
 * The extra time for the timers of an account in quarantine, and for sends to it. Repeated kills or splits during one turn
 * can't be told from a handler that kills. The load simulation has no such faults, so there it is a violation.
 */
const QUARANTINE_MS = 300_000
/** The time that a new cluster gets before it is audited. */
const BOOT_MS = 3000
/** The time by which a timer may be late after the calm: as long as the longest pause of a process, and more. */
const LATE_MS = 75_000
/** The quick tries of a timer, and its first long pause. */
const RETRIES_MS = 125_000

export const simulate = async (plan: Plan, verbose = false): Promise<Result> => {
  const history = new History(plan, verbose)
  await history.storm()
  const settledMs = await history.quiet()
  await history.audits()
  const { ledger, safes, world } = history
  const tally = new Tally()
  // Clients on a node that fails to start record nothing, so the checkers would have nothing to judge.
  const failedStarts = world.running.flatMap(({ machine }) =>
    machine.warnings.filter((text) => text.startsWith("did not start:"))
  )
  const found = plan.failovers !== undefined
    ? failoverCheckers.flatMap(({ check, name }) => check(ledger, tally.judgeOf(name)))
    : [
      ...ledger.mismatches.slice(0, 1),
      ...checkers.flatMap(({ check, name }) =>
        [...ledger.accounts.values()].flatMap((account) => check(account, ledger, tally.judgeOf(name)))
      ),
      ...plan.setup.sends ? transferCheckers.flatMap(({ check, name }) => check(ledger, tally.judgeOf(name))) : [],
      ...safeCheckers.flatMap(({ check, name }) =>
        [...safes?.records.safes.values() ?? []].flatMap((safe) => check(safe, tally.judgeOf(name)))
      )
    ]
  const violations = [...failedStarts, ...found]
  return { violations, hash: world.trace.hash, trace: world.trace.lines, settledMs, counts: tally.counts }
}

class History {
  readonly ledger: Ledger
  readonly world: World
  readonly safes: Safes | undefined
  readonly #plan: Plan
  readonly #clients: Clients
  readonly #sends: StoredSends
  /** Leaving nodes that start again as soon as they have left. */
  readonly #restarting = new Set<string>()
  #backend: Setup["backend"]
  #isSplit = false
  /** On gossip, the others can't tell such a node from one that is still cut off. */
  readonly #leftInSplit = new Set<string>()

  constructor(plan: Plan, verbose: boolean) {
    const { seed, setup } = plan
    this.#plan = plan
    this.#backend = setup.backend
    this.ledger = new Ledger()
    const node = nodesOf(
      setup,
      this.ledger,
      () => this.world.trace,
      () => this.#backend,
      (machine) => this.safes?.layerOn(machine)
    )
    this.world = new Simulation.World({ seed, node, silenceTimeoutMs: SILENCE_MS, promises: false })
    this.world.trace.isVerbose = verbose
    this.world.trace.remark(0, JSON.stringify(setup))
    this.world.stores.observe((arrival) => this.#onArrival(arrival))
    if (plan.failovers !== undefined) this.#scheduleFailovers(plan.failovers)
    this.#sends = new StoredSends(this.ledger)
    if (setup.sends) this.world.stores.observe((arrival) => this.#sends.onArrival(arrival))
    this.#clients = new Clients(this.world, this.ledger, setup)
    this.safes = setup.safes && new Safes(setup.safes, this.world, (nodes) => {
      this.#inflictOnAll("Crash", nodes)
      this.#inflictOnAll("Start", nodes)
    })
  }

  /** Runs the script, and ends all faults. */
  async storm(): Promise<void> {
    const { nodes, script, setup } = this.#plan
    const { world } = this
    for (const step of script) {
      await world.timeline.pass(step.atMs)
      if ("fault" in step) this.#inflict(step.fault)
      else if (step.operation._tag === "Safe") this.safes?.ask(step.node, step.operation)
      else this.#clients.ask(step.node, step.operation)
    }
    FaultScripts.calm(world)
    this.safes?.calm()
    world.trace.note(this.#nowMs, "calm")
    if (setup.restartsNodes || world.running.length === 0) this.#inflictOnAll("Start", nodes)
  }

  /** Waits until the store has the last turn of each timer and no sends, or that is overdue. Returns how long that took. */
  async quiet(): Promise<number> {
    const calmMs = this.#nowMs
    await this.#pass(QUIET_MS)
    for (;;) {
      const stored = new Set([...this.ledger.storedMs.keys()].map(subjectOf))
      const waitsMs = [...this.ledger.accounts.values()]
        .filter(({ closedMs }) => closedMs === undefined)
        .flatMap(({ name, timers }) => {
          const lateMs = LATE_MS + (this.#hasWarned(`"${name}" of "Bank" is in quarantine`) ? QUARANTINE_MS : 0)
          return [...timers.values()]
            .filter(({ id, turns }) => stored.has(subjects.armed(id)) && !stored.has(subjects.fired(id, turns)))
            .map((timer) => timer.afterMs * timer.turns + lateMs + (isStubborn(timer) ? RETRIES_MS : 0))
        })
      if (this.#nowMs >= calmMs + Math.max(0, ...waitsMs)) break
      await this.#pass(1000)
    }
    if (this.#plan.setup.sends) await this.#settleSends(calmMs + SETTLE_MS)
    // the store may have a turn just before its timer is cleared
    await this.#pass(2000)
    return this.#nowMs - calmMs
  }

  async #settleSends(untilMs: number): Promise<void> {
    for (;;) {
      this.ledger.remains = await this.#sends.remains(this.world, this.#backend)
      const extraMs = this.#hasWarned("is in quarantine") ? QUARANTINE_MS : 0
      if (this.ledger.remains.length === 0 || this.#nowMs >= untilMs + extraMs) return
      await this.#pass(2000)
    }
  }

  #hasWarned(phrase: string): boolean {
    return this.world.running.some(({ machine }) => machine.warnings.some((text) => text.includes(phrase)))
  }

  async audits(): Promise<void> {
    const { nodes, seed, setup } = this.#plan
    this.ledger.auditMs = this.#nowMs
    const running = this.world.running.map(({ id }) => id)
    if (this.#leftInSplit.size > 0) {
      await this.#forEachAccount(running, (_, name) => this.#clients.use(name))
      await this.#pass(STALE_MS)
    }
    await this.#audit("after the calm", running)
    // a deposit stores all that an account has in memory, which would hide what the store lacks: so only in half the seeds
    if (seed % 2 === 1) {
      let id = FIRST_PROBE
      await this.#forEachAccount(running.slice(0, 1), (node, name) => this.#clients.probe(node, name, id++))
    }
    // the audit of a safe stores, too
    if (seed % 2 === 1 || !setup.endsWithBlackout) await this.safes?.audit(running[0]!, "after the calm")
    if (setup.endsWithBlackout) {
      this.#inflictOnAll("Crash", nodes)
      if (setup.switches) this.#backend = this.#backend === "gossip" ? "strict" : "gossip"
      this.#inflictOnAll("Start", nodes)
      await this.#pass(BOOT_MS)
      await this.#audit("after the loss of all nodes", running.slice(-1))
      await this.safes?.audit(running.at(-1)!, "after the loss of all nodes")
    }
    await this.#forEachAccount(running.slice(0, 1), (_, name) => this.#clients.repeatDeposits(name))
    await this.#audit("after its deposits were repeated", running.slice(0, 1))
    await this.safes?.finish(running[0]!)
  }

  get #nowMs(): number {
    return this.world.timeline.nowMs
  }

  #pass(millis: number): Promise<void> {
    return this.world.timeline.pass(this.#nowMs + millis)
  }

  // ---- audits

  async #audit(when: string, nodes: ReadonlyArray<string>): Promise<void> {
    this.world.trace.note(this.#nowMs, `audit ${when}`)
    await this.#forEachAccount(nodes, (node, name) => this.#clients.audit(node, name, when))
    for (const { audits } of this.ledger.accounts.values()) {
      const silent = nodes.filter((node) => !audits.some((audit) => audit.when === when && audit.node === node))
      for (const node of silent) {
        audits.push({ when, node, sinceMs: this.#nowMs, found: { failure: "the node or its call hangs" } })
      }
    }
  }

  async #forEachAccount(
    nodes: ReadonlyArray<string>,
    effectOf: (node: string, name: string) => Effect.Effect<void, never, Bank>
  ): Promise<void> {
    const { timeline } = this.world
    await timeline.pass(this.#nowMs + QUIET_MS, () => this.world.ready.length === this.world.running.length)
    const all = nodes.flatMap((node) =>
      [...this.ledger.accounts.keys()].map((name) => this.world.run(node, Effect.suspend(() => effectOf(node, name))))
    )
    await timeline.pass(
      this.#nowMs + 2 * AUDIT_MS,
      () => all.every((one) => one === undefined || one.exit !== undefined)
    )
  }

  // ---- faults

  #scheduleFailovers(failovers: ReadonlyArray<Failover>): void {
    const { stores, timeline, trace } = this.world
    const failOver = stores.addStandby()
    let arrivals: Array<readonly [atMs: number, Simulation.StoreArrival]> = []
    stores.observe((arrival) => arrivals.push([this.#nowMs, arrival]))
    for (const { atMs, lagMs } of failovers) {
      timeline.at(atMs, () => {
        trace.note(atMs, `failover with a lag of ${lagMs} ms`)
        failOver(lagMs)
        arrivals = arrivals.filter(([arrivedMs]) => arrivedMs <= this.#nowMs - lagMs)
        this.#sends.replay(arrivals.map(([, arrival]) => arrival))
      })
    }
  }

  #inflictOnAll(_tag: "Crash" | "Start", nodes: ReadonlyArray<string>): void {
    for (const node of nodes) this.#inflict({ _tag, node })
  }

  #inflict(fault: FaultScripts.Fault): void {
    const { world } = this
    world.trace.note(this.#nowMs, JSON.stringify(fault))
    if (fault._tag === "Part" || fault._tag === "Heal") this.#isSplit = fault._tag === "Part"
    if (fault._tag === "Leave" && this.#isSplit && this.#backend === "gossip") this.#leftInSplit.add(fault.node)
    if (fault._tag === "Start") {
      this.#leftInSplit.delete(fault.node)
      const run = world.nodes.get(fault.node)
      if (run?.leaving !== undefined && !run.machine.isDead) return void this.#restarting.add(fault.node)
      this.#restarting.delete(fault.node)
    }
    FaultScripts.inflict(world, fault, (node) => this.#plan.nodes.filter((other) => other !== node))
    const left = fault._tag === "Leave" ? world.nodes.get(fault.node) : undefined
    if (left !== undefined) this.#exitOnceLeft(left)
  }

  /** Ends the program of a node that has left, with its clients, and starts it again if the script has said so. */
  #exitOnceLeft(run: Simulation.NodeRun<Bank>): void {
    const { world } = this
    if (world.nodes.get(run.id) !== run) return
    if (run.leaving?.exit === undefined && !run.machine.isDead) {
      return void world.timeline.at(this.#nowMs + LOOK_MS, () => this.#exitOnceLeft(run))
    }
    world.crash(run.id)
    if (this.#restarting.has(run.id)) this.#inflict({ _tag: "Start", node: run.id })
  }

  // ---- stores

  /** Records which entries the store has, and traces what is done to rows and to the records of names. */
  #onArrival(arrival: Simulation.StoreArrival): void {
    const { args, method, node, outcome, result, store } = arrival
    const { ledger, world } = this
    for (const entry of writesOf(arrival).flatMap(([, , data]) => data === undefined ? [] : entriesIn(data))) {
      if (!ledger.storedMs.has(entry)) ledger.storedMs.set(entry, this.#nowMs)
    }
    if (!world.trace.isVerbose || store === "strict" || method === "due") return
    const text = JSON.stringify([args, result], (_, value) => {
      return value instanceof Uint8Array ? [...new Set(entriesIn(value))].join("") : value
    })
    world.trace.remark(this.#nowMs, `${node} ${store}.${method} ${outcome} ${text}`)
  }
}
