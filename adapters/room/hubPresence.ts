/** Keeps a hub's copy of the presence of all connections, and sends its changes to the clients in batches. */
import { Effect, Latch } from "effect"
import { runWhenOpened } from "./hubCommon.ts"
import type { HubMembers } from "./hubMembers.ts"

/** The minimum time between two presence updates to the clients. */
const PRESENCE_INTERVAL_MS = 50

export class HubPresence {
  /** The JSON of each connection's presence, and the connections whose presence has changed since the last frame. */
  readonly #presenceById = new Map<number, string>()
  readonly #changedPresenceIds = new Set<number>()
  readonly #presenceChangeLatch = Latch.makeUnsafe()

  /** The frame that gives a new client the presence of all connections. */
  get fullFrame(): string {
    return `{"all":true,${this.#peersField(this.#presenceById.keys())}}`
  }

  set(id: number, json: string | undefined): void {
    if (this.#presenceById.get(id) === json) return
    if (json === undefined) this.#presenceById.delete(id)
    else this.#presenceById.set(id, json)
    this.#changedPresenceIds.add(id)
    this.#presenceChangeLatch.openUnsafe()
  }

  #peersField(ids: Iterable<number>): string {
    return `"peers":{${Array.from(ids, (id) => `"${id}":${this.#presenceById.get(id) ?? null}`).join()}}`
  }

  sendChanges(members: HubMembers): Effect.Effect<never> {
    return runWhenOpened(this.#presenceChangeLatch, PRESENCE_INTERVAL_MS, () =>
      Effect.sync(() => {
        members.append(`{${this.#peersField(this.#changedPresenceIds)}}`)
        this.#changedPresenceIds.clear()
        members.deliver()
      }))
  }
}
