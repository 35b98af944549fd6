/**
 * Detects half-open connections. A firewall, a NAT or a load balancer may drop a connection without closing it, so that
 * its packets vanish. This is a pure state machine: `tick` takes the time, and returns what to do.
 *
 * Each side pings soon after it has sent data and received nothing, and occasionally on an idle connection. Each ping
 * has a number, and its pong proves that everything sent before the ping has arrived. If the pong is overdue, the
 * connection is first suspected, and the node dials another connection. If no pong arrives until the timeout, the
 * connection is `silent` and gets closed. The time needed to transfer large messages doesn't count, nor does the time
 * for which this node was stalled.
 */

/** The result of checking a connection. */
export type Verdict = "well" | "ping" | "doubted" | "silent"

/** A node pings its peer after this fraction of `silenceTimeout` if it has sent data and received nothing. */
const PING_AFTER_FRACTION = 1 / 8
/** A node pings its peer after this fraction of `silenceTimeout` if the connection is idle. */
const IDLE_PING_FRACTION = 3 / 4
/** A connection is suspected when a pong has been overdue for this fraction of `silenceTimeout`. */
const SUSPECT_AFTER_FRACTION = 3 / 16
/** A connection is closed when a pong has been overdue for this fraction of `silenceTimeout`. */
const CLOSE_AFTER_FRACTION = 3 / 4
/** A new connection is assumed to work for this fraction of `silenceTimeout`. */
const NEW_CONNECTION_FRACTION = 1 / 2
/** After a pong, a connection is assumed to work for this fraction of `silenceTimeout`. */
const AFTER_PONG_FRACTION = 1 / 8

/** Links slower than this (1 Mbit/s) count as silent while a large frame is being transferred. */
const SLOWEST_BYTES_PER_MS = 128
/** A message above this size is announced by a ping, so that the receiver doesn't mistake the transfer for silence. */
const LARGE_BYTES = 32 * 1024

/** A ping whose pong has not arrived yet. */
interface PendingPing {
  readonly number: number
  /** The number of bytes sent between the previous ping and this ping. */
  readonly bytesAhead: number
}

export class LivenessCheck {
  readonly #timeoutMs: number
  readonly #intervalMs: number
  readonly #idlePingIntervalMs: number
  #tickedAtMs: number
  #knownToWorkAtMs: number
  #pingedAtMs: number
  /**
   * The number of ticks since this side sent data without receiving any. Data that is sent right after receiving is
   * assumed to be a response, and doesn't start the count.
   */
  #ticksWithoutReply = 0
  /** The time since which the oldest pending ping has been waiting. */
  #pendingSinceMs = 0
  readonly #pendingPings: Array<PendingPing> = []
  #lastPingNumber = 0
  #bytesSent = 0
  /** The bytes that were received or announced since the oldest pending ping. Their transfer may delay the pong. */
  #bytesArriving = 0
  #hasSent = false
  #hasReceived = false
  #hasNewPong = false
  #isSuspected = false
  #wasPinged = false

  /**
   * A connection in use that falls silent is detected within `timeoutMs`. The owner must call `tick` every
   * `intervalMs`. On an idle connection, the side with `pingsFirst` pings, and the other side pings only if that ping
   * doesn't arrive.
   */
  constructor(timeoutMs: number, intervalMs: number, nowMs: number, pingsFirst: boolean) {
    this.#timeoutMs = timeoutMs
    this.#intervalMs = intervalMs
    this.#idlePingIntervalMs = timeoutMs * IDLE_PING_FRACTION + (pingsFirst ? 0 : 2 * intervalMs)
    this.#tickedAtMs = this.#pingedAtMs = nowMs
    this.#knownToWorkAtMs = nowMs + timeoutMs * (NEW_CONNECTION_FRACTION - AFTER_PONG_FRACTION)
  }

  /** Whether the connection is known to work, because data has recently travelled in both directions. */
  isProven(nowMs: number): boolean {
    return this.#hasNewPong || nowMs - this.#knownToWorkAtMs < this.#timeoutMs * AFTER_PONG_FRACTION
  }

