/**
 * Lists and counts the processes in this node's registry, including those that wait for a node. An adopted name ends with
 * its node, so it never waits.
 */
import type { Effect } from "effect"
import type { DurableEntry } from "../../Registry.ts"
import { extrasOf } from "../../protocol/rules/claimExtras.ts"
import type { Directory } from "./directory.ts"
import type { NameSlot } from "./nameSlot.ts"
import { countRunning } from "./runningNames.ts"
import { collectNames, type NameRange } from "./scanNames.ts"

export type RegisteredName = Omit<DurableEntry, "isAsleep">

const listedOf = (directory: Directory, { name, sworm, top }: NameSlot): RegisteredName | undefined => {
  const isRunning = top !== undefined && !directory.isGone(top.section)
  const claim = isRunning ? top.claim : directory.registeredClaim(sworm, name)
  if (claim === undefined || (!isRunning && claim.mode === "adopted")) return undefined
  const { groups, metadata, spec } = claim
  return { name, type: spec?.type, metadata, groups, names: [name, ...extrasOf(claim).aliases] }
}

/** Returns the process that has a name or an alias. */
export const registeredEntry = (directory: Directory, sworm: string, name: string): RegisteredName | undefined => {
  const slot = directory.resolve(sworm, name)
  return slot && listedOf(directory, slot)
}

/** Collects the results of `pick` for the processes in a range. */
export const collectRegistered = <A>(
  directory: Directory,
  sworm: string,
  range: NameRange,
  pick: (listed: RegisteredName) => A | undefined
): Effect.Effect<Array<A>> =>
  collectNames(directory, sworm, range, (slot) => {
    const listed = listedOf(directory, slot)
    return listed !== undefined && (range.group === undefined || listed.groups.includes(range.group))
      ? pick(listed)
      : undefined
  })

const unheldNames = (directory: Directory, sworm: string): ReadonlyArray<RegisteredName> =>
  [...directory.unheld(sworm)].flatMap((slot) => listedOf(directory, slot) ?? [])

export const registeredGroups = (directory: Directory, sworm: string): Set<string> =>
  new Set([...directory.groups(sworm), ...unheldNames(directory, sworm).flatMap(({ groups }) => groups)])

/** Counts the sworm's names, or those that run on one node, without a scan of all names. */
export const countRegistered = (directory: Directory, sworm: string, node?: string): number => {
  const runningCount = countRunning(directory, sworm, node)
  if (node !== undefined) return runningCount
  const onLostNodes = [...directory.loads(sworm)].filter(([section]) => directory.isGone(section))
  return onLostNodes.reduce((sum, [, count]) => sum + count, runningCount + unheldNames(directory, sworm).length)
}
