import { expect, it } from "@effect/vitest"
import { MessageCosts } from "../../../src/util/pacing/messageCosts.ts"

it("a kind's weight is relative to the mean, and recent messages count more", () => {
  const costs = new MessageCosts()
  expect(costs.weightOf("quick")).toEqual(1)
  for (const [kind, atMs] of [["quick", 10], ["slow", 11], ["quick", 14]] as const) costs.recordBegin(kind, atMs)
  costs.estimate()
  expect(["quick", "slow", "new"].map((kind) => costs.weightOf(kind))).toEqual([0.5, 1.5, 0])
  // The plain mean of "quick" is now 3 ms, like that of "slow".
  costs.recordBegin("slow", 19)
  costs.estimate()
  expect(costs.weightOf("quick")).toBeGreaterThan(costs.weightOf("slow"))
})
