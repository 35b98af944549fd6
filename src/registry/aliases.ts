/**
 * Aliases: further names of a process. The registrar of an alias makes sure that it is unique. After a network partition
 * two processes may have the same one. A process that was registered under it keeps it, otherwise the process whose claim
 * comes first in the order of `compareClaims`. The others lose it: each holder removes it from its own claim.
 */
import { extrasOf } from "../protocol/rules/claimExtras.ts"
import type { Core } from "../node/core.ts"
import type { Slot } from "../node/directory/nameEntries.ts"

/** Resolves conflicts about a name and its aliases; each node changes only the claims that it holds. */
export const resolveAliasConflicts = (core: Core, slot: Slot): void => {
  const { directory } = core.parts
  if (!directory.hasAliases(slot.sworm)) return
  resolveOne(core, slot.sworm, slot.name)
  for (const alias of slot.top === undefined ? [] : extrasOf(slot.top.claim).aliases) {
    resolveOne(core, slot.sworm, alias)
  }
}

const resolveOne = (core: Core, sworm: string, alias: string): void => {
  const { directory, node } = core.parts
  const isTaken = directory.slot(sworm, alias)?.top !== undefined
  const best = isTaken ? undefined : directory.bestWithAlias(sworm, alias)
  for (const slot of directory.allWithAlias(sworm, alias)) {
    if (slot === best || slot.top?.section !== node.section || core.operations.isUnderWay(sworm, slot.name)) continue
    const { ref } = slot
    core.names.attempt(sworm, slot.name, { _tag: "Change", change: { _tag: "Unalias", alias } })
    if (ref !== undefined) core.reports.emit({ _tag: "AliasLost", ref, alias })
  }
}
