/**
 * A byte array in several parts, so that a patch can change it without copying the unchanged bytes. A replica gets a
 * patch with each call, but reads the state only when the process's node is lost.
 */
import { concatBytes, totalBytes } from "./concatBytes.ts"
import type { Patch, SplitPatch } from "./patches.ts"

/** Beyond this many parts, the parts are joined into one array. */
const MAX_PARTS = 64

export class PatchedBytes {
  readonly byteLength: number
  #parts: ReadonlyArray<Uint8Array>

  constructor(parts: ReadonlyArray<Uint8Array>) {
    this.#parts = parts
    this.byteLength = totalBytes(parts)
    if (parts.length > MAX_PARTS) this.join()
  }

  /** Returns all bytes as one array. */
  join(): Uint8Array {
    if (this.#parts.length !== 1) this.#parts = [concatBytes(this.#parts)]
    return this.#parts[0]!
  }

  patch(patch: Patch): PatchedBytes {
    return new PatchedBytes(this.#patch(patch, 0, this.byteLength))
  }

  patchSplit({ at, first, second }: SplitPatch): PatchedBytes {
    return new PatchedBytes([...this.#patch(first, 0, at), ...this.#patch(second, at, this.byteLength)])
  }

  /** Applies a patch to a range, and returns the parts that replace the range. */
  #patch({ length, parts, tail }: Patch, from: number, to: number): ReadonlyArray<Uint8Array> {
    const changed = concatBytes([...this.#slice(from, Math.min(to, from + length - tail))], length - tail)
    for (const [at, bytes] of parts) changed.set(bytes, at)
    return [changed, ...this.#slice(to - tail, to)].filter(({ byteLength }) => byteLength > 0)
  }

  *#slice(from: number, to: number): Generator<Uint8Array> {
    let at = 0
    for (const part of this.#parts) {
      const end = at + part.byteLength
      if (at >= to) return
      if (end > from) yield at >= from && end <= to ? part : part.subarray(Math.max(0, from - at), to - at)
      at = end
    }
  }
}

export const joinedBytes = (bytes: Uint8Array | PatchedBytes): Uint8Array =>
  bytes instanceof PatchedBytes ? bytes.join() : bytes
