/**
 * The connections of a virtual network: how they open and end, and how simulated delays, losses and faults affect their
 * frames.
 */
import { PROBE_TIMEOUT_MS } from "../../protocol/rules/duplicateNodeIds.ts"
import { seededRandom } from "../../protocol/rules/random.ts"
import type { Peer, TransportEvents } from "../../Transport.ts"

/** The simulated conditions of the network's links. Fractions range from 0 to 1. */
export interface Weather {
  /** Delays each frame by between `minMs` and `maxMs`. Frames on the same link stay in order. Default none. */
  readonly delay?: { readonly minMs: number; readonly maxMs: number } | undefined
  /** The fraction of frames that are lost. Default 0. */
  readonly loss?: number | undefined
  /** The fraction of frames that arrive twice. Requires `delay`. Default 0. */
  readonly duplication?: number | undefined
  /** The fraction of frames that later frames can overtake. Requires `delay`. Default 0. */
  readonly reordering?: number | undefined
}

/** The clock of a network, and how callbacks of a node are run. */
export interface Pace {
  readonly nowMs: () => number
  /** Runs a function after a delay, at that node. */
  readonly later: (node: string, millis: number, run: () => void) => void
  /** Runs a function now, at that node. */
  readonly tell: (node: string, run: () => void) => void
}

/** A delivered frame, for traces of a network. */
export interface Delivery {
  readonly from: string
  readonly to: string
  readonly channel: number
  readonly body: Uint8Array
}

interface VirtualLinksOptions extends Weather {
  readonly seed?: number | undefined
  readonly silenceTimeoutMs?: number | undefined
  readonly pace?: Pace | undefined
}

/** A node's endpoint on the virtual network. */
export interface VirtualEndpoint {
  readonly host: string
  peer: Peer
  hasJoined: boolean
  /** Addresses that this node has learned. */
  readonly addresses: Map<string, string>
  readonly receivers: Map<number, (from: Peer, body: Uint8Array) => void>
  readonly events: Set<TransportEvents>
  readonly links: Map<string, VirtualLink>
}

export type VirtualFrame = readonly [channel: number, body: Uint8Array]

/** A frame that was sent, and that its receiver hasn't read yet. */
interface UnreadFrame {
  readonly frame: VirtualFrame
  /** The time at which the frame reaches the receiver's machine. A stalled or busy receiver reads the frame later. */
  readonly arrivalMs: number
}

/** A connection in one direction. */
interface VirtualLink {
  readonly to: VirtualEndpoint
  open: boolean
  /**
   * Set once the node that owns this link has dropped the connection without telling its peer, after which no frame
   * gets through.
   */
  isForgotten: boolean
  /** The arrival time of the last frame in flight, which later frames must not overtake. */
  lastArrivalMs: number
  /** Invariant: sorted by `arrivalMs`. */
  queue: Array<UnreadFrame>
}

/**
 * The number of deliveries after which timers and other tasks may run, as they would between the messages of real
 * sockets.
 */
const DELIVERIES_PER_YIELD = 1024
/** The prefix of a virtual address, which the name of the host follows. */
export const SCHEME = "virtual:"

/** The connections between the nodes of a virtual network, with simulated delays, losses and faults. */
export class VirtualLinks {
  /** The attached nodes, by address. */
  readonly stations: Map<string, VirtualEndpoint> = new Map()
  readonly pace: Pace
  readonly #options: VirtualLinksOptions
  readonly #random: () => number
  readonly #cutLinks = new Set<string>()
  /** The current stall of each stalled host. The symbol distinguishes that stall from the host's other stalls. */
  readonly #stalls = new Map<string, symbol>()
  weather: Weather
  delivered = 0
  #deliveries = 0
  observe: (delivery: Delivery) => void = () => {}

  constructor(options: VirtualLinksOptions, pace: Pace) {
    this.pace = pace
    this.#options = options
    this.#random = seededRandom(options.seed ?? 1)
    this.weather = options
  }

  // ---- faults, as `VirtualNetwork` describes them

  cut(from: string, to: string): void {
    this.#cutLinks.add(`${from}>${to}`)
    this.#armSilenceTimeouts(from, to)
  }

  /** Cuts the link between two hosts in both directions. */
  sever(a: string, b: string): void {
    this.#cutLinks.add(`${b}>${a}`)
    this.cut(a, b)
  }

  heal(a?: string, b?: string): void {
    if (a === undefined || b === undefined) return this.#cutLinks.clear()
    this.#cutLinks.delete(`${a}>${b}`)
    this.#cutLinks.delete(`${b}>${a}`)
  }

  forget(from: string, to: string): void {
    const station = this.stations.get(SCHEME + from)
    const link = station === undefined ? undefined : this.#linkTo(station, to)
    if (link === undefined) return
    link.isForgotten = true
    this.#armSilenceTimeouts(from, to)
  }

