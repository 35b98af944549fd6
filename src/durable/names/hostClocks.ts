/**
 * Measures how far the clocks of a sworm's hosts are behind this node's clock. A process must not be woken for a timer
 * that its host doesn't yet consider due, since `init` or `run` could then replace that timer before it fires.
 */
import { Effect, Exit } from "effect"
import { Method } from "../../messaging/requests/table.ts"
import type { Core } from "../../node/core.ts"
import type { Host } from "../../node/placement/hosts.ts"
import { MAX_SKEW_MS } from "../../process/timers/cron.ts"

const TIMEOUT_MS = 500
const MEASUREMENT_TTL_MS = 10_000

/** Measures how far the slowest clock among a sworm's hosts is behind this node's clock, and caches the result. */
export class HostClocks {
  readonly #core: Core
  readonly #hosts: () => ReadonlyArray<Host>
  #lagMs = 0
  #measuredMs = -Infinity

  constructor(core: Core, hosts: () => ReadonlyArray<Host>) {
    this.#core = core
    this.#hosts = hosts
  }

  /** Returns the lag of the slowest clock. Hosts that don't respond, or whose clocks are plainly wrong, are ignored. */
  lagMs(): Effect.Effect<number> {
    const { node, nowMs, requests, wallMs } = this.#core.parts
    if (nowMs() - this.#measuredMs < MEASUREMENT_TTL_MS) return Exit.succeed(this.#lagMs)
    const others = this.#hosts().filter(({ id }) => id !== node.id)
    const measure = ({ id }: Host): Effect.Effect<number> =>
      Effect.match(requests.ask(id, Method.clock, undefined, TIMEOUT_MS), {
        onFailure: () => 0,
        onSuccess: (hostWallMs) => wallMs() - hostWallMs
      })
    return Effect.map(Effect.forEach(others, measure, { concurrency: "unbounded" }), (lags) => {
      this.#measuredMs = nowMs()
      return this.#lagMs = Math.max(0, ...lags.filter((lagMs) => lagMs <= MAX_SKEW_MS))
    })
  }
}
