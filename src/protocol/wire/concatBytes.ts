/** Joins arrays of bytes. */

export const totalBytes = (parts: ReadonlyArray<Uint8Array>): number =>
  parts.reduce((sum, { byteLength }) => sum + byteLength, 0)

/** Copies the parts into a new array. If `length` exceeds their total size, the rest is filled with zeros. */
export const concatBytes = (parts: ReadonlyArray<Uint8Array>, length: number = totalBytes(parts)): Uint8Array => {
  const result = new Uint8Array(length)
  let at = 0
  for (const part of parts) {
    result.set(part, at)
    at += part.byteLength
  }
  return result
}
