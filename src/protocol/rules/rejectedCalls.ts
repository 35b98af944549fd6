/**
 * The numbers of rejected calls. A late duplicate of a rejected call must not be executed, since the caller may already
 * have retried the call (failure history H21 in protocol.md). The table has two generations. When the current
 * generation is full or old, the previous generation is dropped.
 */
import type { SectionId } from "./ids.ts"

/**
 * The size of one generation of rejected calls, which is as many calls as can wait in a node's inbox and then be
 * rejected together.
 */
const GENERATION_SIZE = 100_000

/** Duplicates may arrive this long after their call was rejected, if the network was stalled. */
const MAX_DUPLICATE_DELAY_MS = 60_000

type Generation = Map<SectionId, Set<number>>

/** The numbers of the calls that this node has recently rejected, by caller. */
export class RejectedCalls {
  readonly #generationSize: number
  #currentGeneration: Generation = new Map()
  #previousGeneration: Generation = new Map()
  /** The number of calls in the current generation. */
  #count = 0
  #generationStartMs: number | undefined

  constructor(generationSize: number = GENERATION_SIZE) {
    this.#generationSize = generationSize
  }

  get isEmpty(): boolean {
    return this.#currentGeneration.size + this.#previousGeneration.size === 0
  }

  has(caller: SectionId, seq: number): boolean {
    return this.#currentGeneration.get(caller)?.has(seq) === true ||
      this.#previousGeneration.get(caller)?.has(seq) === true
  }

  add(caller: SectionId, seq: number): void {
    if (this.has(caller, seq)) return
    if (this.#count >= this.#generationSize) this.#beginGeneration()
    const seqs = this.#currentGeneration.get(caller)
    if (seqs === undefined) this.#currentGeneration.set(caller, new Set([seq]))
    else seqs.add(seq)
    this.#count++
  }

  /** Drops the rejections of calls whose duplicates can't arrive any more. */
  expire(nowMs: number): void {
    if (this.isEmpty) this.#generationStartMs = undefined
    else if (nowMs - (this.#generationStartMs ??= nowMs) > MAX_DUPLICATE_DELAY_MS) {
      this.#beginGeneration()
      this.#generationStartMs = nowMs
    }
  }

  #beginGeneration(): void {
    this.#previousGeneration = this.#currentGeneration
    this.#currentGeneration = new Map()
    this.#count = 0
  }
}
