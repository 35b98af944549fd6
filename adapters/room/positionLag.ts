/**
 * Decides when a hub sends its clients the position of the room's log. A client otherwise learns positions only from its own
 * events. After enough entries for others, the log would no longer reach back to that client's position, and the client
 * would resume with a snapshot although it has missed nothing.
 */
import { Latch } from "effect"
import type { RoomSettings } from "./options.ts"
import { replayBytes, type RoomEntry } from "./protocol.ts"

/** The minimum time between two frames that carry only a position. */
export const POSITION_INTERVAL_MS = 1000

/** A position is due when a client may be behind by this share of a replay limit. */
const MAX_LAG_SHARE = 1 / 4

/** Counts the log entries since the last position that all clients of a hub were sent. */
export class PositionLag {
  /** This latch is open while a position is due. */
  readonly dueLatch: Latch.Latch = Latch.makeUnsafe()
  readonly #settings: RoomSettings
  #entries = 0
  #bytes = 0

  constructor(settings: RoomSettings) {
    this.#settings = settings
  }

  add(entry: RoomEntry): void {
    if (entry.event !== undefined && entry.to === undefined && entry.except === undefined) return this.reset()
    const { maxReplayBytes, maxReplayEvents } = this.#settings
    this.#entries++
    this.#bytes += replayBytes(entry)
    if (Math.max(this.#entries / maxReplayEvents, this.#bytes / maxReplayBytes) >= MAX_LAG_SHARE) {
      this.dueLatch.openUnsafe()
    }
  }

  reset(): void {
    this.#entries = this.#bytes = 0
    this.dueLatch.closeUnsafe()
  }
}
