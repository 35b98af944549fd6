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
/** A connection passes its trial when it is this many times as old as the longest-lived of the lost connections. */
const TRIAL_AGE_FACTOR = 4
const MIN_TRIAL_MS = 2000
/** Interval of test frames on a connection on trial. */
const TEST_INTERVAL_MS = 500
/** The first pause before another direct dial while a relay is used. The pause doubles with each dial. */
const PAUSE_MS = 1000
const MAX_PAUSE_MS = 30_000
/** A record is dropped after this long without a loss, which is longer than a pause and a trial together. */
const RECORD_TTL_MS = 2 * RELIABLE_AFTER_MS

interface LossRecord {
  readonly boot: number
  /** Losses soon after connecting, in a row: their number, the longest lifetime, and the time of the last one. */
  lossCount: number
  longestMs: number
  lostAtMs: number
  pauseMs: number
  dialAtMs: number
}

/** A direct connection on trial, beside a relayed one. */
export class Trial {
  readonly peer: RelayPeer
  readonly sinceMs: number
  #testSentAtMs = -Infinity
  #isTestPending = false
  hasResponded = false

  constructor(peer: RelayPeer, sinceMs: number) {
    this.peer = peer
    this.sinceMs = sinceMs
  }

  /** Whether to send a test frame now. */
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

export class Trials {
  readonly #records = new Map<string, LossRecord>()

  #recordOf({ boot, id }: RelayPeer, now: number): LossRecord {
    let record = this.#records.get(id)
    // A restarted node begins with a clean record.
    if (record?.boot !== boot) {
      record = { boot, lossCount: 0, longestMs: 0, lostAtMs: -Infinity, pauseMs: PAUSE_MS, dialAtMs: now + PAUSE_MS }
      this.#records.set(id, record)
    }
    return record
  }

  /** Records the end of a connection of this age. */
  recordLoss(peer: RelayPeer, ageMs: number, now: number): void {
    if (ageMs > RELIABLE_AFTER_MS) return void this.#records.delete(peer.id)
    const record = this.#recordOf(peer, now)
    record.lossCount++
    record.longestMs = Math.max(record.longestMs, ageMs)
    record.lostAtMs = now
  }

  /** Whether more consecutive connections to a node were lost early than are tolerated. */
  isUnreliable(id: string, now: number): boolean {
    const record = this.#records.get(id)
    return record !== undefined && record.lossCount > TOLERATED_LOSSES && now - record.lostAtMs < RECORD_TTL_MS
  }

  /** Whether it is too early for another trial. */
  isTooEarlyForTrial(id: string, now: number): boolean {
    const record = this.#records.get(id)
    return this.isUnreliable(id, now) && now - record!.lostAtMs < record!.pauseMs / 2
  }

  /**
   * Whether a connection of this age has passed its trial. After a passed trial, a single further loss leads to the
   * next trial.
   */
  hasPassed(id: string, ageMs: number, now: number): boolean {
    const record = this.#records.get(id)
    if (record === undefined || !this.isUnreliable(id, now)) return true
    if (ageMs < Math.min(RELIABLE_AFTER_MS, Math.max(MIN_TRIAL_MS, TRIAL_AGE_FACTOR * record.longestMs))) return false
    record.lossCount = TOLERATED_LOSSES
    return true
  }

  /** Whether to dial a node that is reached through a relay. */
  isDue(peer: RelayPeer, now: number): boolean {
    const record = this.#recordOf(peer, now)
    if (now < record.dialAtMs) return false
    record.pauseMs = Math.min(MAX_PAUSE_MS, 2 * record.pauseMs)
    record.dialAtMs = now + record.pauseMs
    return true
  }

  /** Drops old records. */
  dropExpired(now: number): void {
    for (const [id, { dialAtMs, lostAtMs }] of this.#records) {
      if (now > Math.max(dialAtMs, lostAtMs) + RECORD_TTL_MS) this.#records.delete(id)
    }
  }
}
