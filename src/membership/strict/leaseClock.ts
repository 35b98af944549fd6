/**
 * Tracks how long this node may run its processes: until the lease could have ended by either of the node's clocks,
 * minus a margin. The node therefore stops before the store assigns its names to other nodes.
 *
 * If only the wall clock says that the lease is over, the lease is _in doubt_: the clock was set forward, or the machine
 * has slept. Only the store can tell which.
 *
 * The design follows Gray and Cheriton, "Leases: An Efficient Fault-Tolerant Mechanism for Distributed File Cache
 * Consistency", 1989.
 */
import { Effect, Latch } from "effect"

/**
 * The fraction of a lease that is held in reserve, since clocks run at slightly different rates, and stopping takes a
 * moment.
 */
const MARGIN_FRACTION = 0.2

/** Tracks whether this node's lease is still valid, by the node's own monotonic and wall clocks. */
export class LeaseClock {
  readonly #nowMs: () => number
  readonly #wallMs: () => number
  /** The number of times that the lease has become valid or has been renewed. */
  renewals = 0
  /** The last time that this node has lost its lease or failed to renew it, on the monotonic clock. */
  failedMs = -Infinity
  #hasBegun = false
  #beganMs = 0
  #validUntil: { readonly monotonicMs: number; readonly wallMs: number } | undefined
  /** `#hasDoubt` opens when a reading of the clocks finds the lease in doubt, and `#hasNoDoubt` is its opposite. */
  readonly #hasDoubt = Latch.makeUnsafe(false)
  readonly #hasNoDoubt = Latch.makeUnsafe(true)

  constructor(nowMs: () => number, wallMs: () => number) {
    this.#nowMs = nowMs
    this.#wallMs = wallMs
  }

  /** Reads both clocks. Call this before sending a renewal, since the renewed lease can't begin earlier than that. */
  now(): { readonly monotonicMs: number; readonly wallMs: number } {
    return { monotonicMs: this.#nowMs(), wallMs: this.#wallMs() }
  }

  renewed(requestedAt: { readonly monotonicMs: number; readonly wallMs: number }, ttlSeconds: number): void {
    const validMs = ttlSeconds * 1000 * (1 - MARGIN_FRACTION)
    if (this.#hasBegun) this.renewals++
    const monotonicMs = requestedAt.monotonicMs + validMs
    // A late response to an earlier renewal must not bring back the wall clock's time from before a step.
    if (monotonicMs < (this.#validUntil?.monotonicMs ?? -Infinity)) return
    this.#validUntil = { monotonicMs, wallMs: requestedAt.wallMs + validMs }
    if (!this.isInDoubt()) this.#endDoubt()
  }

  /**
   * Begins a session, once this node has a lease and has read the store. Returns `false` if the lease has expired in
   * the meantime.
   */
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
    this.#validUntil = undefined
    this.#endDoubt()
  }

  #endDoubt(): void {
    this.#hasDoubt.closeUnsafe()
    this.#hasNoDoubt.openUnsafe()
  }

  /**
   * Whether the lease is valid, which is checked before each message. Both clocks must agree, since the monotonic clock
   * may stop while the machine sleeps, and the wall clock may be set back.
   */
  holds(): boolean {
    const until = this.#validUntil
    return this.#hasBegun && until !== undefined && this.#nowMs() < until.monotonicMs && !this.#noteWallClock(until)
  }

  isInDoubt(): boolean {
    const until = this.#validUntil
    return this.#hasBegun && until !== undefined && this.#nowMs() < until.monotonicMs && this.#noteWallClock(until)
  }

  /** Returns whether the lease is over by the wall clock, and if so wakes the session, which renews the lease. */
  #noteWallClock(until: { readonly wallMs: number }): boolean {
    if (this.#wallMs() < until.wallMs) return false
    this.#hasNoDoubt.closeUnsafe()
    this.#hasDoubt.openUnsafe()
    return true
  }

  /** Completes when the lease has been renewed or has ended. */
  readonly untilDoubtEnds: Effect.Effect<void> = this.#hasNoDoubt.await

  /** How much longer the lease lasts by the monotonic clock alone. */
  get remainingMonotonicMs(): number {
    return Math.max(0, (this.#validUntil?.monotonicMs ?? -Infinity) - this.#nowMs())
  }

  /** How long this node has been taking part in the cluster under its current lease. */
  get sessionMs(): number {
    return this.#hasBegun ? this.#nowMs() - this.#beganMs : 0
  }

  get remainingMs(): number {
    const until = this.#validUntil
    if (until === undefined) return 0
    return Math.max(0, Math.min(until.monotonicMs - this.#nowMs(), until.wallMs - this.#wallMs()))
  }

  readonly #untilExpired: Effect.Effect<void> = Effect.suspend((): Effect.Effect<void> =>
    this.holds() ? Effect.andThen(Effect.sleep(Math.max(1, this.remainingMs)), this.#untilExpired) : Effect.void
  )

  /** Completes when the lease has expired, or has been found in doubt. */
  readonly untilInvalid: Effect.Effect<void> = Effect.raceFirst(this.#untilExpired, this.#hasDoubt.await)
}
