/** Joins arrays of bytes. */

export const totalBytes = (parts: ReadonlyArray<Uint8Array>): number =>
  parts.reduce((sum, { byteLength }) => sum + byteLength, 0)

/** Copies parts into new bytes. If `length` is more than they take, zeros follow. */
export const joined = (parts: ReadonlyArray<Uint8Array>, length: number = totalBytes(parts)): Uint8Array => {
  const whole = new Uint8Array(length)
  let at = 0
  for (const part of parts) {
    whole.set(part, at)
    at += part.byteLength
  }
  return whole
}
