/**
 * Limits the memory of this node's processes. A runtime terminates the whole program when its heap is full, so a node
 * rejects new processes and transfers before that happens, and logs a warning.
 */
import { Effect } from "effect"
import { info, warn } from "../util/log.ts"
import type { MemoryUse, ReadMemory } from "../util/pacing/memory.ts"

/**
 * The fraction of each limit at which a node counts as full. V8 collects garbage at the latest halfway between the live
 * data and the limit, so a heap that is 85 % full has live data of at least 70 % of its limit. The fraction of the
 * program's limit is higher, since a program rarely returns memory to the system.
 */
const FULL_FRACTIONS: Readonly<Record<MemoryUse["of"], number>> = { heap: 0.85, program: 0.95 }
/**
 * A full node may use this much more for the replicas of existing processes, which is half of the way to each limit.
 * Those processes would otherwise stop responding as soon as new ones are rejected.
 */
const RESERVE_RATIOS: Readonly<Record<MemoryUse["of"], number>> = { heap: 1.088, program: 1.026 }
/**
 * A full node logs that it has recovered only when its memory use falls below this fraction of the limit, so that the
 * log doesn't flap.
 */
const RECOVERED_FULLNESS = 0.95
/**
 * New connections, streams and followers are rejected from this fraction of the memory limit on, so that memory remains
 * for waking processes.
 */
const MAX_FULLNESS_FOR_STREAMS = 0.9
/** A measurement of the memory is reused for this long. */
export const MEASUREMENT_TTL_MS = 10
const CHECK_EVERY_MS = 1000

/** The warning for a program that sets `maxMemoryBytes` although nothing measures its memory. */
export const UNMEASURED_MEMORY_WARNING: string =
  "Option maxMemoryBytes has no effect: only Setup and transports over sockets measure memory. " +
  "Use WebSocketTransport.layer, or limit the processes by maxChildren"

const megabytes = (bytes: number): string => `${Math.round(bytes / 2 ** 20)} MiB`

/** Measures the program's memory use, and decides whether the node has room for more processes. */
export class MemoryLimit {
  readonly #readMemory: ReadMemory
  readonly #maxBytes: number | undefined
  readonly #nowMs: () => number
  #measuredAtMs = -Infinity
  #measurements: ReadonlyArray<MemoryUse> = []
  #usageRatio = 0
  #hasWarned = false

  /** `maxBytes` replaces the default limit on the memory of the whole program. */
  constructor(read: ReadMemory, maxBytes: number | undefined, nowMs: () => number) {
    this.#readMemory = read
    this.#maxBytes = maxBytes
    this.#nowMs = nowMs
  }

  /**
   * Returns the memory use relative to the limit, including `extraBytes` that are about to be allocated. At 1, the node
   * is full.
   */
  usageRatio(extraBytes = 0): number {
    if (this.#maxBytes === Infinity) return 0
    const nowMs = this.#nowMs()
    if (nowMs - this.#measuredAtMs >= MEASUREMENT_TTL_MS) {
      this.#measurements = this.#readMemory()
      this.#measuredAtMs = nowMs
      this.#usageRatio = this.#usageRatioWithExtraBytes(0)
    }
    return extraBytes === 0 ? this.#usageRatio : this.#usageRatioWithExtraBytes(extraBytes)
  }

  #usageRatioWithExtraBytes(extraBytes: number): number {
    let ratio = 0
    for (const use of this.#measurements) ratio = Math.max(ratio, (use.usedBytes + extraBytes) / this.#limitOf(use))
    return ratio
  }

  /** Whether the runtime reports memory use at all. */
  get isMeasured(): boolean {
    return this.#readMemory().length > 0
  }

  isFull(extraBytes = 0): boolean {
    return this.usageRatio(extraBytes) >= 1
  }

  /** Whether the node is full, and has also used up its reserve for replicas. */
  isReserveExhausted(extraBytes: number): boolean {
    return this.isFull(extraBytes) &&
      this.#measurements.some((use) => use.usedBytes + extraBytes >= RESERVE_RATIOS[use.of] * this.#limitOf(use))
  }

  /** The memory use at which the node is full, or `Infinity` if nothing limits its memory. */
  get capacityBytes(): number {
    if (this.#maxBytes === Infinity) return Infinity
    // The limits don't change, so the first measurement is enough.
    if (this.#measuredAtMs === -Infinity) this.usageRatio()
    return Math.min(...this.#measurements.map((use) => this.#limitOf(use)))
  }

  get hasRoomForStreams(): boolean {
    return this.usageRatio() < MAX_FULLNESS_FOR_STREAMS
  }

  #limitOf({ limitBytes, of }: MemoryUse): number {
    return of === "program" && this.#maxBytes !== undefined ? this.#maxBytes : FULL_FRACTIONS[of] * limitBytes
  }

  /** Logs when the node becomes full, and when it has room again. */
  readonly watch: Effect.Effect<never> = Effect.forever(Effect.andThen(
    Effect.sleep(CHECK_EVERY_MS),
    Effect.suspend(() => {
      const usageRatio = this.usageRatio()
      if (this.#hasWarned ? usageRatio >= RECOVERED_FULLNESS : usageRatio < 1) return Effect.void
      this.#hasWarned = !this.#hasWarned
      if (!this.#hasWarned) return info("This node has memory for more processes again")
      const usageTexts = this.#measurements.filter((use) => this.#limitOf(use) < Infinity)
        .map((use) => `${megabytes(use.usedBytes)} of the ${use.of}, which is full at ${megabytes(this.#limitOf(use))}`)
      return warn(
        `This node has little memory left, and takes no more processes: it uses ${usageTexts.join(", ")}. ` +
          "Add a node, or give it more memory"
      )
    })
  ))
}
