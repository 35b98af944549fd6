/** Visits the names of a sworm, a group or a prefix through their sorted list, without blocking the node. */
import { Effect } from "effect"
import { SLICE_SIZE } from "../../util/pacing/timeSlicing.ts"
import type { NameSlot } from "./nameSlot.ts"
import type { SortedNameCache } from "./sortedNameCache.ts"

export interface ScannedNames {
  readonly sortedNames: Pick<SortedNameCache, "page">
  readonly readSlot: (sworm: string, name: string) => NameSlot | undefined
}

export interface NameRange {
  readonly group?: string | undefined
  readonly prefix?: string | undefined
}

/**
 * Calls `visit` for each name in the range, and yields after each slice of names. A name that exists throughout is visited
 * exactly once. A range within one slice of a sorted list is read in a single step.
 */
export const scanNames = (
  index: ScannedNames,
  sworm: string,
  { group, prefix }: NameRange,
  visit: (slot: NameSlot) => void
): Effect.Effect<void> => {
  const continueAfter = (after: string | undefined): Effect.Effect<void> => {
    const names = index.sortedNames.page(sworm, { after, group, prefix, limit: SLICE_SIZE })
    for (const name of names ?? []) {
      const slot = index.readSlot(sworm, name)
      if (slot !== undefined) visit(slot)
    }
    return names !== undefined && names.length < SLICE_SIZE
      ? Effect.void
      : Effect.flatMap(Effect.yieldNow, () => continueAfter(names?.at(-1) ?? after))
  }
  return Effect.suspend(() => continueAfter(undefined))
}

/** Collects the results of `pick` for the names in the range, in the order of their UTF-8 bytes. */
export const collectNames = <A>(
  index: ScannedNames,
  sworm: string,
  range: NameRange,
  pick: (slot: NameSlot) => A | undefined
): Effect.Effect<Array<A>> =>
  Effect.suspend(() => {
    const results: Array<A> = []
    const visit = (slot: NameSlot): void => {
      const result = pick(slot)
      if (result !== undefined) results.push(result)
    }
    return Effect.as(scanNames(index, sworm, range, visit), results)
  })
