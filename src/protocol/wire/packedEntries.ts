/**
 * Registry entries in the encoded form in which frames carry them: key, version, value, key, … The bytes are parsed
 * once, when they are validated. That yields a table with the offsets and numeric fields of the plain claims, from
 * which those claims are merged without an object for each.
 */
import { msgpack } from "./codec.ts"
import type { NameEntry } from "../rules/claims.ts"
import { asCount, asText, fail } from "./decoders.ts"
import { decodeValue, nameKey } from "./entries.ts"
import { EntryWriter } from "./entryWriter.ts"
import { type ClaimShape, nameText, PlainClaim, plainEntry, PlainReader } from "./plainClaims.ts"

export type DecodedEntry = readonly [key: string, version: number, value: unknown]

interface EntryTable {
  /** One item for each registry entry: the shared fields of a plain claim, or else the decoded entry. */
  readonly rows: ReadonlyArray<ClaimShape | DecodedEntry>
  /**
   * `FIELDS_PER_ENTRY` numbers for each registry entry. The first number is the entry's version, and the others are set
   * only for a plain claim.
   */
  readonly fields: ReadonlyArray<number>
  readonly highestEpoch: number
  /** Number of bytes that the entries take. */
  readonly end: number
}

const FIELDS_PER_ENTRY = 11
/**
 * The most registry entries for which memory is reserved in advance, since a peer may announce more entries than it has
 * sent.
 */
const MAX_RESERVED_ENTRIES = 2048

/** A list of registry entries that stay encoded until they are read. */
export class PackedEntries {
  readonly bytes: Uint8Array
  readonly count: number
  /**
   * The offsets and numeric fields of the entries. This table is built lazily, because entries that are only sent never
   * need to be parsed.
   */
  #parsedTable: EntryTable | undefined

  constructor(bytes: Uint8Array, count: number) {
    this.bytes = bytes
    this.count = count
  }

  /** Encodes a list of decoded entries. */
  static of(entries: ReadonlyArray<DecodedEntry>): PackedEntries {
    const writer = new EntryWriter(1024)
    for (const [key, version, value] of entries) writer.writeEntry(key, version, value)
    return new PackedEntries(writer.since(0), entries.length)
  }

  /**
   * Checks entries that a peer has sent; other bytes may follow them. Throws if an entry is malformed, or if the
   * versions do not rise from `after`.
   */
  static check(bytes: Uint8Array, count: number, after: number): PackedEntries {
    const table = readTable(bytes, count, after)
    const entries = new PackedEntries(bytes.subarray(0, table.end), count)
    entries.#parsedTable = table
    return entries
  }

  get #table(): EntryTable {
    return this.#parsedTable ??= readTable(this.bytes, this.count, 0)
  }

  get highestEpoch(): number {
    return this.#table.highestEpoch
  }

  versionAt(index: number): number {
    return this.#table.fields[FIELDS_PER_ENTRY * index]!
  }

  /**
   * Returns the registry entry at an index if it is a plain claim. All `PackedEntries` share the result object, so the
   * result is valid only until the next call of `claimAt` on any of them.
   */
  claimAt(index: number): PlainClaim | undefined {
    const { fields, rows } = this.#table
    const row = rows[index]!
    if (isDecoded(row)) return undefined
    const at = FIELDS_PER_ENTRY * index
    claim.shape = row
    claim.version = fields[at]!
    claim.epoch = fields[at + 1]!
    claim.start = fields[at + 2]!
    claim.continuity = fields[at + 3]!
    claim.seq = fields[at + 4]!
    claim.nameFrom = fields[at + 5]! | 0
    claim.nameTo = fields[at + 6]! | 0
    claim.argsFrom = fields[at + 7]! | 0
    claim.argsTo = fields[at + 8]! | 0
    claim.metadataFrom = fields[at + 9]! | 0
    claim.metadataTo = fields[at + 10]! | 0
    return claim
  }

  /** Decodes the entry at an index. */
  entryAt(index: number): DecodedEntry {
    const plainClaim = this.claimAt(index)
    if (plainClaim === undefined) return this.#table.rows[index] as DecodedEntry
    const { bytes } = this
    const { argsFrom, metadataFrom, metadataTo, nameFrom, nameTo, shape, version } = plainClaim
    const [args] = msgpack.decodePart(bytes, argsFrom)
    const metadata = metadataTo === metadataFrom ? undefined : msgpack.decodePart(bytes, metadataFrom)[0]
    const key = nameKey(shape.sworm, nameText(bytes, nameFrom, nameTo))
    return [key, version, plainEntry(shape, plainClaim, args, metadata)]
  }

  /** Decodes all entries. */
  *[Symbol.iterator](): Generator<DecodedEntry> {
    for (let index = 0; index < this.count; index++) yield this.entryAt(index)
  }
}

const isDecoded = (row: ClaimShape | DecodedEntry): row is DecodedEntry => Array.isArray(row)

const claim = new PlainClaim()
const reader = new PlainReader()

const readTable = (bytes: Uint8Array, count: number, after: number): EntryTable => {
  const rows: Array<ClaimShape | DecodedEntry> = []
  const fields = new Array<number>(FIELDS_PER_ENTRY * Math.min(count, MAX_RESERVED_ENTRIES))
  let highestEpoch = 0
  let lastVersion = after
  reader.open(bytes)
  for (let at = 0; at < FIELDS_PER_ENTRY * count; at += FIELDS_PER_ENTRY) {
    const plainClaim = reader.next()
    if (plainClaim === undefined) {
      const entry = decodeNext(bytes)
      rows.push(entry)
      fields[at] = entry[1]
      highestEpoch = Math.max(highestEpoch, epochOf(entry))
    } else {
      rows.push(plainClaim.shape)
      writeFields(plainClaim, fields, at)
      highestEpoch = Math.max(highestEpoch, plainClaim.epoch)
    }
    if (fields[at]! <= lastVersion) fail("rising versions")
    lastVersion = fields[at]!
  }
  return { rows, fields, highestEpoch, end: reader.at }
}

const writeFields = (plainClaim: PlainClaim, fields: Array<number>, at: number): void => {
  fields[at] = plainClaim.version
  fields[at + 1] = plainClaim.epoch
  fields[at + 2] = plainClaim.start
  fields[at + 3] = plainClaim.continuity
  fields[at + 4] = plainClaim.seq
  fields[at + 5] = plainClaim.nameFrom
  fields[at + 6] = plainClaim.nameTo
  fields[at + 7] = plainClaim.argsFrom
  fields[at + 8] = plainClaim.argsTo
  fields[at + 9] = plainClaim.metadataFrom
  fields[at + 10] = plainClaim.metadataTo
}

/** Decodes the entry at which the reader has stopped, and moves the reader past it. */
const decodeNext = (bytes: Uint8Array): DecodedEntry => {
  const [keyPart, versionAt] = msgpack.decodePart(bytes, reader.at)
  const [version, valueAt] = msgpack.decodePart(bytes, versionAt)
  const [value, end] = msgpack.decodePart(bytes, valueAt)
  const key = asText(keyPart)
  reader.at = end
  return [key, asCount(version), decodeValue(key, value)]
}

const epochOf = ([key, , value]: DecodedEntry): number => {
  if (key[0] !== "n" || value === undefined) return 0
  const { claim, tombstone } = value as NameEntry
  return Math.max(claim?.epoch ?? 0, tombstone?.epoch ?? 0)
}
