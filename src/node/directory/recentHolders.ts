/** Caches who has resting names, so that those which are looked up often are not read from cold storage each time. */
import { Option } from "effect"
import type { Location } from "../../messaging/calls/locator.ts"
import { nodeOf, type SectionId } from "../../protocol/rules/ids.ts"
import type { ProcessRef } from "../../SwormError.ts"

/** Limit of cached names, which take 30 MB. A cache that is full is emptied. */
const MAX_NAMES = 2 ** 17
/** One of so many names that are read is cached: whoever looks up each name once doesn't fill the cache. */
const SAMPLE = 4
/** The cache is divided, so that each part grows within a few ms. */
const PARTS = 8

/** Plain maps, unlike those of `LargeMap`: they are faster for strings that are looked up again and again. */
type Holders = ReadonlyArray<Map<string, RestingHolder>>

const partOf = (name: string): number =>
  (name.charCodeAt(name.length - 1) + name.charCodeAt(name.length >> 1)) & PARTS - 1

/** The holder of a name in cold storage. */
export class RestingHolder implements Location {
  readonly name: string
  readonly section: SectionId
  readonly epoch: number
  readonly continuity: number
  readonly isAdopted = false
  readonly #sworm: string
  #found: Option.Option<ProcessRef> | undefined

  constructor(sworm: string, name: string, section: SectionId, epoch: number, continuity: number) {
    this.#sworm = sworm
    this.name = name
    this.section = section
    this.epoch = epoch
    this.continuity = continuity
  }

  /** The result of a look-up, created once for all of them. */
  get found(): Option.Option<ProcessRef> {
    const { epoch, name, section } = this
    return this.#found ??= Option.some({ sworm: this.#sworm, name, node: nodeOf(section), epoch })
  }
}

export class RecentHolders {
  readonly #sworms = new Map<string, Holders>()
  /** Caches the last sworm: most programs have few, and ask for the same one many times. */
  #lastSworm: string | undefined
  #last: Holders | undefined
  #size = 0
  #read = 0

  get(sworm: string, name: string): RestingHolder | undefined {
    return this.#namesOf(sworm)?.[partOf(name)]?.get(name)
  }

  /** A name was read from cold storage. */
  note(sworm: string, holder: RestingHolder): void {
    if (this.#read++ % SAMPLE !== 0) return
    if (this.#size >= MAX_NAMES) {
      this.#sworms.clear()
      this.#lastSworm = undefined
      this.#size = 0
    }
    if (this.#namesOf(sworm) === undefined) {
      this.#sworms.set(
        sworm,
        this.#last = Array.from({ length: PARTS }, () => new Map())
      )
    }
    this.#last![partOf(holder.name)]!.set(holder.name, holder)
    this.#size++
  }

  delete(sworm: string, name: string): void {
    if (this.#namesOf(sworm)?.[partOf(name)]?.delete(name) === true) this.#size--
  }

  #namesOf(sworm: string): Holders | undefined {
    if (sworm !== this.#lastSworm) {
      this.#lastSworm = sworm
      this.#last = this.#sworms.get(sworm)
    }
    return this.#last
  }
}
