/**
 * Encodes and decodes frames of replicated entries without allocating an object for each entry. The bytes are the same
 * as those that `encodeSync` produces.
 */
import { msgpack } from "../../../src/protocol/wire/codec.ts"
import { asCount, asFlag, asSection, fail } from "../../../src/protocol/wire/decoders.ts"
import { EntryWriter } from "../../../src/protocol/wire/entryWriter.ts"
import { PackedEntries } from "../../../src/protocol/wire/packedEntries.ts"
import type { AnyDelta } from "../../../src/protocol/rules/deltas.ts"
import { allocate } from "../../../src/protocol/wire/slabAllocator.ts"
import type { Transport } from "../../../src/Transport.ts"
import { decodeSync, encodeSync, type SyncMessage } from "../frames.ts"

const DELTAS_TAG = 2
/** The MessagePack header of an array with five elements. A `Deltas` message and each of its deltas are such arrays. */
const ARRAY_OF_FIVE = 0x95

/** Decodes a frame. Throws if it is not exactly one well-formed message. */
export const unpackSync = (frame: Uint8Array): SyncMessage =>
  frame[0] === ARRAY_OF_FIVE && frame[1] === DELTAS_TAG ? readDeltas(frame) : decodeSync(msgpack.decode(frame))

const readDeltas = (frame: Uint8Array): SyncMessage => {
  let offset = 2
  const readValue = (): unknown => {
    const [value, end] = msgpack.decodePart(frame, offset)
    offset = end
    return value
  }
  const readArrayLength = (): number => {
    const token = frame[offset++] ?? 0
    if (token >= 0x90 && token < 0xa0) return token & 0x0f
    const lengthBytes = token === 0xdc ? 2 : token === 0xdd ? 4 : fail("an array")
    let value = 0
    for (let i = 0; i < lengthBytes; i++) value = value * 256 + (frame[offset++] ?? 0)
    return value
  }
  const deltas: Array<AnyDelta> = []
  for (let remaining = readArrayLength(); remaining > 0; remaining--) {
    if (frame[offset++] !== ARRAY_OF_FIVE) fail("an array of 5")
    const section = asSection(readValue())
    const from = asCount(readValue())
    const to = asCount(readValue())
    const sweptVersion = asCount(readValue())
    const itemCount = readArrayLength()
    if (itemCount % 3 !== 0) fail("keys with versions and values")
    const entries = PackedEntries.check(frame.subarray(offset), itemCount / 3, from)
    const lastVersion = entries.count === 0 ? from : entries.versionAt(entries.count - 1)
    if (to < lastVersion) fail("a delta that ends at its last version")
    offset += entries.bytes.length
    deltas.push({ section, from, to, swept: sweptVersion, entries })
  }
  const complete = asFlag(readValue())
  const floor = asCount(readValue())
  const awaited = asFlag(readValue())
  if (offset !== frame.length) fail("nothing after the message")
  return { _tag: "Deltas", deltas, complete, floor, awaited }
}

/**
 * Encodes a message. If `lend` is given, the frame may be in a buffer of the transport, and must then be sent only
 * once.
 */
export const packSync = (message: SyncMessage, lend?: Transport["lend"]): Uint8Array => {
  const isPacked = message._tag === "Deltas" && message.deltas.some(({ entries }) => entries instanceof PackedEntries)
  return isPacked ? packDeltas(message, lend) : msgpack.encode(encodeSync(message))
}

const writer = new EntryWriter(1024)

const packDeltas = (
  { awaited, complete, deltas, floor }: SyncMessage & { readonly _tag: "Deltas" },
  lend: Transport["lend"]
): Uint8Array => {
  writer.truncate(0)
  writer.writeArrayHeader(5)
  writer.writeValue(DELTAS_TAG)
  writer.writeArrayHeader(deltas.length)
  // `writer` encodes only the small fields of each delta. The bytes of the entries are inserted between those fields
  // below, so that the entries are copied only once.
  const insertions = deltas.map(({ entries, from, section, swept: sweptVersion, to }) => {
    const { bytes, count } = entries instanceof PackedEntries ? entries : PackedEntries.of(entries)
    writer.writeArrayHeader(5)
    for (const field of [section, from, to, sweptVersion]) writer.writeValue(field)
    writer.writeArrayHeader(3 * count)
    return { at: writer.size, bytes }
  })
  for (const field of [complete, floor, awaited]) writer.writeValue(field)
  const size = insertions.reduce((sum, { bytes }) => sum + bytes.length, writer.size)
  const frame = lend?.(size) ?? allocate(size)
  const fields = writer.buffer
  let readOffset = 0
  let writeOffset = 0
  for (const { at: offset, bytes } of insertions) {
    while (readOffset < offset) frame[writeOffset++] = fields[readOffset++]!
    frame.set(bytes, writeOffset)
    writeOffset += bytes.length
  }
  while (readOffset < writer.size) frame[writeOffset++] = fields[readOffset++]!
  return frame
}
