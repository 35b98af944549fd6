/**
 * Garbage collection of tombstones and of dead nodes' sections (PROTOCOL R9 and R10), as far as one node's own replica
 * decides it. This module is pure, and its caller checks what all other nodes have.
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

export interface DeadSections {
  readonly isGone: (section: SectionId) => boolean
  /**
   * Whether a peer has dropped at least as much of the section as is stored here, which proves that living sections
   * have its tombstones.
   */
  readonly isDischarged: (section: SectionId) => boolean
}

type Entries = Iterable<readonly [SectionId, NameEntry]>

/** The union of the tombstones in living sections. */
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

/** The part of a dead node's entry that must be preserved elsewhere before its section can be dropped. */
export type Leftover =
  | { readonly _tag: "Nothing" }
  /** No tombstone covers the entry's claim, and no living section supersedes it, so the failover must happen first. */
  | { readonly _tag: "Claim" }
  /** No living section lists these ended registrations, so the name's registrar must copy them into its own section. */
  | { readonly _tag: "Tombstone"; readonly tombstone: Tombstone }

const NOTHING: Leftover = { _tag: "Nothing" }

/** Returns what is still needed of one name in a dead section (R9). */
export const leftoverOf = (
  entries: Entries,
  view: NameView,
  deadSection: SectionId,
  { claim, tombstone }: NameEntry,
  deadSections: DeadSections
): Leftover => {
  const isCovered = claim !== undefined && includesAll(view.tombed, claim.registrations)
  if (claim !== undefined && !isCovered) {
    const held = { section: deadSection, claim }
    const isSuperseded = view.claims.some((other) =>
      other.claim.mode !== "prepared" && !deadSections.isGone(other.section) && supersedes(other, held)
    )
    if (!isSuperseded) return { _tag: "Claim" }
  }
  if (deadSections.isDischarged(deadSection)) return NOTHING
  const registrations = union(
    tombstone?.registrations ?? [],
    isCovered ? asTombstoneEntries(view, claim.registrations) : []
  )
  const epoch = Math.max(tombstone?.epoch ?? 0, isCovered ? claim.epoch : 0)
  const living = livingTombstones(entries, deadSections)
  if (includesAll(living.registrations, registrations) && epoch <= living.epoch) return NOTHING
  return {
    _tag: "Tombstone",
    tombstone: { registrations, epoch, reason: tombstone?.reason ?? view.endReason ?? "Unregistered" }
  }
}

/**
 * Whether a tombstone ends a claim outside the given section. Without the tombstone, that claim would become valid
 * again.
 */
export const covers = (entries: Entries, view: NameView, tombstone: Tombstone, section?: SectionId): boolean => {
  for (const [other, { claim }] of entries) {
    if (other === section || claim === undefined) continue
    if (claim.epoch <= tombstone.epoch || includesAll(view.tombed, claim.registrations)) return true
  }
  return false
}

/**
 * Whether a name is unchanged since its process failed permanently at this epoch: the failure has freed the name, or a
 * durable name is still held. Otherwise the record of that failure is outdated.
 */
export const isStillFailed = ({ claims: [top], endedEpoch, endReason = "GivenUp" }: NameView, epoch: number): boolean =>
  top === undefined
    ? endedEpoch <= epoch && endReason === "GivenUp"
    : top.claim.epoch === epoch && top.claim.extras?.isDown === true

/** Whether no entry stored here needs this node's own tombstone any more (R10). */
export const isTombstoneUnneeded = (
  entries: Entries,
  view: NameView,
  tombstone: Tombstone,
  { isGone }: DeadSections
): boolean => {
  for (const [section, entry] of entries) if (entry.tombstone !== undefined && isGone(section)) return false
  return !covers(entries, view, tombstone)
}
