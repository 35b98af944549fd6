/**
 * Binary differences between two states, since most calls change little of a large one. Usually bytes in the middle
 * were inserted, deleted or replaced. So the end is compared from behind, and the rest block by block at the same
 * offsets.
 */
import { asArray, asBytes, asCount, fail } from "./reading.ts"
import { count, exactFields, format, type WireFormat } from "./formats.ts"

export interface Patch {
  /** The length of the new state. */
  readonly length: number
  /** The number of bytes at the end that are the same in both states. */
  readonly tail: number
  /** Changed bytes of the new state, by their offset. All others before the tail are the same at the same offset. */
  readonly parts: ReadonlyArray<readonly [at: number, bytes: Uint8Array]>
}

/** Differences of two parts, each of which may have become longer or shorter. */
export interface SplitPatch {
  /** Where the second part of the old state begins. */
  readonly at: number
  readonly first: Patch
  readonly second: Patch
}

const BLOCK_BYTES = 256
/** Limit of parts: beyond it the whole state is sent. */
const MAX_PARTS = 256

/** Allows to compare four bytes at a time, since each call compares megabytes. */
const viewOf = ({ buffer, byteLength, byteOffset }: Uint8Array): DataView =>
  new DataView(buffer, byteOffset, byteLength)

const commonTail = (before: DataView, after: DataView): number => {
  const [a, b] = [before.byteLength, after.byteLength]
  const most = Math.min(a, b)
  let tail = 0
  while (tail + 4 <= most && before.getInt32(a - tail - 4, true) === after.getInt32(b - tail - 4, true)) tail += 4
  while (tail < most && before.getInt8(a - tail - 1) === after.getInt8(b - tail - 1)) tail++
  return tail
}

/** Whether two arrays of bytes are equal. V8 keeps short ones in its heap, and a view would move them out. */
export const areSame = (a: Uint8Array, b: Uint8Array): boolean => {
  const { length } = a
  if (length !== b.length) return false
  if (length >= BLOCK_BYTES) return isSame(viewOf(a), viewOf(b), 0, length)
  for (let at = 0; at < length; at++) if (a[at] !== b[at]) return false
  return true
}

const isSame = (before: DataView, after: DataView, from: number, to: number): boolean => {
  if (to > before.byteLength) return false
  let at = from
  for (; at + 4 <= to; at += 4) if (before.getInt32(at, true) !== after.getInt32(at, true)) return false
  for (; at < to; at++) if (before.getInt8(at) !== after.getInt8(at)) return false
  return true
}

/** Returns how to make `after` of `before`; `undefined` if that takes more than `maxBytes`. */
export const diff = (before: Uint8Array, after: Uint8Array, maxBytes: number): Patch | undefined => {
  const [old, now] = [viewOf(before), viewOf(after)]
  const tail = commonTail(old, now)
  const end = after.length - tail
  const parts: Array<readonly [number, Uint8Array]> = []
  let bytes = 0
  let from: number | undefined
  const close = (to: number): void => {
    if (from !== undefined) parts.push([from, after.subarray(from, to)])
    from = undefined
  }
  for (let at = 0; at < end; at += BLOCK_BYTES) {
    const to = Math.min(end, at + BLOCK_BYTES)
    if (isSame(old, now, at, to)) {
      close(at)
      continue
    }
    from ??= at
    bytes += to - at
    if (bytes > maxBytes || parts.length >= MAX_PARTS) return undefined
  }
  close(end)
  return { length: after.length, tail, parts }
}

const encodePatch = ({ length, parts, tail }: Patch): ReadonlyArray<unknown> => [length, tail, parts]

const decodePatch = (u: unknown): Patch => {
  const [lengthField, tailField, partsField] = asArray(u, 3)
  const length = asCount(lengthField)
  const tail = asCount(tailField)
  if (tail > length) fail("a patch that fits its state")
  const parts = asArray(partsField).map((part) => {
    const [atField, bytesField] = asArray(part, 2)
    const [at, bytes] = [asCount(atField), asBytes(bytesField)]
    return at + bytes.length <= length - tail ? [at, bytes] as const : fail("a part within its state")
  })
  return { length, tail, parts }
}

export const patchFormat: WireFormat<Patch> = format("patch", decodePatch, encodePatch)

/** Returns a peer's patch if it applies to a state of `before` bytes, and makes one of at most `maxBytes`. */
export const checkPatch = (patch: Patch, before: number, maxBytes: number): Patch =>
  patch.length > maxBytes || patch.tail > before ? fail("a patch that fits its state") : patch

export const splitFormat: WireFormat<SplitPatch> = exactFields({ at: count, first: patchFormat, second: patchFormat })

export const checkSplitPatch = ({ at, first, second }: SplitPatch, before: number, maxBytes: number): SplitPatch =>
  at > before
    ? fail("a part that begins within its state")
    : { at, first: checkPatch(first, at, maxBytes), second: checkPatch(second, before - at, maxBytes) }
