/** Unrelated kills can put a healthy account into quarantine, which delays its timers. */
import { assert, it } from "@effect/vitest"
import { features, planOf, type Step } from "./plan.ts"
import { simulate } from "./simulate.ts"

const TIMEOUT_MS = 240_000

it("the bank simulation waits for a timer in quarantine, which then fires by itself", async () => {
  const [node, account] = ["n1", "ada"]
  const timer = { id: 1, afterMs: 500, turns: 1, slowMs: 4000, diesOnce: false }
  const kills = [1, 2, 3, 4, 5].flatMap((round): ReadonlyArray<Step> => [
    { atMs: 3000 + round * 3000, fault: { _tag: "Crash", node } },
    { atMs: 3001 + round * 3000, fault: { _tag: "Start", node } }
  ])
  const script: ReadonlyArray<Step> = [
    { atMs: 0, fault: { _tag: "Start", node } },
    { atMs: 2000, node, operation: { _tag: "Open", account } },
    { atMs: 3000, node, operation: { _tag: "Arm", account, ...timer } },
    ...kills
  ]
  const plan = planOf(1, { nodes: 1, without: features.filter((feature) => feature !== "gossip") })
  const { settledMs, violations } = await simulate({ ...plan, script })
  assert.deepStrictEqual(violations, [])
  assert.isAbove(settledMs!, 290_000)
}, TIMEOUT_MS)
