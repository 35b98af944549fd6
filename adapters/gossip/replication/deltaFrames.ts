/**
 * Encodes and decodes frames with replicated entries, without an object for each entry. The bytes are the same as those of
 * `encodeSync`.
 */
import { msgpack } from "../../../src/protocol/wire/codec.ts"
import { EntryWriter } from "../../../src/protocol/wire/entryWriter.ts"
import { PackedEntries } from "../../../src/protocol/wire/packedEntries.ts"
import { asCount, asFlag, asSection, fail } from "../../../src/protocol/wire/reading.ts"
import type { AnyDelta } from "../../../src/protocol/rules/deltas.ts"
import { allocate } from "../../../src/protocol/wire/slabs.ts"
import type { Transport } from "../../../src/Transport.ts"
import { decodeSync, encodeSync, type SyncMessage } from "../frames.ts"

const DELTAS = 2
/** The header of an array of five: a message with deltas, and each delta. */
const FIVE = 0x95

/** Decodes a frame. Throws if it is not exactly one well-formed message. */
export const unpackSync = (frame: Uint8Array): SyncMessage =>
  frame[0] === FIVE && frame[1] === DELTAS ? readDeltas(frame) : decodeSync(msgpack.decode(frame))

const readDeltas = (frame: Uint8Array): SyncMessage => {
  let at = 2
  const next = (): unknown => {
    const [value, end] = msgpack.decodePart(frame, at)
    at = end
    return value
  }
  const length = (): number => {
    const token = frame[at++] ?? 0
    if (token >= 0x90 && token < 0xa0) return token & 0x0f
    const bytes = token === 0xdc ? 2 : token === 0xdd ? 4 : fail("an array")
    let value = 0
    for (let i = 0; i < bytes; i++) value = value * 256 + (frame[at++] ?? 0)
    return value
  }
  const deltas: Array<AnyDelta> = []
  for (let left = length(); left > 0; left--) {
    if (frame[at++] !== FIVE) fail("an array of 5")
    const section = asSection(next())
    const from = asCount(next())
    const to = asCount(next())
    const swept = asCount(next())
    const items = length()
    if (items % 3 !== 0) fail("keys with versions and values")
    const entries = PackedEntries.check(frame.subarray(at), items / 3, from)
    const last = entries.count === 0 ? from : entries.versionAt(entries.count - 1)
    if (to < last) fail("a delta that ends at its last version")
    at += entries.bytes.length
    deltas.push({ section, from, to, swept, entries })
  }
  const complete = asFlag(next())
  const floor = asCount(next())
  const awaited = asFlag(next())
  if (at !== frame.length) fail("nothing after the message")
  return { _tag: "Deltas", deltas, complete, floor, awaited }
}

/** Encodes a message. With `lend` the frame may belong to the transport, and must be sent once only. */
export const packSync = (message: SyncMessage, lend?: Transport["lend"]): Uint8Array => {
  const isPacked = message._tag === "Deltas" && message.deltas.some(({ entries }) => entries instanceof PackedEntries)
  return isPacked ? packDeltas(message, lend) : msgpack.encode(encodeSync(message))
}

const writer = new EntryWriter(1024)

const packDeltas = (
  { awaited, complete, deltas, floor }: SyncMessage & { readonly _tag: "Deltas" },
  lend: Transport["lend"]
): Uint8Array => {
  writer.setBack(0)
  writer.array(5)
  writer.value(DELTAS)
  writer.array(deltas.length)
  // the entries are copied only once, to where they belong between the other fields
  const gaps = deltas.map(({ entries, from, section, swept, to }) => {
    const { bytes, count } = entries instanceof PackedEntries ? entries : PackedEntries.of(entries)
    writer.array(5)
    for (const field of [section, from, to, swept]) writer.value(field)
    writer.array(3 * count)
    return { at: writer.size, bytes }
  })
  for (const field of [complete, floor, awaited]) writer.value(field)
  const size = gaps.reduce((sum, { bytes }) => sum + bytes.length, writer.size)
  const frame = lend?.(size) ?? allocate(size)
  const fields = writer.buffer
  let read = 0
  let written = 0
  for (const { at, bytes } of gaps) {
    while (read < at) frame[written++] = fields[read++]!
    frame.set(bytes, written)
    written += bytes.length
  }
  while (read < writer.size) frame[written++] = fields[read++]!
  return frame
}
