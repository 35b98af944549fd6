/** Lists and counts durable names by a query. The caller filters them, so it works with hosts of any release. */
import { Stream } from "effect"
import type { DurableEntry, DurableQuery } from "../../Registry.ts"
import type { ListingQuery } from "../../SwormClient.ts"
import { Unavailable } from "../../SwormError.ts"
import { decodeEntry, type SwormMetadata } from "./typedKeys.ts"

/** Returns the listed names that match the query. */
export const matchingNames = (
  list: (query: Pick<DurableQuery, "after" | "group" | "prefix">) => Stream.Stream<DurableEntry, Unavailable>,
  metadata: SwormMetadata,
  { after, group, prefix, type, where }: ListingQuery
): Stream.Stream<DurableEntry, Unavailable> =>
  list({ after: after ?? undefined, group, prefix: prefix ?? undefined }).pipe(
    Stream.filter((entry) => type === undefined || entry.type === type),
    Stream.map((entry) => decodeEntry(metadata, entry)),
    Stream.filter((entry) => where === undefined || where(entry))
  )

/** Returns the error for a custom registry that lacks an optional member. */
export const unsupported = (sworm: string, member: string): Unavailable =>
  new Unavailable({
    operation: `look for names of "${sworm}"`,
    detail: `this backend's Registry has no ${member}: see registered`
  })
