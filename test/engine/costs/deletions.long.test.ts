// Nightly only.
// The end of a life is one write, also among ten times as many, and while a node is dead.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit } from "effect"
import { backends, namesOf, openMeters } from "./meters.ts"

describe.each(backends)("on the %s backend", (backend) => {
  /** The costs for each of the names, which end at once. */
  const costOfEach = async (count: number, hasDeadNode: boolean) => {
    const { cluster, counts, meter, reset, run, sworm } = await openMeters({ backend, tripMs: 4 })
    if (hasDeadNode) cluster.world.crash("c")
    await cluster.pass(15_000)
    const names = namesOf("meter", count)
    await run(Effect.forEach(names, (name) => meter(name).Add(), { concurrency: 100 }))
    let requests = 0
    reset()
    cluster.world.stores.observe(({ method, store }) =>
      void ((store === "snapshots" || method === "write") && requests++)
    )
    assert.isTrue((await run(sworm.unregisterAll(names))).every(({ exit }) => Exit.isSuccess(exit)))
    await cluster.pass(5000)
    return { requests: requests / count, records: counts.records / count, bytes: counts.bytes / count }
  }

  it.each([false, true])(
    "deleting a process takes one store request, and the names are given up in batches (with a dead node: %s)",
    async (hasDeadNode) => {
      const [few, many] = [await costOfEach(100, hasDeadNode), await costOfEach(1000, hasDeadNode)]
      for (const { records, requests } of [few, many]) {
        assert.closeTo(requests, 1, 0.2)
        assert.strictEqual(records, 1)
      }
      assert.isAtMost(many.bytes, 1.1 * few.bytes)
    }
  )
})
