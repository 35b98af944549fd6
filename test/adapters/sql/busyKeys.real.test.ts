// Nightly only.
import { assert } from "@effect/vitest"
import { Effect, Layer } from "effect"
import * as Setup from "@sworm/sworm/setup"
import { usedBytes } from "../../support/heap.ts"
import { needing, onNode } from "../../support/needs.ts"
import { GROUPED, itemKeys, plainProgram, upTo } from "../../engine/durable/data/shelves.ts"
import { newFile } from "../setup/support.ts"

// without expiry, so that the speed of the machine doesn't matter
needing(onNode).live("30,000 responses that were moved to the store take almost no memory", () => {
  const { client, layer } = plainProgram(GROUPED)
  const test = Effect.gen(function* () {
    const shelf = yield* client()
    const count = (length: number, from: number) =>
      Effect.forEach(upTo(length, from), (n) => shelf.Count({ key: `${n}`.padEnd(100) }), {
        concurrency: 100,
        discard: true
      })
    yield* count(20_000, 0)
    const before = usedBytes()
    yield* count(30_000, 20_000)
    assert.isBelow(usedBytes() - before, 2_000_000)
    assert.isAtLeast((yield* itemKeys("entry")).length, 40_000)
  })
  return Effect.flatMap(
    newFile,
    (database) => Effect.provide(test, Layer.provideMerge(layer, Setup.layer({ database })))
  )
})
