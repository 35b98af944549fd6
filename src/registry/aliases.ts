/**
 * An alias is an additional name of a process. The alias's registrar makes sure that it is unique, but after a network
 * partition two processes may have the same alias. A process that is registered under that name wins. Otherwise the
 * winner is the process whose claim comes first by `compareClaims`. The nodes of the other processes remove the alias
 * from their claims.
 */
import type { NameSlot } from "../node/directory/nameSlot.ts"
import { extrasOf } from "../protocol/rules/claimExtras.ts"
import type { Core } from "../node/core.ts"

/**
 * Removes the alias from this node's processes that have lost a conflict about the name or one of its aliases. Each
 * node changes only its own claims.
 */
export const resolveAliasConflicts = (core: Core, slot: NameSlot): void => {
  const { directory } = core.parts
  if (!directory.hasAliases(slot.sworm)) return
  resolveAlias(core, slot.sworm, slot.name)
  for (const alias of slot.top === undefined ? [] : extrasOf(slot.top.claim).aliases) {
    resolveAlias(core, slot.sworm, alias)
  }
}

const resolveAlias = (core: Core, sworm: string, alias: string): void => {
  const { directory, node } = core.parts
  const isTaken = directory.slot(sworm, alias)?.top !== undefined
  const winner = isTaken ? undefined : directory.bestWithAlias(sworm, alias)
  for (const slot of directory.allWithAlias(sworm, alias)) {
    if (
      slot === winner || slot.top?.section !== node.section || core.nameLocks.isLocked(sworm, slot.name)
    ) continue
    const { ref } = slot
    core.names.attempt(sworm, slot.name, { _tag: "Change", change: { _tag: "Unalias", alias } })
    if (ref !== undefined) core.reports.emit({ _tag: "AliasLost", ref, alias })
  }
}
