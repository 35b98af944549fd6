import { expect, it } from "@effect/vitest"
import { Effect, Queue, Stream } from "effect"
import { TestClock } from "effect/testing"
import { makeExecutionScan } from "../../../adapters/observe/executionScan.ts"
import { SWORM_PREFIX } from "../../../adapters/workflow/workflowSworms.ts"
import { Membership } from "../../../src/Membership.ts"
import { Registry } from "../../../src/Registry.ts"
import { internalsKey } from "../../../src/services/inspection/nodeInternals.ts"
import { stub } from "../../support/stubs.ts"

const execution = (name: string) => ({ name, ref: { name }, isAsleep: true })

/** Starts a scan whose store fails once, after the first of three executions. */
const start = Effect.gen(function* () {
  const sworms = ["Shop", `${SWORM_PREFIX}Order`]
  const cursors: Array<string | undefined> = []
  const events = yield* Queue.unbounded<object>()
  const all = (_: string, { after }: { after?: string }) =>
    cursors.push(after) === 1
      ? Stream.concat(Stream.make(execution("a")), Stream.fail({ message: "unavailable" }))
      : Stream.make(execution("b"), execution("c"))
  const { summaries } = yield* makeExecutionScan.pipe(
    Effect.provideService(Membership, { [internalsKey]: { sworms: () => sworms } } as never),
    Effect.provideService(Registry, stub({ stored: { all }, watch: () => Stream.fromQueue(events) }))
  )
  yield* TestClock.adjust(100)
  return { cursors, events, summaries, sworms }
})

it.effect("A scan shows the store's error, resumes at its position, and then pauses for 20 times its duration", () =>
  Effect.gen(function* () {
    const { cursors, summaries } = yield* start
    expect(summaries()).toMatchObject([{
      workflow: "Order",
      error: "unavailable",
      isComplete: false,
      counts: { NotStarted: 1 }
    }])
    yield* TestClock.adjust(104_000)
    expect(summaries()).toMatchObject([{ error: undefined, isComplete: true, counts: { NotStarted: 3 } }])
    yield* TestClock.adjust(2000)
    expect([cursors, summaries()[0]!.counts.NotStarted]).toEqual([[undefined, "a", undefined], 2])
  }))

it.effect("A deletion during a scan counts on either side of the scan's position, but falling asleep doesn't count", () =>
  Effect.gen(function* () {
    const { events, summaries } = yield* start
    for (const name of "abc") {
      yield* Queue.offer(events, { _tag: "Unregistered", before: execution(name), isTemporary: name === "b" })
    }
    yield* TestClock.adjust(6000)
    expect(summaries()[0]!.newest().map(({ id }) => id)).toEqual(["b"])
  }))

it.effect("The scan of a removed workflow stops", () =>
  Effect.gen(function* () {
    const { cursors, summaries, sworms } = yield* start
    sworms.pop()
    yield* TestClock.adjust(6000)
    expect([summaries(), cursors.length]).toEqual([[], 1])
  }))
