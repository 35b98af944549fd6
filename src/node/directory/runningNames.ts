/** Lists and counts the processes of a sworm that run on living nodes. */
import type { Held } from "../../protocol/rules/claims.ts"
import { compareText, nodeOf, type SectionId } from "../../protocol/rules/ids.ts"
import type { Entry, Query } from "../../Registry.ts"
import type { ProcessRef } from "../../SwormError.ts"
import type { Directory } from "./directory.ts"
import { addCount } from "../../util/addCount.ts"
import { entryOf, type NameSlot } from "./nameSlot.ts"

const byName = (a: ProcessRef, b: ProcessRef): number => compareText(a.name, b.name)

/** Yields the slot and the effective claim of each process that runs on a living node. */
export function* runningNames(directory: Directory, sworm: string): Generator<readonly [NameSlot, Held]> {
  for (const slot of directory.slots(sworm)) {
    const { top } = slot
    if (top !== undefined && !directory.isGone(top.section)) yield [slot, top]
  }
}

export const runningRefs = (directory: Directory, sworm: string): Array<ProcessRef> =>
  Array.from(runningNames(directory, sworm), ([slot]) => slot.ref!).sort(byName)

export const runningMembers = (directory: Directory, sworm: string, group: string): Array<ProcessRef> =>
  [...directory.claimedIn(sworm, group)].flatMap((name) => {
    const ref = directory.ref(sworm, name)
    // The name is compared because, if no process has this name, `ref` may resolve it as the alias of another process,
    // which isn't a member of the group.
    return ref?.name === name ? ref : []
  }).sort(byName)

export const selectRunning = (directory: Directory, sworm: string, query: Query = {}): ReadonlyArray<Entry> => {
  const { group, node, prefix, type, where } = query
  const entries: Array<Entry> = []
  for (const [slot, top] of runningNames(directory, sworm)) {
    if (prefix !== undefined && !slot.name.startsWith(prefix)) continue
    if (node !== undefined && nodeOf(top.section) !== node) continue
    if (type !== undefined && top.claim.spec?.type !== type) continue
    if (group !== undefined && !top.claim.groups.includes(group)) continue
    const entry = entryOf(slot, top)
    if (where === undefined || where(entry)) entries.push(entry)
  }
  return entries.sort((a, b) => byName(a.ref, b.ref))
}

/** Counts the sworm's names on one node, or on all living nodes. */
export const countRunning = (directory: Directory, sworm: string, node?: string): number =>
  [...directory.counts(sworm)]
    .filter(([section]) => !directory.isGone(section) && (node === undefined || nodeOf(section) === node))
    .reduce((sum, [, names]) => sum + names, 0)

/** Adds up the counts by node id, and omits the nodes that have died or left. */
export const countsByNode = (
  directory: Directory,
  counts: Iterable<readonly [SectionId, number]>
): Map<string, number> => {
  const sums = new Map<string, number>()
  for (const [section, count] of counts) if (!directory.isGone(section)) addCount(sums, nodeOf(section), count)
  return sums
}
