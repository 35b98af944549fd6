/**
 * Relayed connections: two nodes that can't connect, for whatever reason, exchange their messages through a third one
 * that is connected to both.
 *
 * A relay forwards only between nodes that it is connected to itself, so there is one relay at most between two nodes, and no
 * loop. A direct connection that has proved unreliable is on trial beside the relayed one (`trials.ts`). Pure:
 * connections and time come in; frames, and which nodes can be reached, go out.
 */
import { hash32 } from "./hash.ts"
import {
  type Lane,
  type RelayedMessage,
  relayedMessage,
  type RelayFrame,
  relayFrame,
  type RelayPeer
} from "../wire/relayFrames.ts"
import { Trial, Trials } from "./trials.ts"
import { RelayedConnection, type RelayLimits } from "./relayedConnection.ts"

export type RelayOutput =
  /** Sends a frame to a connected node. If it can't be queued, `refused` is to be called. */
  | { readonly _tag: "Send"; readonly to: string; readonly frame: unknown; readonly lane: Lane }
  | { readonly _tag: "Up"; readonly peer: RelayPeer; readonly via: string | undefined }
  | { readonly _tag: "Down"; readonly peer: RelayPeer; readonly detail: string }
  | { readonly _tag: "Unreachable"; readonly id: string; readonly refused: boolean }
  | { readonly _tag: "Deliver"; readonly from: RelayPeer; readonly channel: number; readonly body: Uint8Array }
  /** Closes a connection that is of no use any more. */
  | { readonly _tag: "Disconnect"; readonly id: string; readonly detail: string }
  | { readonly _tag: "Dial"; readonly id: string; readonly address: string }

/** Time for a direct connection to come up before a relay is looked for. */
const PATIENCE_MS = 250
/** Time for a relay, and the node behind it, to answer. */
const ANSWER_MS = 400
/** Number of relays that are asked in one search, one after the other. The next search begins with the next ones. */
const ASKED = 4
/** Pause after a search without a result. */
const HOLD_MS = 1000
/**
 * Younger connections were dialled by both nodes at once: that the other end asks for a relay doesn't mean that it is
 * lost.
 */
const FRESH_MS = 2000
/** After this long without a search the next one begins with the first relay again. */
const FORGET_MS = 60_000
/** Size of the frames that test a connection: some links lose only large ones. */
const TRY_BYTES = 32 * 1024

interface Connected {
  readonly peer: RelayPeer
  readonly sinceMs: number
  /** Whether the node has said that it supports relaying. */
  supportsRelaying: boolean
  /** The nodes that it reaches through this one. */
  readonly partners: Set<string>
}

/** A search for a relay. */
interface Search {
  session: number
  helpers: Array<string> | undefined
  via: string | undefined
  nextAtMs: number
}

export class Relays {
  readonly #self: string
  readonly #limits: RelayLimits
  readonly #connected = new Map<string, Connected>()
  /**
   * Direct connections on trial, to nodes with a relayed connection. Of the two ends, the one with the lower id decides
   * when the direct connection is used.
   */
  readonly #onTrial = new Map<string, Trial>()
  readonly #trials = new Trials()
  readonly #relayed = new Map<string, RelayedConnection>()
  readonly #searches = new Map<string, Search>()
  /** Nodes that no relay could reach: when the next search may begin, and how many relays were asked so far. */
  readonly #held = new Map<string, { readonly untilMs: number; readonly asked: number }>()
  #sessions = 0
  #out: Array<RelayOutput> = []

  constructor(self: string, limits: RelayLimits) {
    this.#self = self
    this.#limits = limits
  }

  isConnected(id: string): boolean {
    return this.#connected.has(id)
  }

  /** Whether the node is reached through a relay. */
  isRelayed(id: string): boolean {
    return this.#relayed.has(id)
  }

  relayOf(id: string): string | undefined {
    return this.#relayed.get(id)?.via
  }

