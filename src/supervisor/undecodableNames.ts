/**
 * Tracks the processes that can't start because no node can decode their state, or because the store or the nodes that
 * have the state are unavailable. The node that finds the problem publishes the reason until the process runs again or
 * is deleted, so that callers on any node get that reason as their error.
 */
import type { Core } from "../node/core.ts"
import type { NameSlot } from "../node/directory/nameSlot.ts"
import { cutOffReason, describeCutOff } from "../protocol/rules/cutOffReasons.ts"
import type { SectionId } from "../protocol/rules/ids.ts"
import { keyOf } from "../protocol/table/keyOf.ts"
import { undecodableKey } from "../protocol/wire/wire.ts"
import { CutOffWaits } from "./cutOffWaits.ts"

/**
 * This prefix is part of the wire format: released nodes publish it, and recognize an outage of the store only by this
 * prefix.
 */
const STORE_UNAVAILABLE_PREFIX = "its state is in the snapshot store, for which it waits: "
const REPAIR_ADVICE =
  "It waits, and its state is kept: run a program that can read it, or restore a damaged one from a backup. " +
  "A reset of the name deletes the state, and starts the process from its args"

/** Returns `why` if that string says that a process waits for the store, and otherwise `undefined`. */
export const storeOutageReason = (why: string | undefined): string | undefined =>
  why?.startsWith(STORE_UNAVAILABLE_PREFIX) ? why : undefined

/** Publishes to all nodes why a process can't start: its state can't be decoded, or can't be reached. */
export class UndecodableNames {
  readonly #core: Core
  /** The reasons that this node has published, by name. */
  readonly #publishedReasons = new Map<string, string>()
  readonly #cutOffWaits: CutOffWaits

  /** `retry` is called when a process no longer needs to wait for one of its dead nodes. */
  constructor(core: Core, retry: (sworm: string, name: string) => void) {
    this.#core = core
    this.#cutOffWaits = new CutOffWaits(core, ({ name, sworm }) => {
      if (cutOffReason(this.#publishedReasons.get(keyOf(sworm, name))) !== undefined) this.#withdraw(sworm, name)
      retry(sworm, name)
    })
  }

  /** Publishes that a process waits for dead nodes, until one of them returns or has certainly ended. */
  publishCutOff(slot: NameSlot, nodes: ReadonlyArray<SectionId>): void {
    const reason = describeCutOff(nodes)
    this.#cutOffWaits.add(slot, nodes)
    if (this.#publishedReasons.get(keyOf(slot.sworm, slot.name)) !== reason) this.#publish(slot, reason)
  }

  publishUndecodable(slot: NameSlot, why: string): void {
    this.#publish(slot, `no node can continue "${slot.name}": ${why}. ${REPAIR_ADVICE}`)
  }

  /** Publishes that a process can't start because the store is unavailable. */
  publishStoreOutage(slot: NameSlot, why: string): void {
    const { name, sworm } = slot
    if (storeOutageReason(this.#core.parts.directory.whyNot(sworm, name)) !== undefined) return
    this.#publish(slot, `"${name}" can't start yet: ${STORE_UNAVAILABLE_PREFIX}${why}`, STORE_UNAVAILABLE_PREFIX + why)
  }

  #publish({ name, sworm }: NameSlot, detail: string, reason = detail): void {
    this.#core.reports.emit({ _tag: "StartFailed", sworm, name, detail })
    this.#publishedReasons.set(keyOf(sworm, name), reason)
    this.#core.parts.sections.write(undecodableKey(sworm, name), reason)
  }

  /** Withdraws the published reason why a process can't start, once the process runs again or has been deleted. */
  withdrawIfResolved(slot: NameSlot): void {
    const { name, sworm } = slot
    if (this.#publishedReasons.size === 0 || !this.#publishedReasons.has(keyOf(sworm, name))) return
    const top = slot.view.claims[0]
    const isWaiting = top !== undefined &&
      (top.claim.mode === "released" || this.#core.parts.members.isGone(top.section))
    if (isWaiting) return
    this.#cutOffWaits.delete(slot)
    this.#withdraw(sworm, name)
  }

  #withdraw(sworm: string, name: string): void {
    this.#publishedReasons.delete(keyOf(sworm, name))
    this.#core.parts.sections.write(undecodableKey(sworm, name), undefined)
  }
}
