/**
 * Remembers the latest casts to each node, and logs them as possibly lost when the connection breaks. An open connection
 * is no proof of a delivery, and a cast has no acknowledgement. The evidence is the response to a later call, or a
 * much later frame from the node. The other casts may have been handled, so they are not reported as `CastDropped`.
 */
import { nodeOf } from "../../protocol/rules/ids.ts"
import type { Locator } from "./locator.ts"

/** The number of casts that are remembered for each node. */
export const MAX_RECENT_CASTS = 1024
/** A cast can still be in flight if it was sent this long before a frame from its receiver arrived. */
const IN_FLIGHT_MS = 1000
/** The time within which a transport without a limit of its own is assumed to close a silent connection. */
const ASSUMED_SILENCE_TIMEOUT_MS = 60_000
const MAX_NAMES_IN_LOG = 20

interface RecentCast {
  sworm: string
  name: string
  atMs: number
  /** The sequence number of this node's last call before the cast. */
  afterSeq: number
}

/** The latest casts to one node, in a ring. */
interface CastsToNode {
  readonly ring: Array<RecentCast>
  /** The number of all recorded casts. Invariant: `ring.length === Math.min(count, MAX_RECENT_CASTS)`. */
  count: number
  lastCastMs: number
  lastFrameMs: number
  /** The highest sequence number of a call to which the node has responded. */
  repliedSeq: number
}

export interface RecentCastsParts {
  readonly nowMs: () => number
  readonly lastCallSeq: () => number
  readonly silenceTimeoutMs?: number | undefined
  readonly directory: Pick<Locator, "find" | "isLeaving" | "lastHeardMs">
  readonly warn: (text: string) => void
}

export class RecentCasts {
  readonly #parts: RecentCastsParts
  readonly #castsByNode = new Map<string, CastsToNode>()
  /** A connection that has not broken this long after a cast has delivered it, since a silent one is closed sooner. */
  readonly #maxAgeMs: number

  constructor(parts: RecentCastsParts) {
    this.#parts = parts
    this.#maxAgeMs = 2 * (parts.silenceTimeoutMs ?? ASSUMED_SILENCE_TIMEOUT_MS)
  }

  record(node: string, sworm: string, name: string): void {
    const atMs = this.#parts.nowMs()
    let casts = this.#castsByNode.get(node)
    if (casts === undefined) {
      this.#castsByNode.set(
        node,
        casts = { ring: [], count: 0, lastCastMs: atMs, lastFrameMs: -Infinity, repliedSeq: 0 }
      )
    }
    casts.ring[casts.count++ % MAX_RECENT_CASTS] = { sworm, name, atMs, afterSeq: this.#parts.lastCallSeq() }
    casts.lastCastMs = atMs
  }

  onFrame(node: string): void {
    const casts = this.#castsByNode.size === 0 ? undefined : this.#castsByNode.get(node)
    if (casts !== undefined) casts.lastFrameMs = this.#parts.nowMs()
  }

  onReply(node: string, seq: number): void {
    const casts = this.#castsByNode.size === 0 ? undefined : this.#castsByNode.get(node)
    if (casts !== undefined) casts.repliedSeq = Math.max(casts.repliedSeq, seq)
  }

  /** Called when the connection to a node has broken, or could not be opened. */
  onConnectionLost(node: string): void {
    const casts = this.#castsByNode.get(node)
    if (casts === undefined) return
    this.#castsByNode.delete(node)
    const { directory, nowMs, warn } = this.#parts
    const lastFrameMs = Math.max(casts.lastFrameMs, directory.lastHeardMs?.(node) ?? -Infinity)
    const sinceMs = Math.max(lastFrameMs - IN_FLIGHT_MS, nowMs() - this.#maxAgeMs)
    // A leaving node forwards the casts of the processes that it has handed over.
    const isHandedOver = ({ name, sworm }: RecentCast): boolean =>
      directory.isLeaving?.(node) === true && nodeOf(directory.find(sworm, name)?.section ?? "") !== node
    const doubtful = casts.ring.filter((cast) =>
      cast.atMs >= sinceMs && cast.afterSeq >= casts.repliedSeq && !isHandedOver(cast)
    )
    if (doubtful.length > 0) warn(describeDoubtfulCasts(node, doubtful, casts.count > MAX_RECENT_CASTS))
  }

  /** Drops the casts of nodes that have had none for a long time. */
  expire(nowMs: number): void {
    for (const [node, { lastCastMs }] of this.#castsByNode) {
      if (nowMs - lastCastMs > this.#maxAgeMs) this.#castsByNode.delete(node)
    }
  }
}

const describeDoubtfulCasts = (node: string, casts: ReadonlyArray<RecentCast>, hasWrapped: boolean): string => {
  const receivers = [...new Set(casts.map(({ name, sworm }) => `"${name}" of "${sworm}"`))]
  const more = receivers.length > MAX_NAMES_IN_LOG ? ` and ${receivers.length - MAX_NAMES_IN_LOG} more` : ""
  const count = hasWrapped && casts.length === MAX_RECENT_CASTS ? `At least ${casts.length}` : `${casts.length}`
  return `${count} ${casts.length === 1 ? "cast" : "casts"} may be lost, because the connection to "${node}" broke ` +
    `afterwards. Sworm doesn't send casts again, so use a call or a send where a message must arrive. ` +
    `The receivers: ${receivers.slice(0, MAX_NAMES_IN_LOG).join(", ")}${more}`
}
