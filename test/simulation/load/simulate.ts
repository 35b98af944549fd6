/**
 * In this workload, `init` and handlers consume processor time, and handlers may do so before or after a wait. Stores
 * have latency. Clients arrive at their own rate, and retry a failed call three times. Each run uses either gossip with
 * a store or a strict backend, and has one kind of trouble:
 *
 * - The load is two or three times the capacity of the cluster, of one process, or of the store in requests or bytes.
 * - A node is killed while starts are expensive, or during an overload.
 * - One node or all nodes stall.
 * - The stores are slow.
 * - A call, a timer or a send kills its node.
 *
 * A run has a light load throughout, and ends with a time to recover and an audit. Any 24 consecutive seeds cover every
 * kind on both backends. The checkers verify the guarantees under load (docs/operate.md#overload-and-backpressure). For
 * example, an overloaded cluster must serve 80% of its capacity, and calls must be fast again 5 s after the trouble.
 *
 *   npm run sim -- --load --seeds 1000
 */
import { Effect, Schedule } from "effect"
import { Simulation } from "@sworm/sworm/testing"
import { estimateBytes } from "../../../src/protocol/wire/estimateBytes.ts"
import type { Dice } from "../../support/faultScripts.ts"
import type { Result } from "../simulate.ts"
import { Tally } from "../tally.ts"
import { checkers, mostDeaths } from "./checkers.ts"
import { type Call, Journal } from "./journal.ts"
import { Counter, Counters, CULPRIT, ECHO_MS, type Hooks, nodesOf, Sheet, Sheets } from "./nodes.ts"
import { diceOf, type Plan } from "./plan.ts"

const LIGHT_PER_SECOND = 2
/** All has to be normal so long after a trouble. */
const RECOVERY_MS = 5000
/** A dead node has lost its names by then. */
const FAILOVER_MS = 6000
/** An overload is judged once its queues have outlasted a timeout. */
const ONSET_MS = 6000
const JUDGED_MS = 8000
/** Either allows about 60 calls a second. */
const STORE_CAPACITY = { requests: 60, bytes: 30_000 }
const COUNTERS = ["x", "y", "z"]
const repeating = { times: 3, schedule: Schedule.jittered(Schedule.exponential("200 millis")) }

export const simulate = async (plan: Plan, verbose = false): Promise<Result> => {
  const history = new History(plan, verbose)
  const settledMs = await history.run()
  const { journal, world: { trace } } = history
  const tally = new Tally()
  const violations = checkers.flatMap(({ check, name }) => check(journal, plan).flatMap(tally.judgeOf(name)))
    .map((violation) => `${violation} [${plan.trouble}, ${plan.backend}, ${plan.callMs} ms ${plan.computes}]`)
  return { violations, hash: trace.hash, trace: trace.lines, settledMs, counts: tally.counts }
}

class History implements Hooks {
  readonly journal = new Journal()
  readonly world: Simulation.World<Sheets | Counters, unknown>
  readonly #plan: Plan
  readonly #dice: Dice
  readonly #machines: Array<Simulation.Machine> = []
  readonly #copies = new Map<string, { readonly machine: Simulation.Machine; readonly sinceMs: number }>()
  /** Until when the join or stall of a node explains that names come or go. */
  readonly #unsettledMs = new Map<string, number>()

