/**
 * Allocates small frames from a shared buffer, as Node's `Buffer` does: allocating a separate buffer takes longer than
 * filling it.
 */

const SLAB_BYTES = 32 * 1024
const MAX_SHARED_BYTES = SLAB_BYTES / 4

let slab = new Uint8Array(0)
let usedBytes = 0

/** Returns zeroed bytes that are never handed out again. */
export const allocate = (length: number): Uint8Array => {
  if (length > MAX_SHARED_BYTES) return new Uint8Array(length)
  if (usedBytes + length > slab.length) {
    slab = new Uint8Array(SLAB_BYTES)
    usedBytes = 0
  }
  return slab.subarray(usedBytes, usedBytes += length)
}
