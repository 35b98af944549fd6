import { expect, it } from "@effect/vitest"
import { Effect, Schema } from "effect"
import { TestClock } from "effect/testing"
import { PublishedViews } from "../../../../src/process/views/publishedViews.ts"
import type { StateView } from "../../../../src/Process.ts"
import { stub, timeParts, times } from "../../../support/stubs.ts"

const view = stub<StateView>({ name: "count", schema: Schema.Number, show: () => 1 })

it.effect("a delayed publication backs off to one second, and starts over after a success", () =>
  Effect.gen(function* () {
    const { fork, nowMs } = yield* timeParts
    const attempts: Array<number> = []
    const shownState = () => attempts.push(nowMs()) < 8 ? undefined : () => 1
    const views = new PublishedViews({ name: "p", nowMs, shownState }, fork, (run) => run())
    views.open(view, 0, () => {})
    times(2, () => views.publishSoon())
    yield* TestClock.adjust(10_000)
    views.publishSoon()
    yield* TestClock.adjust(10_000)
    expect(attempts).toEqual([0, 50, 150, 350, 750, 1550, 2550, 3550, 10_050])
  }))

it("a view admits 1,024 readers, and is in use until the last reader leaves", () => {
  const views = new PublishedViews({ name: "p", nowMs: () => 0, shownState: () => undefined }, () => {}, (run) => run())
  const readers: Array<() => void> = []
  times(1025, () => views.open(view, 0, (leave) => void readers.push(leave)))
  expect(readers.length).toEqual(1024)
  for (const leave of readers.slice(1)) leave()
  expect(views.isUnused).toEqual(false)
  readers[0]!()
  expect(views.isUnused).toEqual(true)
})
