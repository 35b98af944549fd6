/** Counts and logs requests that exceed a visitor's rights. */
import { Effect, Metric } from "effect"
import { throttledWarnings } from "../../util/log.ts"
import type { Peer } from "../../Transport.ts"

export const refused = Metric.counter("sworm_visitors_refused", {
  description: "Requests of visitors that exceed their rights"
})

export type RejectVisitor = (peer: Peer, why: string) => void

export const makeConnectionRejecter = (
  nowMs: () => number,
  fork: (effect: Effect.Effect<void>) => void
): RejectVisitor => {
  const warn = throttledWarnings(nowMs, fork)
  return ({ id }, why) => {
    fork(Metric.update(refused, 1))
    warn(id, `"${id}" was refused: ${why}`)
  }
}
