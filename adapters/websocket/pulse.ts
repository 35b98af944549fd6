/**
 * Detects half-open connections: a firewall, a NAT or a load balancer may drop one without closing it, and its packets
 * vanish. Pure: the time comes in by `tick`, which returns what to do.
 *
 * Each side pings: soon after it has sent data and received nothing, and rarely on an idle connection. Each ping has a
 * number. The pong proves that everything before it has arrived. If it is overdue, the connection is first suspected
 * (`doubted`): the node dials another one. Without any pong until the timeout, it is `silent` and closed. Time needed
 * to transfer large messages, and time during which this node was stalled, is not counted.
 */

/** The result of a check of a connection. */
export type Verdict = "well" | "ping" | "doubted" | "silent"

/**
 * Times, as shares of the timeout. A side pings when it has sent data and received nothing for PING_AFTER, or after
 * PING_IDLE_AFTER on an idle connection.
 */
const PING_AFTER = 1 / 8
const PING_IDLE_AFTER = 3 / 4
/** A connection is suspected when a pong is overdue for SUSPECT_AFTER, and closed after CLOSE_AFTER. */
const SUSPECT_AFTER = 3 / 16
const CLOSE_AFTER = 3 / 4
/** A connection counts as proven for YOUNG after it was opened, and for PROVEN after a pong. */
const YOUNG = 1 / 2
const PROVEN = 1 / 8

/** Links slower than this (1 Mbit/s) count as silent while a large frame is being transferred. */
const SLOWEST_BYTES_PER_MS = 128
/** Larger messages are announced by a ping, so that their transfer is not mistaken for silence. */
const LARGE_BYTES = 32 * 1024

/** A ping without a pong yet. */
interface PendingPing {
  readonly number: number
  /** Bytes sent between the previous ping and this one. */
  readonly bytesAhead: number
}

export class Pulse {
  readonly #timeoutMs: number
  readonly #intervalMs: number
  readonly #idleMs: number
  #tickedAtMs: number
  #provenAtMs: number
  #pingedAtMs: number
  /**
   * Number of ticks since this side sent data without receiving any. Data sent right after receiving is taken for a
   * reply, and starts no count.
   */
  #ticksWithoutReply = 0
  /** Since when the oldest pending ping has been waiting. */
  #pendingSinceMs = 0
  readonly #pending: Array<PendingPing> = []
  #pings = 0
  #bytesSent = 0
  /** Bytes received, or announced by the peer, since the oldest pending ping: they may precede its pong. */
  #bytesArriving = 0
  #hasSent = false
  #hasReceived = false
  #hasProven = false
  #isDoubted = false
  #wasPinged = false

  /**
   * `timeoutMs`: a connection in use that falls silent is detected within this time. `tick` is called every
   * `intervalMs`. On an idle connection the side with `first` pings, and the other one only if it doesn't.
   */
  constructor(timeoutMs: number, intervalMs: number, nowMs: number, first: boolean) {
    this.#timeoutMs = timeoutMs
    this.#intervalMs = intervalMs
    this.#idleMs = timeoutMs * PING_IDLE_AFTER + (first ? 0 : 2 * intervalMs)
    this.#tickedAtMs = this.#pingedAtMs = nowMs
    this.#provenAtMs = nowMs + timeoutMs * (YOUNG - PROVEN)
  }

  /** Whether data went both ways a moment ago. */
  isProven(nowMs: number): boolean {
    return this.#hasProven || nowMs - this.#provenAtMs < this.#timeoutMs * PROVEN
  }

  /** Whether a pong is overdue, so that another connection should be tried. Data that explains the delay ends the doubt. */
  get isDoubted(): boolean {
    return this.#isDoubted && !this.#hasProven && this.#overdueMs() >= this.#timeoutMs * SUSPECT_AFTER
  }

  /** How long the oldest pending ping had waited at the last tick, without the time to transfer what precedes its pong. */
  #overdueMs(): number {
    const bytes = (this.#pending[0]?.bytesAhead ?? 0) + this.#bytesArriving
    return this.#tickedAtMs - this.#pendingSinceMs - bytes / SLOWEST_BYTES_PER_MS
  }

  /** Call before sending a message. Returns the payload of the ping that must precede it, if the message is large. */
  beforeSend(bytes: number): string | undefined {
    const announced = bytes > LARGE_BYTES ? this.#ping(bytes) : undefined
    this.#bytesSent += bytes
    this.#hasSent = true
    return announced
  }

  onMessage(bytes: number): void {
    this.#hasReceived = true
    this.#bytesArriving += bytes
  }

  /** The other side has pinged: on an idle connection this side needn't. */
  onPing(text: string): void {
    this.#hasReceived = true
    this.#wasPinged = true
    const [, bytes] = text.split(" ")
    this.#bytesArriving += Number(bytes) || 0
  }

  /** A pong: everything sent before its ping has arrived. One pong may answer several pings (RFC 6455, 5.5.3). */
  onPong(text: string): void {
    this.#hasReceived = true
    const number = Number.parseInt(text, 10)
    while (this.#pending.length > 0 && this.#pending[0]!.number <= number) {
      this.#pending.shift()
      this.#hasProven = true
    }
  }

  /** The payload of the next ping. */
  ping(): string {
    return this.#ping(0)
  }

  #ping(bytesAfter: number): string {
    const number = ++this.#pings
    if (this.#pending.length === 0) {
      this.#pendingSinceMs = this.#tickedAtMs
      this.#bytesArriving = 0
    }
    this.#pending.push({ number, bytesAhead: this.#bytesSent })
    this.#bytesSent = 0
    this.#pingedAtMs = this.#tickedAtMs
    return `${number} ${bytesAfter}`
  }

  tick(nowMs: number): Verdict {
    // after a stall of the event loop, data that arrived meanwhile is read first: that time does not count
    const lagMs = Math.max(0, nowMs - this.#tickedAtMs - this.#intervalMs)
    this.#tickedAtMs = nowMs
    if (this.#hasProven) {
      this.#hasProven = this.#isDoubted = false
      this.#provenAtMs = this.#pendingSinceMs = nowMs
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
    if (this.#pending.length === 0) {
      const isUnanswered = this.#ticksWithoutReply * this.#intervalMs >= this.#timeoutMs * PING_AFTER
      return isUnanswered || nowMs - this.#pingedAtMs >= this.#idleMs ? "ping" : "well"
    }
    const overdueMs = this.#overdueMs()
    if (overdueMs >= this.#timeoutMs * CLOSE_AFTER) return "silent"
    const wasDoubted = this.#isDoubted
    this.#isDoubted = overdueMs >= this.#timeoutMs * SUSPECT_AFTER
    return this.#isDoubted && !wasDoubted ? "doubted" : "well"
  }
}
