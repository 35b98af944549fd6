/**
 * Garbage collection of tombstones and of the sections of dead nodes (rules R9 and R10 in protocol.md), as far as one
 * node can decide it from its own copy of the registry. This module is pure, and its caller checks what all other nodes
 * have.
 */
import {
  asTombstoneEntries,
  includesAll,
  type NameEntry,
  type NameView,
  supersedes,
  type Tombstone,
  union
} from "./claims.ts"
import type { SectionId } from "./ids.ts"

/** What this node knows about the sections of dead nodes. */
export interface DeadSections {
  readonly isGone: (section: SectionId) => boolean
  /**
   * Whether a peer has already dropped a dead node's section, at the version that this node has or a later version.
   * That proves that living nodes have copied the section's tombstones.
   */
  readonly isDischarged: (section: SectionId) => boolean
}

type Entries = Iterable<readonly [SectionId, NameEntry]>

/** Returns the union of the tombstones that living nodes have written for a name. */
const livingTombstones = (entries: Entries, { isGone }: DeadSections): Pick<Tombstone, "registrations" | "epoch"> => {
  let registrations: ReadonlyArray<string> = []
  let epoch = 0
  for (const [section, { tombstone }] of entries) {
    if (tombstone === undefined || isGone(section)) continue
    registrations = union(registrations, tombstone.registrations)
    epoch = Math.max(epoch, tombstone.epoch)
  }
  return { registrations, epoch }
}

/**
 * The part of a dead node's registry entry that must be preserved elsewhere before the dead node's entries can be
 * dropped.
 */
export type Leftover =
  | { readonly _tag: "Nothing" }
  /**
   * The dead node's claim on the name has neither ended nor been superseded by a living node's claim, so the failover
   * must happen first.
   */
  | { readonly _tag: "Claim" }
  /**
   * No living node's tombstone lists these ended registrations, so the name's registrar must copy them into a tombstone
   * of its own.
   */
  | { readonly _tag: "Tombstone"; readonly tombstone: Tombstone }

const NOTHING: Leftover = { _tag: "Nothing" }

/** Returns what is still needed of a dead node's registry entry for one name (rule R9 in protocol.md). */
export const neededPartOfDeadEntry = (
  entries: Entries,
  view: NameView,
  deadSection: SectionId,
  { claim, tombstone }: NameEntry,
  deadSections: DeadSections
): Leftover => {
  const hasClaimEnded = claim !== undefined && includesAll(view.deletedIds, claim.registrations)
  if (claim !== undefined && !hasClaimEnded) {
    const held = { section: deadSection, claim }
    const isSuperseded = view.claims.some((other) =>
      other.claim.mode !== "prepared" && !deadSections.isGone(other.section) && supersedes(other, held)
    )
    if (!isSuperseded) return { _tag: "Claim" }
  }
  if (deadSections.isDischarged(deadSection)) return NOTHING
  const registrations = union(
    tombstone?.registrations ?? [],
    hasClaimEnded ? asTombstoneEntries(view, claim.registrations) : []
  )
  const epoch = Math.max(tombstone?.epoch ?? 0, hasClaimEnded ? claim.epoch : 0)
  const livingTombstone = livingTombstones(entries, deadSections)
  if (includesAll(livingTombstone.registrations, registrations) && epoch <= livingTombstone.epoch) return NOTHING
  return {
    _tag: "Tombstone",
    tombstone: { registrations, epoch, reason: tombstone?.reason ?? view.endReason ?? "Unregistered" }
  }
}

/**
 * Whether a tombstone invalidates the claim of any node except `section`. Without the tombstone, that claim would
 * become valid again.
 */
export const covers = (entries: Entries, view: NameView, tombstone: Tombstone, section?: SectionId): boolean => {
  for (const [other, { claim }] of entries) {
    if (other === section || claim === undefined) continue
    if (claim.epoch <= tombstone.epoch || includesAll(view.deletedIds, claim.registrations)) return true
  }
  return false
}

/**
 * Whether a name is unchanged since its process failed permanently at this epoch: either the name is still free after
 * the failure, or the failed process is paused, and still holds its name. Otherwise the record of that failure is outdated.
 */
export const isStillFailed = (
  { claims: [top], deletedEpoch, endReason = "GivenUp" }: NameView,
  epoch: number
): boolean =>
  top === undefined
    ? deletedEpoch <= epoch && endReason === "GivenUp"
    : top.claim.epoch === epoch && top.claim.extras?.isDown === true

/**
 * Whether this node may drop its own tombstone for a name, as far as its copy of the registry shows (rule R10 in
 * protocol.md).
 */
export const isTombstoneUnneeded = (
  entries: Entries,
  view: NameView,
  tombstone: Tombstone,
  { isGone }: DeadSections
): boolean => {
  for (const [section, entry] of entries) if (entry.tombstone !== undefined && isGone(section)) return false
  return !covers(entries, view, tombstone)
}
