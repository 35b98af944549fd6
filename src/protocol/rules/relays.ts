/**
 * Relayed connections: two nodes that can't connect, for whatever reason, exchange their messages through a third node
 * that is connected to both.
 *
 * A relay forwards only between nodes to which it is directly connected, so a route has at most one relay and can't
 * loop. A direct connection that has proved unreliable is only tested, beside the relayed connection
 * (`circuitBreaker.ts`). This module is pure: it takes connection events and the time, and returns frames and changes
 * of reachability.
 */
import { CircuitBreaker, TrialConnection } from "./circuitBreaker.ts"
import { hash32 } from "./hash.ts"
import {
  type Lane,
  type RelayedMessage,
  relayedMessage,
  type RelayFrame,
  relayFrame,
  type RelayPeer
} from "../wire/relayFrames.ts"
import { RelayedConnection, type RelayLimits } from "./relayedConnection.ts"

export type RelayOutput =
  /** Sends a frame to a connected node. If the frame can't be queued, the driver must call `sendFailed`. */
  | { readonly _tag: "Send"; readonly to: string; readonly frame: unknown; readonly lane: Lane }
  | { readonly _tag: "Up"; readonly peer: RelayPeer; readonly via: string | undefined }
  | { readonly _tag: "Down"; readonly peer: RelayPeer; readonly detail: string }
  | { readonly _tag: "Unreachable"; readonly id: string; readonly refused: boolean }
  | { readonly _tag: "Deliver"; readonly from: RelayPeer; readonly channel: number; readonly body: Uint8Array }
  /** Closes the direct connection to a node, because the connection is of no use any more. */
  | { readonly _tag: "Disconnect"; readonly id: string; readonly detail: string }
  | { readonly _tag: "Dial"; readonly id: string; readonly address: string }

/** A direct connection gets this long to come up before the search for a relay begins. */
const DIRECT_WAIT_MS = 250
/** When this node opens a relayed connection, the relay and the node behind it get this long to respond. */
const RESPONSE_TIMEOUT_MS = 400
/**
 * One search for a relay tries this many nodes, one after the other. The next search continues with the following
 * nodes.
 */
const RELAYS_PER_SEARCH = 4
/** After a search has found no relay, the next search waits this long. */
const SEARCH_PAUSE_MS = 1000
/**
 * A connection younger than this may have been dialled by both nodes concurrently. If the other end then requests a
 * relay, that doesn't prove that the connection is lost.
 */
const NEW_CONNECTION_MS = 2000
/** After this long without a search for a relay to a node, the next search begins with the first candidate again. */
const SEARCH_RESET_MS = 60_000
/** The frames that test a connection are this large, because some links lose only large frames. */
const TEST_FRAME_BYTES = 32 * 1024

interface DirectConnection {
  readonly peer: RelayPeer
  readonly sinceMs: number
  /** Whether the node has said that it supports relaying. */
  supportsRelaying: boolean
  /** The nodes that this peer reaches with this node as its relay. */
  readonly partners: Set<string>
}

/** A search for a relay. */
interface Search {
  session: number
  candidates: Array<string> | undefined
  via: string | undefined
  nextAtMs: number
}

export class Relays {
  readonly #self: string
  readonly #limits: RelayLimits
  readonly #directConnections = new Map<string, DirectConnection>()
  /**
   * The unreliable direct connections that are being tested while a relayed connection carries the traffic. Of the two
   * nodes, the node with the lower id decides when the direct connection is used again.
   */
  readonly #connectionsOnTrial = new Map<string, TrialConnection>()
  readonly #trials = new CircuitBreaker()
  readonly #relayedConnections = new Map<string, RelayedConnection>()
  readonly #searches = new Map<string, Search>()
  /** For each node that no relay could reach, when the next search may begin, and how many relays have been tried. */
  readonly #failedSearches = new Map<string, { readonly untilMs: number; readonly asked: number }>()
  #sessionCount = 0
  #outputs: Array<RelayOutput> = []

  constructor(self: string, limits: RelayLimits) {
    this.#self = self
    this.#limits = limits
  }

  isConnected(id: string): boolean {
    return this.#directConnections.has(id)
  }

