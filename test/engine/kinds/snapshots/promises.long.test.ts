// Nightly only.
// [H23] After a split, a side may begin to take over a name before it learns that its node lives. Replicas promise to
// accept no lower epoch, so the living copy raises its epoch above that, or is being moved.
import { assert, describe, it } from "@effect/vitest"
import { add, clusterOf, get, isSafe, register, Twice } from "../../ledgers.ts"
import { TIMEOUT_MS } from "../../support.ts"

const NAMES = Array.from({ length: 40 }, (_, at) => `n${at}`)
/** Seeds in which a copy learns of the promise during a move, or its replicas change meanwhile. */
const SEEDS = [1, 7, 18, 19, 23, 41, 55, 71, 75]

describe("[H23] a process with snapshots that one side of a partition has registered", { timeout: TIMEOUT_MS }, () => {
  it.each(SEEDS)("has one instance, with its state, after the partition heals (seed %i)", async (seed) => {
    const cluster = await clusterOf(["a", "b", "c", "d", "e"], { seed, weather: { delay: { minMs: 0.2, maxMs: 20 } } })
    await cluster.part(["a", "b", "c"], ["d", "e"])
    for (const name of NAMES) {
      await cluster.get("a", register(Twice, name))
      await cluster.get("a", add(Twice, name, "first"))
    }
    await cluster.heal()
    // until each process has moved to its home
    await cluster.pass(10_000)
    await cluster.until("all is well", () => NAMES.every((name) => isSafe(cluster, name, 2)), 10_000)
    for (const name of NAMES) assert.deepStrictEqual(await cluster.get("e", get(Twice, name)), ["first"], name)
  })
})
