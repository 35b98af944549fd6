// Nightly only.
// After a failover to a standby that lags, a process is what its store has.
import { describe, it } from "@effect/vitest"
import { assertForgotten, lostTurns } from "./lostTurns.ts"

const turns = Object.keys(lostTurns) as ReadonlyArray<keyof typeof lostTurns>

describe.each(["all stay", "the holder dies", "the holder has restarted"] as const)(
  "after a database failover (nodes: %s)",
  (failover) => {
    it.each(turns)(
      "the nodes discard a change that the database has lost (%s)",
      (turn) => assertForgotten(turn, failover)
    )
  }
)

it.each(["a cancelled timer", "a keyed response", "an entry"] as const)(
  "a running process that reloads its state after a database failover discards a change that was lost (%s)",
  (turn) => assertForgotten(turn, "unnoticed")
)
