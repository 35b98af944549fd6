// After a failover to a standby that lags, a process is what its store has.
import { describe, it } from "@effect/vitest"
import { assertForgotten, lostTurns } from "./lostTurns.ts"

const turns = Object.keys(lostTurns) as ReadonlyArray<keyof typeof lostTurns>

describe.each(["all stay", "the holder dies", "the holder has restarted"] as const)(
  "nodes (%s) discard",
  (failover) => {
    it.each(turns)("%s that a database failover has lost", (turn) => assertForgotten(turn, failover))
  }
)

it.each(["a cancelled timer", "a keyed response", "an entry"] as const)(
  "a running process that reloads its row after a database failover discards %s",
  (turn) => assertForgotten(turn, "unnoticed")
)
