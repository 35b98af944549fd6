/**
 * Tracks the members that this node can't reach, although they have their leases. Such a member stays a member, since only
 * the store decides that, but new names mustn't wait for it.
 */
import type { Transport } from "../../Transport.ts"
import type { CutOffMembers } from "../backend.ts"

/** How long a member must be unreachable to count as cut off. This exceeds the stall that a node survives by default. */
export const CUT_OFF_MS = 5000

export class CutOffs implements CutOffMembers {
  readonly #transport: Transport
  readonly #nowMs: () => number
  readonly #listeners: Array<(id: string) => void> = []
  /** When each unreachable member was last heard, or was first missed. */
  #silentSinceMs = new Map<string, number>()
  #ids: ReadonlyArray<string> = []

  constructor(transport: Transport, nowMs: () => number) {
    this.#transport = transport
    this.#nowMs = nowMs
    transport.subscribe({
      up: ({ id }) => this.#reached(id),
      down: () => {},
      unreachable: () => {}
    })
  }

  ids(): ReadonlyArray<string> {
    return this.#ids
  }

  listen(listener: (id: string) => void): void {
    this.#listeners.push(listener)
  }

  /** Examines the connections to the other members. Must be called periodically. */
  update(memberIds: ReadonlyArray<string>): void {
    const nowMs = this.#nowMs()
    const connectedIds = new Set(this.#transport.peers().map(({ id }) => id))
    const silentSinceMs = (id: string): number =>
      connectedIds.has(id) ? nowMs - (this.#transport.silentMs?.(id) ?? 0) : this.#silentSinceMs.get(id) ?? nowMs
    this.#silentSinceMs = new Map(memberIds.map((id) => [id, silentSinceMs(id)]))
    this.#ids = memberIds.filter((id) => nowMs - this.#silentSinceMs.get(id)! >= CUT_OFF_MS)
    for (const id of this.#ids) for (const listener of this.#listeners) listener(id)
  }

  #reached(id: string): void {
    this.#silentSinceMs.delete(id)
    this.#ids = this.#ids.filter((other) => other !== id)
  }
}