  /** Whether the node is reached through a relay. */
  isRelayed(id: string): boolean {
    return this.#relayedConnections.has(id)
  }

  relayOf(id: string): string | undefined {
    return this.#relayedConnections.get(id)?.via
  }

  peers(): Array<RelayPeer> {
    return [...this.#directConnections.values(), ...this.#relayedConnections.values()].map(({ peer }) => peer)
  }

  /** Whether `tick` has anything to do. */
  get isBusy(): boolean {
    return this.#searches.size > 0 || this.#relayedConnections.size > 0
  }

  // ---- connections

  onConnected(peer: RelayPeer, now: number): Array<RelayOutput> {
    const { id } = peer
    const isRelayed = this.#relayedConnections.get(id)?.peer.boot === peer.boot
    if (isRelayed && this.#self < id && this.#trials.isTooEarlyForTrial(id, now)) {
      this.#outputs.push({
        _tag: "Disconnect",
        id,
        detail: "the last direct connections were lost early: too soon to try another"
      })
    } else if (isRelayed && (this.#self > id || this.#trials.isUnreliable(id, now))) {
      this.#connectionsOnTrial.set(id, new TrialConnection(peer, now))
    } else {
      this.#useDirect(peer, now)
      if (this.#needsFallback(id, now)) this.#scheduleSearch(id, now, 0)
      else {
        this.#searches.delete(id)
        this.#failedSearches.delete(id)
      }
    }
    return this.#takeOutputs()
  }

  #useDirect(peer: RelayPeer, sinceMs: number): void {
    const { id } = peer
    this.#connectionsOnTrial.delete(id)
    this.#removeRelayed(id, "it is connected directly again")
    this.#directConnections.set(id, { peer, sinceMs, supportsRelaying: false, partners: new Set() })
    // The frame `Knows` is sent first, because it makes the other node use the direct connection if that node is still
    // only testing the connection.
    this.#send(id, { _tag: "Knows" })
    this.#outputs.push({ _tag: "Up", peer, via: undefined })
  }

