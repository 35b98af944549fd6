/** What a seed with load is: its backend, its one trouble, and what work costs. Calls are expensive, so that few suffice. */
import { mix32 } from "../../../src/protocol/rules/hash.ts"
import { seededRandom } from "../../../src/protocol/rules/random.ts"
import { Dice } from "../../support/faultScripts.ts"

/** Seeds take these in turn, each on both backends. */
export const troubles = [
  "overload",
  "hot name",
  "kill",
  "kill in overload",
  "stall of one",
  "stall of all",
  "slow store",
  "deadly call",
  "deadly timer",
  "deadly send",
  "requests beyond the store",
  "bytes beyond the store"
] as const

export interface Plan {
  readonly seed: number
  readonly backend: "gossip" | "strict"
  readonly trouble: typeof troubles[number]
  readonly nodes: ReadonlyArray<string>
  readonly names: ReadonlyArray<string>
  /** Processor time of a call, and of `init`. */
  readonly callMs: number
  readonly initMs: number
  readonly computes: "without a wait" | "before a wait" | "after a wait"
  readonly waitMs: number
  /** The longest way to a healthy store, or back. */
  readonly storeMs: number
  readonly timeoutMs: number
  /** The calls of an overload, as a multiple of the capacity. */
  readonly excess: number
}

export const diceOf = (seed: number, salt: number): Dice => new Dice(seededRandom(mix32(seed ^ salt)))

export const planOf = (seed: number): Plan => {
  const dice = diceOf(seed, 0x10ad)
  const trouble = troubles[Math.floor(seed / 2) % troubles.length]!
  const computes = dice.pick(["without a wait", "before a wait", "after a wait"] as const)
  const isOfStore = trouble.endsWith("beyond the store")
  // after a kill, the starts of each survivor take longer than a lease
  const [names, initMs] = trouble === "kill"
    ? [90, 400]
    : isOfStore
    ? [dice.pick([48, 200]), 5]
    : [trouble.endsWith("overload") ? 48 : 16, dice.pick([5, 50])]
  return {
    seed,
    backend: seed % 2 === 0 ? "gossip" : "strict",
    trouble,
    nodes: trouble === "deadly call" ? ["a", "b", "c", "d", "e"] : ["a", "b", "c"],
    names: Array.from({ length: names }, (_, index) => `sheet-${seed}-${index}`),
    callMs: isOfStore ? 0 : dice.pick([100, 150, 200]),
    initMs,
    computes,
    waitMs: computes === "without a wait" ? 0 : dice.pick([1, 10, 50]),
    storeMs: dice.pick([2, 5, 20]),
    timeoutMs: trouble === "slow store" ? 30_000 : 5000,
    excess: dice.pick([2, 3])
  }
}
