/**
 * Extracts the values that reveal an implausible message: epochs from the future, and versions that this node never
 * wrote.
 */
import type { NameEntry } from "../../../src/protocol/rules/claims.ts"
import type { SectionId } from "../../../src/protocol/rules/ids.ts"
import { PackedEntries } from "../../../src/protocol/wire/packedEntries.ts"
import type { SyncMessage } from "../frames.ts"

/** Returns the highest epoch in a message. */
export const highestEpoch = (message: SyncMessage): number => {
  if (message._tag === "Digest") return message.floor
  if (message._tag !== "Deltas") return 0
  let highest = message.floor
  for (const { entries } of message.deltas) {
    if (entries instanceof PackedEntries) {
      highest = Math.max(highest, entries.highestEpoch)
      continue
    }
    for (const [key, , value] of entries) {
      if (key[0] !== "n" || value === undefined) continue
      const { claim, tombstone } = value as NameEntry
      highest = Math.max(highest, claim?.epoch ?? 0, tombstone?.epoch ?? 0)
    }
  }
  return highest
}

/** Returns the version that a message reports for a section, or 0 if the message doesn't mention the section. */
export const reportedVersion = (section: SectionId, message: SyncMessage): number => {
  if (message._tag === "Digest") return message.versions.get(section) ?? 0
  return message._tag === "Deltas" ? message.deltas.find((delta) => delta.section === section)?.to ?? 0 : 0
}
