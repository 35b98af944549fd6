// The rules behind conditions, folded warnings and the count of sleeping names.
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { TestClock } from "effect/testing"
import { readFileSync } from "node:fs"
import { join } from "node:path"
import { CONDITIONS } from "../../../adapters/observe/conditions.ts"
import { failingCalls } from "../../../adapters/observe/failingCalls.ts"
import { countSleepers } from "../../../adapters/observe/sleepingCounts.ts"
import { root } from "../../../scripts/run.ts"
import { conditionsPage } from "../../../scripts/tables/conditions.ts"
import { countFailure, FAST_RETRY_COUNT, stuckTimersOf, suspend } from "../../../src/process/timers/retries.ts"
import type { Timer } from "../../../src/protocol/rules/claims.ts"
import { recentWarnings } from "../../../src/services/inspection/problems.ts"

it("each condition has an alert, and a row in the table of conditions", () => {
  const read = (file: string): string => readFileSync(join(root, file), "utf8")
  const [alerts, page] = [read("examples/observe/alerts.yml"), conditionsPage()]
  const isKnown = (name: string): boolean =>
    alerts.includes(`alert: Sworm${name}\n`) && page.includes(`| \`${name}\` |`)
  assert.deepStrictEqual(CONDITIONS.filter((name) => !isKnown(name)), [])
})

describe("failing calls", () => {
  const totals = (message: string, calls: number, failures: number) => ({
    sworm: "Carts",
    type: "Cart",
    message,
    calls,
    failures,
    lastFailure: "Timeout"
  })

  it("are reported although many calls of another message succeed", () => {
    const found = failingCalls("a", [], [totals("Get", 1e6, 10), totals("Pay", 100, 5)])
    assert.match(found!.text, /^5 of 100 calls of "Pay" .* Timeout$/)
  })

  it("raise no condition if they are few, rare or old", () => {
    assert.isUndefined(failingCalls("a", [], [totals("Pay", 4, 4)]))
    assert.isUndefined(failingCalls("a", [], [totals("Pay", 101, 5)]))
    assert.isUndefined(failingCalls("a", [totals("Pay", 50, 50)], [totals("Pay", 60, 50)]))
  })
})

it("a periodic timer is reported if it keeps failing, or can't be read", () => {
  const process = {}
  const timer = (id: string) => ({ id, atMs: 0, everyMs: 1000 }) as Timer
  for (let tries = 0; tries < FAST_RETRY_COUNT; tries++) countFailure(process, timer("dies"), 0)
  suspend(process, timer("unknown"), 0)
  assert.deepStrictEqual(stuckTimersOf(process), [{ id: "dies", hasFailed: true }, { id: "unknown", hasFailed: false }])
})

it("repeated warnings share one line, and displace no other warning", () => {
  const repeated = [..."abcdefghijkl"].map((name, ms) => `"${name}" of "Carts" took ${ms} ms`)
  const texts = ['"a" of "Rooms" took 1 ms', `${repeated[0]} (and 7 more like this, not logged)`, ...repeated]
  assert.deepStrictEqual(recentWarnings(texts.map((text) => ({ atMs: 0, text })), 0).map(({ text }) => text), [
    '"a" of "Rooms" took 1 ms',
    '"l" of "Carts" took 11 ms (and 19 more like this)'
  ])
})

it.effect.each([500_000, 5_000_000])(
  "repeatedly counting %i sleeping processes costs less than one request a second",
  (size) =>
    Effect.gen(function* () {
      let requests = 0
      const sleepers = yield* countSleepers({
        sworms: () => ["Carts"],
        isStored: () => true,
        names: () => 7,
        countStored: (_, { after = "0", limit }) =>
          Effect.sync(() => {
            requests++
            const count = Math.min(limit, size + 7 - Number(after))
            return { count, last: count < limit ? undefined : String(Number(after) + count) }
          })
      }, { page: () => Effect.die("no name is read") })
      yield* Effect.forkScoped(Effect.forever(Effect.delay(sleepers.refresh, 10_000)))
      yield* TestClock.adjust("600 seconds")
      assert.strictEqual(sleepers.countOf("Carts"), size)
      assert.isBelow(requests, 600)
    })
)
