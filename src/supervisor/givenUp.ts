/**
 * Failed processes: they exceeded their restart limit. The node keeps their specs, so that they can be listed and started
 * again.
 */
import type { Claim } from "../protocol/rules/claims.ts"
import { extrasOf } from "../protocol/rules/claimExtras.ts"
import { compareText, nodeOf, type SectionId } from "../protocol/rules/ids.ts"
import { stampMillis } from "../protocol/rules/stamp.ts"
import { type GivenUpEntry, givenUpKey } from "../protocol/wire/wire.ts"
import type { GivenUp } from "../Supervisor.ts"
import type { Core } from "../node/core.ts"
import type { Slot } from "../node/directory/nameEntries.ts"

/** Limit for one node and all its sworms; the oldest are dropped. */
const MAX = 1000

/** Whether a name is as its process has left it at this epoch: freed by the failure, or with a durable name still held. */
const isStill = ({ claims: [top], endedEpoch, endReason = "GivenUp" }: Slot["view"], epoch: number): boolean =>
  top === undefined
    ? endedEpoch <= epoch && endReason === "GivenUp"
    : top.claim.epoch === epoch && extrasOf(top.claim).isDown

export class GivenUps {
  readonly #core: Core
  /** Records of this node, oldest first. */
  readonly #own = new Map<string, number>()

  constructor(core: Core) {
    this.#core = core
  }

  note(sworm: string, name: string, claim: Claim, detail: string): void {
    const { epoch, groups, metadata, spec } = claim
    if (spec === undefined) return
    const { sections } = this.#core.parts
    const key = givenUpKey(sworm, name)
    const stamp = this.#core.names.stampAfter(sworm, extrasOf(claim).link?.names ?? [])
    const entry: GivenUpEntry = { epoch, stamp, detail, spec, metadata, groups }
    this.#own.delete(key)
    this.#own.set(key, epoch)
    sections.write(key, entry)
    if (this.#own.size > MAX) this.#forget(this.#own.keys().next().value!)
  }

  get isAny(): boolean {
    return this.#own.size > 0
  }

  has(sworm: string, name: string): boolean {
    return this.#own.has(givenUpKey(sworm, name))
  }

  /** Drops the record of a name that has been registered again since. */
  look(slot: Slot): void {
    if (this.#own.size === 0) return
    const key = givenUpKey(slot.sworm, slot.name)
    const epoch = this.#own.get(key)
    if (epoch !== undefined && !isStill(slot.view, epoch)) this.#forget(key)
  }

  #forget(key: string): void {
    this.#own.delete(key)
    this.#core.parts.sections.write(key, undefined)
  }

  #of(sworm: string, name: string): readonly [SectionId, GivenUpEntry] | undefined {
    const { directory } = this.#core.parts
    const view = directory.view(sworm, name)
    const current = [...directory.givenUp.of(sworm, name)].filter(([, { epoch }]) => isStill(view, epoch))
    return current.sort(([, a], [, b]) => b.stamp - a.stamp)[0]
  }

  list(sworm: string): ReadonlyArray<GivenUp> {
    const all: Array<GivenUp> = []
    for (const name of this.#core.parts.directory.givenUp.names(sworm)) {
      const held = this.#of(sworm, name)
      if (held === undefined) continue
      const [section, { detail, epoch, spec, stamp }] = held
      all.push({ name, type: spec.type, node: nodeOf(section), epoch, atMs: stampMillis(stamp), detail })
    }
    return all.sort((a, b) => compareText(a.name, b.name))
  }

  /** The record of a name that was given up, and has not been started since. */
  find(sworm: string, name: string): GivenUpEntry | undefined {
    return this.#of(sworm, name)?.[1]
  }
}
