// The uses of Effect's step counter, and their fallbacks for an Effect whose scheduler does not read it.
import { assert, describe, it } from "@effect/vitest"
import { Cause, Effect, Exit, Fiber, Scheduler } from "effect"
import * as counted from "../../../src/util/effect/effectInternals.ts"

type Internals = typeof counted

/** Loads the file once more, and runs its probe while Effect's schedulers decide by `shouldYield`. */
const loadWith = async (query: string, shouldYield: () => boolean): Promise<Internals> => {
  const internals: Internals = await import(`../../../src/util/effect/effectInternals.ts?${query}`)
  const { prototype } = Scheduler.MixedScheduler
  const before = prototype.shouldYield
  prototype.shouldYield = shouldYield
  try {
    void internals.stepCounterProbe.passes
    return internals
  } finally {
    prototype.shouldYield = before
  }
}

const fallback = await loadWith("ignored", () => false)
const ways = [["with the counter", counted], ["without the counter", fallback]] as const
const { countProcess } = counted

/** Far more steps than a fiber takes at a stretch. */
const ENOUGH = 100_000

describe("the check of Effect's internals", () => {
  it("accepts the installed Effect", () => assert.isTrue(counted.stepCounterProbe.passes))

  it("rejects a version of Effect whose scheduler ignores a fiber's operation counter", () =>
    assert.isFalse(fallback.stepCounterProbe.passes))

  it.effect("decides whether Sworm writes a fiber's operation counter", () =>
    Effect.withFiber((fiber) => {
      const stepsOf = ({ countProcess, immediate, onExitOfBegun }: Internals): number => {
        const before = fiber.currentOpCount
        countProcess()
        immediate(Exit.succeed, 0, 0, 0)[Symbol.iterator]().next()
        onExitOfBegun(Effect.void, () => {})
        return fiber.currentOpCount - before
      }
      assert.strictEqual(stepsOf(fallback), 0)
      assert.notStrictEqual(stepsOf(counted), 0)
      return Effect.void
    }))
})

describe.each(ways)("an effect made by the helper `immediate` (%s)", (_, { immediate }) => {
  /** Returns how often the effect was started, each time in another way. */
  const counting = (way: (count: number) => Effect.Effect<number, string>) => {
    let count = 0
    return immediate(() => way(++count), undefined, undefined, undefined)
  }

  it.effect("runs again each time it is evaluated, inside or outside a generator", () =>
    Effect.gen(function* () {
      for (const way of [Exit.succeed<number>, (n: number) => Effect.as(Effect.yieldNow, n)]) {
        const count = counting(way)
        assert.strictEqual(yield* count, 1)
        assert.strictEqual(yield* count, 2)
        assert.strictEqual(yield* Effect.map(count, (n) => n * 10), 30)
        assert.deepStrictEqual(yield* Effect.all([count, count], { concurrency: 2 }), [4, 5])
      }
    }))

  it.effect("runs once for each fiber that waits for it at the same time", () =>
    Effect.gen(function* () {
      const count = counting((n) => Effect.as(Effect.yieldNow, n))
      const one = Effect.gen(function* () {
        return [yield* count, yield* count]
      })
      const answers = yield* Effect.all([one, one, one], { concurrency: "unbounded" })
      assert.deepStrictEqual(answers.flat().sort(), [1, 2, 3, 4, 5, 6])
    }))

  it.effect("can return undefined", () =>
    Effect.gen(function* () {
      for (const nothing of [Exit.void, Effect.yieldNow]) {
        assert.isUndefined(yield* immediate(() => nothing, undefined, undefined, undefined))
      }
    }))

  it.effect("fails and dies like an effect, not with an exception in its generator", () =>
    Effect.gen(function* () {
      const thrown = immediate(
        () => {
          throw new Error("thrown")
        },
        undefined,
        undefined,
        undefined
      )
      let isCaught = false
      const exit = yield* Effect.exit(Effect.gen(function* () {
        try {
          yield* thrown
        } catch {
          isCaught = true
        }
      }))
      assert.isTrue(Exit.isFailure(exit) && Cause.hasDies(exit.cause))
      assert.isFalse(isCaught)
      assert.strictEqual(yield* Effect.flip(counting(() => Exit.fail("no"))), "no")
      const inGenerator = Effect.gen(function* () {
        return yield* counting(() => Exit.fail("no"))
      })
      assert.strictEqual(yield* Effect.flip(inGenerator), "no")
    }))

  it.effect("yields to other fibers in a long loop, and can be interrupted", () =>
    Effect.gen(function* () {
      const count = counting(Exit.succeed)
      const fiber = yield* Effect.forkChild(Effect.gen(function* () {
        // else the loop would hold up this test for ever, if it didn't give way
        for (let i = 0; i < ENOUGH; i++) yield* count
      }))
      yield* Effect.yieldNow
      yield* Fiber.interrupt(fiber)
      const counted = yield* count
      assert.isTrue(counted > 1 && counted < ENOUGH, `others had their turn after ${counted}`)
    }))
})

describe.each(ways)("the helper `onExitOfBegun` (%s)", (_, { onExitOfBegun }) => {
  it.effect("runs its finalizer once, at whichever step its fiber yields and is interrupted", () =>
    Effect.gen(function* () {
      const outcomes = new Set<string>()
      for (let steps = 3; steps < 30; steps++) {
        let [begun, finalized] = [0, 0]
        const operation = Effect.suspend(() => {
          begun++
          const rest = onExitOfBegun(Effect.sync(() => 1), (exit) => {
            finalized++
            outcomes.add(exit._tag)
          })
          return Effect.asVoid(Effect.asVoid(Effect.asVoid(rest)))
        })
        const limited = Effect.provideService(operation, Scheduler.MaxOpsBeforeYield, steps)
        yield* Fiber.interrupt(yield* Effect.forkChild(limited, { startImmediately: true }))
        assert.strictEqual(finalized, begun, `after ${steps} steps`)
      }
      assert.sameMembers([...outcomes], ["Success", "Failure"])
    }))
})

describe("charging a process start to a fiber's operation budget (countProcess)", () => {
  it.effect("makes a loop of starts yield much earlier than a loop of ordinary steps", () =>
    Effect.gen(function* () {
      const turnsOf = (step: () => void): Effect.Effect<number> =>
        Effect.gen(function* () {
          let isOthersTurn = false
          yield* Effect.forkChild(Effect.sync(() => void (isOthersTurn = true)))
          let count = 0
          for (; !isOthersTurn && count < ENOUGH; count++) yield* Effect.sync(step)
          return count
        })
      assert.isBelow(10 * (yield* turnsOf(countProcess)), yield* turnsOf(() => {}))
    }))

  it.effect("doesn't keep deeply nested effects from completing", () => {
    let nested: Effect.Effect<void> = Effect.void
    for (let i = 0; i < ENOUGH; i++) nested = Effect.map(nested, countProcess)
    return nested
  })
})
