import { expect, it } from "@effect/vitest"
import { Clock, Effect, Exit, Fiber, Random } from "effect"
import { TestClock } from "effect/testing"
import { SwormError } from "@sworm/sworm"
import { CurrentPass, Retrier } from "../../../adapters/workflow/retry.ts"
import { logged } from "../../support/logged.ts"

/** Starts a call that always fails, with a fixed random number, and records its attempts and warnings. */
const startFailing = Effect.fnUntraced(function* (retrier: Retrier, random = 0.5) {
  const timesMs: Array<number> = []
  const call = Effect.flatMap(
    Clock.currentTimeMillis,
    (nowMs) => (timesMs.push(nowMs), Effect.fail({ message: "busy" }))
  )
  const { effect, lines } = logged(retrier.retry(() => "call", call))
  const fiber = yield* effect.pipe(
    Effect.provideService(Random.Random, { nextDoubleUnsafe: () => random, nextIntUnsafe: () => 0 }),
    Effect.forkChild({ startImmediately: true })
  )
  return { fiber, lines, pausesMs: () => timesMs.slice(1).map((atMs, index) => atMs - timesMs[index]!) }
})

it.effect.each([[0, 0.5], [0.5, 1], [1, 1.5]] as const)(
  "Pauses double from 10 ms to a second, with jitter (%#)",
  ([random, factor]) =>
    Effect.gen(function* () {
      const { pausesMs } = yield* startFailing(yield* Retrier.make, random)
      yield* TestClock.adjust(3500 * factor)
      expect(pausesMs()).toEqual([10, 20, 40, 80, 160, 320, 640, 1000, 1000].map((ms) => ms * factor))
    })
)

it.effect("A pause lasts at least 2 ms for each other call that is still pausing", () =>
  Effect.gen(function* () {
    const retrier = yield* Retrier.make
    const others = yield* Effect.replicateEffect(startFailing(retrier), 20)
    const during = yield* startFailing(retrier)
    yield* Fiber.interruptAll(others.map(({ fiber }) => fiber))
    yield* TestClock.adjust(60)
    expect(during.pausesMs()).toEqual([40, 20])
  }))

it.effect("A node warns after 10 seconds of failures, and then every 10 seconds for all calls together", () =>
  Effect.gen(function* () {
    const calls = yield* Effect.replicateEffect(startFailing(yield* Retrier.make), 2)
    for (const count of [0, 1, 2]) {
      yield* TestClock.adjust(9999)
      expect(calls.flatMap(({ lines }) => lines)).toEqual(Array(count).fill("The call waits, and is tried again: busy"))
    }
  }))

it.effect("Closing interrupts running and later calls", () =>
  Effect.gen(function* () {
    const [retrier, { fiber }] = yield* Effect.scoped(
      Effect.flatMap(Retrier.make, (retrier) => Effect.zip(Effect.succeed(retrier), startFailing(retrier)))
    )
    yield* TestClock.adjust(0)
    expect(Exit.hasInterrupts(fiber.pollUnsafe() ?? Exit.void)).toBe(true)
    expect(Exit.hasInterrupts(yield* Effect.exit(retrier.retry(() => "call", Effect.void)))).toBe(true)
  }))

it("Invalid input is not retried, and an abandoned pass makes no call", () => {
  const call = new Retrier().retryInProcess(
    () => "call",
    Effect.fail(new SwormError.InvalidInput({ what: "x", detail: "too large" }))
  )
  const inPass = (isAbandoned: boolean) =>
    Effect.provideService(call, CurrentPass, {
      isAbandoned,
      isStopping: false,
      stopAsStuck: (reason) => Effect.die(new Error(`stuck: ${reason}`))
    })
  expect(() => Effect.runSync(call)).toThrow("it is refused: too large")
  expect(() => Effect.runSync(inPass(false))).toThrow("stuck: call is refused: too large")
  expect(Exit.hasInterrupts(Effect.runSyncExit(inPass(true)))).toBe(true)
})