  peers(): Array<RelayPeer> {
    return [...this.#connected.values(), ...this.#relayed.values()].map(({ peer }) => peer)
  }

  /** Whether `tick` has anything to do. */
  get isBusy(): boolean {
    return this.#searches.size > 0 || this.#relayed.size > 0
  }

  // ---- connections

  up(peer: RelayPeer, now: number): Array<RelayOutput> {
    const { id } = peer
    const isRelayed = this.#relayed.get(id)?.peer.boot === peer.boot
    if (isRelayed && this.#self < id && this.#trials.isEarly(id, now)) {
      this.#out.push({
        _tag: "Disconnect",
        id,
        detail: "the last direct connections were lost early: too soon to try another"
      })
    } else if (isRelayed && (this.#self > id || this.#trials.isDoubtful(id, now))) {
      this.#onTrial.set(id, new Trial(peer, now))
    } else {
      this.#use(peer, now)
      if (this.#isUnsteady(id, now)) this.#seek(id, now, 0)
      else {
        this.#searches.delete(id)
        this.#held.delete(id)
      }
    }
    return this.#take()
  }

  #use(peer: RelayPeer, sinceMs: number): void {
    const { id } = peer
    this.#onTrial.delete(id)
    this.#end(id, "it is connected directly again")
    this.#connected.set(id, { peer, sinceMs, supportsRelaying: false, partners: new Set() })
    // sent first, since the other end may have the connection on trial
    this.#send(id, { _tag: "Knows" })
    this.#out.push({ _tag: "Up", peer, via: undefined })
  }

