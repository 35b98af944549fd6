// Nightly only.
// Each shape of workflow has the same effects and the same outcome, wherever a fault makes it replay.
import { assert, describe, it } from "@effect/vitest"
import { Array, Record } from "effect"
import { expectedOf, Shape, ShapeRuns, shapes } from "./shapes.ts"
import { type Backend, backends, Cluster } from "./world.ts"

type Fault = (cluster: Cluster, runs: ShapeRuns) => Promise<unknown>

const expected = Record.map(shapes, (_, key) => expectedOf(key))

const run = async (backend: Backend, fault?: Fault) => {
  const runs = new ShapeRuns(Object.keys(shapes))
  const cluster = await new Cluster(runs.program, { backend, finishWithin: 100 }).form("a")
  cluster.world.stores.change({ delay: { minMs: 5, maxMs: 5 } })
  await runs.forEach(cluster, (key) => Shape.execute({ key }, { discard: true }))
  await fault?.(cluster, runs)
  return runs.finish(cluster)
}

it.each(backends)("each shape of workflow has its expected effects and result on %s", async (backend) => {
  assert.deepStrictEqual(await run(backend), expected)
})

it("each shape of workflow has the same effects and result after resumes", async () => {
  const seen = await run("strict", async (cluster, runs) => {
    for (const ms of [1500, 1500, 9000]) {
      await cluster.pass(ms)
      await runs.forEach(cluster, (_, id) => Shape.resume(id))
    }
  })
  assert.deepStrictEqual(seen, expected)
})

describe("each shape of workflow has the same effects and result", () => {
  // most timeouts fire after 2 seconds, and their writes follow
  const kills = [1500, 2010, 2050, 3500].map((ms) => ["kill", ms] as const)

  it.each([...kills, ["leave", 1990] as const])("despite a %s after %i ms", async (fault, ms) => {
    const seen = await run("strict", async (cluster) => {
      await cluster.pass(ms)
      if (fault === "leave") await cluster.leave("a")
      await cluster.restart("a")
    })
    // an activity runs again if the kill has taken its result
    assert.deepStrictEqual(Record.map(seen, (lines): ReadonlyArray<string> => Array.dedupeAdjacent(lines)), expected)
  })
})
