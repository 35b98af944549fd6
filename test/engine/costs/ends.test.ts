// An end costs the same among ten times as many, and little more while a node is dead.
import { assert, it } from "@effect/vitest"
import { Effect, Exit } from "effect"
import { namesOf, openMeters } from "./meters.ts"

/** Requests to the snapshot store for each of the names, which end at once. */
const costOfEach = async (count: number, hasDeadNode: boolean): Promise<number> => {
  const { cluster, meter, run, sworm } = await openMeters({ backend: "gossip", tripMs: 4 })
  if (hasDeadNode) cluster.world.crash("c")
  await cluster.pass(15_000)
  const names = namesOf("meter", count)
  await run(Effect.forEach(names, (name) => meter(name).Add(), { concurrency: 100 }))
  let requests = 0
  cluster.world.stores.observe(({ store }) => void (store === "snapshots" && requests++))
  assert.isTrue((await run(sworm.unregisterAll(names))).every(({ exit }) => Exit.isSuccess(exit)))
  await cluster.pass(15_000)
  return requests / count
}

it.each([
  // the erasure commits over the row that the process knew, without a read
  [false, 1],
  // `unregister` also reads the row, to see that it refuses a copy behind a partition
  [true, 2]
])("With a dead node: %s, an end takes %i requests to the snapshot store", async (hasDeadNode, requests) => {
  for (const count of [100, 1000]) assert.closeTo(await costOfEach(count, hasDeadNode), requests, 0.2, `of ${count}`)
})
