/** Lists and counts the processes of a sworm that run on living nodes. */
import { Effect } from "effect"
import type { Held } from "../../protocol/rules/claims.ts"
import { compareText, nodeOf, type SectionId } from "../../protocol/rules/ids.ts"
import type { Entry, Query } from "../../Registry.ts"
import type { ProcessRef } from "../../SwormError.ts"
import type { Directory } from "./directory.ts"
import { addCount } from "../../util/addCount.ts"
import { sortInSlices } from "../../util/pacing/timeSlicing.ts"
import { entryOf, type NameSlot } from "./nameSlot.ts"
import { collectNames, type NameRange } from "./scanNames.ts"

const byName = (a: ProcessRef, b: ProcessRef): number => compareText(a.name, b.name)

/** Collects the results of `pick` for the processes in a range that run on living nodes. */
export const collectRunning = <A>(
  directory: Directory,
  sworm: string,
  range: NameRange,
  pick: (slot: NameSlot, top: Held) => A | undefined
): Effect.Effect<Array<A>> =>
  collectNames(directory, sworm, range, (slot) => {
    const { top } = slot
    if (top === undefined || directory.isGone(top.section)) return undefined
    return range.group === undefined || top.claim.groups.includes(range.group) ? pick(slot, top) : undefined
  })

/** Returns all running processes, or the members of one group. */
export const runningRefs = (directory: Directory, sworm: string, group?: string): Effect.Effect<Array<ProcessRef>> =>
  Effect.flatMap(collectRunning(directory, sworm, { group }, (slot) => slot.ref), (refs) => sortInSlices(refs, byName))

export const selectRunning = (
  directory: Directory,
  sworm: string,
  query: Query = {}
): Effect.Effect<ReadonlyArray<Entry>> => {
  const { node, type, where } = query
  const matches = collectRunning(directory, sworm, query, (slot, top) => {
    if (node !== undefined && nodeOf(top.section) !== node) return undefined
    if (type !== undefined && top.claim.spec?.type !== type) return undefined
    const entry = entryOf(slot, top)
    return where === undefined || where(entry) ? entry : undefined
  })
  return Effect.flatMap(matches, (entries) => sortInSlices(entries, (a, b) => byName(a.ref, b.ref)))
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
