/** What a seed decides about an operator's week: the first nodes, the operations, and the fault of each operation. */
import { mix32 } from "../../../../src/protocol/rules/hash.ts"
import { seededRandom } from "../../../../src/protocol/rules/random.ts"
import { Dice } from "../../../support/faultScripts.ts"
import { FAILOVER_MS } from "../groundTruth.ts"
import { type Conditions, MAX_SILENCE_MS } from "../plan.ts"

/** The workers host the sworm "Lists", and the web nodes only call it. Either pool may get the sworm "Extras". */
export type Pool = "workers" | "web"

/**
 * A part of a program. `Newer` is a further type of "Lists". `Stateless` and `Extra` are the types of "Extras", which has
 * a majority only with `Extra`.
 */
export type Part = "Lists" | "Newer" | "Stateless" | "Extra"

/** A member may be a witness once it has been in the cluster for this long, even if a host is older. */
export const WITNESS_AGE_MS = 600_000

export type Task =
  /** Replaces one node after another. A node that keeps its id has to stop first. */
  | { readonly kind: "rolling deploy"; readonly order: "start first" | "stop first" | "keep ids" }
  /** Starts all new nodes, and then retires all old nodes together. */
  | { readonly kind: "blue-green deploy"; readonly retirement: "stop" | "drain" }
  /** Starts one more node, and stops it again. */
  | { readonly kind: "canary" }
  /** Drains the pool's oldest node. */
  | { readonly kind: "drain"; readonly then: "uncordon" | "replace" }
  | { readonly kind: "scale to zero"; readonly backTo: number }

export interface Fault {
  /** A `cut` separates one machine from all others, and a `partition` makes two random sides. */
  readonly kind: "kill" | "stall" | "cut" | "partition"
  readonly forMs: number
  /** The step of the operation, as a fraction of all its steps. */
  readonly step: number
  /** The time from the beginning of that step to the fault. If it is negative, the fault comes first. */
  readonly delayMs: number
  /** The victim is a node that the step concerns, or any node. */
  readonly among: "step" | "all"
  /** Selects the victim or the sides. */
  readonly choice: number
}

export interface Operation {
  readonly task: Task
  /** What the new nodes host in addition. A canary doesn't change the program of its pool. */
  readonly adds?: Part | undefined
  /** How long a canary runs, a drained node idles, or a pool stays empty. */
  readonly pauseMs: number
  /** The duration of a call that runs on a node when that node is told to stop. */
  readonly slowCallMs?: number | undefined
  readonly fault?: Fault | undefined
}

export interface Step {
  /** The least time between the end of the previous fault and this operation. */
  readonly atMs: number
  readonly node: Pool
  readonly operation: Operation
}

export interface Plan extends Conditions {
  /** The pool of each first node, from the oldest to the youngest. */
  readonly nodes: ReadonlyArray<Pool>
  readonly programs: Readonly<Record<Pool, ReadonlyArray<Part>>>
  readonly script: ReadonlyArray<Step>
}

const OPERATIONS = 4
/**
 * A partition with several nodes on each side ends within a shutdown. Otherwise, an operation could stop all old nodes
 * behind it, and nothing could tell the other side from their loss.
 */
const MAX_PARTITION_MS = 12_000

const msOf = (dice: Dice, ...ranges: ReadonlyArray<readonly [min: number, max: number]>): number =>
  Math.round(dice.between(...dice.pick(ranges)))

const faultOf = (dice: Dice): Fault => {
  const kind = dice.pick(["kill", "kill", "kill", "kill", "stall", "cut", "partition"] as const)
  const forMs = kind === "partition"
    ? msOf(dice, [200, MAX_SILENCE_MS], [MAX_SILENCE_MS, MAX_PARTITION_MS], [8000, MAX_PARTITION_MS])
    : msOf(dice, [200, MAX_SILENCE_MS], [MAX_SILENCE_MS, 15_000], [15_000, 35_000])
  return {
    kind,
    forMs: kind === "kill" ? 0 : forMs,
    step: dice.below(100) / 100,
    delayMs: msOf(dice, [-3000, 0], [0, 10], [0, 100], [0, 1000], [1000, 5000], [5000, 10_000]),
    among: dice.pick(["step", "all"] as const),
    choice: dice.below(1 << 16)
  }
}

const deployOf = (dice: Dice): Task =>
  dice.chance(0.5)
    ? { kind: "rolling deploy", order: dice.pick(["start first", "start first", "stop first", "keep ids"] as const) }
    : { kind: "blue-green deploy", retirement: dice.pick(["stop", "drain"] as const) }

const taskOf = (dice: Dice): Task =>
  dice.pick<Task>([
    deployOf(dice),
    deployOf(dice),
    deployOf(dice),
    { kind: "canary" },
    { kind: "canary" },
    { kind: "drain", then: dice.pick(["uncordon", "replace", "replace"] as const) },
    { kind: "scale to zero", backTo: dice.pick([1, 2, 3, 3]) }
  ])

export const planOf = (seed: number): Plan => {
  const dice = new Dice(seededRandom(mix32(seed ^ 0x3ee7)))
  const workers = Array<Pool>(dice.pick([1, 2, 2, 3, 3, 3, 4])).fill("workers")
  const web = Array<Pool>(dice.pick(workers.length < 3 ? [0, 1, 2, 2] : [0, 1, 1])).fill("web")
  const nodes = dice.chance(0.5) ? [...web, ...workers] : dice.shuffled([...web, ...workers])
  const extrasPool: Pool = web.length > 0 && dice.chance(0.3) ? "web" : "workers"
  const programs: Record<Pool, Array<Part>> = { workers: ["Lists"], web: [] }
  if (dice.chance(0.3)) programs[extrasPool].push("Stateless")
  const unreleased = dice.shuffled<readonly [Pool, Part]>([[extrasPool, "Extra"], ["workers", "Newer"]])

  const script: Array<Step> = []
  // Ten quiet minutes cost more than the rest of a week, so few seeds have them.
  const quietBefore = web.length > 0 && dice.chance(0.06) ? dice.below(OPERATIONS) : undefined
  for (let isReleaseDue = false; script.length < OPERATIONS || isReleaseDue;) {
    const task: Task = isReleaseDue ? deployOf(dice) : taskOf(dice)
    const isRelease: boolean = isReleaseDue ||
      (task.kind === "canary" ? dice.chance(0.85) : task.kind.endsWith("deploy") && dice.chance(0.3))
    const release: readonly [Pool, Part] | undefined = isRelease ? unreleased[0] : undefined
    isReleaseDue = release !== undefined && task.kind === "canary"
    if (release !== undefined && !isReleaseDue) unreleased.shift()
    const isOnWeb = web.length > 0 && task.kind !== "scale to zero" && dice.chance(0.3)
    script.push({
      atMs: script.length === quietBefore ? WITNESS_AGE_MS + 2 * FAILOVER_MS : dice.chance(0.1) ? 0 : FAILOVER_MS,
      node: release?.[0] ?? (isOnWeb ? "web" : "workers"),
      operation: {
        task,
        adds: release?.[1],
        pauseMs: msOf(dice, [0, 1000], [1000, 12_000], [8000, 12_000]),
        slowCallMs: dice.chance(0.3) ? msOf(dice, [2000, 15_000], [10_000, 15_000]) : undefined,
        fault: faultOf(dice)
      }
    })
  }
  const workMs = { init: dice.pick([0, 0.2, 1, 3]), handler: dice.pick([0.1, 1, 5]) }
  return { seed, setup: "gossip", hasPartitions: true, idleNames: 0, workMs, nodes, programs, script }
}
