import { expect, it } from "@effect/vitest"
import { Effect, Logger } from "effect"
import { TestClock } from "effect/testing"
import { runMaintenance } from "../../../adapters/postgres/maintenance.ts"
import { stub, timeParts, times } from "../../support/stubs.ts"

/** Runs the maintenance without notifications, on a server whose revision is the time in ms. */
const maintain = (forMs: number, pollMs: number, ttlsSeconds: ReadonlyArray<number>, jumpMs = 0) =>
  Effect.gen(function* () {
    const { fork, nowMs } = yield* timeParts
    const [leaseChecksMs, pruned, warnings]: [Array<number>, Array<number>, Array<string>] = [[], [], []]
    const run = ({ params }: { params: ReadonlyArray<string> }) =>
      Effect.sync(() => {
        if (params[0] === "true") leaseChecksMs.push(nowMs())
        const clock = 1000 * (nowMs() === 0 ? 0 : nowMs() + jumpMs)
        return ttlsSeconds.map((seconds) => ({ revision: nowMs(), clock, id: `${seconds}`, seconds, renewed: nowMs() }))
      })
    const store = {
      prepared: Effect.void,
      detectingLostChanges: (query: unknown) => query,
      prune: (revision: number) => Effect.sync(() => pruned.push(revision))
    }
    const logger = Logger.layer([Logger.make(({ message }) => warnings.push(String(message)))])
    fork(Effect.provide(runMaintenance(stub(store), stub({ reads: { run } }), stub({ pollMs, tables: {} })), logger))
    yield* TestClock.adjust(forMs)
    return { leaseChecksMs, pruned, warnings }
  })

it.effect.each([{ ttls: [0.5], everyMs: 100 }, { ttls: [60, 3], everyMs: 300 }, { ttls: [60], everyMs: 500 }])(
  "leases of $ttls s are checked every $everyMs ms",
  ({ everyMs, ttls }) =>
    Effect.gen(function* () {
      expect((yield* maintain(2 * everyMs, 50, ttls)).leaseChecksMs).toEqual([0, everyMs, 2 * everyMs])
    })
)

it.effect("changes are kept for a minute, and pruned every ten seconds", () =>
  Effect.gen(function* () {
    expect((yield* maintain(70_000, 500, [60])).pruned).toEqual([0, 10_000])
  }))

it.effect.each([{ jumpMs: 1999, count: 0 }, { jumpMs: 2000, count: 1 }, { jumpMs: -5000, count: 1 }])(
  "a jump of the server's clock by $jumpMs ms is logged $count times",
  ({ count, jumpMs }) =>
    Effect.gen(function* () {
      expect((yield* maintain(2000, 500, [60], jumpMs)).warnings).toEqual(
        times(count, () => expect.stringContaining(`jumped by ${jumpMs / 1000} seconds`))
      )
    })
)
