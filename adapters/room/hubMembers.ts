/**
 * The clients of a hub, and the list of encoded frames that they share. Each client has a position in that list. A client
 * therefore needs no queue, fiber or timer of its own, and a slow client delays nobody. The garbage collector frees the
 * frames that all clients have passed.
 */
import { type Context, Latch } from "effect"
import type { SharedBacklog } from "../web/extensions.ts"
import { resumeError } from "./hubCommon.ts"
import { type HubFrame, type HubMember, NO_FRAME } from "./hubMember.ts"
import { NO_SIGNAL, type SignalFrame, type SignalLink } from "./hubSignals.ts"
import { countDroppedSignals, roomConnections, slowClients } from "./metrics.ts"
import type { RoomSettings } from "./options.ts"
import * as Protocol from "./protocol.ts"

/** The estimated memory use of a frame, in addition to its text. */
const FRAME_OVERHEAD_BYTES = 128
/** A client loses its waiting signals when it is behind by this share of `maxLagBytes`, counting all kinds of frames. */
const SIGNAL_LAG_SHARE = 1 / 4

const frameBytes = (text: string, audience: Protocol.Audience): number =>
  text.length + FRAME_OVERHEAD_BYTES + Protocol.audienceBytes(audience)

/** The frames and signals that a client has yet to receive. */
class MemberBacklog implements SharedBacklog {
  readonly list: HubMembers
  readonly #member: HubMember

  constructor(list: HubMembers, member: HubMember) {
    this.list = list
    this.#member = member
  }

  get unsentBytes(): number {
    return this.list.lastFrame.offset - this.#member.offset + this.list.lastSignal.offset - this.#member.signalOffset
  }
}

export class HubMembers {
  /** This latch is open while the room needs a new report of which sockets this server has. */
  readonly socketReportLatch: Latch.Latch = Latch.makeUnsafe()
  readonly #name: string
  readonly #settings: RoomSettings
  readonly #services: Context.Context<never>
  /** The clients that are connected through this server, by the ids of their connections. */
  readonly #members = new Map<number, HubMember>()
  #lastFrame: HubFrame = { ...NO_FRAME }
  #lastSignal: SignalLink = { ...NO_SIGNAL }

  constructor(name: string, settings: RoomSettings, services: Context.Context<never>) {
    this.#name = name
    this.#settings = settings
    this.#services = services
  }

  get all(): ReadonlyArray<HubMember> {
    return [...this.#members.values()]
  }

  get lastFrame(): HubFrame {
    return this.#lastFrame
  }

  get lastSignal(): SignalLink {
    return this.#lastSignal
  }

  add(member: HubMember): void {
    this.#members.get(member.id)?.end(resumeError(this.#name, "the connection has been resumed on another socket"))
    this.#members.set(member.id, member)
    member.stream.setBacklog(new MemberBacklog(this, member))
    roomConnections.modifyUnsafe(1, this.#services)
  }

  remove(member: HubMember): void {
    if (this.#members.get(member.id) !== member) return
    this.#members.delete(member.id)
    member.stream.setBacklog(undefined)
    member.release()
    roomConnections.modifyUnsafe(-1, this.#services)
    this.socketReportLatch.openUnsafe()
  }

  append(text: string, entry?: Protocol.RoomEntry): void {
    this.#lastFrame = this.#lastFrame.next = {
      text,
      entry,
      offset: this.#lastFrame.offset + frameBytes(text, entry ?? {}),
      next: undefined
    }
  }

  appendSignal(signal: Protocol.RoomSignal): void {
    const text = `{"signal":${signal.signal}}`
    const frame: SignalFrame = {
      text,
      signal,
      offset: this.#lastSignal.offset + frameBytes(text, signal),
      frameOffset: this.#lastFrame.offset,
      next: undefined
    }
    this.#lastSignal = this.#lastSignal.next = frame
  }

  deliver(): void {
    const { maxLagBytes } = this.#settings
    let droppedCount = 0
    for (const member of this.#members.values()) {
      member.deliver()
      const lagBytes = this.#lastFrame.offset - member.offset
      const signalLagBytes = this.#lastSignal.offset - member.signalOffset
      if (lagBytes + signalLagBytes > SIGNAL_LAG_SHARE * maxLagBytes) droppedCount += member.dropSignals()
      if (lagBytes <= maxLagBytes || this.#members.get(member.id) !== member) continue
      slowClients.updateUnsafe(1, this.#services)
      member.end(resumeError(this.#name, "the client has fallen more than maxLagBytes behind"))
    }
    countDroppedSignals("SlowClient", droppedCount, this.#services)
  }
}
