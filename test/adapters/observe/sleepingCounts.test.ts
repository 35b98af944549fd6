import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { TestClock } from "effect/testing"
import { countSleepers } from "../../../adapters/observe/sleepingCounts.ts"

/** The store returns ten names in each batch. */
const setUp = Effect.fnUntraced(function* (batches: number) {
  const store = { scans: 0, awake: 3, isFailing: false }
  const countStored = (_: string, { after }: { after?: string }) => {
    if (after === undefined) store.scans++
    const batch = Number(after ?? 0) + 1
    return store.isFailing
      ? Effect.fail("down")
      : Effect.succeed({ count: 10, last: batch < batches ? `${batch}` : undefined })
  }
  const node = {
    countStored,
    names: () => store.awake,
    sworms: () => ["stored", "volatile"],
    isStored: (sworm: string) => sworm === "stored"
  }
  const { countOf, refresh } = yield* countSleepers(node as never, {} as never)
  const refreshAfter = (ms: number) =>
    TestClock.adjust(ms).pipe(Effect.andThen(Effect.forkChild(refresh)), Effect.andThen(TestClock.adjust(0)))
  return { store, countOf, refreshAfter }
})

it.effect.each([{ batches: 1, dueMs: 1000 }, { batches: 3, dueMs: 4200 }])(
  "A count of $batches batches is repeated on request after $dueMs ms, and never concurrently",
  ({ batches, dueMs }) =>
    Effect.gen(function* () {
      const { countOf, refreshAfter, store } = yield* setUp(batches)
      for (const ms of [0, 0, dueMs - 1]) yield* refreshAfter(ms)
      expect([store.scans, countOf("stored"), countOf("volatile")]).toEqual([1, 10 * batches - 3, undefined])
      yield* refreshAfter(1)
      expect(store.scans).toBe(2)
    })
)

it.effect("A count is repeated every minute, outlasts failures of the store, and is never negative", () =>
  Effect.gen(function* () {
    const { countOf, refreshAfter, store } = yield* setUp(1)
    yield* refreshAfter(0)
    store.isFailing = true
    yield* TestClock.adjust(150_000)
    expect([store.scans, countOf("stored")]).toEqual([3, 7])
    store.awake = 11
    expect(countOf("stored")).toBe(0)
  }))
