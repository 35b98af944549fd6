/**
 * Names that wait because no node can decode their state, or because the store that has the state is unavailable. The
 * node that finds the problem publishes the reason until the name runs again or ends, so that callers on any node get
 * it as their error.
 */
import { undecodableKey } from "../protocol/wire/wire.ts"
import type { Core } from "../node/core.ts"
import { keyOf } from "../util/keyOf.ts"
import type { Slot } from "../node/directory/nameEntries.ts"

/**
 * This prefix is part of the wire format: released nodes publish it, and recognize an outage of the store only by this
 * prefix.
 */
const STORE_UNAVAILABLE = "its state is in the snapshot store, for which it waits: "
const REMEDIES =
  "It waits, and its state is kept: run a program that can read it, or restore a damaged one from a backup. " +
  "A reset of the name deletes the state, and starts the process from its args"

/** Returns `why` if it says that the name waits for the store, and otherwise `undefined`. */
export const storeOutageReason = (why: string | undefined): string | undefined =>
  why?.startsWith(STORE_UNAVAILABLE) ? why : undefined

export class UndecodableNames {
  readonly #core: Core
  /** The names for which this node has published a reason. */
  readonly #publishedNames = new Set<string>()

  constructor(core: Core) {
    this.#core = core
  }

  publishUndecodable(slot: Slot, why: string): void {
    this.#publish(slot, `no node can continue "${slot.name}": ${why}. ${REMEDIES}`)
  }

  /** Publishes that a name waits for the store, which logs its own failures. */
  publishStoreOutage(slot: Slot, why: string): void {
    const { name, sworm } = slot
    if (storeOutageReason(this.#core.parts.directory.whyNot(sworm, name)) !== undefined) return
    this.#publish(slot, `"${name}" can't start yet: ${STORE_UNAVAILABLE}${why}`, STORE_UNAVAILABLE + why)
  }

  #publish({ name, sworm }: Slot, detail: string, reason = detail): void {
    this.#core.reports.emit({ _tag: "StartFailed", sworm, name, detail })
    this.#publishedNames.add(keyOf(sworm, name))
    this.#core.parts.sections.write(undecodableKey(sworm, name), reason)
  }

  /** Withdraws the reason once the name runs again or has ended. */
  withdrawIfResolved(slot: Slot): void {
    const { name, sworm } = slot
    if (this.#publishedNames.size === 0 || !this.#publishedNames.has(keyOf(sworm, name))) return
    const top = slot.view.claims[0]
    const isWaiting = top !== undefined &&
      (top.claim.mode === "released" || this.#core.parts.members.isGone(top.section))
    if (isWaiting) return
    this.#publishedNames.delete(keyOf(sworm, name))
    this.#core.parts.sections.write(undecodableKey(sworm, name), undefined)
  }
}
