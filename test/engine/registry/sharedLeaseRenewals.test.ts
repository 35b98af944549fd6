import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { TestClock } from "effect/testing"
import { SharedLeaseRenewals } from "../../../src/registry/sharedLeaseRenewals.ts"
import { stub, timeParts } from "../../support/stubs.ts"

it.effect.each([{ status: "alive", stored: [] }, { status: "suspect", stored: [0] }, {
  status: "dead",
  stored: [0, 300]
}])(
  "renewals are committed twice per lease, and recorded at $stored ms if a member was $status",
  ({ status, stored }) =>
    Effect.gen(function* () {
      const { fork, nowMs } = yield* timeParts
      const [commitsMs, recordsMs]: [Array<number>, Array<number>] = [[], []]
      const snapshots = {
        storage: { storesClaimChangesInRow: () => true },
        commitClaimChange: () => Effect.sync(() => commitsMs.push(nowMs()))
      }
      const members = { everyone: () => [{ status: nowMs() === 0 ? status : "alive" }] }
      const renewals = new SharedLeaseRenewals(
        stub({
          parts: { fork, members, wallMs: nowMs, processes: { get: () => ({ snapshots }) } },
          names: { entry: () => {} }
        }),
        stub({ storesNamesOf: () => true, claimed: () => recordsMs.push(nowMs()) })
      )
      const lease = { sworm: "s", name: "a", leaseMs: 1200 }
      for (const pauseMs of [299, 1, 5000]) {
        renewals.store(lease)
        yield* TestClock.adjust(pauseMs)
      }
      expect([commitsMs, recordsMs]).toEqual([[0, 600], stored])
    })
)
