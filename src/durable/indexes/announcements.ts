/**
 * Encodes and reads what hosts announce about their indexes and projections.
 *
 * A node must see a host's indexes no later than the host's offer. Otherwise the host seems to lack them, and their builds
 * are discarded. Entries are replicated in the order of their last writes, so each sworm's indexes have a key that is
 * written only once.
 */
import { sectionOf } from "../../membership/memberViews.ts"
import type { Core } from "../../node/core.ts"
import type { MemberRecord } from "../../protocol/rules/members.ts"
import { type ProjectionIdentity, UNKNOWN_IDENTITY } from "../projections/identityRules.ts"
import { projectionIdOf } from "../projections/rules.ts"
import { swormIndexesKey, tableKey } from "../../protocol/wire/entries.ts"

export interface AnnouncedIndex {
  readonly prefix: string
  readonly identity: ProjectionIdentity | undefined
}

export const announceIndexes = (
  { parts: { sections } }: Core,
  sworm: string,
  indexesBySworm: ReadonlyMap<string, ReadonlyArray<AnnouncedIndex>>
): void => {
  sections.write(
    swormIndexesKey(sworm),
    indexesBySworm.get(sworm)?.map(({ identity, prefix }) =>
      identity ? [prefix, identity.schema, identity.version] : [prefix]
    )
  )
}

export const announceTable = ({ parts }: Core, prefix: string, table: string): void =>
  void parts.sections.write(tableKey(prefix), table)

/** Returns a member's entries for the indexes of a sworm. */
const entriesOf = ({ parts }: Core, member: MemberRecord, sworm: string): ReadonlyArray<ReadonlyArray<unknown>> => {
  const entries = parts.sections.replica.get(sectionOf(member), swormIndexesKey(sworm))
  return Array.isArray(entries) ? entries : []
}

/** Returns the prefixes of the indexes that a member's program has for a sworm. */
export const announcedIndexes = (core: Core, member: MemberRecord, sworm: string): ReadonlyArray<string> =>
  entriesOf(core, member, sworm).map(([prefix]) => String(prefix))

/** Returns the identity that a projection has on a member, or `undefined` if the member lacks the projection. */
export const announcedIdentity = (core: Core, member: MemberRecord, prefix: string): ProjectionIdentity | undefined => {
  const entry = entriesOf(core, member, projectionIdOf(prefix).sworm).find(([other]) => other === prefix)
  if (entry === undefined) return undefined
  const [, schema, version] = entry
  if (typeof schema !== "string" || typeof version !== "string") return UNKNOWN_IDENTITY
  const table = core.parts.sections.replica.get(sectionOf(member), tableKey(prefix))
  return { schema, version, table: typeof table === "string" ? table : null }
}
