/** Lists and counts durable names by a query. The caller filters them, so it works with hosts of any release. */
import { Stream } from "effect"
import type { DurableEntry, DurableQuery, Registry } from "../../Registry.ts"
import { Unavailable } from "../../SwormError.ts"
import { decodeEntry, type SwormMetadata } from "./keys.ts"

/** All durable names that match, page by page. */
export const storedNames = (
  { stored }: Registry,
  sworm: string,
  metadata: SwormMetadata,
  { after, group, prefix, type, where }: DurableQuery
): Stream.Stream<DurableEntry, Unavailable> => {
  if (stored === undefined) {
    const detail = "this backend keeps no store of names: see registered"
    return Stream.fail(new Unavailable({ operation: `list the stored names of "${sworm}"`, detail }))
  }
  return stored.all(sworm, { after, group, prefix }).pipe(
    Stream.filter((entry) => type === undefined || entry.type === type),
    Stream.map((entry) => decodeEntry(metadata, entry)),
    Stream.filter((entry) => where === undefined || where(entry))
  )
}
