import { expect, it } from "@effect/vitest"
import { timeoutsForLease } from "../../../src/util/time/defaultTimings.ts"

it.each([[2000, 12_000, 20_000], [10_000, 12_000, 20_000], [30_000, 32_000, 40_000]])(
  "A lease of %i ms gives timeouts of %i ms for silence and %i ms for calls",
  (leaseMs, silenceTimeout, callTimeout) => expect(timeoutsForLease(leaseMs)).toEqual({ silenceTimeout, callTimeout })
)