  /**
   * Whether a pong is overdue, so that another connection should be tried. Incoming data that explains the delay clears
   * the suspicion.
   */
  get isDoubted(): boolean {
    return this.#isSuspected && !this.#hasNewPong && this.#overdueMs() >= this.#timeoutMs * SUSPECT_AFTER_FRACTION
  }

  /** How long a pong has been overdue, or 0 if the connection is not doubted. */
  get silentMs(): number {
    return this.isDoubted ? this.#overdueMs() : 0
  }

  /**
   * Returns how long the oldest pending ping had waited at the last tick, minus the time to transfer the data ahead of
   * its pong.
   */
  #overdueMs(): number {
    const bytes = (this.#pendingPings[0]?.bytesAhead ?? 0) + this.#bytesArriving
    return this.#tickedAtMs - this.#pendingSinceMs - bytes / SLOWEST_BYTES_PER_MS
  }

  /**
   * Records a message that is about to be sent. If the message is large, the result is the payload of a ping that must
   * precede it.
   */
  beforeSend(bytes: number): string | undefined {
    const pingPayload = bytes > LARGE_BYTES ? this.#ping(bytes) : undefined
    this.#bytesSent += bytes
    this.#hasSent = true
    return pingPayload
  }

  onMessage(bytes: number): void {
    this.#hasReceived = true
    this.#bytesArriving += bytes
  }

  /** Handles a ping from the other side, which makes a ping from this side unnecessary on an idle connection. */
  onPing(text: string): void {
    this.#hasReceived = true
    this.#wasPinged = true
    const [, bytes] = text.split(" ")
    this.#bytesArriving += Number(bytes) || 0
  }

  /**
   * Handles a pong, which proves that everything sent before its ping has arrived. One pong may cover several pings
   * (RFC 6455, 5.5.3).
   */
  onPong(text: string): void {
    this.#hasReceived = true
    const number = Number.parseInt(text, 10)
    while (this.#pendingPings.length > 0 && this.#pendingPings[0]!.number <= number) {
      this.#pendingPings.shift()
      this.#hasNewPong = true
    }
  }

  /** Records a new ping, and returns its payload. */
  ping(): string {
    return this.#ping(0)
  }

  #ping(bytesAfter: number): string {
    const number = ++this.#lastPingNumber
    if (this.#pendingPings.length === 0) {
      this.#pendingSinceMs = this.#tickedAtMs
      this.#bytesArriving = 0
    }
    this.#pendingPings.push({ number, bytesAhead: this.#bytesSent })
    this.#bytesSent = 0
    this.#pingedAtMs = this.#tickedAtMs
    return `${number} ${bytesAfter}`
  }

  tick(nowMs: number): Verdict {
    // A stall of the event loop doesn't count as waiting time, because the pong may have arrived and not been read yet.
    const lagMs = Math.max(0, nowMs - this.#tickedAtMs - this.#intervalMs)
    this.#tickedAtMs = nowMs
    if (this.#hasNewPong) {
      this.#hasNewPong = this.#isSuspected = false
      this.#knownToWorkAtMs = this.#pendingSinceMs = nowMs
      this.#bytesArriving = 0
    } else {
      this.#pendingSinceMs += lagMs
    }
    if (this.#wasPinged) {
      this.#wasPinged = false
      this.#pingedAtMs = nowMs
    }
    if (this.#hasReceived) this.#ticksWithoutReply = 0
    else if (this.#hasSent || this.#ticksWithoutReply > 0) this.#ticksWithoutReply++
    this.#hasReceived = this.#hasSent = false
    if (this.#pendingPings.length === 0) {
      const isUnanswered = this.#ticksWithoutReply * this.#intervalMs >= this.#timeoutMs * PING_AFTER_FRACTION
      return isUnanswered || nowMs - this.#pingedAtMs >= this.#idlePingIntervalMs ? "ping" : "well"
    }
    const overdueMs = this.#overdueMs()
    if (overdueMs >= this.#timeoutMs * CLOSE_AFTER_FRACTION) return "silent"
    const wasSuspected = this.#isSuspected
    this.#isSuspected = overdueMs >= this.#timeoutMs * SUSPECT_AFTER_FRACTION
    return this.#isSuspected && !wasSuspected ? "doubted" : "well"
  }
}
