/** The work that each program of the permission tests does. */
import { Effect } from "effect"
import { Counter, countersOf } from "../support/counters.ts"

export const countingOf = (durable: boolean) => {
  const { Counters, Live } = countersOf({ durable })
  const count = Counters.use((counters) => counters.ensure(Counter, "visits", {}, { timeout: "1 minute" }).Add())
  return { Live, count: Effect.map(count, (count) => console.log(`counted ${count}`)) }
}
