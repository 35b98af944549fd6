// A few seeds of the slow cluster. `npm run sim -- --slow` runs more, and explains a failure.
import { describe, expect, it } from "@effect/vitest"
import { variants } from "../../support/variants.ts"
import { knownFailures } from "./knownFailures.ts"
import { isStrict, JOIN_MOMENTS, MOVE_MOMENTS, type Plan, planOf, type Setup, type Step } from "./plan.ts"
import { AIMS, play, simulate } from "./simulate.ts"

type Seed = readonly [setup: Setup, seed: number]

describe("a slow cluster", () => {
  // The target must not serve its prepared instance, since the source has resumed the process.
  it.each(variants<Seed>([["postgres", 33], ["etcd", 7], ["majority", 6]]))(
    "loses nothing after a failed move: %s, seed %i",
    async (setup, seed) => expect((await simulate(planOf(seed, setup))).violations).toEqual([])
  )

  // The new node must not start processes from their args that a leaving node has already moved.
  it.each(variants<Seed>([["gossip", 17], ["majority", 17]]))(
    "restarts nothing while a new node merges the registry: %s, seed %i",
    async (setup, seed) => expect((await simulate(planOf(seed, setup))).violations).toEqual([])
  )

  it.each(variants<Seed>([["gossip", 175], ["gossip", 233], ["gossip", 231], ["majority", 9]]))(
    "starts nothing twice while a member doesn't know a new node: %s, seed %i",
    async (setup, seed) => expect((await simulate(planOf(seed, setup))).violations).toEqual([])
  )

  it.each(variants<Seed>([["postgres", 100], ["etcd", 100]]))(
    "loses nothing if a replica leaves while a killed node restarts with its id: %s, seed %i",
    async (setup, seed) => expect((await simulate(planOf(seed, setup))).violations).toEqual([])
  )

  it.each(variants<Seed>([["postgres", 249], ["etcd", 248]]))(
    "loses nothing if the only copy is on a slow node without a lease: %s, seed %i",
    async (setup, seed) => expect((await simulate(planOf(seed, setup))).violations).toEqual([])
  )

  it.each(variants<Setup>(["etcd", "gossip"]))("can aim at each step, and repeats its history: %s", async (setup) => {
    const moments = [...MOVE_MOMENTS, ...JOIN_MOMENTS].filter((at) => at !== "registry" || !isStrict(setup))
    const aims = moments.map((at): Step => ({
      atMs: 0,
      node: "aimed",
      operation: { kind: "aim", at, skip: 0, delayMs: 0, victim: "third", action: { kind: "mute", forMs: 1 } }
    }))
    const script: ReadonlyArray<Step> = [
      ...aims,
      { atMs: 1, node: "d", operation: { kind: "join", expectsCluster: true } },
      { atMs: 1000, node: "a", operation: { kind: "leave" } }
    ]
    const plan: Plan = { seed: 1, setup, nodes: ["a", "b", "c"], idleNames: 0, workMs: { init: 1, handler: 1 }, script }
    const { counts, hash } = await play(plan)
    const hits = counts.filter(({ checker }) => checker === AIMS).map(({ unit }) => unit)
    expect(hits.sort()).toEqual(moments.map((at) => `hits of "${at}"`).sort())
    expect((await play(plan)).hash).toBe(hash)
  })

  it.each(knownFailures)("still has the known failure of $setup, seed $seed", async ({ seed, setup }) => {
    expect((await play(planOf(seed, setup))).violations).not.toEqual([])
  })
})
