import { assert, describe, it } from "@effect/vitest"
import { Effect, Fiber, Latch } from "effect"
import { forkInSlices, inSlices, makeRescan, SLICE_SIZE, sortInSlices } from "../../../src/util/pacing/timeSlicing.ts"

const numbers = (count: number): Array<number> => Array.from({ length: count }, (_, i) => i)

describe("a sort in time slices", () => {
  const orders: Record<string, (at: number) => number> = {
    "sorted": (at) => at,
    "reversed": (at) => -at,
    "scattered, with equal keys": (at) => (at * 7919) % 101
  }
  for (const [order, keyAt] of Object.entries(orders)) {
    for (const count of [0, SLICE_SIZE, SLICE_SIZE + 1, 100 * SLICE_SIZE + 3]) {
      it.effect(`equals a stable sort, and does little work in each slice: ${count} items, ${order}`, () =>
        Effect.gen(function* () {
          const items = numbers(count)
          let [comparisons, mostComparisons] = [0, 0]
          yield* Effect.forkChild(Effect.forever(Effect.andThen(Effect.yieldNow, Effect.sync(() => comparisons = 0))))
          const sorted = yield* sortInSlices(items, (a, b) => {
            mostComparisons = Math.max(mostComparisons, ++comparisons)
            return keyAt(a) - keyAt(b)
          })
          assert.deepStrictEqual(sorted, items.toSorted((a, b) => keyAt(a) - keyAt(b)))
          assert.isBelow(mostComparisons, 40 * SLICE_SIZE)
        }))
    }
  }
})

describe("an iteration that is divided into time slices", () => {
  it.effect("visits each item once and in order, and yields to other fibers in between", () =>
    Effect.gen(function* () {
      const items = numbers(5 * SLICE_SIZE + 1)
      const seen: Array<number> = []
      const turns = new Set<number>()
      const others = yield* Effect.forkChild(
        Effect.forever(Effect.andThen(Effect.yieldNow, Effect.sync(() => turns.add(seen.length))))
      )
      yield* inSlices(items, (item) => seen.push(item))
      yield* Fiber.interrupt(others)
      assert.deepStrictEqual(seen, items)
      assert.isAtLeast(turns.size, 2)
    }))

  it.effect("completes synchronously if all items fit into one slice", () =>
    Effect.sync(() => {
      const seen: Array<number> = []
      Effect.runSync(inSlices(numbers(SLICE_SIZE - 1), (item) => seen.push(item)))
      assert.lengthOf(seen, SLICE_SIZE - 1)
    }))

  it.effect("runs an effect for each item, and ends only when all effects have ended", () =>
    Effect.gen(function* () {
      const items = numbers(2 * SLICE_SIZE + 1)
      const [allBegun, ended] = [Latch.makeUnsafe(), new Set<number>()]
      const run = (item: number) => Effect.map(allBegun.await, () => void ended.add(item))
      yield* forkInSlices(items, run, () => void allBegun.openUnsafe())
      assert.strictEqual(ended.size, items.length)
    }))

  it("visits all items once more if they change during the iteration, however many changes there were", () => {
    const background: Array<Effect.Effect<unknown>> = []
    const seen = new Map<number, number>()
    let generation = 1
    const review = makeRescan(
      () => numbers(3 * SLICE_SIZE),
      (item) => seen.set(item, generation),
      (effect) => background.push(effect)
    )
    review()
    assert.strictEqual(seen.size, SLICE_SIZE)
    generation = 2
    review()
    review()
    assert.lengthOf(background, 1)
    return Effect.runPromise(background[0]!).then(() => {
      assert.isTrue([...seen.values()].every((at) => at === 2))
      assert.strictEqual(seen.size, 3 * SLICE_SIZE)
      review()
      assert.lengthOf(background, 2)
    })
  })
})
