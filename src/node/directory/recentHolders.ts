/**
 * Caches the locations of processes whose names are in cold storage, so that frequent lookups don't have to decode the
 * same entry each time.
 */
import { Option } from "effect"
import type { Location } from "../../messaging/calls/locator.ts"
import { nodeOf, type SectionId } from "../../protocol/rules/ids.ts"
import type { ProcessRef } from "../../SwormError.ts"

/** The cache is cleared when it reaches this many names, which take about 30 MB. */
const MAX_NAMES = 2 ** 17
/** Only one in this many reads is cached, so that a scan that looks up each name once doesn't flood the cache. */
const CACHE_ONE_IN = 4
/** The cache is split into this many maps, so that resizing one of them takes only a few ms. */
const SHARD_COUNT = 8

/** The shards are plain maps, which are faster than `LargeMap` for strings that are looked up repeatedly. */
type HolderShards = ReadonlyArray<Map<string, ColdNameHolder>>

const shardOf = (name: string): number =>
  (name.charCodeAt(name.length - 1) + name.charCodeAt(name.length >> 1)) & SHARD_COUNT - 1

/** The location of a process whose claim is in cold storage. */
export class ColdNameHolder implements Location {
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

  /** The result of a lookup, which is created once and then reused. */
  get found(): Option.Option<ProcessRef> {
    const { epoch, name, section } = this
    return this.#found ??= Option.some({ sworm: this.#sworm, name, node: nodeOf(section), epoch })
  }
}

/** A bounded cache of the process locations that were recently read from cold storage. */
export class RecentHolders {
  readonly #sworms = new Map<string, HolderShards>()
  /** Caches the sworm that was used last, since most programs use the same sworm many times in a row. */
  #lastSworm: string | undefined
  #lastShards: HolderShards | undefined
  #size = 0
  #readCount = 0

  get(sworm: string, name: string): ColdNameHolder | undefined {
    return this.#shardsOf(sworm)?.[shardOf(name)]?.get(name)
  }

  /**
   * Considers caching a process location that was just read from cold storage. Only one in `CACHE_ONE_IN` locations is
   * cached.
   */
  offer(sworm: string, holder: ColdNameHolder): void {
    if (this.#readCount++ % CACHE_ONE_IN !== 0) return
    if (this.#size >= MAX_NAMES) {
      this.#sworms.clear()
      this.#lastSworm = undefined
      this.#size = 0
    }
    if (this.#shardsOf(sworm) === undefined) {
      this.#sworms.set(
        sworm,
        this.#lastShards = Array.from({ length: SHARD_COUNT }, () => new Map())
      )
    }
    this.#lastShards![shardOf(holder.name)]!.set(holder.name, holder)
    this.#size++
  }

  delete(sworm: string, name: string): void {
    if (this.#shardsOf(sworm)?.[shardOf(name)]?.delete(name) === true) this.#size--
  }

  #shardsOf(sworm: string): HolderShards | undefined {
    if (sworm !== this.#lastSworm) {
      this.#lastSworm = sworm
      this.#lastShards = this.#sworms.get(sworm)
    }
    return this.#lastShards
  }
}
