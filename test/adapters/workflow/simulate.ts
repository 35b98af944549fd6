/** Orders on a simulated cluster under faults. After these, every order must end without a call, and as its fate says. */
import { Effect, Stream } from "effect"
import { Simulation } from "@sworm/sworm/testing"
import * as Workflows from "@sworm/sworm/workflow"
import { seededRandom } from "../../../src/protocol/rules/random.ts"
import * as FaultScripts from "../../support/faultScripts.ts"
import { type BegunStep, type Fate, fates, judge, layerOrders, Order, place, pollEnd } from "./orders.ts"
import { type Backend, Cluster } from "./world.ts"

const FAULTS_MS = 12_000
const END_WITHIN_MS = 240_000
/** How long after a freeze a step counts as begun by it: the answer of the store was on its way. */
const THAW_MS = 100
const STATUS_OF: Readonly<Record<Fate, Workflows.ExecutionStatus>> = {
  shipped: "Succeeded",
  refused: "Failed",
  interrupted: "Interrupted"
}

interface PlacedOrder {
  readonly fate: Fate
  readonly pauseMs: number
  call: Simulation.Running<void, never> | undefined
  machine: Simulation.Machine | undefined
}

export class Shop {
  readonly cluster: Cluster
  readonly history: Array<BegunStep> = []
  readonly #orders = new Map<string, PlacedOrder>()
  readonly #thawedMs = new Map<string, number>()
  readonly #late = new Set<string>()

  constructor(backend: Backend, seed: number) {
    const programOf = (id: string, machine: Simulation.Machine) =>
      layerOrders((step) => {
        const run = `${this.history.length}@${id}@${Math.round(machine.nowMs)}`
        this.history.push({ ...step, run })
        if (machine.nowMs - (this.#thawedMs.get(id) ?? -Infinity) < THAW_MS) this.#late.add(run)
        return run
      }, 200)
    this.cluster = new Cluster(programOf, { backend, seed, finishWithin: "2 seconds" })
  }

  inflict(fault: FaultScripts.Fault): void {
    if (fault._tag === "Release") this.#thawedMs.set(fault.node, this.cluster.nowMs)
    FaultScripts.inflict(this.cluster.world, fault, () => [])
  }

  order(node: string, fate: Fate, pauseMs: number): void {
    const order = `order-${this.#orders.size}`
    this.#orders.set(order, { fate, pauseMs, call: undefined, machine: undefined })
    this.#call(order, node)
  }

  #call(order: string, node: string): void {
    const placed = this.#orders.get(order)!
    placed.call = this.cluster.world.run(node, place(order, placed.fate, placed.pauseMs))
    placed.machine = this.cluster.world.nodes.get(node)?.machine
  }

  /** Repeats the calls that have not returned, as their clients would, and waits for all. */
  async #finishCalls(node: string): Promise<void> {
    const isOpen = ({ call }: PlacedOrder): boolean => call?.exit?._tag !== "Success"
    for (const [order, placed] of this.#orders) {
      if (isOpen(placed) && (placed.call === undefined || placed.call.exit !== undefined || placed.machine!.isDead)) {
        this.#call(order, node)
      }
    }
    await this.cluster.until("all calls have returned", () => ![...this.#orders.values()].some(isOpen), END_WITHIN_MS)
  }

  /** Waits for the end of all orders, by lists, which wake none; then returns what is wrong. */
  async audit(node: string): Promise<ReadonlyArray<string>> {
    const { cluster } = this
    await this.#finishCalls(node)
    const listed = Effect.flatMap(Workflows.Executions, ({ list }) => Stream.runCollect(list(Order)))
    const wanted = [...this.#orders.values()].map(({ fate }) => STATUS_OF[fate]).sort().join()
    let statuses = ""
    for (const untilMs = cluster.nowMs + END_WITHIN_MS; statuses !== wanted && cluster.nowMs < untilMs;) {
      await cluster.pass(1000)
      const all = await cluster.get(node, Effect.orElseSucceed(listed, () => []))
      statuses = all.map(({ status }) => status).sort().join()
    }
    // the list has an end one commit before the execution has it
    await cluster.pass(1000)
    const found = statuses === wanted ? [] : [`the list has ${statuses}, not ${wanted}`]
    for (const [order, { fate }] of this.#orders) {
      const end = await cluster.get(node, pollEnd(order))
      found.push(...judge(order, fate, end, this.history, (run) => this.#late.has(run)))
    }
    return found
  }
}

/** Runs a seed: two or three nodes, six orders, and faults of all kinds but wrong clocks. */
export const simulate = async (seed: number): Promise<ReadonlyArray<string>> => {
  const dice = new FaultScripts.Dice(seededRandom(seed))
  const nodes = ["a", "b", "c"].slice(0, 2 + dice.below(2))
  const shop = new Shop(dice.chance(0.3) ? "strict" : "gossip", seed)
  const { cluster } = shop
  const { world } = cluster
  await cluster.form(...nodes)
  const kinds = dice.shuffled(["crash", "leave", "hold", "cut", "part", "part", "weather", "store"] as const).slice(
    0,
    1 + dice.below(4)
  )
  const orders = Array.from({ length: 6 }, () => ({
    atMs: dice.between(0, FAULTS_MS),
    node: dice.pick(nodes),
    operation: { fate: dice.pick(fates), pauseMs: dice.between(0, 4000) }
  }))
  const sinceMs = cluster.nowMs
  for (
    const step of FaultScripts.inOrder([
      ...orders,
      ...FaultScripts.storm<typeof orders[number]["operation"]>(dice, { nodes, kinds, forMs: FAULTS_MS })
    ])
  ) {
    await world.timeline.pass(sinceMs + step.atMs)
    if ("fault" in step) shop.inflict(step.fault)
    else shop.order(step.node, step.operation.fate, step.operation.pauseMs)
  }
  for (const node of nodes) if (world.nodes.get(node)!.machine.isHeld) shop.inflict({ _tag: "Release", node })
  FaultScripts.calm(world)
  const endsWithBlackout = dice.chance(0.3)
  for (const { id, leaving } of [...world.nodes.values()]) {
    if (endsWithBlackout || leaving !== undefined) world.crash(id)
  }
  await cluster.form(...nodes.filter((id) => world.nodes.get(id)!.machine.isDead))
  return await shop.audit("a")
}
