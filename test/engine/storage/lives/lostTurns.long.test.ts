// After a failover to a standby that lags, a process is what its store has.
import { describe, it } from "@effect/vitest"
import { assertForgotten, lostTurns } from "./lostTurns.ts"

const turns = Object.keys(lostTurns) as ReadonlyArray<keyof typeof lostTurns>

describe.each(["all stay", "the holder dies", "the holder has restarted"] as const)("Nodes forget (%s)", (failover) => {
  it.each(turns)("%s", (turn) => assertForgotten(turn, failover))
})

it.each(["a cancelled timer", "a keyed answer", "an entry"] as const)(
  "A running process that goes back to its row forgets %s",
  (turn) => assertForgotten(turn, "unnoticed")
)
