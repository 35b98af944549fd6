/**
 * Limits the memory of this node's processes. A runtime ends the whole program when its heap is full, so a node refuses
 * new processes and transfers before that, and logs a warning.
 */
import { Effect } from "effect"
import { info, warn } from "../util/log.ts"
import type { MemoryUse, ReadMemory } from "../util/memory.ts"

/**
 * Share of a limit at which a node counts as full. V8 collects garbage at the latest halfway between the live data and
 * the limit, so a heap that is this full has live data of at least 70 % of its limit. The share of the program's limit
 * is higher, since a program rarely returns memory to the system.
 */
const FULL: Readonly<Record<MemoryUse["of"], number>> = { heap: 0.85, program: 0.95 }
/** Hysteresis of the log: a node reports that it has room again when its fullness is below this. */
const AGAIN = 0.95
/** New connections, streams and followers are rejected at this fullness, so that they leave room for processes to wake. */
const FULL_FOR_STREAMS = 0.9
const FRESH_MS = 10
const LOOK_EVERY_MS = 1000

export const UNWATCHED: string =
  "Option maxMemoryBytes has no effect: only Setup and transports over sockets measure memory. " +
  "Use WebSocketTransport.layer, or limit the processes by maxChildren"

const megabytes = (bytes: number): string => `${Math.round(bytes / 2 ** 20)} MiB`

export class Memory {
  readonly #read: ReadMemory
  readonly #maxBytes: number | undefined
  readonly #nowMs: () => number
  #atMs = -Infinity
  #uses: ReadonlyArray<MemoryUse> = []
  #fullness = 0
  #isTold = false

  /** `maxBytes` replaces the default limit of the program. */
  constructor(read: ReadMemory, maxBytes: number | undefined, nowMs: () => number) {
    this.#read = read
    this.#maxBytes = maxBytes
    this.#nowMs = nowMs
  }

  /** Memory use relative to the limit; at 1 the node refuses more. `more`: bytes about to be allocated. */
  fullness(more = 0): number {
    if (this.#maxBytes === Infinity) return 0
    const nowMs = this.#nowMs()
    if (nowMs - this.#atMs >= FRESH_MS) {
      this.#uses = this.#read()
      this.#atMs = nowMs
      this.#fullness = this.#fullnessWith(0)
    }
    return more === 0 ? this.#fullness : this.#fullnessWith(more)
  }

  #fullnessWith(more: number): number {
    return Math.max(0, ...this.#uses.map((use) => (use.usedBytes + more) / this.#limitOf(use)))
  }

  /** Whether the runtime reports memory use at all. */
  get isWatched(): boolean {
    return this.#read().length > 0
  }

  isFull(more = 0): boolean {
    return this.fullness(more) >= 1
  }

  get hasRoomForStreams(): boolean {
    return this.fullness() < FULL_FOR_STREAMS
  }

  #limitOf({ limitBytes, of }: MemoryUse): number {
    return of === "program" && this.#maxBytes !== undefined ? this.#maxBytes : FULL[of] * limitBytes
  }

  /** Logs when the node becomes full, and when it has room again. */
  readonly watch: Effect.Effect<never> = Effect.forever(Effect.andThen(
    Effect.sleep(LOOK_EVERY_MS),
    Effect.suspend(() => {
      const fullness = this.fullness()
      if (this.#isTold ? fullness >= AGAIN : fullness < 1) return Effect.void
      this.#isTold = !this.#isTold
      if (!this.#isTold) return info("This node has memory for more processes again")
      const used = this.#uses.filter((use) => this.#limitOf(use) < Infinity)
        .map((use) => `${megabytes(use.usedBytes)} of the ${use.of}, which is full at ${megabytes(this.#limitOf(use))}`)
      return warn(
        `This node has little memory left, and takes no more processes: it uses ${used.join(", ")}. ` +
          "Add a node, or give it more memory"
      )
    })
  ))
}