  constructor(plan: Plan, verbose: boolean) {
    this.#plan = plan
    this.#dice = diceOf(plan.seed, 0xca11)
    this.world = new Simulation.World({
      seed: plan.seed,
      node: nodesOf(plan, this),
      promises: false
    })
    this.world.trace.isVerbose = verbose
    if (verbose) {
      this.world.stores.observe(({ args, method, node, store }) => {
        const name = /sheet-\d+-\d+|culprit/.exec(JSON.stringify(args))?.[0] ?? ""
        this.world.trace.remark(this.#nowMs, `${node} ${store}.${method} ${name}`)
      })
    }
    this.world.trace.remark(0, JSON.stringify({ ...plan, names: plan.names.length }))
  }

  /** Returns the time from the end of the trouble until all timers and sends were handled. */
  async run(): Promise<number> {
    const { names, nodes, trouble } = this.#plan
    this.#healStores()
    for (const id of nodes) this.#start(id)
    await this.#pass(3000)
    await this.#forEach([...names, CULPRIT], (name) => Effect.flatMap(Sheets, (all) => all.register(name, Sheet, {})))
    const add = (name: string) => Effect.flatMap(Counters, (all) => all.ensure(Counter, name, {}).Add())
    await this.#forEach(COUNTERS, add)
    const stop = this.#offer(LIGHT_PER_SECOND, names, 0.5)
    await this.#pass(this.#dice.between(1000, 3000))
    this.#note(trouble)
    await this.#trouble()
    this.#note("calm")
    const calmMs = this.#nowMs
    this.journal.recovered = { fromMs: calmMs + RECOVERY_MS, untilMs: Infinity }
    await this.#pass(RECOVERY_MS + 4000)
    stop()
    await this.#audit()
    if (
      ["overload", "hot name", "stall of all", "slow store"].includes(trouble) || trouble.endsWith("beyond the store")
    ) {
      for (const name of COUNTERS) this.journal.kept.set(name, false)
      await this.#forEach(COUNTERS, (name) => Effect.map(add(name), (count) => this.journal.kept.set(name, count > 1)))
    }
    return Math.round(this.#nowMs - calmMs)
  }

  get #nowMs(): number {
    return this.world.timeline.nowMs
  }

  #note(text: string): void {
    this.world.trace.note(this.#nowMs, text)
  }

  async #pass(millis: number, isDone = () => false): Promise<void> {
    await this.world.timeline.pass(this.#nowMs + millis, () => {
      this.#readLogs()
      return isDone()
    })
  }

  #readLogs(): void {
    for (const { id, warnings } of this.#machines) {
      while (warnings.length > 0) {
        const line = warnings.shift()!
        this.world.trace.remark(this.#nowMs, `${id} warns: ${line}`)
        const name = /"([^"]+)" of "Sheets" is in quarantine/.exec(line)?.[1]
        if (name !== undefined) this.journal.quarantined.add(name)
      }
    }
  }

  #start(id: string): void {
    this.#machines.push(this.world.start(id, this.#plan.nodes.filter((other) => other !== id)).machine)
  }

  // ---- what processes report

  started(name: string, machine: Simulation.Machine): void {
    const before = this.#copies.get(name)
    this.#copies.set(name, { machine, sinceMs: this.#nowMs })
    this.#note(`${machine.id} starts ${name}`)
    // first starts are free, which shortens the history
    if (before === undefined) return
    machine.work(this.#plan.initMs)
    const [from, to] = [before.machine.id, machine.id]
    // a takeover is given up if another node has joined during its `init`, and is made again if that node dies
    const concerned = from === to && this.journal.deaths > 0 ? this.#plan.nodes : [from, to]
    const hasCause = before.machine.isDead || concerned.some((id) => (this.#unsettledMs.get(id) ?? 0) > before.sinceMs)
    this.journal.restarts.push({ name, atMs: this.#nowMs, from, to, hasCause })
  }

  handled(id: number): void {
    this.journal.calls.get(id)!.runs++
    this.#note(`call ${id} runs`)
  }

  kill({ id, isDead }: Simulation.Machine): void {
    if (isDead) return
    this.journal.deaths++
    this.world.crash(id)
    this.world.timeline.at(this.#nowMs + this.#dice.between(1000, 10_000), () => {
      this.#unsettledMs.set(id, this.#nowMs + FAILOVER_MS)
      this.#start(id)
    })
  }

  // ---- clients

  #onAnyNode<A, E>(effect: Effect.Effect<A, E, Sheets | Counters>): Simulation.Running<A, E> | undefined {
    const nodes = this.world.ready.filter(({ machine }) => !machine.isHeld)
    return nodes.length === 0 ? undefined : this.world.run(this.#dice.pick(nodes).id, effect)
  }

  async #forEach(
    names: ReadonlyArray<string>,
    effectOf: (name: string) => Effect.Effect<unknown, unknown, Sheets | Counters>
  ): Promise<void> {
    const all = names.map((name) => this.#onAnyNode(effectOf(name)))
    await this.#pass(10_000, () => all.every((one) => one?.exit !== undefined))
  }

  /** Lets clients arrive at random times, whatever becomes of earlier ones. Returns a function that ends this. */
  #offer(perSecond: number, names: ReadonlyArray<string>, echoShare: number): () => void {
    const dice = this.#dice
    let cancel: () => void
    const arrive = (): void => {
      const name = dice.pick(names)
      const echo = dice.chance(echoShare) ? dice.pick([name, dice.pick(names)]) : undefined
      this.#onAnyNode(Effect.retry(this.#call(name, echo), repeating))
      cancel = this.world.timeline.at(this.#nowMs + dice.between(0, 2000 / perSecond), arrive)
    }
    arrive()
    return () => cancel()
  }

  #call(name: string, echo: string | undefined): Effect.Effect<void, unknown, Sheets> {
    return Effect.flatMap(Sheets, (sheets) => {
      const call: Call = { name, echo, sentMs: this.#nowMs, runs: 0 }
      const id = this.journal.calls.size + 1
      this.journal.calls.set(id, call)
      const end = (outcome: string): void => {
        call.end = { atMs: this.#nowMs, outcome }
        this.#note(`call ${id} to ${name}: ${outcome} after ${Math.round(this.#nowMs - call.sentMs)} ms`)
      }
      return sheets.client(Sheet, name, { timeout: this.#plan.timeoutMs }).Compute({ id, echo }).pipe(
        Effect.tapError(({ reason }) => Effect.sync(() => end(reason))),
        Effect.map(() => end("answered"))
      )
    })
  }

  /** Reads all states; again while a timer or send is missing, since sends are repeated after growing pauses. */
  async #audit(): Promise<void> {
    const { calls, entries } = this.journal
    const isPending = ([id, { echo, name }]: [number, Call]) =>
      echo !== undefined && entries.get(name)?.includes(id) === true && entries.get(echo)?.includes(-id) === false
    for (const waitMs of [ECHO_MS + 1000, 10_000, 60_000]) {
      await this.#pass(waitMs)
      entries.clear()
      this.journal.auditMs = this.#nowMs
      await this.#forEach(
        [...this.#plan.names, CULPRIT],
        (name) =>
          Effect.flatMap(Sheets, (sheets) => sheets.client(Sheet, name).Audit()).pipe(
            Effect.map((found) => entries.set(name, found))
          )
      )
      if (![...calls].some(isPending)) return
    }
  }

  // ---- troubles

  #trouble(): Promise<void> {
    const { callMs, names, nodes, storeMs, trouble, waitMs } = this.#plan
    switch (trouble) {
      case "overload":
        return this.#overload(names, callMs / nodes.length)
      case "hot name":
        return this.#overload(names.slice(0, 1), callMs + waitMs + 2 * storeMs)
      case "kill":
        return this.#failOver()
      case "kill in overload":
        return this.#overload(names, callMs / (nodes.length - 1), () => this.#failOver())
      case "stall of one":
        return this.#stall([this.#dice.pick(nodes)])
      case "stall of all":
        return this.#stall(nodes)
      case "slow store":
        return this.#slowStores()
      case "requests beyond the store":
        return this.#overloadStore("requests")
      case "bytes beyond the store":
        return this.#overloadStore("bytes")
      default:
        return this.#doom()
    }
  }

  /** `paceMs`: the time between two answers at full capacity. */
  async #overload(names: ReadonlyArray<string>, paceMs: number, meanwhile?: () => Promise<void>): Promise<void> {
    // a timer or send costs a store as much as many calls, so there only the light load has them
    const stop = this.#offer(this.#plan.excess * 1000 / paceMs, names, this.#plan.callMs === 0 ? 0 : 0.02)
    await this.#pass(ONSET_MS / 2)
    await meanwhile?.()
    await this.#pass(ONSET_MS / 2)
    this.journal.overload = { fromMs: this.#nowMs, untilMs: this.#nowMs + JUDGED_MS, capacity: JUDGED_MS / paceMs }
    await this.#pass(JUDGED_MS)
    stop()
  }

  async #overloadStore(unit: keyof typeof STORE_CAPACITY): Promise<void> {
    const { journal, world: { stores } } = this
    // the first call of a name also writes its claim
    await this.#forEach(this.#plan.names, (name) => this.#call(name, undefined))
    await this.#pass(1000)
    // beside such small rows, the claims and records of a few timers would take a sixth of the bytes
    const store = unit === "bytes" ? "snapshots" : undefined
    stores.change({ delay: { minMs: 0.5, maxMs: this.#plan.storeMs }, capacity: { [unit]: STORE_CAPACITY[unit] } }, {
      store
    })
    const rows = { requests: 0, bytes: 0 }
    const stop = stores.observe(({ args, method }) => {
      if (journal.overload === undefined || method !== "commit") return
      rows.requests++
      rows.bytes += estimateBytes(args)
    })
    // writes that were queued before the first refusal can't be recalled, so the onset lasts longer
    await this.#overload(this.#plan.names, 1000 / STORE_CAPACITY.requests, () => this.#pass(ONSET_MS / 2))
    stop()
    // a call needs one write of a row, and rows grow
    const perSecond = STORE_CAPACITY[unit] * (rows.requests / rows[unit] || 1)
    journal.overload = { ...journal.overload!, capacity: perSecond * JUDGED_MS / 1000 }
  }

  /** Kills a node for good, and waits for as long as one survivor would need for all its names. */
  #failOver(): Promise<void> {
    this.world.crash(this.#dice.pick(this.#plan.nodes))
    const orphans = [...this.#copies.values()].filter(({ machine }) => machine.isDead)
    return this.#pass(FAILOVER_MS + orphans.length * this.#plan.initMs)
  }

  async #stall(nodes: ReadonlyArray<string>): Promise<void> {
    const millis = this.#dice.between(2000, 12_000)
    for (const id of nodes) {
      this.#unsettledMs.set(id, this.#nowMs + millis + FAILOVER_MS)
      this.world.hold(id, true)
    }
    await this.#pass(millis)
    for (const id of nodes) this.world.hold(id, false)
  }

  #healStores(): void {
    this.world.stores.heal()
    this.world.stores.change({ delay: { minMs: 0.5, maxMs: this.#plan.storeMs } })
  }

  async #slowStores(): Promise<void> {
    const maxMs = this.#dice.pick([400, 1300, 1600])
    this.world.stores.change({ delay: { minMs: 0.8 * maxMs, maxMs } })
    // slower renewals would rightly cost the leases
    this.world.stores.change({ delay: { minMs: 100, maxMs: 400 } }, { store: "strict" })
    // it outlasts the timeouts of the calls that are judged
    this.journal.slow = { fromMs: this.#nowMs, untilMs: this.#nowMs + 5000 }
    await this.#pass(5000 + this.#plan.timeoutMs)
    this.#healStores()
    await this.#pass(2 * maxMs)
  }

  /** Lets the culprit kill nodes until it is stopped or has killed too many, and waits for their return. */
  async #doom(): Promise<void> {
    const { journal, world } = this
    const { names, nodes, trouble } = this.#plan
    const sheet = (name: string) => Effect.map(Sheets, (sheets) => sheets.client(Sheet, name, { timeout: 20_000 }))
    if (trouble === "deadly call") {
      const call = this.#onAnyNode(Effect.flatMap(sheet(CULPRIT), (one) => one.Kill()))!
      const { machine } = world.nodes.get(call.node)!
      await this.#pass(20_000, () => call.exit !== undefined || machine.isDead)
    } else {
      this.#onAnyNode(Effect.flatMap(sheet(trouble === "deadly timer" ? CULPRIT : names[0]!), (one) => one.Doom()))
      await this.#pass(240_000, () => journal.quarantined.has(CULPRIT) || journal.deaths > mostDeaths(this.#plan))
    }
    await this.#pass(20_000, () => world.ready.length === nodes.length)
    await this.#pass(FAILOVER_MS)
  }
}
