import { expect, it } from "@effect/vitest"
import { Clock, Context, Effect, Fiber } from "effect"
import { TestClock } from "effect/testing"
import { runningJobsOfBackend } from "../../../adapters/workflow/runningJobs.ts"
import { DurableDeferred } from "effect/workflow"
import { Registry } from "../../../src/Registry.ts"
import { logged } from "../../support/logged.ts"
import { stub } from "../../support/stubs.ts"
import { forkNow } from "../../support/testClock.ts"

const startJob = Effect.fnUntraced(function* (durationMs: number) {
  const jobs = runningJobsOfBackend(Context.make(Registry, stub({})) as never)
  const token = new DurableDeferred.TokenParsed({ workflowName: "Order", executionId: "1", deferredName: "d" }).asToken
  const queue = jobs.protect<unknown, never>(
    "mail",
    stub({ take: (work: (job: unknown) => unknown) => work({ token }) })
  )
  const { effect, lines } = logged(queue.take(() => Effect.sleep(durationMs)))
  const worker = yield* forkNow(effect)
  yield* TestClock.adjust(0)
  return { jobs, lines, worker }
})

const endTimesOf = Effect.fnUntraced(function* (...steps: Array<Effect.Effect<unknown>>) {
  const fiber = yield* forkNow(Effect.forEach(steps, (step) => Effect.andThen(step, Clock.currentTimeMillis)))
  yield* TestClock.adjust(100_000)
  return yield* Fiber.join(fiber)
})

it.effect("An interrupted worker finishes its job first", () =>
  Effect.gen(function* () {
    const { lines, worker } = yield* startJob(3000)
    expect([yield* endTimesOf(Fiber.interrupt(worker)), lines]).toEqual([[3000], []])
  }))

it.effect("A job delays only its own workflow, and all waits for the job share one deadline", () =>
  Effect.gen(function* () {
    const { jobs, lines, worker } = yield* startJob(90_000)
    expect(yield* endTimesOf(jobs.awaitJobsOf("Other"), jobs.awaitJobsOf("Order"), Fiber.interrupt(worker))).toEqual([
      0,
      20_000,
      20_000
    ])
    expect(lines).toEqual([expect.stringContaining("raise finishWithin")])
  }))