  /** Whether to look for a relay although there is a direct connection. */
  #isUnsteady(id: string, now: number): boolean {
    return this.#self < id && this.#trials.isDoubtful(id, now)
  }

  down(id: string, detail: string, now: number): Array<RelayOutput> {
    this.#lose(id, detail, now)
    return this.#take()
  }

  #lose(id: string, detail: string, now: number): void {
    const lost = this.#connected.get(id) ?? this.#onTrial.get(id)
    if (lost !== undefined) this.#trials.lost(lost.peer, now - lost.sinceMs, now)
    this.#onTrial.delete(id)
    this.#disconnected(id, detail, now)
  }

  #disconnected(id: string, detail: string, now: number): void {
    const connected = this.#connected.get(id)
    if (connected === undefined) return
    this.#connected.delete(id)
    this.#out.push({ _tag: "Down", peer: connected.peer, detail })
    for (const partner of connected.partners) {
      this.#connected.get(partner)?.partners.delete(id)
      this.#sendLost(partner, id, 0)
    }
    for (const [other, { via }] of [...this.#relayed]) {
      if (via !== id) continue
      this.#end(other, `the relay "${id}" is not connected any more`)
      this.#search(other, now, 0)
    }
  }

  /** A dial has failed. `refused`: no process listens at the address. */
  unreachable(id: string, refused: boolean, now: number): Array<RelayOutput> {
    if (this.#relayed.has(id)) return []
    this.#out.push({ _tag: "Unreachable", id, refused })
    this.#search(id, now, 0)
    return this.#take()
  }

  // ---- the node that looks for a relay

  /** A message for a node without a connection is waiting. */
  wants(id: string, now: number): void {
    this.#search(id, now, PATIENCE_MS)
  }

  #search(id: string, now: number, patienceMs: number): void {
    const isReached = id === this.#self || this.#connected.has(id) || this.#relayed.has(id)
    if (!isReached) this.#seek(id, now, patienceMs)
  }

  #seek(id: string, now: number, patienceMs: number): void {
    if (now < (this.#held.get(id)?.untilMs ?? 0)) return
    const search = this.#searches.get(id)
    if (search === undefined) {
      this.#searches.set(id, { session: 0, helpers: undefined, via: undefined, nextAtMs: now + patienceMs })
    } else if (search.via === undefined) search.nextAtMs = Math.min(search.nextAtMs, now + patienceMs)
  }

  tick(now: number): Array<RelayOutput> {
    for (const [id, search] of [...this.#searches]) if (now >= search.nextAtMs) this.#ask(id, search, now)
    for (const { peer } of this.#relayed.values()) {
      if (peer.address === "" || this.#onTrial.has(peer.id) || !this.#trials.isDue(peer, now)) continue
      this.#out.push({ _tag: "Dial", id: peer.id, address: peer.address })
    }
    for (const trial of this.#onTrial.values()) if (this.#self < trial.peer.id) this.#test(trial, now)
    for (const [id, { untilMs }] of this.#held) if (now > untilMs + FORGET_MS) this.#held.delete(id)
    this.#trials.clean(now)
    return this.#take()
  }

  #test(trial: Trial, now: number): void {
    const { peer, sinceMs } = trial
    if (trial.isAnswered && this.#trials.hasPassed(peer.id, now - sinceMs, now)) return this.#use(peer, sinceMs)
    if (!trial.startTest(now)) return
    const body = new Uint8Array(Math.min(TRY_BYTES, this.#limits.maxFrameBytes / 2))
    this.#send(peer.id, { _tag: "Try", isAnswer: false, body })
  }

  /** Asks the next relay. */
  #ask(id: string, search: Search, now: number): void {
    const isBeside = this.#connected.has(id)
    if (isBeside && !this.#isUnsteady(id, now)) return void this.#searches.delete(id)
    search.helpers ??= this.#helpers(id, (helper) => !isBeside || !this.#trials.isDoubtful(helper, now))
    const via = search.helpers.shift()
    if (via === undefined) {
      this.#searches.delete(id)
      const asked = (this.#held.get(id)?.asked ?? 0) + ASKED
      this.#held.set(id, { untilMs: now + HOLD_MS, asked })
      return
    }
    // if both ends search at once, the parity of the number tells whose session it is
    search.session = 2 * ++this.#sessions + (this.#self < id ? 0 : 1)
    search.via = via
    search.nextAtMs = now + ANSWER_MS
    this.#sendRelayed(via, id, search.session, { _tag: "Open", isBeside })
  }

  /** The relays to ask. Both ends have them in the same order; those that were asked in vain come last. */
  #helpers(id: string, isFit: (helper: string) => boolean): Array<string> {
    const pair = hash32(this.#self < id ? `${this.#self} ${id}` : `${id} ${this.#self}`)
    const known = [...this.#connected.values()].filter(({ supportsRelaying, peer }) =>
      supportsRelaying && isFit(peer.id)
    )
      .map(({ peer }) => ({ id: peer.id, order: hash32(peer.id, pair) }))
      .sort((a, b) => a.order - b.order || (a.id < b.id ? -1 : 1))
    const first = known.length === 0 ? 0 : (this.#held.get(id)?.asked ?? 0) % known.length
    return [...known.slice(first), ...known.slice(0, first)].slice(0, ASKED).map((helper) => helper.id)
  }

  // ---- messages

  /** Sends to a node that `isRelayed`. Returns `false` if too much is queued for it. */
  send(id: string, channel: number, body: Uint8Array, lane: Lane): readonly [boolean, ReadonlyArray<RelayOutput>] {
    const connection = this.#relayed.get(id)
    if (connection === undefined) return [false, []]
    const isQueued = connection.send(channel, body, lane)
    if (!isQueued) this.#close(id, "it is too slow: too many messages are queued for it")
    return [isQueued, this.#take()]
  }

  /** Closes the relayed connection to a node, if there is one. */
  disconnect(id: string, detail: string): Array<RelayOutput> {
    this.#close(id, detail)
    return this.#take()
  }

  /** A frame could not be forwarded, because the queue is full: its sender is told. */
  refused(to: string, frame: unknown): Array<RelayOutput> {
    const read = relayFrame.decode(frame)
    if (read?._tag === "From") this.#sendLost(read.id, to, read.session)
    return this.#take()
  }

  receive(from: string, frame: unknown, now: number): Array<RelayOutput> {
    const received = relayFrame.decode(frame)
    const connected = this.#connected.get(from)
    const tried = this.#onTrial.get(from)
    if (received === undefined || (connected === undefined && tried === undefined)) return []
    if (connected !== undefined) connected.supportsRelaying = true
    if (received._tag === "Knows" && tried !== undefined) this.#use(tried.peer, tried.sinceMs)
    else if (received._tag === "Try" && !received.isAnswer) {
      this.#send(from, { ...received, isAnswer: true })
    } else if (received._tag === "Try" && tried !== undefined) tried.endTest()
    else if (received._tag === "Pass") {
      this.#forward(from, received.to, received.session, received.lane, received.message)
    } else if (received._tag === "From") this.#receiveRelayed(from, received, now)
    else if (received._tag === "Lost") this.#relayFailed(from, received.to, received.session, now)
    return this.#take()
  }

  /** Decodes a message. One that breaks the protocol ends the relayed connection, not that to the relay. */
  #read(from: RelayPeer, message: unknown): RelayedMessage | undefined {
    try {
      return relayedMessage.decode(message)
    } catch (error) {
      this.#close(from.id, `it broke the protocol: ${String(error)}`)
      return undefined
    }
  }

  /** Forwards a message: this node is the relay. */
  #forward(from: string, to: string, session: number, lane: Lane, message: unknown): void {
    const source = this.#connected.get(from)
    const target = this.#connected.get(to)
    if (source === undefined || !target?.supportsRelaying || to === from) return this.#sendLost(from, to, session)
    source.partners.add(to)
    target.partners.add(from)
    const { address, boot, id } = source.peer
    this.#send(to, { _tag: "From", id, boot, address, session, message }, lane)
  }

  #receiveRelayed(via: string, frame: RelayFrame & { readonly _tag: "From" }, now: number): void {
    const { address, boot, id, session } = frame
    const from = { id, boot, address }
    const message = this.#read(from, frame.message)
    if (message === undefined || from.id === this.#self) return
    if (message._tag === "Open") return this.#opened(via, from, session, message.isBeside, now)
    const search = this.#searches.get(from.id)
    if (message._tag === "Accept" && search?.session === session && search.via === via) {
      return this.#begin(via, from, session, now)
    }
    const connection = this.#relayed.get(from.id)
    if (connection === undefined || connection.session !== session || connection.peer.boot !== from.boot) {
      if (message._tag !== "Close") this.#sendRelayed(via, from.id, session, { _tag: "Close" })
      return
    }
    if (message._tag === "Close") return this.#end(from.id, "it has closed the relayed connection")
    if (message._tag === "Got") return connection.confirm(message.bytes)
    if (message._tag !== "Data") return
    const body = connection.receive(message)
    if (body !== undefined) this.#out.push({ _tag: "Deliver", from: connection.peer, channel: message.channel, body })
  }

  /** Accepts a relayed connection that another node opens, because its direct one is lost, or on trial. */
  #opened(via: string, from: RelayPeer, session: number, isBeside: boolean, now: number): void {
    const { id } = from
    const own = this.#connected.get(id) ?? this.#onTrial.get(id)
    const isOld = (own?.peer ?? this.#relayed.get(id)?.peer ?? from).boot > from.boot
    const isFresh = own !== undefined && now - own.sinceMs < FRESH_MS
    if (isOld || (isBeside ? this.#trials.isDoubtful(via, now) : isFresh)) {
      return this.#sendRelayed(via, id, session, { _tag: "Close" })
    }
    // if both look for a relay at once, that of the lower id is used
    if (this.#searches.get(id)?.via !== undefined && this.#self < id) return
    if (own !== undefined && !isBeside) {
      this.#lose(id, "it has lost this connection", now)
      this.#out.push({ _tag: "Disconnect", id, detail: "the other node has lost this connection" })
    }
    this.#end(id, "it has found another relay")
    this.#sendRelayed(via, id, session, { _tag: "Accept" })
    this.#begin(via, from, session, now)
  }

  #begin(via: string, peer: RelayPeer, session: number, now: number): void {
    const connected = this.#connected.get(peer.id)
    if (connected !== undefined) {
      this.#disconnected(peer.id, "the last direct connections were lost early: this one is on trial", now)
      this.#onTrial.set(peer.id, new Trial(connected.peer, connected.sinceMs))
    }
    this.#searches.delete(peer.id)
    this.#held.delete(peer.id)
    const send = (message: RelayedMessage, lane?: Lane): void => this.#sendRelayed(via, peer.id, session, message, lane)
    this.#relayed.set(peer.id, new RelayedConnection(peer, via, session, this.#limits, send))
    this.#out.push({ _tag: "Up", peer, via })
  }

  #relayFailed(via: string, to: string, session: number, now: number): void {
    const search = this.#searches.get(to)
    if (search?.via === via && search.session === session) return this.#ask(to, search, now)
    const connection = this.#relayed.get(to)
    if (connection === undefined || connection.via !== via || (session !== 0 && connection.session !== session)) return
    this.#end(to, `the relay "${via}" does not reach it any more`)
    this.#search(to, now, 0)
  }

  #close(id: string, detail: string): void {
    const connection = this.#relayed.get(id)
    if (connection !== undefined) this.#sendRelayed(connection.via, id, connection.session, { _tag: "Close" })
    this.#end(id, detail)
  }

  #end(id: string, detail: string): void {
    const connection = this.#relayed.get(id)
    this.#relayed.delete(id)
    if (connection !== undefined) this.#out.push({ _tag: "Down", peer: connection.peer, detail })
  }

  #sendRelayed(via: string, to: string, session: number, message: RelayedMessage, lane: Lane = "protocol"): void {
    this.#send(via, { _tag: "Pass", to, session, lane, message: relayedMessage.encode(message) }, lane)
  }

  #sendLost(sender: string, id: string, session: number): void {
    if (this.#connected.has(sender) || this.#onTrial.has(sender)) {
      this.#send(sender, { _tag: "Lost", to: id, session })
    }
  }

  #send(to: string, frame: RelayFrame, lane: Lane = "protocol"): void {
    this.#out.push({ _tag: "Send", to, frame: relayFrame.encode(frame), lane })
  }

  #take(): Array<RelayOutput> {
    for (const { peer, sinceMs } of this.#onTrial.values()) if (!this.#relayed.has(peer.id)) this.#use(peer, sinceMs)
    const out = this.#out
    this.#out = []
    return out
  }
}
