/**
 * Merges another node's registry entries in their encoded form. If nothing on this node depends on a name, its entry
 * goes straight to cold storage (`ColdNames`, which holds entries as bytes), so no object is allocated for the entry.
 */
import { type ColdNames, PREFETCH_BATCH } from "../table/coldNames.ts"
import { nameKey } from "../wire/entries.ts"
import type { SectionId } from "./ids.ts"
import type { DecodedEntry, PackedEntries } from "../wire/packedEntries.ts"
import { nameText, type PlainClaim } from "../wire/plainClaims.ts"
import type { Section } from "../table/section.ts"

/**
 * Callbacks for names whose incoming registry entries go to cold storage, without a call of the `OnChange` listener.
 */
export interface Arrivals {
  /** Whether something on this node depends on the name, so that `OnChange` has to report it. */
  readonly isNeeded: ((name: string) => boolean) | undefined
  /**
   * A quick pre-check on the UTF-8 bytes of a name. `false` means that `isNeeded` would return `false`, which saves
   * decoding the name.
   */
  readonly mayBeNeeded?: ((bytes: Uint8Array, from: number, to: number) => boolean) | undefined
  /** Called for each name whose registry entry was put into cold storage. */
  readonly onStored: ((name: string, epoch: number) => void) | undefined
  /** Called with the number of names whose registry entries were put into cold storage. */
  readonly count: (names: number) => void
}

/**
 * Returns the callbacks for the registry entries that one node has written for one sworm, or `undefined` if the
 * `OnChange` listener has to report all of those entries.
 */
export type ArrivalsOf = (section: SectionId, sworm: string) => Arrivals | undefined

/** The parts of this node's copy of the registry into which `mergePacked` merges incoming entries. */
export interface MergeTarget {
  readonly cold: ColdNames
  readonly arrivals: ArrivalsOf | undefined
  /** Stores a registry entry as an object, and reports the entry to the `OnChange` listener. */
  readonly applyEntry: (id: SectionId, section: Section, entry: DecodedEntry) => void
}

/**
 * Merges the incoming registry entries that the local copy of a node's section still lacks. Returns `false` if the
 * merge has stopped early, after decoding `maxChanges` entries into objects.
 */
export const mergePacked = (
  target: MergeTarget,
  id: SectionId,
  section: Section,
  entries: PackedEntries,
  maxChanges: number
): boolean => {
  const { cold } = target
  const { bytes, count } = entries
  let sworm: string | undefined
  let arrivals: Arrivals | undefined
  let storedCount = 0
  let changeCount = 0
  let prefetchEnd = 0
  let index = 0
  while (index < count && entries.versionAt(index) <= section.version) index++
  for (; index < count && changeCount < maxChanges; index++) {
    if (arrivals !== undefined && index >= prefetchEnd) {
      prefetchEnd = Math.min(count, index + PREFETCH_BATCH)
      cold.prefetch(entries, index, prefetchEnd)
    }
    const claim = entries.claimAt(index)
    if (claim !== undefined && claim.shape.sworm !== sworm) {
      if (storedCount > 0) arrivals?.count(storedCount)
      storedCount = 0
      sworm = claim.shape.sworm
      arrivals = target.arrivals?.(id, sworm)
    }
    const mayStayEncoded = claim !== undefined && arrivals !== undefined && !isNeeded(section, arrivals, bytes, claim)
    const place = mayStayEncoded ? cold.addEncoded(id, entries, index, claim) : undefined
    if (claim === undefined || place === undefined) {
      changeCount++
      target.applyEntry(id, section, entries.entryAt(index))
      continue
    }
    section.addCold(claim.version, place)
    storedCount++
    arrivals?.onStored?.(nameText(bytes, claim.nameFrom, claim.nameTo), claim.epoch)
  }
  if (storedCount > 0) arrivals?.count(storedCount)
  return index === count
}

/**
 * Whether an incoming claim must be decoded into an object, because this node depends on its name, or because the
 * section still records an earlier deletion of its key.
 */
const isNeeded = (section: Section, arrivals: Arrivals, bytes: Uint8Array, claim: PlainClaim): boolean => {
  const { nameFrom, nameTo, shape } = claim
  const isUnneeded = arrivals.isNeeded === undefined || arrivals.mayBeNeeded?.(bytes, nameFrom, nameTo) === false
  if (isUnneeded && section.erased === 0) return false
  const name = nameText(bytes, nameFrom, nameTo)
  return arrivals.isNeeded?.(name) === true || section.isErased(nameKey(shape.sworm, name))
}
