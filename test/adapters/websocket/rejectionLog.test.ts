import { expect, it, onTestFinished, vi } from "@effect/vitest"
import { Context, Effect, Metric } from "effect"
import { RejectionLog } from "../../../adapters/websocket/rejectionLog.ts"
import { lastWarnings } from "../../../src/util/log.ts"
import { logged } from "../../support/logged.ts"

it.effect("A cause is logged once an hour and a kind once in 5 seconds, with the number of suppressed lines", () =>
  Effect.gen(function* () {
    const now = vi.spyOn(performance, "now")
    const warnings = lastWarnings() as Array<unknown>
    const earlierWarnings = [...warnings]
    onTestFinished(() => {
      now.mockRestore()
      warnings.splice(0, Infinity, ...earlierWarnings)
    })
    const { effect, lines } = logged(Effect.context())
    const log = new RejectionLog(Context.add(yield* effect, Metric.MetricRegistry, new Map()))
    const rejections = [
      [0, "frame", "a"],
      [0, "handshake", "b"],
      [4999, "frame", "c"],
      [5000, "frame", "a"],
      [5000, "frame", "c"],
      [10_000, "frame", "d"],
      [3_599_999, "frame", "a"],
      [3_600_000, "frame", "a"]
    ] as const
    for (const [atMs, kind, cause] of rejections) {
      now.mockReturnValue(atMs)
      log.record(kind, cause)
    }
    expect(lines).toEqual([
      "a",
      "b",
      "c (and 2 more like this, not logged)",
      "d",
      "a (and 1 more like this, not logged)"
    ])
  }))
