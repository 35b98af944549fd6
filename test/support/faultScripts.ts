/**
 * Defines the script of a simulation, which says when each fault and request happens. A script is plain data that is
 * generated from a seed, so it can be shortened and replayed.
 */
import type { StoreCondition, StoreScope } from "../../src/testing/simulation/StoreNetwork.ts"
import { FAIR, type World } from "../../src/testing/simulation/World.ts"
import type { Weather } from "../../src/VirtualNetwork.ts"

/** A fault to inject, or the repair of a fault. */
export type Fault =
  /** Kills a node, like SIGKILL. `Start` starts it again with the same id. */
  | { readonly _tag: "Crash"; readonly node: string }
  | { readonly _tag: "Start"; readonly node: string }
  /** Stops a node, like SIGTERM. */
  | { readonly _tag: "Leave"; readonly node: string }
  /** Suspends and resumes a node, like SIGSTOP and SIGCONT. */
  | { readonly _tag: "Hold"; readonly node: string }
  | { readonly _tag: "Release"; readonly node: string }
  /** Cuts a link in one direction. */
  | { readonly _tag: "Cut"; readonly from: string; readonly to: string }
  | { readonly _tag: "Mend"; readonly from: string; readonly to: string }
  /** Makes the current connection between two nodes silently drop all frames in one direction. */
  | { readonly _tag: "Forget"; readonly from: string; readonly to: string }
  /** Partitions the network by cutting every link between nodes of different sides. */
  | { readonly _tag: "Part"; readonly sides: ReadonlyArray<ReadonlyArray<string>> }
  | { readonly _tag: "Heal" }
  | { readonly _tag: "Weather"; readonly weather: Weather }
  /** Moves a node's wall clock forward or back. */
  | { readonly _tag: "Jump"; readonly node: string; readonly byMs: number }
  /** Changes the speed of a node's clocks. */
  | { readonly _tag: "Drift"; readonly node: string; readonly rate: number }
  /** Changes how stores behave. Without `condition`, the fault removes the condition with this scope. */
  | { readonly _tag: "Store"; readonly scope: StoreScope; readonly condition?: StoreCondition | undefined }

/** The kinds of faults from which `storm` chooses. */
export type FaultKind = "crash" | "leave" | "hold" | "cut" | "part" | "weather" | "jump" | "drift" | "store"

/** The kinds that `storm` selects from by default: all but `"store"`, which only matters to nodes that use stores. */
export const faultKinds: ReadonlyArray<FaultKind> = [
  "crash",
  "leave",
  "hold",
  "cut",
  "part",
  "weather",
  "jump",
  "drift"
]

/** A fault, or a request to a node. */
export type Step<Operation> =
  | { readonly atMs: number; readonly fault: Fault }
  | { readonly atMs: number; readonly node: string; readonly operation: Operation }

/** The faults and operations of one simulation, each at its time. */
export type Script<Operation> = ReadonlyArray<Step<Operation>>

/** Seeded random numbers for scripts. */
export class Dice {
  readonly #random: () => number

  constructor(random: () => number) {
    this.#random = random
  }

  /** Returns a number from `min` (inclusive) to `max` (exclusive). */
  between(min: number, max: number): number {
    return min + this.#random() * (max - min)
  }

