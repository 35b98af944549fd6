/**
 * Cuts a large update into _slices_: valid updates, each of which fits into an event. Legacy pages need slices, because
 * they can neither join parts nor call `Load`.
 *
 * An update consists of the number of clients, for each client a header and the items, and then the deleted ranges.
 */
import { Array as Arrays } from "effect"
import * as Y from "yjs"
import { joinParts, PART_BYTES } from "./protocol.ts"

/** As Base64, the slices of such an update stay below the 4 MiB that a turn may write. */
const MAX_SLICED_BYTES = 2_500_000
/** Each event takes two of a turn's 10,000 writes. */
const MAX_SLICES = 2000
/** A range consists of two numbers with up to 8 bytes each. */
const RANGES_PER_SLICE = PART_BYTES / 16

interface SliceItem {
  readonly id: Y.ID
  readonly bytes: Uint8Array
}

const encodeNumbers = (numbers: ReadonlyArray<number>): Uint8Array => {
  const encoder = new Y.UpdateEncoderV1()
  for (const number of numbers) encoder.writeLen(number)
  return encoder.toUint8Array()
}

/** Encodes an item, and halves a long string or list until each half fits into a slice. */
const encodeItem = (item: Y.AbstractStruct): ReadonlyArray<SliceItem> => {
  const encoder = new Y.UpdateEncoderV1()
  item.write(encoder, 0, 0)
  const bytes = encoder.toUint8Array()
  if (bytes.length <= PART_BYTES || !(item instanceof Y.Item)) return [{ id: item.id, bytes }]
  const { content, id: { client, clock }, parentSub, rightOrigin } = item
  let half = Math.floor(content.getLength() / 2)
  // Yjs would replace both halves of a surrogate pair that is cut.
  if (content instanceof Y.ContentString && content.str.codePointAt(half - 1)! > 0xffff) half--
  if (half === 0) return [{ id: item.id, bytes }]
  const [id, origin] = [Y.createID(client, clock + half), Y.createID(client, clock + half - 1)]
  const rest = new Y.Item(id, null, origin, null, rightOrigin, null, parentSub, content.splice(half))
  return [...encodeItem(item), ...encodeItem(rest)]
}

/** Returns the slices of an update, or `undefined` if the update or one of its values, such as an image, is too large. */
export const sliceUpdate = (update: Uint8Array): ReadonlyArray<Uint8Array> | undefined => {
  if (update.length > MAX_SLICED_BYTES) return undefined
  const { ds, structs } = Y.decodeUpdate(update)
  const groups: Array<{ readonly id: Y.ID; readonly items: Array<Uint8Array>; size: number }> = []
  for (const { bytes, id } of structs.flatMap(encodeItem)) {
    if (bytes.length > PART_BYTES) return undefined
    let group = groups.at(-1)
    if (group?.id.client !== id.client || group.size + bytes.length > PART_BYTES) {
      groups.push(group = { id, items: [], size: 0 })
    }
    group.items.push(bytes)
    group.size += bytes.length
  }
  // In reverse order, Yjs holds a client's insertions back until all have arrived, so an editor never sees half a paste.
  const slices = groups.reverse().map(({ id, items }) =>
    joinParts([encodeNumbers([1, items.length, id.client, id.clock]), ...items, encodeNumbers([0])])
  )
  for (const [client, allRanges] of ds.clients) {
    for (const ranges of Arrays.chunksOf(allRanges, RANGES_PER_SLICE)) {
      slices.push(encodeNumbers([0, 1, client, ranges.length, ...ranges.flatMap(({ clock, len }) => [clock, len])]))
    }
  }
  return slices.length <= MAX_SLICES ? slices : undefined
}
