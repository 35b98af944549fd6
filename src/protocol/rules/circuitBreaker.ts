/**
 * Circuit breaker for direct connections that are lost soon after they come up: a firewall lets two nodes greet each
 * other and then drops their traffic, or a proxy resets it. After several losses in a row the nodes use a relay. A new
 * connection is on trial until it has lived much longer than the lost connections, and trials become ever rarer. This
 * module is pure.
 */
import type { RelayPeer } from "../wire/relayFrames.ts"

/** A connection that has lived this long is reliable. */
const RELIABLE_AFTER_MS = 60_000
/**
 * This many consecutive losses are tolerated, because both nodes may have dialled concurrently, and dial again while
 * the outage lasts.
 */
const TOLERATED_LOSSES = 2
/**
 * An unreliable direct connection is used again when it is this many times as old as the longest-lived of the lost
 * connections.
 */
const TRIAL_AGE_FACTOR = 4
const MIN_TRIAL_MS = 2000
/** The interval between test frames on a direct connection that is being tested. */
const TEST_INTERVAL_MS = 500
/** The first pause before another direct dial while a relay is used. The pause doubles with each dial. */
const FIRST_DIAL_PAUSE_MS = 1000
const MAX_PAUSE_MS = 30_000
/**
 * The record of a peer's lost connections is dropped after this long without a loss, which is longer than the pause
 * before a dial and the test of the new connection together.
 */
const RECORD_TTL_MS = 2 * RELIABLE_AFTER_MS

interface LossRecord {
  readonly boot: number
  /**
   * The number of consecutive connections that were lost soon after connecting. The next two fields are the longest
   * lifetime of those connections, and the time of the last loss.
   */
  lossCount: number
  longestMs: number
  lostAtMs: number
  pauseMs: number
  dialAtMs: number
}

/** A direct connection that is being tested for reliability, while a relayed connection carries the traffic. */
export class TrialConnection {
  readonly peer: RelayPeer
  readonly sinceMs: number
  #testSentAtMs = -Infinity
  #isTestPending = false
  hasResponded = false

  constructor(peer: RelayPeer, sinceMs: number) {
    this.peer = peer
    this.sinceMs = sinceMs
  }

  /** Returns whether to send a test frame now. If so, the frame is recorded as sent. */
  startTest(now: number): boolean {
    if (this.#isTestPending || now < this.#testSentAtMs + TEST_INTERVAL_MS) return false
    this.#testSentAtMs = now
    this.#isTestPending = true
    this.hasResponded = false
    return true
  }

  endTest(): void {
    this.#isTestPending = false
    this.hasResponded = true
  }
}

/**
 * Tracks the direct connections that were lost early, by peer, and decides when to dial and trust a direct connection
 * again.
 */
export class CircuitBreaker {
  readonly #lossRecords = new Map<string, LossRecord>()

  #lossRecordOf({ boot, id }: RelayPeer, now: number): LossRecord {
    let record = this.#lossRecords.get(id)
    // If the peer has restarted, the connections that were lost before the restart are not counted.
    if (record?.boot !== boot) {
      record = {
        boot,
        lossCount: 0,
        longestMs: 0,
        lostAtMs: -Infinity,
        pauseMs: FIRST_DIAL_PAUSE_MS,
        dialAtMs: now + FIRST_DIAL_PAUSE_MS
      }
      this.#lossRecords.set(id, record)
    }
    return record
  }

  /** Records that a direct connection to a peer was lost after it had lived for `ageMs`. */
  recordLoss(peer: RelayPeer, ageMs: number, now: number): void {
    if (ageMs > RELIABLE_AFTER_MS) return void this.#lossRecords.delete(peer.id)
    const record = this.#lossRecordOf(peer, now)
    record.lossCount++
    record.longestMs = Math.max(record.longestMs, ageMs)
    record.lostAtMs = now
  }

  /** Whether more consecutive connections to a node were lost early than are tolerated. */
  isUnreliable(id: string, now: number): boolean {
    const record = this.#lossRecords.get(id)
    return record !== undefined && record.lossCount > TOLERATED_LOSSES && now - record.lostAtMs < RECORD_TTL_MS
  }

  /** Whether it is too early to test another direct connection to a node whose connections are unreliable. */
  isTooEarlyForTrial(id: string, now: number): boolean {
    const record = this.#lossRecords.get(id)
    return this.isUnreliable(id, now) && now - record!.lostAtMs < record!.pauseMs / 2
  }

  /**
   * Whether a direct connection that is being tested has lived long enough to be used again. After that, a single
   * further loss makes the peer's connections count as unreliable again.
   */
  hasPassed(id: string, ageMs: number, now: number): boolean {
    const record = this.#lossRecords.get(id)
    if (record === undefined || !this.isUnreliable(id, now)) return true
    if (ageMs < Math.min(RELIABLE_AFTER_MS, Math.max(MIN_TRIAL_MS, TRIAL_AGE_FACTOR * record.longestMs))) return false
    record.lossCount = TOLERATED_LOSSES
    return true
  }

  /**
   * Whether it is time to dial a node directly that is now reached through a relay. If so, the pause before the next
   * dial doubles.
   */
  isDue(peer: RelayPeer, now: number): boolean {
    const record = this.#lossRecordOf(peer, now)
    if (now < record.dialAtMs) return false
    record.pauseMs = Math.min(MAX_PAUSE_MS, 2 * record.pauseMs)
    record.dialAtMs = now + record.pauseMs
    return true
  }

  /** Drops the records of peers that have had no lost connection and no dial for `RECORD_TTL_MS`. */
  dropExpired(now: number): void {
    for (const [id, { dialAtMs, lostAtMs }] of this.#lossRecords) {
      if (now > Math.max(dialAtMs, lostAtMs) + RECORD_TTL_MS) this.#lossRecords.delete(id)
    }
  }
}
