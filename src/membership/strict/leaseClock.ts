/**
 * Tells how long this node may run its processes: until its lease may have ended by either of its own clocks, less a
 * margin. So it stops before the store gives its names to other nodes.
 *
 * After leases: Gray and Cheriton, "Leases: An Efficient Fault-Tolerant Mechanism for Distributed File Cache Consistency",
 * 1989.
 */
import { Effect } from "effect"

/**
 * The share of a lease that is kept in reserve, since clocks run at slightly different rates, and stopping takes a moment.
 */
const MARGIN = 0.2

export class LeaseClock {
  readonly #nowMs: () => number
  readonly #wallMs: () => number
  /** Number of times that the lease has become valid or was renewed. */
  renewals = 0
  /** When a session has last ended or a renewal has failed, by the steady clock. */
  failedMs = -Infinity
  #hasBegun = false
  #beganMs = 0
  #until: { readonly steadyMs: number; readonly wallMs: number } | undefined

  constructor(nowMs: () => number, wallMs: () => number) {
    this.#nowMs = nowMs
    this.#wallMs = wallMs
  }

  /** The time at which a renewal is sent. The renewed lease begins no earlier. */
  now(): { readonly steadyMs: number; readonly wallMs: number } {
    return { steadyMs: this.#nowMs(), wallMs: this.#wallMs() }
  }

  renewed(asked: { readonly steadyMs: number; readonly wallMs: number }, ttlSeconds: number): void {
    const forMs = ttlSeconds * 1000 * (1 - MARGIN)
    if (this.#hasBegun) this.renewals++
    this.#until = { steadyMs: asked.steadyMs + forMs, wallMs: asked.wallMs + forMs }
  }

  /** This node has a lease, and has read what it needs to take part. `false` if the lease has run out meanwhile. */
  begin(): boolean {
    this.#hasBegun = true
    this.#beganMs = this.#nowMs()
    const holds = this.holds()
    if (holds) this.renewals++
    return holds
  }

  end(): void {
    this.failedMs = this.#nowMs()
    this.#hasBegun = false
    this.#until = undefined
  }

  /**
   * Whether the lease is valid; checked before each message. Both clocks count: the steady one may stand still while the
   * machine sleeps, and the wall clock may be set back.
   */
  holds(): boolean {
    const until = this.#until
    return this.#hasBegun && until !== undefined && this.#nowMs() < until.steadyMs && this.#wallMs() < until.wallMs
  }

  /** How long the current session has lasted. */
  get sessionMs(): number {
    return this.#hasBegun ? this.#nowMs() - this.#beganMs : 0
  }

  get leftMs(): number {
    const until = this.#until
    if (until === undefined) return 0
    return Math.max(0, Math.min(until.steadyMs - this.#nowMs(), until.wallMs - this.#wallMs()))
  }

  /** Completes when the lease is not valid any more. */
  readonly over: Effect.Effect<void> = Effect.suspend((): Effect.Effect<void> =>
    this.holds() ? Effect.andThen(Effect.sleep(Math.max(1, this.leftMs)), this.over) : Effect.void
  )
}
