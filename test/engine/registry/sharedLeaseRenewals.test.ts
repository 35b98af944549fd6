import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { TestClock } from "effect/testing"
import { SharedLeaseRenewals } from "../../../src/registry/sharedLeaseRenewals.ts"
import { stub, timeParts } from "../../support/stubs.ts"

it.effect("renewals are committed at most twice per lease", () =>
  Effect.gen(function* () {
    const { fork, nowMs } = yield* timeParts
    const commitsMs: Array<number> = []
    const snapshots = {
      committer: { store: { hasDetailsInRows: true } },
      commitClaimChange: () => Effect.sync(() => commitsMs.push(nowMs()))
    }
    const renewals = new SharedLeaseRenewals(stub({ parts: { fork, processes: { get: () => ({ snapshots }) } } }))
    const lease = { sworm: "s", name: "a", leaseMs: 1200 }
    for (const pauseMs of [299, 1, 5000]) {
      renewals.store(lease)
      yield* TestClock.adjust(pauseMs)
    }
    expect(commitsMs).toEqual([0, 600])
  }))
