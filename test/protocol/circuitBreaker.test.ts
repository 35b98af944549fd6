import { expect, it } from "@effect/vitest"
import type { RelayPeer } from "../../src/protocol/wire/relayFrames.ts"
import { CircuitBreaker, TrialConnection } from "../../src/protocol/rules/circuitBreaker.ts"
import { stub, times } from "../support/stubs.ts"

const peer = stub<RelayPeer>({ id: "b", boot: 1 })

const afterLosses = (agesMs: ReadonlyArray<number>) => {
  const breaker = new CircuitBreaker()
  for (const ageMs of agesMs) breaker.recordLoss(peer, ageMs, 0)
  return breaker
}

it.each([[[1, 1], 0, false], [[1, 1, 60_000], 119_999, true], [[1, 1, 1], 120_000, false], [
  [1, 1, 60_001, 1],
  0,
  false
]])("connections that lived %j ms count as unreliable %i ms later: %s", (agesMs, nowMs, expected) => {
  expect(afterLosses(agesMs).isUnreliable("b", nowMs)).toEqual(expected)
})

it.each([[[1, 1, 1], 2000], [[1, 3000, 1], 12_000], [[50_000, 1, 1], 60_000]])(
  "after lifetimes of %j ms, a trial takes %i ms, and one more loss undoes it",
  (agesMs, trialMs) => {
    const breaker = afterLosses(agesMs)
    expect([trialMs - 1, trialMs].map((ageMs) => breaker.hasPassed("b", ageMs, 0))).toEqual([false, true])
    expect(breaker.isUnreliable("b", 0)).toEqual(false)
    breaker.recordLoss(peer, 1, 0)
    expect(breaker.isUnreliable("b", 0)).toEqual(true)
  }
)

it("a restarted peer begins without losses", () => {
  const breaker = afterLosses([1, 1, 1])
  breaker.recordLoss({ ...peer, boot: 2 }, 1, 0)
  expect(breaker.isUnreliable("b", 0)).toEqual(false)
})

it("the pause between dials doubles up to 30 s, until the record expires", () => {
  const breaker = afterLosses([1, 1, 1])
  const dialsFrom = (first: number) => {
    breaker.dropExpired(first * 1000)
    return times(70, (second) => second).filter((second) => breaker.isDue(peer, (first + second) * 1000))
  }
  expect([499, 500].map((nowMs) => breaker.isTooEarlyForTrial("b", nowMs))).toEqual([true, false])
  expect(dialsFrom(0)).toEqual([1, 3, 7, 15, 31, 61])
  expect(dialsFrom(200)).toEqual([0, 30, 60])
  expect(dialsFrom(500)).toEqual([1, 3, 7, 15, 31, 61])
})

it("a trial sends one test frame at a time, at most every 500 ms", () => {
  const trial = new TrialConnection(peer, 0)
  trial.startTest(0)
  trial.endTest()
  expect(trial.hasResponded).toEqual(true)
  expect([499, 500, 2000].map((nowMs) => trial.startTest(nowMs))).toEqual([false, true, false])
  expect(trial.hasResponded).toEqual(false)
})
