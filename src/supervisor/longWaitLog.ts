/**
 * Logs the processes that no node has run for a minute: each sworm gets one line, with the number of such processes and
 * the reason why one of them waits.
 *
 * Processes that are between two nodes (released or prepared) are tracked one by one. The processes of a dead node are
 * only counted, because there may be millions of them.
 */
import type { Core } from "../node/core.ts"
import type { NameSlot } from "../node/directory/nameSlot.ts"
import type { Claim } from "../protocol/rules/claims.ts"
import { nodeOf, type SectionId } from "../protocol/rules/ids.ts"
import { keyOf } from "../protocol/table/keyOf.ts"
import { parseKey } from "../protocol/wire/wire.ts"
import { RateLimit } from "../util/time/rateLimit.ts"
import type { Takeovers } from "./takeover.ts"
import { whyWaiting } from "./whyWaiting.ts"

const LONG_WAIT_MS = 60_000
const LOG_INTERVAL_MS = 300_000
/** Processes that have begun to wait for a node within this time of each other are reported in the same log line. */
const GROUPING_WINDOW_MS = 5000

interface Wait {
  readonly sworm: string
  readonly sinceMs: number
}

interface NameWait extends Wait {
  readonly name: string
}

interface DeadNodeWait extends Wait {
  readonly section: SectionId
  readonly count: number
}

const isBetweenNodes = (claim: Claim | undefined): boolean => claim?.mode === "released" || claim?.mode === "prepared"

/** Tracks the registered processes that no node runs, and logs those that have waited for too long. */
export class LongWaitLog {
  readonly #core: Core
  readonly #takeovers: Takeovers
  readonly #logLimit: RateLimit
  /** The names whose processes are between two nodes (released or prepared), the longest wait first. */
  readonly #nameWaits = new Map<string, NameWait>()
  /** The dead nodes whose processes have not all been taken over, by sworm and boot of the node. */
  #deadNodeWaits = new Map<string, DeadNodeWait>()

  constructor(core: Core, takeovers: Takeovers) {
    this.#core = core
    this.#takeovers = takeovers
    this.#logLimit = new RateLimit(LOG_INTERVAL_MS, core.parts.nowMs)
  }

  get hasWaits(): boolean {
    return this.#nameWaits.size > 0 || this.#deadNodeWaits.size > 0
  }

  /** Starts or stops tracking a name as waiting for a node, after its registry entries have changed. */
  track({ first, name, sworm }: NameSlot): void {
    if (!isBetweenNodes(first)) {
      if (this.#nameWaits.size > 0) this.#nameWaits.delete(keyOf(sworm, name))
      return
    }
    const key = keyOf(sworm, name)
    if (!this.#nameWaits.has(key)) this.#nameWaits.set(key, { sworm, name, sinceMs: this.#core.parts.nowMs() })
  }

  /** Logs the waits that have become too long. Called periodically. */
  logOverdue(): void {
    this.#countNamesOfDeadNodes()
    const cutoffMs = this.#core.parts.nowMs() - LONG_WAIT_MS
    for (const waits of [this.#nameWaits, this.#deadNodeWaits]) {
      for (const { sinceMs, sworm } of waits.values()) {
        if (sinceMs > cutoffMs - GROUPING_WINDOW_MS) break
        if (this.#logLimit.isDue(sworm)) this.#report(sworm)
      }
    }
  }

  #report(sworm: string): void {
    const text = this.describe(sworm)
    if (text !== undefined && this.#logLimit.take(sworm)) this.#core.reports.warn(text, `long wait ${sworm}`)
  }

  #countNamesOfDeadNodes(): void {
    const { directory, nowMs } = this.#core.parts
    const found: Array<readonly [string, DeadNodeWait]> = []
    for (const sworm of directory.sworms()) {
      for (const [section, count] of directory.counts(sworm)) {
        if (!directory.isGone(section)) continue
        const key = keyOf(sworm, section)
        found.push([key, { sworm, section, count, sinceMs: this.#deadNodeWaits.get(key)?.sinceMs ?? nowMs() }])
      }
    }
    this.#deadNodeWaits = new Map(found.sort(([, a], [, b]) => a.sinceMs - b.sinceMs))
  }

  /** Describes the processes of a sworm that no node has run for a long time, if there are any. */
  describe(sworm: string): string | undefined {
    const { directory, nowMs } = this.#core.parts
    const cutoffMs = nowMs() - LONG_WAIT_MS
    const isLong = (wait: Wait): boolean => wait.sworm === sworm && wait.sinceMs <= cutoffMs
    let count = 0
    let example: string | undefined
    for (const [key, wait] of this.#nameWaits) {
      if (!isLong(wait)) continue
      const top = directory.view(sworm, wait.name).claims[0]
      if (top === undefined || !isBetweenNodes(top.claim)) this.#nameWaits.delete(key)
      // A process that was moving to a dead node is skipped here, because it is already counted with that node's other
      // processes.
      else if (top.claim.mode === "released" || !directory.isGone(top.section)) {
        count++
        example ??= wait.name
      }
    }
    for (const wait of this.#deadNodeWaits.values()) {
      if (!isLong(wait)) continue
      count += wait.count
      example ??= this.#exampleName(wait)
    }
    if (example === undefined) return undefined
    const names = count === 1 ? `1 name of "${sworm}" has` : `${count} names of "${sworm}" have`
    return `${names} not run for more than a minute, so calls fail. "${example}": ${
      this.#waitReasonOfName(sworm, example)
    }`
  }

  #waitReasonOfName(sworm: string, name: string): string {
    const { directory } = this.#core.parts
    const { claim, section } = directory.view(sworm, name).claims[0]!
    return claim.mode === "prepared" && !directory.isGone(section)
      ? `it is being moved to "${nodeOf(section)}", and waits for its source to release it`
      : whyWaiting(this.#core, this.#takeovers, sworm, name)
  }

  /** Returns any name of the sworm that is still registered on the dead node. */
  #exampleName({ section, sworm }: DeadNodeWait): string | undefined {
    const { directory, sections: { replica } } = this.#core.parts
    for (const key of replica.keysOf(section)) {
      const parsed = parseKey(key)
      if (parsed?._tag !== "Name" || parsed.sworm !== sworm) continue
      if (directory.view(sworm, parsed.name).claims[0]?.section === section) return parsed.name
    }
    return undefined
  }
}
