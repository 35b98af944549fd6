// Chosen operations and a few seeds of an operator's week. `npm run sim -- --week` runs more, and explains a failure.
import { describe, expect, it } from "@effect/vitest"
import { variants } from "../../../support/variants.ts"
import { FAILOVER_MS } from "../groundTruth.ts"
import { FEW_VOTERS, ONLY_HOST } from "./excuses.ts"
import { type Fault, type Operation, type Plan, planOf, type Pool, type Step } from "./plan.ts"
import { REMEDIES, simulate } from "./simulate.ts"

const THREE: ReadonlyArray<Pool> = ["workers", "workers", "workers"]
const ROLLING = { kind: "rolling deploy", order: "start first" } as const

const step = (operation: Omit<Operation, "pauseMs">, atMs = FAILOVER_MS): Step => ({
  atMs,
  node: "workers",
  operation: { pauseMs: 10_000, ...operation }
})
/** Kills the oldest node that a step concerns. */
const kill = (step: number, delayMs: number): Fault => ({
  kind: "kill",
  forMs: 0,
  step,
  delayMs,
  among: "step",
  choice: 0
})
const planWith = (nodes: ReadonlyArray<Pool>, ...script: ReadonlyArray<Step>): Plan => ({
  ...planOf(1),
  nodes,
  programs: { workers: ["Lists"], web: [] },
  script
})

const remediesOf = async (plan: Plan): Promise<ReadonlyArray<string>> => {
  const { counts, violations } = await simulate(plan)
  expect(violations).toEqual([])
  return counts.filter(({ unit }) => unit.startsWith(REMEDIES)).map(({ unit }) => unit.slice(REMEDIES.length))
}

describe("an operator's week", () => {
  it("needs nobody if the only old node is killed during a slow shutdown", async () => {
    const deploy = step({ task: ROLLING, slowCallMs: 15_000, fault: kill(0.5, 10_000) })
    expect(await remediesOf(planWith(["workers"], deploy))).toEqual([])
  })

  it("needs nobody if all old nodes are drained and switched off", async () => {
    const deploy = step({ task: { kind: "blue-green deploy", retirement: "drain" } })
    expect(await remediesOf(planWith(THREE, deploy))).toEqual([])
  })

  it.each(variants([["a sworm", []], ["the first type with a state", ["Stateless"]]] as const))(
    "needs somebody only for the states of a killed canary that adds %s",
    async (_, parts) => {
      const canary = step({ task: { kind: "canary" }, adds: "Extra", fault: kill(0.5, 8000) })
      const plan = planWith(THREE, canary, step({ task: ROLLING, adds: "Extra" }))
      expect(await remediesOf({ ...plan, programs: { workers: ["Lists", ...parts], web: [] } })).toEqual([ONLY_HOST])
    }
  )

  it("needs nobody for the majority if a worker is killed while all workers stop", async () => {
    const scaling = step({ task: { kind: "scale to zero", backTo: 3 }, fault: kill(0, -1) })
    const remedies = await remediesOf(planWith(["web", ...THREE], scaling))
    expect(remedies.filter((why) => why !== ONLY_HOST)).toEqual([])
  })

  it("needs somebody if the older of two hosts is killed, unless there is a witness", async () => {
    const drain = step({ task: { kind: "drain", then: "uncordon" }, fault: kill(0, -1) })
    expect(await remediesOf(planWith(["workers", "workers"], drain))).toEqual([FEW_VOTERS])
    expect(await remediesOf(planWith(["web", "workers", "workers"], drain))).toEqual([])
  })

  it.each(variants([2, 3, 7]))("keeps its guarantees: seed %i", async (seed) => {
    expect((await simulate(planOf(seed))).violations).toEqual([])
  })

  it("repeats its history", async () => {
    const plan = planWith(["workers"], step({ task: ROLLING }))
    expect((await simulate(plan)).hash).toBe((await simulate(plan)).hash)
  })
})