  kill(host: string): void {
    const station = this.stations.get(SCHEME + host)
    if (station === undefined) return
    this.stations.delete(station.peer.address)
    station.events.clear()
    for (const link of [...station.links.values()]) this.#closeAfterArrivedFrames(station, link)
  }

  stall(host: string, isStalled: boolean): void {
    if (!isStalled) return void this.#stalls.delete(host)
    if (!this.#stalls.has(host)) this.#stalls.set(host, Symbol())
    for (const { to } of this.stations.get(SCHEME + host)?.links.values() ?? []) this.#armSilenceTimeouts(to.host, host)
  }

  // ---- frames and connections

  isCut(from: string, to: string): boolean {
    return this.#cutLinks.has(`${from}>${to}`)
  }

  isUnreachable(from: string, to: string): boolean {
    return this.isCut(from, to) || this.isCut(to, from) || this.#stalls.has(to)
  }

  #happens(probability: number | undefined): boolean {
    return probability !== undefined && probability > 0 && this.#random() < probability
  }

  notify(station: VirtualEndpoint, notifyListener: (events: TransportEvents) => void): void {
    this.pace.tell(station.host, () => {
      for (const events of [...station.events]) notifyListener(events)
    })
  }

  #carriesFrames(from: VirtualEndpoint, link: VirtualLink): boolean {
    return link.open && !link.isForgotten && !this.isCut(from.host, link.to.host)
  }

  #deliver(from: VirtualEndpoint, link: VirtualLink, frame: VirtualFrame): void {
    // A peer that violates the protocol is disconnected, as on a socket.
    if (this.#carriesFrames(from, link) && !this.#read(from, link.to, frame)) this.close(from, link.to)
  }

  /** Passes a frame to its receiver. Returns `false` if the receiver rejects the frame. */
  #read(from: VirtualEndpoint, to: VirtualEndpoint, [channel, body]: VirtualFrame): boolean {
    this.delivered++
    this.observe({ from: from.host, to: to.host, channel, body })
    try {
      const receiver = to.receivers.get(channel)
      if (receiver !== undefined) receiver(from.peer, body)
      else for (const events of to.events) events.unreceived?.(from.peer, channel)
      return true
    } catch {
      return false
    }
  }

  transmit(from: VirtualEndpoint, link: VirtualLink, channel: number, body: Uint8Array): void {
    if (this.#happens(this.weather.loss)) return
    // The bytes are copied, as they would be on a real network.
    const frame: VirtualFrame = [channel, body.slice()]
    if (this.weather.delay === undefined) {
      // The queue may still end with a delayed frame. Its timer delivers only one frame, so this frame needs a drain.
      const isDrainScheduled = link.queue.at(-1)?.arrivalMs === Infinity
      // Without delays, a frame is on its way until it is read.
      link.queue.push({ frame, arrivalMs: Infinity })
      if (isDrainScheduled) return
      const mustYield = this.#options.pace === undefined && ++this.#deliveries % DELIVERIES_PER_YIELD === 0
      // The yield uses a real `setTimeout`, because the clock of a test may stand still.
      if (mustYield) setTimeout(() => this.#drain(from, link), 0)
      else queueMicrotask(() => this.#drain(from, link))
      return
    }
    const { maxMs, minMs } = this.weather.delay
    const now = this.pace.nowMs()
    const to = link.to.host
    for (let copies = this.#happens(this.weather.duplication) ? 2 : 1; copies > 0; copies--) {
      const arrivalMs = now + minMs + this.#random() * (maxMs - minMs)
      if (copies > 1 || this.#happens(this.weather.reordering)) {
        this.pace.later(to, arrivalMs - now, () => this.#deliver(from, link, frame))
        continue
      }
      link.lastArrivalMs = Math.max(link.lastArrivalMs, arrivalMs)
      link.queue.push({ frame, arrivalMs: link.lastArrivalMs })
      // Frames are taken from the queue, so that they arrive in order whichever timer fires first.
      this.pace.later(to, link.lastArrivalMs - now, () => {
        const next = link.queue.shift()
        if (next !== undefined) this.#deliver(from, link, next.frame)
      })
    }
  }

  #drain(from: VirtualEndpoint, link: VirtualLink): void {
    const frames = link.queue
    link.queue = []
    for (const { frame } of frames) this.#deliver(from, link, frame)
  }

  /**
   * Whether `station` is still connected to another boot of the node that is now connecting. If that other boot is
   * unreachable, this method also schedules the end of its connection.
   */
  #hasOtherBoot(station: VirtualEndpoint, { peer }: VirtualEndpoint): boolean {
    const link = station.links.get(peer.id)
    if (link === undefined || !link.open || link.to.peer.boot === peer.boot) return false
    const { host, peer: { address } } = link.to
    if (this.stations.get(address) !== link.to) return false
    if (this.isUnreachable(station.host, host)) {
      this.pace.later(station.host, PROBE_TIMEOUT_MS, () => {
        if (station.links.get(peer.id) === link && this.isUnreachable(station.host, host)) {
          this.#closeSide(station, link.to)
        }
      })
    }
    return true
  }

  /**
   * Connects two nodes. If either node is still connected to another boot of the other node, no connection opens, and
   * the contested node id is returned.
   */
  open(a: VirtualEndpoint, b: VirtualEndpoint): string | undefined {
    if (a.peer.id === b.peer.id) {
      const { hasJoined, peer: { boot } } = b
      this.notify(a, (events) => events.contested?.({ boot, hasJoined }))
      return a.peer.id
    }
    if (this.#hasOtherBoot(a, b)) return b.peer.id
    if (this.#hasOtherBoot(b, a)) {
      this.notify(a, (events) => events.contested?.(undefined))
      return a.peer.id
    }
    if (a.links.get(b.peer.id)?.open === true && b.links.get(a.peer.id)?.open === true) return undefined
    for (const [one, other] of [[a, b], [b, a]] as const) {
      this.#closeSide(one, one.links.get(other.peer.id)?.to ?? other)
    }
    a.links.set(b.peer.id, { to: b, open: true, isForgotten: false, lastArrivalMs: 0, queue: [] })
    b.links.set(a.peer.id, { to: a, open: true, isForgotten: false, lastArrivalMs: 0, queue: [] })
    this.notify(a, (events) => events.up(b.peer))
    this.notify(b, (events) => events.up(a.peer))
    return undefined
  }

  /** Ends one side of a connection. The other side may not notice. */
  #closeSide(station: VirtualEndpoint, other: VirtualEndpoint): void {
    const link = station.links.get(other.peer.id)
    if (link?.to !== other) return
    link.open = false
    station.links.delete(other.peer.id)
    this.notify(station, (events) => events.down(other.peer, "the connection ended"))
  }

  #linkTo(station: VirtualEndpoint, host: string): VirtualLink | undefined {
    for (const link of station.links.values()) if (link.to.host === host) return link
    return undefined
  }

  get silenceTimeoutMs(): number | undefined {
    return this.#options.silenceTimeoutMs
  }

  /** Makes each side of a connection close it independently, if no frame gets through for `silenceTimeoutMs`. */
  #armSilenceTimeouts(a: string, b: string): void {
    const { silenceTimeoutMs } = this.#options
    if (silenceTimeoutMs === undefined) return
    for (const [id, other] of [[a, b], [b, a]] as const) {
      const station = this.stations.get(SCHEME + id)
      const link = station === undefined ? undefined : this.#linkTo(station, other)
      if (station === undefined || link === undefined) continue
      const stall = this.#stalls.get(other)
      this.pace.later(id, silenceTimeoutMs * (0.5 + 0.5 * this.#random()), () => {
        const reverseLink = this.#linkTo(link.to, id)
        // A later stall has its own timeout, because frames got through between the two stalls.
        const isStillStalled = stall !== undefined && this.#stalls.get(other) === stall
        const isSilent = isStillStalled || this.isCut(id, other) || this.isCut(other, id) || link.isForgotten ||
          reverseLink?.isForgotten !== false || !reverseLink.open
        if (this.#linkTo(station, other) !== link || !isSilent) return
        this.#closeSide(station, link.to)
        // The other side notices the close only if frames can reach it.
        if (reverseLink !== undefined && !this.isCut(id, other) && !link.isForgotten) this.#closeSide(link.to, station)
        else if (reverseLink !== undefined) reverseLink.open = false
      })
    }
  }

  close(a: VirtualEndpoint, b: VirtualEndpoint): void {
    this.#closeSide(a, b)
    this.#closeSide(b, a)
  }

  /**
   * Closes a connection of a node that has ended. The frames that have reached the peer's machine are in a socket's
   * buffer, so even a stalled peer reads them before it notices the close. The frames that are still on their way are
   * lost.
   */
  #closeAfterArrivedFrames(from: VirtualEndpoint, link: VirtualLink): void {
    const now = this.pace.nowMs()
    const arrived = link.queue.splice(0).filter(({ arrivalMs }) => arrivalMs <= now)
    if (arrived.length > 0 && this.#carriesFrames(from, link)) {
      this.pace.tell(link.to.host, () => {
        for (const { frame } of arrived) if (!this.#read(from, link.to, frame)) return
      })
    }
    this.close(from, link.to)
  }

  /** Removes a station, and closes its connections as sockets do: the frames that were already sent still arrive. */
  depart(station: VirtualEndpoint): void {
    if (this.stations.get(station.peer.address) !== station) return
    this.stations.delete(station.peer.address)
    const now = this.pace.nowMs()
    for (const link of [...station.links.values()]) {
      if (this.weather.delay === undefined) this.#drain(station, link)
      const end = (): void => {
        if (station.links.get(link.to.peer.id) === link) this.#closeAfterArrivedFrames(station, link)
      }
      if (link.lastArrivalMs > now) this.pace.later(link.to.host, link.lastArrivalMs - now + 1, end)
      else end()
    }
  }
}
