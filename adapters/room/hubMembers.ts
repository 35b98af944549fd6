/**
 * The clients of a hub, and the list of encoded frames that they share. Each client has a position in that list. A client
 * therefore needs no queue, fiber or timer of its own, and a slow client delays nobody. The garbage collector frees the
 * frames that all clients have passed.
 */
import { type Context, Latch } from "effect"
import { resumeError } from "./hubBasics.ts"
import { type HubFrame, type HubMember, NO_FRAME } from "./hubMember.ts"
import { roomConnections, slowClients } from "./metrics.ts"
import type { RoomSettings } from "./options.ts"
import * as Protocol from "./protocol.ts"

/** The estimated memory use of a frame, in addition to its text. */
const FRAME_OVERHEAD_BYTES = 128

export class HubMembers {
  /** This latch is open while the room needs a new report of which sockets this server has. */
  readonly reportLatch: Latch.Latch = Latch.makeUnsafe()
  readonly #name: string
  readonly #settings: RoomSettings
  readonly #services: Context.Context<never>
  /** The clients that are connected through this server, by the ids of their connections. */
  readonly #members = new Map<number, HubMember>()
  #lastFrame: HubFrame = { ...NO_FRAME }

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

  add(member: HubMember): void {
    this.#members.get(member.id)?.end(resumeError(this.#name, "the connection has been resumed on another socket"))
    this.#members.set(member.id, member)
    roomConnections.modifyUnsafe(1, this.#services)
  }

  remove(member: HubMember): void {
    if (this.#members.get(member.id) !== member) return
    this.#members.delete(member.id)
    member.release()
    roomConnections.modifyUnsafe(-1, this.#services)
    this.reportLatch.openUnsafe()
  }

  append(text: string, entry?: Protocol.RoomEntry): void {
    this.#lastFrame = this.#lastFrame.next = {
      text,
      entry,
      offset: this.#lastFrame.offset + text.length + FRAME_OVERHEAD_BYTES + Protocol.audienceBytes(entry ?? {}),
      next: undefined
    }
  }

  deliver(): void {
    const lowestOffset = this.#lastFrame.offset - this.#settings.maxLagBytes
    for (const member of this.#members.values()) {
      member.deliver()
      if (member.offset >= lowestOffset || this.#members.get(member.id) !== member) continue
      slowClients.updateUnsafe(1, this.#services)
      member.end(resumeError(this.#name, "the client has fallen more than maxLagBytes behind"))
    }
  }
}
