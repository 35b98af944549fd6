// A few seeds of the slow cluster. `npm run sim -- --slow` runs more, and explains a failure.
import { describe, expect, it } from "@effect/vitest"
import { variants } from "../../support/variants.ts"
import { kindOf } from "../report.ts"
import { LOST_MAJORITY, LOST_SENIOR, LOST_STATE } from "./groundTruth.ts"
import { knownFailures } from "./knownFailures.ts"
import {
  type Action,
  isStrict,
  JOIN_MOMENTS,
  MOVE_MOMENTS,
  type Plan,
  planOf,
  planWithoutPartitions,
  type Setup,
  type Step
} from "./plan.ts"
import { AIMS, play, simulate, SITUATIONS } from "./simulate.ts"

type Seed = readonly [setup: Setup, seed: number]

describe("a slow cluster", () => {
  // The target must not serve its prepared instance, since the source has resumed the process.
  it.each(variants<Seed>([["postgres", 33], ["etcd", 7], ["gossip", 6]]))(
    "loses nothing after a failed move: %s, seed %i",
    async (setup, seed) => expect((await simulate(planWithoutPartitions(seed, setup))).violations).toEqual([])
  )

  // The new node must not start processes from their args that a leaving node has already moved.
  it.each(variants<Seed>([["keepAll", 17], ["gossip", 17]]))(
    "restarts nothing while a new node merges the registry: %s, seed %i",
    async (setup, seed) => expect((await simulate(planWithoutPartitions(seed, setup))).violations).toEqual([])
  )

  it.each(variants<Seed>([["keepAll", 175], ["keepAll", 233], ["keepAll", 231], ["gossip", 9]]))(
    "starts nothing twice while a member doesn't know a new node: %s, seed %i",
    async (setup, seed) => expect((await simulate(planWithoutPartitions(seed, setup))).violations).toEqual([])
  )

  it.each(variants<Seed>([["postgres", 100], ["etcd", 100]]))(
    "loses nothing if a replica leaves while a killed node restarts with its id: %s, seed %i",
    async (setup, seed) => expect((await simulate(planWithoutPartitions(seed, setup))).violations).toEqual([])
  )

  it.each(variants<Seed>([["postgres", 249], ["etcd", 248]]))(
    "loses nothing if the only copy is on a slow node without a lease: %s, seed %i",
    async (setup, seed) => expect((await simulate(planWithoutPartitions(seed, setup))).violations).toEqual([])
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

describe("a slow cluster with partitions", () => {
  const step = (atMs: number, node: string, operation: Action): Step => ({ atMs, node, operation })
  const kill = (node: string, atMs = 3000): Step => step(atMs, node, { kind: "kill", isReckless: true })
  const planWith = (nodes: string, script: ReadonlyArray<Step>): Plan => ({
    seed: 1,
    setup: "gossip",
    nodes: [...nodes],
    idleNames: 0,
    workMs: { init: 1, handler: 1 },
    script,
    hasPartitions: true
  })
  const remediesOf = async (plan: Plan): Promise<ReadonlyArray<string>> => {
    const { counts, violations } = await play(plan)
    expect(violations).toEqual([])
    return counts.filter(({ checker, unit }) => checker === SITUATIONS && unit.startsWith("remedies")).map(({ unit }) =>
      unit
    )
  }

  it("loses nothing by default in a partition that breaks the guarantees with `keepAll`", async () => {
    const plan = planWith("abcde", [
      step(1000, "network", { kind: "partition", sides: ["ab", "cde"], isOneWay: false, forMs: 25_000 })
    ])
    expect(await remediesOf(plan)).toEqual([])
    const { violations } = await play({ ...plan, setup: "keepAll" })
    const kinds = violations.filter((text) => /: (kept|busy)-/.test(text)).map(kindOf)
    expect(new Set(kinds)).toEqual(new Set(["lost", "stale", "twice", "restarted"]))
  })

  it.each<[history: string, seed: number]>([
    ["a process's node and replica are cut off beyond `forgetAfter`", 5],
    ["both sides register a name as the partition begins", 54],
    ["a name is released to a node that has left before `forgetAfter`", 104],
    ["a move that has begun in the minority continues after the heal", 132],
    ["a replica leaves a side that has stopped", 171],
    ["a replica is killed while the process's node leaves", 195],
    ["the running side is the smaller one, and has evicted the other", 227],
    ["the source of a failed move is killed, and its replica is cut off", 342],
    ["a state that was given up as lost returns", 357]
  ])("keeps its guarantees if %s: seed %i", async (_, seed) => {
    expect((await simulate(planOf(seed, "gossip"))).violations).toEqual([])
  })

  it("needs no operator after crashes one after another", async () => {
    expect(await remediesOf(planWith("abcde", [kill("a"), kill("b", 25_000), kill("c", 50_000)]))).toEqual([])
  })

  describe.each(variants(["forget", "restart"] as const))("recovers by %s", (remedy) => {
    it.each<[situation: string, nodes: string, killed: string]>([
      [LOST_SENIOR, "ab", "a"],
      [LOST_MAJORITY, "abc", "ab"],
      [LOST_STATE, "abcde", "de"]
    ])("if %s", async (situation, nodes, killed) => {
      const plan = planWith(nodes, [...killed].map((node) => kill(node)))
      expect(await remediesOf({ ...plan, remedy })).toEqual([`remedies by ${remedy}, because ${situation}`])
    })
  })
})
