import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { TestClock } from "effect/testing"
import { LoadMonitor } from "../../../../src/process/load/loadMonitor.ts"
import { later } from "../../../../src/util/time/alarms.ts"
import { stub, timeParts } from "../../../support/stubs.ts"

const setUp = Effect.map(timeParts, ({ fork, nowMs }) => {
  const lines: Array<string> = []
  return {
    lines,
    monitor: new LoadMonitor(stub({
      nowMs,
      pacer: { end: (beganMs: number) => nowMs() - beganMs },
      after: (ms: number, run: () => void) => fork(later(ms, run)),
      hasRoomForStreams: () => false,
      warn: (_: string, text: string) => lines.push(text)
    }))
  }
})

it.effect("a stall of two seconds is blamed once, on the innermost handler", () =>
  Effect.gen(function* () {
    const { lines, monitor } = yield* setUp
    monitor.checkPeriodically(true)
    yield* TestClock.adjust(3000)
    for (const [tag, beganMs] of [["Short", 1001], ["Inner", 1000], ["Outer", 0]] as const) {
      monitor.endMeasurement(beganMs, { sworm: "s", name: "p" }, tag)
    }
    expect([monitor.stallEndedMs, lines]).toEqual([3000, [
      expect.stringContaining(`blocked for 2 s, in the handler "Inner"`)
    ]])
  }))

it.effect("a check that is two seconds late is a stall, unless the node was idle", () =>
  Effect.gen(function* () {
    const { lines, monitor } = yield* setUp
    for (const [isActive, pauseMs] of [[false, 10_000], [true, 2499], [true, 2500]] as const) {
      monitor.checkPeriodically(isActive)
      yield* TestClock.adjust(pauseMs)
    }
    expect([monitor.stallEndedMs, lines.length]).toEqual([14_999, 1])
  }))

it.effect("the rejections of 250 ms share one line, which names the first cause", () =>
  Effect.gen(function* () {
    const { lines, monitor } = yield* setUp
    monitor.refused({ sworm: "s", name: "p" })
    yield* TestClock.adjust(249)
    monitor.refused()
    yield* TestClock.adjust(1)
    expect(monitor.rejectsStream("p")).toMatchObject({ reason: "MailboxFull", mayHaveRun: false })
    yield* TestClock.adjust(250)
    expect(lines).toEqual([
      expect.stringContaining('2 calls were refused: "p" of "s" is overloaded'),
      expect.stringContaining("1 calls were refused: the node has too little memory")
    ])
  }))

it.effect("each process type has the duration of its own slowest start", () =>
  Effect.gen(function* () {
    const { monitor } = yield* setUp
    const [slow, other] = [{} as never, {} as never]
    yield* TestClock.adjust(1000)
    for (const sinceMs of [900, 300, 800]) monitor.onAsyncStartSucceeded({ sworm: "s", name: "p", type: slow }, sinceMs)
    expect([monitor.slowestStartMs(slow), monitor.slowestStartMs(other)]).toEqual([700, 0])
  }))
