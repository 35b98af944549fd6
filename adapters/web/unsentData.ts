/** Measures the data that waits in the server's memory until one client reads it. */
import { Effect } from "effect"
import { estimateBytes } from "../../src/protocol/wire/estimateBytes.ts"
import { orUndefined } from "../../src/util/orUndefined.ts"
import type { SharedBacklog } from "./extensions.ts"

/** The WebSocket or the HTTP response through which a client reads. */
export interface OutputChannel {
  /** The bytes that the channel has accepted, but has not passed on to the network yet. */
  readonly bufferedBytes: number
  /** The bytes that the channel has passed on since it was opened. */
  readonly writtenBytes: number
  /** Ends the client's streams, and discards the channel's data. */
  disconnect(): void
}

/** Estimates the size of a response that is not JSON yet. A cyclic response counts as empty, because it is never sent. */
export const estimatedBytes = (response: unknown): number => orUndefined(() => estimateBytes(response)) ?? 0

/** The unsent data of one client, and how long that data has been waiting. Time is counted in calls of `check`. */
export class UnsentData {
  readonly channel: OutputChannel
  #backlogs: ReadonlyArray<SharedBacklog> = []
  #heldBytes = 0
  #totalBytes = 0
  #writtenBytes = 0
  /** The value of `writtenBytes` at which the client has read everything that was unsent `lateChecks` ago. */
  #targetBytes = 0
  #lateChecks = 0
  #stalledChecks = 0

  constructor(channel: OutputChannel) {
    this.channel = channel
  }

  get backlogs(): ReadonlyArray<SharedBacklog> {
    return this.#backlogs
  }

  /** The unsent bytes that no other client shares. */
  get ownBytes(): number {
    return this.#heldBytes + this.channel.bufferedBytes
  }

  /** The unsent bytes at the last check, including those of shared backlogs. */
  get totalBytes(): number {
    return this.#totalBytes
  }

  /** Some of the data has been waiting for at least this many checks. */
  get lateChecks(): number {
    return this.#lateChecks
  }

  /** The client has read nothing for this many checks. Invariant: `stalledChecks <= lateChecks`. */
  get stalledChecks(): number {
    return this.#stalledChecks
  }

  /** Counts data that waits in front of the channel for as long as `send` runs. */
  holding(bytes: number, send: Effect.Effect<void>): Effect.Effect<void> {
    return Effect.acquireUseRelease(
      Effect.sync(() => this.#heldBytes += bytes),
      () => send,
      () => Effect.sync(() => this.#heldBytes -= bytes)
    )
  }

  replaceBacklog(previous: SharedBacklog | undefined, next: SharedBacklog | undefined): void {
    this.#backlogs = this.#backlogs.filter((backlog) => backlog !== previous).concat(next ?? [])
  }

  check(): void {
    const { writtenBytes } = this.channel
    this.#totalBytes = this.ownBytes
    for (const backlog of this.#backlogs) this.#totalBytes += backlog.unsentBytes
    const hasCaughtUp = this.#totalBytes === 0 || writtenBytes >= this.#targetBytes
    if (hasCaughtUp) this.#targetBytes = writtenBytes + this.#totalBytes
    this.#lateChecks = hasCaughtUp ? 0 : this.#lateChecks + 1
    this.#stalledChecks = hasCaughtUp || writtenBytes > this.#writtenBytes ? 0 : this.#stalledChecks + 1
    this.#writtenBytes = writtenBytes
  }
}
