/**
 * Logs names that no node has run for a minute: one line for each sworm, with their number and what one of them waits for.
 *
 * Released and prepared names are tracked one by one. Those of a dead node are counted by its section: there may be
 * millions, in cold storage.
 */
import type { Claim } from "../protocol/rules/claims.ts"
import { nodeOf, type SectionId } from "../protocol/rules/ids.ts"
import { parseKey } from "../protocol/wire/wire.ts"
import type { Core } from "../node/core.ts"
import type { Slot } from "../node/directory/nameEntries.ts"
import { keyOf } from "../util/keyOf.ts"
import { RateLimit } from "../util/rateLimit.ts"
import type { Takeovers } from "./takeover.ts"
import { whyWaiting } from "./whyWaiting.ts"

const LONG_MS = 60_000
const REPEAT_MS = 300_000
/** Names that have begun to wait within this time of each other are in one line. */
const TOGETHER_MS = 5000

interface Wait {
  readonly sworm: string
  readonly sinceMs: number
}

interface NameWait extends Wait {
  readonly name: string
}

interface SectionWait extends Wait {
  readonly section: SectionId
  readonly count: number
}

const isBetweenNodes = (claim: Claim | undefined): boolean => claim?.mode === "released" || claim?.mode === "prepared"

export class LongWaits {
  readonly #core: Core
  readonly #takeovers: Takeovers
  readonly #limit: RateLimit
  /** Released and prepared names, the longest wait first. */
  readonly #names = new Map<string, NameWait>()
  /** Dead nodes that still hold names, by sworm and section. */
  #sections = new Map<string, SectionWait>()

  constructor(core: Core, takeovers: Takeovers) {
    this.#core = core
    this.#takeovers = takeovers
    this.#limit = new RateLimit(REPEAT_MS, core.parts.nowMs)
  }

  get isAny(): boolean {
    return this.#names.size > 0 || this.#sections.size > 0
  }

  /** Notes a change of a name. */
  note({ first, name, sworm }: Slot): void {
    if (!isBetweenNodes(first)) {
      if (this.#names.size > 0) this.#names.delete(keyOf(sworm, name))
      return
    }
    const key = keyOf(sworm, name)
    if (!this.#names.has(key)) this.#names.set(key, { sworm, name, sinceMs: this.#core.parts.nowMs() })
  }

  /** Logs what is due; called periodically. */
  look(): void {
    this.#countOrphans()
    const untilMs = this.#core.parts.nowMs() - LONG_MS
    for (const waits of [this.#names, this.#sections]) {
      for (const { sinceMs, sworm } of waits.values()) {
        if (sinceMs > untilMs - TOGETHER_MS) break
        if (this.#limit.isDue(sworm)) this.#report(sworm)
      }
    }
  }

  #report(sworm: string): void {
    const text = this.describe(sworm)
    if (text !== undefined && this.#limit.take(sworm)) this.#core.reports.warn(text, `long wait ${sworm}`)
  }

  #countOrphans(): void {
    const { directory, nowMs } = this.#core.parts
    const found: Array<readonly [string, SectionWait]> = []
    for (const sworm of directory.sworms()) {
      for (const [section, count] of directory.counts(sworm)) {
        if (!directory.isGone(section)) continue
        const key = keyOf(sworm, section)
        found.push([key, { sworm, section, count, sinceMs: this.#sections.get(key)?.sinceMs ?? nowMs() }])
      }
    }
    this.#sections = new Map(found.sort(([, a], [, b]) => a.sinceMs - b.sinceMs))
  }

  /** Describes the names of a sworm that have waited for long, if any have. */
  describe(sworm: string): string | undefined {
    const { directory, nowMs } = this.#core.parts
    const untilMs = nowMs() - LONG_MS
    const isLong = (wait: Wait): boolean => wait.sworm === sworm && wait.sinceMs <= untilMs
    let count = 0
    let example: string | undefined
    for (const [key, wait] of this.#names) {
      if (!isLong(wait)) continue
      const top = directory.view(sworm, wait.name).claims[0]
      if (top === undefined || !isBetweenNodes(top.claim)) this.#names.delete(key)
      // a prepared name of a dead node is counted with its section
      else if (top.claim.mode === "released" || !directory.isGone(top.section)) {
        count++
        example ??= wait.name
      }
    }
    for (const wait of this.#sections.values()) {
      if (!isLong(wait)) continue
      count += wait.count
      example ??= this.#oneOf(wait)
    }
    if (example === undefined) return undefined
    const names = count === 1 ? `1 name of "${sworm}" has` : `${count} names of "${sworm}" have`
    return `${names} not run for more than a minute, so calls fail. "${example}": ${this.#why(sworm, example)}`
  }

  #why(sworm: string, name: string): string {
    const { directory } = this.#core.parts
    const { claim, section } = directory.view(sworm, name).claims[0]!
    return claim.mode === "prepared" && !directory.isGone(section)
      ? `it is being moved to "${nodeOf(section)}", and waits for its source to release it`
      : whyWaiting(this.#core, this.#takeovers, sworm, name)
  }

  /** A name that a dead node still holds. */
  #oneOf({ section, sworm }: SectionWait): string | undefined {
    const { directory, sections: { replica } } = this.#core.parts
    for (const key of replica.keysOf(section)) {
      const parsed = parseKey(key)
      if (parsed?._tag !== "Name" || parsed.sworm !== sworm) continue
      if (directory.view(sworm, parsed.name).claims[0]?.section === section) return parsed.name
    }
    return undefined
  }
}
