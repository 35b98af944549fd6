// Nightly only.
// The objects that an awake durable process keeps. `bench/awake.ts` measures their size.
import { assert } from "@effect/vitest"
import { Effect } from "effect"
import v8 from "node:v8"
import { needing, onNode } from "../../support/needs.ts"
import { namesOf, openMeters } from "./meters.ts"

const BATCH = 500

needing(onNode).it("an awake durable process keeps no closure or `Set` of its own in memory", async () => {
  const { meter, run } = await openMeters({ backend: "gossip", tripMs: 1, ids: ["a"] })
  const objectsAfter = async (batch: string): Promise<number> => {
    await run(Effect.forEach(namesOf(batch, BATCH), (name) => meter(name).Add(), { concurrency: 10, discard: true }))
    await run(Effect.sleep("20 seconds"))
    return v8.queryObjects(Function) as number + (v8.queryObjects(Set) as number)
  }
  const before = await objectsAfter("first")
  assert.isBelow((await objectsAfter("second") - before) / BATCH, 0.5)
})
