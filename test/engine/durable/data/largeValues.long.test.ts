import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { fillLarge, large, look, readsAllInParts } from "./largeValues.ts"
import { openDepot } from "./shelves.ts"

describe("a read of more than 4 MiB from a collection", () => {
  it("takes several requests, and misses nothing", async () => await (await openDepot(large)).run(readsAllInParts))

  it("sees a consistent version of the entries, although turns keep writing", async () => {
    const depot = await openDepot(large)
    await depot.run(fillLarge(40))
    let turns = 0
    depot.fork(Effect.forever(Effect.suspend(() => large.fill([-1, 99], `${turns++}`))))
    await depot.until("turns go on", () => turns > 2)
    for (let reads = 0; reads < 5; reads++) {
      const { entries } = await depot.run(look(large.numbers.list))
      assert.deepStrictEqual([entries.length, entries[0]!.value], [42, entries.at(-1)!.value])
    }
  })
})
