// Nightly only.
// Orders under faults in the simulation: a kill at each write, a store that is away, and random storms.
import { assert, describe, it } from "@effect/vitest"
import process from "node:process"
import type { Simulation } from "@sworm/sworm/testing"
import { type BegunStep, type Fate, fates, judge } from "./orders.ts"
import { Shop, simulate } from "./simulate.ts"
import { backends } from "./world.ts"

/** `SWORM_WORKFLOW_SEEDS=1000-1999` runs others. */
const [FIRST = 1, LAST = 20] = process.env["SWORM_WORKFLOW_SEEDS"]?.split("-").map(Number) ?? []

/** 404: a passive copy has listed an outdated status. 494: both sides of a split have started one child. */
const FOUND = [404, 494]

const isWrite = ({ args, method, store }: Simulation.StoreArrival): boolean =>
  store !== "strict" && /commit|put|write|remove/.test(method) && args[1] !== "used by cluster"

describe.each(backends)("an order workflow on %s", (backend) => {
  /** Runs an order on one node, which is killed when the write of this number reaches the store; `false` if there are fewer. */
  const killAt = async (write: number, fate: Fate): Promise<boolean> => {
    const shop = new Shop(backend, 1)
    const { cluster } = shop
    await cluster.form("a")
    let writes = 0
    cluster.world.stores.observe((arrival) => void (isWrite(arrival) && ++writes === write && cluster.world.crash("a")))
    shop.order("a", fate, 2500)
    await cluster.world.timeline.pass(cluster.nowMs + 4000, () => writes >= write)
    if (writes < write) return false
    await cluster.form("b")
    assert.deepStrictEqual(await shop.audit("b"), [], `killed at write ${write}`)
    return true
  }

  it.each(fates)("is %s after a kill at each write", async (fate) => {
    // the fates differ only in their last writes
    let write = fate === "shipped" ? 1 : 30
    while (await killAt(write, fate)) write++
    assert.isAbove(write, 35)
  })

  it.each(["refusing", "silent"] as const)("waits for a store that is %s for a minute", async (away) => {
    const shop = new Shop(backend, 1)
    const { cluster } = shop
    await cluster.form("a", "b")
    for (const fate of fates) shop.order("a", fate, 100)
    await cluster.until("a step has begun", () => shop.history.length > 0)
    cluster.world.stores.change({ away })
    await cluster.pass(60_000)
    assert.notInclude(shop.history.map(({ step }) => step), "charge")
    cluster.world.stores.heal()
    assert.deepStrictEqual(await shop.audit("b"), [])
  })
})

describe("order workflows under random faults", () => {
  it.each([...Array.from({ length: LAST - FIRST + 1 }, (_, at) => FIRST + at), ...FOUND])(
    "end with the expected result: seed %i",
    async (seed) => {
      assert.deepStrictEqual(await simulate(seed), [])
    }
  )
})

describe("the checker of order workflows", () => {
  const historyOf = (text: string): ReadonlyArray<BegunStep> =>
    text.split(" ").map((word, at) => {
      const [step = "", ...saw] = word.split(":")
      return { order: "o", step, run: `${at}`, saw }
    })

  it.each(
    [
      ["shipped", "0,1,3,4", "reserve charge:0 pack label ship", []],
      ["shipped", undefined, "reserve charge pack label ship", ["o was to be shipped, and is unfinished"]],
      ["shipped", "5", "reserve charge reserve pack label ship", ["o has begun reserve (2) after charge"]],
      ["shipped", "1,2,4,5", "reserve reserve charge:0 pack label ship", ["o has seen two results of a step"]],
      ["shipped", "4", "reserve charge pack label ship refund", ["o has a refund"]],
      ["refused", "refused", "reserve charge pack label refund", ["o has no release"]],
      ["interrupted", "interrupted", "reserve charge release", ["o has no refund"]]
    ] as const
  )("reports the violations, if any, for the fate %s, the result %s and the steps %s", (fate, end, history, found) => {
    assert.deepStrictEqual(judge("o", fate, end, historyOf(history)), found)
  })
})
