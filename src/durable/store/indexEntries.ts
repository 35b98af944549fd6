/** Computes the index entries of a process's stored state (`durable/indexes/rules.ts`). */
import { indexesOf, indexKeyOf } from "../../model/hosted/declaredIndexes.ts"
import type { HostedType } from "../../model/hosted/hostedSworm.ts"
import type { ItemWrite } from "../../model/rows/transactions.ts"
import { encodeIndexEntry, indexPrefix } from "../indexes/rules.ts"
import { hasFingerprint, projectionPrefixIn } from "../projections/rules.ts"
import { NO_HEAD, type RowHead } from "../../protocol/rules/rows.ts"
import type { NamedProcess } from "./storedResponses.ts"
import { stateIn } from "./storeScan.ts"

/**
 * Returns the index entries of a state. The keys are computed from the stored bytes, since a later turn may have
 * mutated the live state.
 */
export const indexEntriesOf = (
  { name, sworm }: NamedProcess,
  type: HostedType,
  state: Uint8Array
): RowHead["indexed"] => {
  if (indexesOf(type).length === 0) return NO_HEAD.indexed
  const decoded = stateIn({ state, type: type.name }, type)
  return indexesOf(type).flatMap((index) => {
    const key = decoded._tag === "Success" ? indexKeyOf(type, index, decoded.success) : decoded.failure
    const prefix = indexPrefix(sworm, type.name, index.name)
    return key === undefined ? [] : encodeIndexEntry(prefix, typeof key === "string" ? "invalid" : key, name)
  })
}

/** The value of an index entry. It isn't empty, because some drivers store empty bytes as `NULL`. */
const ENTRY_VALUE = Uint8Array.of(0)

const NO_WRITES: ReadonlyArray<ItemWrite> = []

/**
 * Returns the writes that turn the index entries of a process's previous row into those of its next row. The entry of a
 * projection is not an item, and its change writes the marker that `markerOf` returns.
 */
export const indexWrites = (
  { indexed: before }: RowHead,
  { indexed: after }: RowHead,
  markers: { markerOf(prefix: string): ItemWrite | undefined }
): ReadonlyArray<ItemWrite> => {
  if (before === after) return NO_WRITES
  const writes: Array<ItemWrite> = []
  const changedProjections = new Set<string>()
  for (const entry of [...before, ...after]) {
    const [prefix, isChanged] = [projectionPrefixIn(entry), before.includes(entry) !== after.includes(entry)]
    if (prefix === undefined) {
      if (isChanged) writes.push([entry, after.includes(entry) ? ENTRY_VALUE : undefined])
    } else if (isChanged || !hasFingerprint(prefix, entry)) changedProjections.add(prefix)
  }
  for (const prefix of changedProjections) {
    const marker = markers.markerOf(prefix)
    if (marker !== undefined) writes.push(marker)
  }
  return writes
}
