import { expect, it } from "@effect/vitest"
import { BlockedTime } from "../../../src/util/pacing/blockedTime.ts"

it("a timer that is over 16 ms late counts as blocked time, and runs only during measurements", () => {
  let nowMs = 0
  const timers: Array<() => void> = []
  const blocked = new BlockedTime(() => nowMs, (run) => timers.push(run))
  const fireLate = (lateMs: number) => {
    nowMs += 10 + lateMs
    timers.shift()!()
  }
  const first = blocked.begin()
  fireLate(16)
  fireLate(17)
  const second = blocked.begin()
  fireLate(100)
  expect([blocked.end(first), blocked.end(second)]).toEqual([117, 100])
  fireLate(0)
  expect([timers.length, blocked.totalMs(9000)]).toEqual([0, 117])
})