  /** Returns an integer from 0 (inclusive) to `count` (exclusive). */
  below(count: number): number {
    return Math.floor(this.#random() * count)
  }

  chance(share: number): boolean {
    return this.#random() < share
  }

  pick<A>(items: ReadonlyArray<A>): A {
    return items[this.below(items.length)]!
  }

  shuffled<A>(items: ReadonlyArray<A>): Array<A> {
    const remaining = [...items]
    const result: Array<A> = []
    while (remaining.length > 0) result.push(...remaining.splice(this.below(remaining.length), 1))
    return result
  }
}

/** The options of `storm`, which generates a random sequence of faults. */
export interface StormOptions {
  readonly nodes: ReadonlyArray<string>
  /** All faults begin within this time, and each lasts at most this long. */
  readonly forMs: number
  /** The kinds of faults. Default: a random selection of one to four kinds for each seed. */
  readonly kinds?: ReadonlyArray<FaultKind> | undefined
  /** The number of faults. Default: 2 to 8. */
  readonly incidents?: number | undefined
}

/** Generates a random list of faults of several kinds, together with the steps that repair them. */
export const storm = <Operation>(dice: Dice, options: StormOptions): Array<Step<Operation>> => {
  const { forMs, nodes } = options
  const kinds = options.kinds ?? dice.shuffled(faultKinds).slice(0, 1 + dice.below(4))
  const count = kinds.length === 0 ? 0 : options.incidents ?? 2 + dice.below(7)
  const steps: Array<Step<Operation>> = []
  for (let i = 0; i < count; i++) {
    const atMs = Math.round(dice.between(0, forMs))
    const endMs = Math.round(atMs + dice.between(100, forMs))
    const [begin, end] = randomFaultWithRepair(dice, dice.pick(kinds), nodes)
    steps.push({ atMs, fault: begin })
    if (end !== undefined) steps.push({ atMs: endMs, fault: end })
  }
  return steps
}

const randomFaultWithRepair = (
  dice: Dice,
  kind: FaultKind,
  nodes: ReadonlyArray<string>
): readonly [begin: Fault, end: Fault | undefined] => {
  const node = dice.pick(nodes)
  switch (kind) {
    case "crash":
      return [{ _tag: "Crash", node }, dice.chance(0.7) ? { _tag: "Start", node } : undefined]
    case "leave":
      return [{ _tag: "Leave", node }, dice.chance(0.7) ? { _tag: "Start", node } : undefined]
    case "hold":
      return [{ _tag: "Hold", node }, { _tag: "Release", node }]
    case "cut": {
      const [from, to] = dice.shuffled(nodes) as [string, string]
      return [{ _tag: "Cut", from, to }, { _tag: "Mend", from, to }]
    }
    case "part": {
      const sides: Array<Array<string>> = dice.chance(0.7) ? [[], []] : [[], [], []]
      for (const id of nodes) dice.pick(sides).push(id)
      return [{ _tag: "Part", sides }, { _tag: "Heal" }]
    }
    case "weather":
      return [{ _tag: "Weather", weather: randomBadNetworkConditions(dice) }, { _tag: "Weather", weather: FAIR }]
    case "jump":
      return [{ _tag: "Jump", node, byMs: Math.round(dice.between(-600_000, 600_000)) }, undefined]
    case "drift":
      return [{ _tag: "Drift", node, rate: dice.between(0.9, 1.1) }, { _tag: "Drift", node, rate: 1 }]
    case "store": {
      const scope = {
        node: dice.chance(0.3) ? node : undefined,
        store: dice.chance(0.5) ? dice.pick(["snapshots", "names", "strict"] as const) : undefined
      }
      return [{ _tag: "Store", scope, condition: randomStoreFault(dice) }, { _tag: "Store", scope }]
    }
  }
}

const randomStoreFault = (dice: Dice): StoreCondition =>
  dice.pick<StoreCondition>([
    { delay: { minMs: 1, maxMs: dice.pick([50, 300, 2000]) } },
    { failures: dice.between(0.1, 0.6) },
    { lostAnswers: dice.between(0.1, 0.6) },
    { away: "refusing" },
    { away: "silent" }
  ])

const randomBadNetworkConditions = (dice: Dice): Weather => ({
  delay: { minMs: 0.2, maxMs: dice.pick([2, 20, 100, 250]) },
  loss: dice.chance(0.6) ? dice.between(0, 0.2) : 0,
  duplication: dice.chance(0.4) ? dice.between(0, 0.1) : 0,
  reordering: dice.chance(0.4) ? dice.between(0, 0.1) : 0
})

/** Sorts steps by time. Steps with the same time keep their order. */
export const inOrder = <Operation>(steps: Script<Operation>): Array<Step<Operation>> =>
  steps.map((step, index) => ({ step, index }))
    .sort((a, b) => a.step.atMs - b.step.atMs || a.index - b.index)
    .map(({ step }) => step)

/** Applies a fault to a world. */
export const inflict = <A, E>(
  world: World<A, E>,
  fault: Fault,
  seeds: (node: string) => ReadonlyArray<string>
): void => {
  switch (fault._tag) {
    case "Crash":
      return world.crash(fault.node)
    case "Start": {
      const node = world.nodes.get(fault.node)
      if (node === undefined || node.machine.isDead || node.leaving?.exit !== undefined) {
        world.start(fault.node, seeds(fault.node))
      }
      return
    }
    case "Leave":
      return void world.leave(fault.node)
    case "Hold":
      return world.hold(fault.node, true)
    case "Release":
      return world.hold(fault.node, false)
    case "Cut":
      return world.network.cut(fault.from, fault.to)
    case "Mend":
      return world.network.heal(fault.from, fault.to)
    case "Forget":
      return world.network.forget(fault.from, fault.to)
    case "Part":
      for (const [index, side] of fault.sides.entries()) {
        world.network.partition(side, fault.sides.slice(index + 1).flat())
      }
      return
    case "Heal":
      return world.network.heal()
    case "Weather":
      return world.network.change(fault.weather)
    case "Jump":
      return world.nodes.get(fault.node)?.machine.jump(fault.byMs)
    case "Drift":
      return world.nodes.get(fault.node)?.machine.drift(fault.rate)
    case "Store":
      return world.stores.change(fault.condition, fault.scope)
  }
}

/** Restores links, network conditions and stores, and resumes suspended nodes. Stopped nodes are not restarted. */
export const calm = <A, E>(world: World<A, E>): void => {
  world.network.heal()
  world.network.change(FAIR)
  world.stores.heal()
  for (const { id, machine } of world.nodes.values()) {
    if (machine.isHeld) world.hold(id, false)
    machine.drift(1)
  }
}

/**
 * Finds a shorter script that still fails, by removing parts of the script, the largest first. The method is delta
 * debugging (Zeller and Hildebrandt, "Simplifying and Isolating Failure-Inducing Input", 2002).
 */
export const shrink = async <Operation>(
  script: Script<Operation>,
  fails: (shorter: Script<Operation>) => Promise<boolean>,
  maxRuns = 200
): Promise<Script<Operation>> => {
  let shortest = script
  let runs = 0
  for (
    let size = Math.ceil(shortest.length / 2);
    size >= 1 && runs < maxRuns;
    size = size === 1 ? 0 : Math.ceil(size / 2)
  ) {
    for (let from = 0; from < shortest.length && runs < maxRuns;) {
      const shorter = [...shortest.slice(0, from), ...shortest.slice(from + size)]
      runs++
      if (await fails(shorter)) shortest = shorter
      else from += size
    }
  }
  return shortest
}