  /** Whether to look for a relay although there is a direct connection. */
  #needsFallback(id: string, now: number): boolean {
    return this.#self < id && this.#trials.isUnreliable(id, now)
  }

  onDisconnected(id: string, detail: string, now: number): Array<RelayOutput> {
    this.#recordLoss(id, detail, now)
    return this.#takeOutputs()
  }

  #recordLoss(id: string, detail: string, now: number): void {
    const lostConnection = this.#directConnections.get(id) ?? this.#connectionsOnTrial.get(id)
    if (lostConnection !== undefined) this.#trials.recordLoss(lostConnection.peer, now - lostConnection.sinceMs, now)
    this.#connectionsOnTrial.delete(id)
    this.#removeDirect(id, detail, now)
  }

  #removeDirect(id: string, detail: string, now: number): void {
    const directConnection = this.#directConnections.get(id)
    if (directConnection === undefined) return
    this.#directConnections.delete(id)
    this.#outputs.push({ _tag: "Down", peer: directConnection.peer, detail })
    for (const partner of directConnection.partners) {
      this.#directConnections.get(partner)?.partners.delete(id)
      this.#sendLost(partner, id, 0)
    }
    for (const [other, { via }] of [...this.#relayedConnections]) {
      if (via !== id) continue
      this.#removeRelayed(other, `the relay "${id}" is not connected any more`)
      this.#searchIfUnreachable(other, now, 0)
    }
  }

  /** Handles a failed dial. `refused` means that no program listens at the address. */
  onDialFailed(id: string, refused: boolean, now: number): Array<RelayOutput> {
    if (this.#relayedConnections.has(id)) return []
    this.#outputs.push({ _tag: "Unreachable", id, refused })
    this.#searchIfUnreachable(id, now, 0)
    return this.#takeOutputs()
  }

  // ---- the node that looks for a relay

  /** Schedules a search for a relay, because a message is waiting for a node without a connection. */
  requestRoute(id: string, now: number): void {
    this.#searchIfUnreachable(id, now, DIRECT_WAIT_MS)
  }

  #searchIfUnreachable(id: string, now: number, delayMs: number): void {
    const isReached = id === this.#self || this.#directConnections.has(id) || this.#relayedConnections.has(id)
    if (!isReached) this.#scheduleSearch(id, now, delayMs)
  }

  #scheduleSearch(id: string, now: number, delayMs: number): void {
    if (now < (this.#failedSearches.get(id)?.untilMs ?? 0)) return
    const search = this.#searches.get(id)
    if (search === undefined) {
      this.#searches.set(id, { session: 0, candidates: undefined, via: undefined, nextAtMs: now + delayMs })
    } else if (search.via === undefined) search.nextAtMs = Math.min(search.nextAtMs, now + delayMs)
  }

  tick(now: number): Array<RelayOutput> {
    for (const [id, search] of [...this.#searches]) if (now >= search.nextAtMs) this.#tryNextRelay(id, search, now)
    for (const { peer } of this.#relayedConnections.values()) {
      if (peer.address === "" || this.#connectionsOnTrial.has(peer.id) || !this.#trials.isDue(peer, now)) continue
      this.#outputs.push({ _tag: "Dial", id: peer.id, address: peer.address })
    }
    for (const trial of this.#connectionsOnTrial.values()) if (this.#self < trial.peer.id) this.#runTrial(trial, now)
    for (const [id, { untilMs }] of this.#failedSearches) {
      if (now > untilMs + SEARCH_RESET_MS) this.#failedSearches.delete(id)
    }
    this.#trials.dropExpired(now)
    return this.#takeOutputs()
  }

  #runTrial(trial: TrialConnection, now: number): void {
    const { peer, sinceMs } = trial
    if (trial.hasResponded && this.#trials.hasPassed(peer.id, now - sinceMs, now)) return this.#useDirect(peer, sinceMs)
    if (!trial.startTest(now)) return
    const body = new Uint8Array(Math.min(TEST_FRAME_BYTES, this.#limits.maxFrameBytes / 2))
    this.#send(peer.id, { _tag: "Try", isAnswer: false, body })
  }

  /** Tries to open the connection through the next relay of a search, or ends the search if no relay is left. */
  #tryNextRelay(id: string, search: Search, now: number): void {
    const isBesideDirect = this.#directConnections.has(id)
    if (isBesideDirect && !this.#needsFallback(id, now)) return void this.#searches.delete(id)
    search.candidates ??= this.#candidateRelays(
      id,
      (relay) => !isBesideDirect || !this.#trials.isUnreliable(relay, now)
    )
    const via = search.candidates.shift()
    if (via === undefined) {
      this.#searches.delete(id)
      const triedRelayCount = (this.#failedSearches.get(id)?.asked ?? 0) + RELAYS_PER_SEARCH
      this.#failedSearches.set(id, { untilMs: now + SEARCH_PAUSE_MS, asked: triedRelayCount })
      return
    }
    // The parity of the session number shows which node has opened the relayed connection, in case both nodes search
    // for a relay concurrently.
    search.session = 2 * ++this.#sessionCount + (this.#self < id ? 0 : 1)
    search.via = via
    search.nextAtMs = now + RESPONSE_TIMEOUT_MS
    this.#sendRelayed(via, id, search.session, { _tag: "Open", isBeside: isBesideDirect })
  }

  /**
   * Returns the relays to try for reaching node `id`. Both nodes compute the same order, and relays that have already
   * failed come last.
   */
  #candidateRelays(id: string, isEligible: (relay: string) => boolean): Array<string> {
    const pairHash = hash32(this.#self < id ? `${this.#self} ${id}` : `${id} ${this.#self}`)
    const candidates = [...this.#directConnections.values()].filter(({ supportsRelaying, peer }) =>
      supportsRelaying && isEligible(peer.id)
    )
      .map(({ peer }) => ({ id: peer.id, order: hash32(peer.id, pairHash) }))
      .sort((a, b) => a.order - b.order || (a.id < b.id ? -1 : 1))
    const first = candidates.length === 0 ? 0 : (this.#failedSearches.get(id)?.asked ?? 0) % candidates.length
    return [...candidates.slice(first), ...candidates.slice(0, first)].slice(0, RELAYS_PER_SEARCH).map((relay) =>
      relay.id
    )
  }

  // ---- messages

  /** Sends a message to a node through its relay. The first result is `false` if too much is queued for that node. */
  send(id: string, channel: number, body: Uint8Array, lane: Lane): readonly [boolean, ReadonlyArray<RelayOutput>] {
    const connection = this.#relayedConnections.get(id)
    if (connection === undefined) return [false, []]
    const isQueued = connection.send(channel, body, lane)
    if (!isQueued) this.#closeRelayed(id, "it is too slow: too many messages are queued for it")
    return [isQueued, this.#takeOutputs()]
  }

  /** Closes the relayed connection to a node, if there is one. */
  disconnect(id: string, detail: string): Array<RelayOutput> {
    this.#closeRelayed(id, detail)
    return this.#takeOutputs()
  }

  /** Notifies the original sender of a frame that could not be forwarded because the queue is full. */
  sendFailed(to: string, frame: unknown): Array<RelayOutput> {
    const decoded = relayFrame.decode(frame)
    if (decoded?._tag === "From") this.#sendLost(decoded.id, to, decoded.session)
    return this.#takeOutputs()
  }

  receive(from: string, frame: unknown, now: number): Array<RelayOutput> {
    const decodedFrame = relayFrame.decode(frame)
    const directConnection = this.#directConnections.get(from)
    const trial = this.#connectionsOnTrial.get(from)
    if (decodedFrame === undefined || (directConnection === undefined && trial === undefined)) return []
    if (directConnection !== undefined) directConnection.supportsRelaying = true
    if (decodedFrame._tag === "Knows" && trial !== undefined) this.#useDirect(trial.peer, trial.sinceMs)
    else if (decodedFrame._tag === "Try" && !decodedFrame.isAnswer) {
      this.#send(from, { ...decodedFrame, isAnswer: true })
    } else if (decodedFrame._tag === "Try" && trial !== undefined) trial.endTest()
    else if (decodedFrame._tag === "Pass") {
      this.#forward(from, decodedFrame.to, decodedFrame.session, decodedFrame.lane, decodedFrame.message)
    } else if (decodedFrame._tag === "From") this.#receiveRelayed(from, decodedFrame, now)
    else if (decodedFrame._tag === "Lost") this.#relayFailed(from, decodedFrame.to, decodedFrame.session, now)
    return this.#takeOutputs()
  }

  /** Decodes a relayed message. An invalid message ends the relayed connection, but not the connection to the relay. */
  #decodeRelayed(from: RelayPeer, message: unknown): RelayedMessage | undefined {
    try {
      return relayedMessage.decode(message)
    } catch (error) {
      this.#closeRelayed(from.id, `it broke the protocol: ${String(error)}`)
      return undefined
    }
  }

  /** Forwards a message: this node is the relay. */
  #forward(from: string, to: string, session: number, lane: Lane, message: unknown): void {
    const source = this.#directConnections.get(from)
    const target = this.#directConnections.get(to)
    if (source === undefined || !target?.supportsRelaying || to === from) return this.#sendLost(from, to, session)
    source.partners.add(to)
    target.partners.add(from)
    const { address, boot, id } = source.peer
    this.#send(to, { _tag: "From", id, boot, address, session, message }, lane)
  }

  #receiveRelayed(via: string, frame: RelayFrame & { readonly _tag: "From" }, now: number): void {
    const { address, boot, id, session } = frame
    const from = { id, boot, address }
    const message = this.#decodeRelayed(from, frame.message)
    if (message === undefined || from.id === this.#self) return
    if (message._tag === "Open") return this.#acceptRelayed(via, from, session, message.isBeside, now)
    const search = this.#searches.get(from.id)
    if (message._tag === "Accept" && search?.session === session && search.via === via) {
      return this.#beginRelayed(via, from, session, now)
    }
    const connection = this.#relayedConnections.get(from.id)
    if (connection === undefined || connection.session !== session || connection.peer.boot !== from.boot) {
      if (message._tag !== "Close") this.#sendRelayed(via, from.id, session, { _tag: "Close" })
      return
    }
    if (message._tag === "Close") return this.#removeRelayed(from.id, "it has closed the relayed connection")
    if (message._tag === "Got") return connection.confirm(message.bytes)
    if (message._tag !== "Data") return
    const body = connection.receive(message)
    if (body !== undefined) {
      this.#outputs.push({ _tag: "Deliver", from: connection.peer, channel: message.channel, body })
    }
  }

  /**
   * Accepts a relayed connection that another node opens, because the direct connection between the two nodes is lost
   * or unreliable.
   */
  #acceptRelayed(via: string, from: RelayPeer, session: number, isBesideDirect: boolean, now: number): void {
    const { id } = from
    const direct = this.#directConnections.get(id) ?? this.#connectionsOnTrial.get(id)
    const isEarlierBoot = (direct?.peer ?? this.#relayedConnections.get(id)?.peer ?? from).boot > from.boot
    const isNewConnection = direct !== undefined && now - direct.sinceMs < NEW_CONNECTION_MS
    if (isEarlierBoot || (isBesideDirect ? this.#trials.isUnreliable(via, now) : isNewConnection)) {
      return this.#sendRelayed(via, id, session, { _tag: "Close" })
    }
    // If both nodes search for a relay concurrently, the relay of the node with the lower id wins.
    if (this.#searches.get(id)?.via !== undefined && this.#self < id) return
    if (direct !== undefined && !isBesideDirect) {
      this.#recordLoss(id, "it has lost this connection", now)
      this.#outputs.push({ _tag: "Disconnect", id, detail: "the other node has lost this connection" })
    }
    this.#removeRelayed(id, "it has found another relay")
    this.#sendRelayed(via, id, session, { _tag: "Accept" })
    this.#beginRelayed(via, from, session, now)
  }

  #beginRelayed(via: string, peer: RelayPeer, session: number, now: number): void {
    const directConnection = this.#directConnections.get(peer.id)
    if (directConnection !== undefined) {
      this.#removeDirect(peer.id, "the last direct connections were lost early: this one is on trial", now)
      this.#connectionsOnTrial.set(peer.id, new TrialConnection(directConnection.peer, directConnection.sinceMs))
    }
    this.#searches.delete(peer.id)
    this.#failedSearches.delete(peer.id)
    const send = (message: RelayedMessage, lane?: Lane): void => this.#sendRelayed(via, peer.id, session, message, lane)
    this.#relayedConnections.set(peer.id, new RelayedConnection(peer, via, session, this.#limits, send))
    this.#outputs.push({ _tag: "Up", peer, via })
  }

  #relayFailed(via: string, to: string, session: number, now: number): void {
    const search = this.#searches.get(to)
    if (search?.via === via && search.session === session) return this.#tryNextRelay(to, search, now)
    const connection = this.#relayedConnections.get(to)
    if (connection === undefined || connection.via !== via || (session !== 0 && connection.session !== session)) return
    this.#removeRelayed(to, `the relay "${via}" does not reach it any more`)
    this.#searchIfUnreachable(to, now, 0)
  }

  #closeRelayed(id: string, detail: string): void {
    const connection = this.#relayedConnections.get(id)
    if (connection !== undefined) this.#sendRelayed(connection.via, id, connection.session, { _tag: "Close" })
    this.#removeRelayed(id, detail)
  }

  #removeRelayed(id: string, detail: string): void {
    const connection = this.#relayedConnections.get(id)
    this.#relayedConnections.delete(id)
    if (connection !== undefined) this.#outputs.push({ _tag: "Down", peer: connection.peer, detail })
  }

  #sendRelayed(via: string, to: string, session: number, message: RelayedMessage, lane: Lane = "protocol"): void {
    this.#send(via, { _tag: "Pass", to, session, lane, message: relayedMessage.encode(message) }, lane)
  }

  #sendLost(sender: string, id: string, session: number): void {
    if (this.#directConnections.has(sender) || this.#connectionsOnTrial.has(sender)) {
      this.#send(sender, { _tag: "Lost", to: id, session })
    }
  }

  #send(to: string, frame: RelayFrame, lane: Lane = "protocol"): void {
    this.#outputs.push({ _tag: "Send", to, frame: relayFrame.encode(frame), lane })
  }

  #takeOutputs(): Array<RelayOutput> {
    for (const { peer, sinceMs } of this.#connectionsOnTrial.values()) {
      if (!this.#relayedConnections.has(peer.id)) this.#useDirect(peer, sinceMs)
    }
    const outputs = this.#outputs
    this.#outputs = []
    return outputs
  }
}
