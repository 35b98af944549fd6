/**
 * Circuit breaker for direct connections that are lost soon after they come up: a firewall lets two nodes greet each
 * other and then drops their traffic, or a proxy resets it. After several losses in a row the nodes use a relay. A new
 * connection is on trial until it has lived much longer than those, and trials become ever rarer. Pure.
 */
import type { RelayPeer } from "../wire/relayFrames.ts"

/** A connection that has lived this long is reliable. */
const GOOD_MS = 60_000
/** Losses in a row that are tolerated: both nodes may have dialled at once, and dial again while the fault lasts. */
const FORGIVEN = 2
/** A connection passes its trial when it is this many times as old as the longest-lived of those that were lost. */
const PROOF = 4
const PROOF_MS_MIN = 2000
/** Interval of test frames on a connection on trial. */
const ASK_MS = 500
/** Pause before the next direct connection while a relay is used. It doubles each time. */
const PAUSE_MS = 1000
const PAUSE_MS_MAX = 30_000
/** After this long without a loss the record is dropped. Longer than a pause and a trial together. */
const MEMORY_MS = 2 * GOOD_MS

interface LossRecord {
  readonly boot: number
  /** Losses soon after connecting, in a row: their number, the longest lifetime, and the time of the last one. */
  lost: number
  longestMs: number
  lostAtMs: number
  pauseMs: number
  dialAtMs: number
}

/** A direct connection on trial, beside a relayed one. */
export class Trial {
  readonly peer: RelayPeer
  readonly sinceMs: number
  #askedAtMs = -Infinity
  #isAsked = false
  isAnswered = false

  constructor(peer: RelayPeer, sinceMs: number) {
    this.peer = peer
    this.sinceMs = sinceMs
  }

  /** Whether to send a test frame now. */
  startTest(now: number): boolean {
    if (this.#isAsked || now < this.#askedAtMs + ASK_MS) return false
    this.#askedAtMs = now
    this.#isAsked = true
    this.isAnswered = false
    return true
  }

  endTest(): void {
    this.#isAsked = false
    this.isAnswered = true
  }
}

export class Trials {
  readonly #records = new Map<string, LossRecord>()

  #of({ boot, id }: RelayPeer, now: number): LossRecord {
    let record = this.#records.get(id)
    // a restarted node has a clean record
    if (record?.boot !== boot) {
      record = { boot, lost: 0, longestMs: 0, lostAtMs: -Infinity, pauseMs: PAUSE_MS, dialAtMs: now + PAUSE_MS }
      this.#records.set(id, record)
    }
    return record
  }

  /** Records the end of a connection of this age. */
  lost(peer: RelayPeer, ageMs: number, now: number): void {
    if (ageMs > GOOD_MS) return void this.#records.delete(peer.id)
    const record = this.#of(peer, now)
    record.lost++
    record.longestMs = Math.max(record.longestMs, ageMs)
    record.lostAtMs = now
  }

  /** Whether one connection after the other is lost. */
  isDoubtful(id: string, now: number): boolean {
    const record = this.#records.get(id)
    return record !== undefined && record.lost > FORGIVEN && now - record.lostAtMs < MEMORY_MS
  }

  /** Whether it is too early for another trial. */
  isEarly(id: string, now: number): boolean {
    const record = this.#records.get(id)
    return this.isDoubtful(id, now) && now - record!.lostAtMs < record!.pauseMs / 2
  }

  /** Whether a connection of this age has passed its trial. One more loss begins the next. */
  hasPassed(id: string, ageMs: number, now: number): boolean {
    const record = this.#records.get(id)
    if (record === undefined || !this.isDoubtful(id, now)) return true
    if (ageMs < Math.min(GOOD_MS, Math.max(PROOF_MS_MIN, PROOF * record.longestMs))) return false
    record.lost = FORGIVEN
    return true
  }

  /** Whether to dial a node that is reached through a relay. */
  isDue(peer: RelayPeer, now: number): boolean {
    const record = this.#of(peer, now)
    if (now < record.dialAtMs) return false
    record.pauseMs = Math.min(PAUSE_MS_MAX, 2 * record.pauseMs)
    record.dialAtMs = now + record.pauseMs
    return true
  }

  /** Drops old records. */
  clean(now: number): void {
    for (const [id, { dialAtMs, lostAtMs }] of this.#records) {
      if (now > Math.max(dialAtMs, lostAtMs) + MEMORY_MS) this.#records.delete(id)
    }
  }
}
