/**
 * Binary differences between two states, since most calls change little of a large state. Usually bytes in the middle
 * were inserted, deleted or replaced. So the end is compared backwards, and the rest block by block at the same
 * offsets.
 */
import { asArray, asBytes, asCount, fail } from "./decoders.ts"
import { count, exactFields, format, type WireFormat } from "./formats.ts"

export interface Patch {
  /** The length of the new state. */
  readonly length: number
  /** The number of bytes at the end that are the same in both states. */
  readonly tail: number
  /**
   * The changed bytes of the new state, by their offsets. All other bytes before the common end (`tail`) equal the old
   * state's bytes at the same offset.
   */
  readonly parts: ReadonlyArray<readonly [at: number, bytes: Uint8Array]>
}

/** The patch of a state that is split into two parts, each of which may have become longer or shorter. */
export interface SplitPatch {
  /** Where the second part of the old state begins. */
  readonly at: number
  readonly first: Patch
  readonly second: Patch
}

const BLOCK_BYTES = 256
/** If a patch would have more parts than this, the whole state is sent instead. */
const MAX_PARTS = 256

/**
 * Returns a `DataView` of the bytes, with which states are compared four bytes at a time, since each call of a process
 * may compare megabytes.
 */
const viewOf = ({ buffer, byteLength, byteOffset }: Uint8Array): DataView =>
  new DataView(buffer, byteOffset, byteLength)

const commonTailLength = (before: DataView, after: DataView): number => {
  const [a, b] = [before.byteLength, after.byteLength]
  const maxTail = Math.min(a, b)
  let tail = 0
  while (tail + 4 <= maxTail && before.getInt32(a - tail - 4, true) === after.getInt32(b - tail - 4, true)) tail += 4
  while (tail < maxTail && before.getInt8(a - tail - 1) === after.getInt8(b - tail - 1)) tail++
  return tail
}

/**
 * Whether two arrays of bytes are equal. V8 keeps short arrays inside its heap, and creating a view would move them
 * out, so they are compared byte by byte.
 */
export const areSame = (a: Uint8Array, b: Uint8Array): boolean => {
  const { length } = a
  if (length !== b.length) return false
  if (length >= BLOCK_BYTES) return isSameRange(viewOf(a), viewOf(b), 0, length)
  for (let at = 0; at < length; at++) if (a[at] !== b[at]) return false
  return true
}

const isSameRange = (before: DataView, after: DataView, from: number, to: number): boolean => {
  if (to > before.byteLength) return false
  let at = from
  for (; at + 4 <= to; at += 4) if (before.getInt32(at, true) !== after.getInt32(at, true)) return false
  for (; at < to; at++) if (before.getInt8(at) !== after.getInt8(at)) return false
  return true
}

/** Returns the patch that turns `before` into `after`, or `undefined` if the patch would exceed `maxBytes`. */
export const diff = (before: Uint8Array, after: Uint8Array, maxBytes: number): Patch | undefined => {
  const [beforeView, afterView] = [viewOf(before), viewOf(after)]
  const tail = commonTailLength(beforeView, afterView)
  const end = after.length - tail
  const parts: Array<readonly [number, Uint8Array]> = []
  let changedBytes = 0
  let from: number | undefined
  const endChangedPart = (to: number): void => {
    if (from !== undefined) parts.push([from, after.subarray(from, to)])
    from = undefined
  }
  for (let at = 0; at < end; at += BLOCK_BYTES) {
    const to = Math.min(end, at + BLOCK_BYTES)
    if (isSameRange(beforeView, afterView, at, to)) {
      endChangedPart(at)
      continue
    }
    from ??= at
    changedBytes += to - at
    if (changedBytes > maxBytes || parts.length >= MAX_PARTS) return undefined
  }
  endChangedPart(end)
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

/**
 * Returns a peer's patch if it fits a state of `baseLength` bytes and yields at most `maxBytes`. Otherwise throws
 * `BadFrame`.
 */
export const checkPatch = (patch: Patch, baseLength: number, maxBytes: number): Patch =>
  patch.length > maxBytes || patch.tail > baseLength ? fail("a patch that fits its state") : patch

export const splitFormat: WireFormat<SplitPatch> = exactFields({ at: count, first: patchFormat, second: patchFormat })

export const checkSplitPatch = ({ at, first, second }: SplitPatch, baseLength: number, maxBytes: number): SplitPatch =>
  at > baseLength
    ? fail("a part that begins within its state")
    : { at, first: checkPatch(first, at, maxBytes), second: checkPatch(second, baseLength - at, maxBytes) }
