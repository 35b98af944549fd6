/** Tests the limit in real time that the finalizers of a test get, on a timeline that the test controls. */
import { describe, expect, it } from "vitest"
import { startRealLimit, type StartTimer } from "../../../adapters/testing/realLimit.ts"
import { Timeline } from "../../../src/testing/simulation/Timeline.ts"

/** Starts a limit of one second on timers that each take at least `resolutionMs`. */
const startLimit = (resolutionMs: number) => {
  const timeline = new Timeline(1)
  const expiriesMs: Array<number> = []
  const startTimer: StartTimer = (millis, run) => timeline.at(timeline.nowMs + Math.max(millis, resolutionMs), run)
  const cancel = startRealLimit(1000, () => expiriesMs.push(timeline.nowMs), startTimer)
  return { cancel, expiriesMs, timeline }
}

describe("a limit of one second in real time", () => {
  it.each([[1, 1000], [4, 2000], [100, 3000]])(
    "expires once, if the program runs every %i ms, after %i ms",
    async (resolutionMs, expiryMs) => {
      const { expiriesMs, timeline } = startLimit(resolutionMs)
      await timeline.pass(60_000)
      expect(expiriesMs).toEqual([expiryMs])
    }
  )

  it("doesn't expire after it was cancelled", async () => {
    const { cancel, expiriesMs, timeline } = startLimit(1)
    await timeline.pass(500)
    cancel()
    await timeline.pass(60_000)
    expect(expiriesMs).toEqual([])
  })
})
