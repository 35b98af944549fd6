import { expect, it } from "@effect/vitest"
import { isUnsafeToRetry, retryDelayMs } from "../../../adapters/remote/requests.ts"

it.each([[0, 50, 100], [1, 100, 200], [5, 1600, 3200], [6, 2500, 5000], [2000, 2500, 5000]])(
  "After %i failures, a client waits between %i and %i ms",
  (failures, minMs, maxMs) => {
    expect([retryDelayMs(failures, 0), retryDelayMs(failures, 1)]).toEqual([minMs, maxMs])
  }
)

it.each([[{}, false], [{ mayHaveRun: true }, true], [{ isRepeatable: true, mayHaveRun: true }, false], [{
  isRepeatable: true,
  isStreaming: true
}, true], [{ isRepeatable: true, isAbandoned: true }, true]])(
  "A request with %j is unsafe to retry: %s",
  (flags, isUnsafe) => {
    expect(isUnsafeToRetry({ mayHaveRun: false, ...flags } as never)).toBe(isUnsafe)
  }
)
