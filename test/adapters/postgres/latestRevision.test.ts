import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { LatestRevision } from "../../../adapters/postgres/LatestRevision.ts"

it.effect("the latest revision never decreases, and wakes exactly the watches that are behind it", () =>
  Effect.gen(function* () {
    const latest = new LatestRevision()
    for (const revision of [5, 3, NaN]) latest.observe(revision)
    expect(latest.revision).toBe(5)
    const watches = yield* Effect.forEach(
      [4, 5, 6],
      (after) => Effect.forkChild(latest.awaitHigherRevision(after), { startImmediately: true })
    )
    const woken = Effect.map(Effect.yieldNow, () => watches.map((watch) => watch.pollUnsafe() !== undefined))
    expect(yield* woken).toEqual([true, false, false])
    latest.observe(6)
    expect(yield* woken).toEqual([true, true, false])
  }))
