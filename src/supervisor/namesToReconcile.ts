/**
 * An index of the names that may need action after a change of members. Nearly all names have a single running instance
 * and need no action, and a full scan of millions of names on every change would be too slow.
 */
import type { NameSlot } from "../node/directory/nameSlot.ts"
import { extrasOf } from "../protocol/rules/claimExtras.ts"
import type { SectionId } from "../protocol/rules/ids.ts"
import { parseKey } from "../protocol/wire/wire.ts"
import type { Core } from "../node/core.ts"

/** Tracks the names that the reconciler must check again after a change of members. */
export class NamesToReconcile {
  readonly #core: Core
  readonly #slots = new Set<NameSlot>()

  constructor(core: Core) {
    this.#core = core
  }

  /** Adds a name to this index or removes it, after the name's registry entries have changed. */
  update(slot: NameSlot): void {
    if (!this.#isSteady(slot)) this.#slots.add(slot)
    else if (this.#slots.size > 0) this.#slots.delete(slot)
  }

  /** Whether the name needs no action after a change of members, unless the node that runs its process dies. */
  #isSteady(slot: NameSlot): boolean {
    const { node, processes } = this.#core.parts
    const { name, only, sworm } = slot
    if (only === undefined) return slot.isEmpty
    const { claim, tombstone } = only
    if (claim === undefined) return true
    // Of the optional fields, only an alias can conflict with another name.
    if (claim.mode !== "live" || extrasOf(claim).aliases.length > 0 || tombstone !== undefined) return false
    return slot.entryOf(node.section) === undefined || processes.get(sworm, name)?.status === "running"
  }

  /**
   * Yields the names that the reconciler must check after a change of members. `orphanScan.ts` finds the names in cold
   * storage.
   */
  *slots(): Generator<NameSlot> {
    const { members, sections } = this.#core.parts
    for (const slot of this.#slots) if (!this.#isHeldElsewhere(slot)) yield slot
    for (const section of sections.replica.sections()) {
      // No node takes over the names of a dead node before that node's last writes have arrived.
      if (members.isGone(section) && sections.lastWritesOf(section) !== "pending") yield* this.#orphansOf(section)
    }
  }

  /** Yields the names of a dead node that no other node has taken. */
  *#orphansOf(section: SectionId): Generator<NameSlot> {
    const { directory, sections } = this.#core.parts
    for (const key of sections.replica.keysOf(section, false)) {
      const parsed = parseKey(key)
      const slot = parsed?._tag === "Name" ? directory.slot(parsed.sworm, parsed.name) : undefined
      if (slot !== undefined && !this.#isHeldElsewhere(slot)) yield slot
    }
  }

  /** Whether the name is registered on another live node, and this node has no registry entry for it. */
  #isHeldElsewhere(slot: NameSlot): boolean {
    const { members, node } = this.#core.parts
    const { top } = slot
    return top !== undefined && !members.isGone(top.section) && slot.entryOf(node.section) === undefined
  }
}
