/**
 * Failed processes: they exceeded their restart limit. The node keeps their specs, so that they can be listed and started
 * again.
 */
import type { Claim } from "../protocol/rules/claims.ts"
import { extrasOf } from "../protocol/rules/claimExtras.ts"
import { compareText, nodeOf } from "../protocol/rules/ids.ts"
import { isStillFailed } from "../protocol/rules/garbage.ts"
import { stampMillis } from "../protocol/rules/stamp.ts"
import { type GivenUpEntry, givenUpKey } from "../protocol/wire/wire.ts"
import type { GivenUp } from "../Supervisor.ts"
import type { Core } from "../node/core.ts"
import type { Slot } from "../node/directory/nameEntries.ts"

/** Limit for one node and all its sworms; the oldest are dropped. */
const MAX = 1000

export class GivenUps {
  readonly #core: Core
  /** The epochs of the records in this node's section, oldest first. They include the records that it has copied from dead nodes. */
  readonly #own = new Map<string, number>()

  constructor(core: Core) {
    this.#core = core
  }

  note(sworm: string, name: string, claim: Claim, detail: string): void {
    const { epoch, groups, metadata, spec } = claim
    if (spec === undefined) return
    const { sections } = this.#core.parts
    const stamp = this.#core.names.stampAfter(sworm, extrasOf(claim).link?.names ?? [])
    const entry: GivenUpEntry = { epoch, stamp, detail, spec, metadata, groups }
    sections.write(givenUpKey(sworm, name), entry)
    while (this.#own.size > MAX) this.#forget(this.#own.keys().next().value!)
  }

  /** Called when any node has written or dropped a record of the name. */
  recordChanged(sworm: string, name: string): void {
    const { directory, sections } = this.#core.parts
    const key = givenUpKey(sworm, name)
    const epoch = directory.givenUp.of(sworm, name).get(sections.replica.own)?.epoch
    if (epoch === this.#own.get(key)) return
    this.#own.delete(key)
    if (epoch !== undefined) this.#own.set(key, epoch)
  }

  get isAny(): boolean {
    return this.#own.size > 0
  }

  has(sworm: string, name: string): boolean {
    return this.#own.has(givenUpKey(sworm, name))
  }

  /** Drops the record of a name that has been registered again or unregistered since. */
  look(slot: Slot): void {
    if (this.#own.size === 0) return
    const key = givenUpKey(slot.sworm, slot.name)
    const epoch = this.#own.get(key)
    if (epoch !== undefined && !isStillFailed(slot.view, epoch)) this.#forget(key)
  }

  #forget(key: string): void {
    this.#own.delete(key)
    this.#core.parts.sections.write(key, undefined)
  }

  list(sworm: string): ReadonlyArray<GivenUp> {
    const all: Array<GivenUp> = []
    for (const name of this.#core.parts.directory.givenUp.names(sworm)) {
      const held = this.#core.parts.directory.failure(sworm, name)
      if (held === undefined) continue
      const [section, { detail, epoch, spec, stamp }] = held
      all.push({ name, type: spec.type, node: nodeOf(section), epoch, atMs: stampMillis(stamp), detail })
    }
    return all.sort((a, b) => compareText(a.name, b.name))
  }

  /** The record of a name that was given up, and has not been started since. */
  find(sworm: string, name: string): GivenUpEntry | undefined {
    return this.#core.parts.directory.failure(sworm, name)?.[1]
  }
}
