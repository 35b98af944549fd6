import { assert, describe, it } from "@effect/vitest"
import { Context, Effect, Exit, Fiber } from "effect"
import { CommitLock } from "../../../src/process/state/commitLock.ts"
import * as Fiberless from "../../../src/util/effect/fiberless.ts"

/** A request that the test answers. */
const makeRequest = () => {
  const request = {
    begun: 0,
    cancelled: 0,
    answer: (_: Effect.Effect<number, string>): void => {},
    effect: Fiberless.request(undefined, (requester: Fiberless.Requester<number, string>): Fiberless.Interruptible => {
      request.begun++
      request.answer = (response) => requester.answer(response)
      return { interrupt: () => Effect.sync(() => void request.cancelled++) }
    }, undefined)
  }
  return request
}

const start = <A, E>(effect: Effect.Effect<A, E>) => {
  const exits: Array<Exit.Exit<A, E>> = []
  const work = Fiberless.start(Context.empty(), effect, exits, (exit) => exits.push(exit), undefined)
  return { exits, interrupt: (): void => void Effect.runFork(Fiberless.interrupt(work)) }
}

const nextFiberId = (): number => Effect.runFork(Effect.void).id

describe("an effect that needs no fiber", () => {
  it("runs without a fiber, and accepts only the first result", () => {
    const request = makeRequest()
    const before = nextFiberId()
    const doubled = Fiberless.andThen(request.effect, undefined, (n, factor) => Effect.succeed(factor * n), 2)
    const { exits } = start(Fiberless.orElse(doubled, undefined, () => Effect.succeed(0), undefined))
    request.answer(Effect.succeed(2))
    request.answer(Effect.succeed(3))
    assert.deepStrictEqual(exits, [Exit.succeed(4)])
    assert.strictEqual(nextFiberId(), before + 1)
  })

  for (const how of ["by itself", "in a fiber"]) {
    it(`passes each step its target object and its argument each time it runs (${how})`, () => {
      const request = makeRequest()
      const owner = { base: 100 }
      const add = function (this: typeof owner, n: number, more: number) {
        return Effect.succeed(this.base + n + more)
      }
      const recover = function (this: typeof owner, _: unknown, fallback: number) {
        return Effect.succeed(this.base + fallback)
      }
      const steps = Fiberless.orElse(Fiberless.andThen(request.effect, owner, add, 10), owner, recover, 7)
      const exits = [Effect.succeed(1), Effect.fail("refused")].flatMap((response) => {
        const { exits } = start(how === "by itself" ? steps : Effect.suspend(() => steps))
        request.answer(response)
        return exits
      })
      assert.deepStrictEqual(exits, [Exit.succeed(111), Exit.succeed(107)])
    })
  }

  it("turns an exception into a defect", () => {
    const request = makeRequest()
    const { exits } = start(Fiberless.andThen(request.effect, undefined, () => assert.fail(), undefined))
    request.answer(Effect.succeed(1))
    assert.deepStrictEqual(exits.map(Exit.hasDies), [true])
  })

  it("cancels its request once when interrupted, and ignores the result", () => {
    const request = makeRequest()
    const { exits, interrupt } = start(request.effect)
    interrupt()
    interrupt()
    request.answer(Effect.succeed(1))
    assert.deepStrictEqual([request.cancelled, exits.map(Exit.hasInterrupts)], [1, [true]])
  })

  for (const how of ["by itself", "in a fiber"]) {
    it(`cancels only the second of two requests if it is interrupted after the first has completed (${how})`, () => {
      const [first, second] = [makeRequest(), makeRequest()]
      const both = Fiberless.andThen(first.effect, undefined, (_, next) => Effect.asVoid(next), second.effect)
      const { exits, interrupt } = start(how === "by itself" ? both : Effect.suspend(() => both))
      first.answer(Effect.succeed(1))
      interrupt()
      assert.deepStrictEqual([first.cancelled, second.cancelled, exits.map(Exit.hasInterrupts)], [0, 1, [true]])
    })
  }
})

describe("the lock that serializes commits", () => {
  it.effect("stays with its holder when a commit that waits for the lock is interrupted", () =>
    Effect.gen(function* () {
      const lock = new CommitLock()
      const [first, second] = [makeRequest(), makeRequest()]
      start(lock.write(() => Effect.orDie(first.effect)))
      const waiting = start(lock.write(() => Effect.orDie(second.effect)))
      const third = yield* Effect.forkChild(lock.write(() => Effect.void), { startImmediately: true })
      waiting.interrupt()
      yield* Effect.repeat(Effect.yieldNow, { times: 5 })
      assert.isUndefined(third.pollUnsafe())
      first.answer(Effect.succeed(1))
      yield* Fiber.join(third)
      assert.strictEqual(second.begun, 0)
    }))
})
