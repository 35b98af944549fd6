/**
 * Deltas: the parts of the registry that one node sends to another. This module cuts them from the sections, each of
 * which holds the entries that one node has written.
 */
import type { ColdNames } from "../table/coldNames.ts"
import { nameKey } from "../wire/entries.ts"
import type { EntryWriter } from "../wire/entryWriter.ts"
import { estimateBytes } from "../wire/estimateBytes.ts"
import type { SectionId } from "./ids.ts"
import { type DecodedEntry, PackedEntries } from "../wire/packedEntries.ts"
import type { Section } from "../table/section.ts"
import type { StoredEntry } from "../table/sectionEntries.ts"

/** Part of a section: every entry whose version is in (`from`, `to`], oldest first. */
export interface Delta<Entries = ReadonlyArray<DecodedEntry>> {
  readonly section: SectionId
  readonly from: number
  readonly to: number
  /**
   * Every node has received the section's records of deleted keys up to this version, so those records may be dropped.
   */
  readonly swept: number
  readonly entries: Entries
}

export type AnyDelta = Delta<ReadonlyArray<DecodedEntry> | PackedEntries>

export type VersionVector = ReadonlyMap<SectionId, number>

/**
 * Reads as many entries of a section after the version `from` as fit into `maxBytes`. The first entry of a frame is
 * read even if it is larger. `left` is the number of bytes that remain for other sections.
 */
export type Cut<Entries> = (section: Section, from: number, maxBytes: number, isFirst: boolean) => {
  readonly entries: Entries
  readonly to: number
  readonly left: number
}

/** Returns a function that reads entries from a section, and decodes them into objects. */
export const decodedCut = (cold: ColdNames): Cut<ReadonlyArray<DecodedEntry>> => (section, from, maxBytes, isFirst) => {
  const entries: Array<DecodedEntry> = []
  let left = maxBytes
  for (const item of section.since(from)) {
    const entry = decodeItem(cold, item)
    const size = entry[0].length + 16 + estimateBytes(entry[2])
    if (size > left && (entries.length > 0 || !isFirst)) return { entries, to: entries.at(-1)?.[1] ?? from, left: 0 }
    entries.push(entry)
    left -= size
  }
  return { entries, to: section.version, left }
}

const decodeItem = (cold: ColdNames, item: StoredEntry | number): DecodedEntry => {
  if (typeof item !== "number") return [item.key, item.version, item.value]
  const { entry, name, sworm, version } = cold.read(item)
  return [nameKey(sworm, name), version, entry]
}

/**
 * Returns a function that reads entries from a section, and encodes them into `writer`. The function allocates no
 * objects for entries that are in cold storage.
 */
export const packedCut =
  (cold: ColdNames, writer: EntryWriter): Cut<PackedEntries> => (section, from, maxBytes, isFirst) => {
    const startOffset = writer.size
    let count = 0
    let to = from
    for (const item of section.since(from)) {
      const { size } = writer
      const version = writeItem(cold, item, writer)
      if (writer.size - startOffset > maxBytes && (count > 0 || !isFirst)) {
        writer.truncate(size)
        return { entries: new PackedEntries(writer.since(startOffset), count), to, left: 0 }
      }
      to = version
      count++
    }
    const entries = new PackedEntries(writer.since(startOffset), count)
    return { entries, to: section.version, left: maxBytes - (writer.size - startOffset) }
  }

/**
 * Encodes a registry entry into `writer`, and returns the entry's version. A numeric `item` is the entry's position in
 * cold storage.
 */
const writeItem = (cold: ColdNames, item: StoredEntry | number, writer: EntryWriter): number => {
  if (typeof item === "number") return cold.write(item, writer)
  if (item.sworm === undefined) writer.writeEntry(item.name, item.version, item.value)
  else writer.writeName(item.sworm, item.name, item.version, item.value)
  return item.version
}

/**
 * Returns the registry entries that a peer lacks, as one delta for each section. The result holds about `maxBytes` of
 * entries. A single entry that is larger than `maxBytes` is still returned. A delta may stop before the end of its
 * section, but never skips an entry. Sections that the peer has dropped (`droppedVersions`) are left out.
 */
export const missingDeltas = <Entries>(
  sections: Iterable<readonly [SectionId, Section]>,
  peerVersions: VersionVector,
  droppedVersions: VersionVector | undefined,
  maxBytes: number,
  cut: Cut<Entries>
): Array<Delta<Entries>> => {
  const deltas: Array<Delta<Entries>> = []
  let remainingBytes = maxBytes
  for (const [id, section] of sections) {
    const from = peerVersions.get(id) ?? 0
    if (section.version <= from || remainingBytes <= 0 || (droppedVersions?.get(id) ?? -1) >= section.version) continue
    const { entries, left, to } = cut(section, from, remainingBytes, deltas.length === 0)
    remainingBytes = left
    if (to > from) deltas.push({ section: id, from, to, swept: section.swept, entries })
  }
  return deltas
}
