/**
 * A pool of buffers for large frames, which are sent without a copy. A node that joins is sent thousands of them. With a new
 * buffer for each, V8 would collect the sender's whole heap after every 64 MB, which delays its calls.
 */
import { Buffer } from "node:buffer"

/** Smaller frames are cheap to allocate, and share a message with others. */
const MIN_BYTES = 8 * 1024
const BUFFER_BYTES = 80 * 1024
/** Limit of unused buffers that are kept. */
const MAX_FREE = 16

export class LentFrames {
  /** Bytes that stay free before each frame. */
  readonly #header: number
  readonly #free: Array<Buffer> = []
  /** Frames that were lent and not yet sent, with their buffers. One that is never sent is left to the garbage collector. */
  readonly #lent = new WeakMap<Uint8Array, Buffer>()

  constructor(header: number) {
    this.#header = header
  }

  /** Returns room for a frame; `undefined` if it is too small or too large for the pool. */
  lend(bytes: number): Uint8Array | undefined {
    if (bytes < MIN_BYTES || this.#header + bytes > BUFFER_BYTES) return undefined
    const buffer = this.#free.pop() ?? Buffer.allocUnsafeSlow(BUFFER_BYTES)
    const frame = buffer.subarray(this.#header, this.#header + bytes)
    this.#lent.set(frame, buffer)
    return frame
  }

  isLent(frame: Uint8Array): boolean {
    return frame.byteLength >= MIN_BYTES && this.#lent.has(frame)
  }

  /** Returns the buffer of a lent frame, which is passed to `release` once it is sent. */
  take(frame: Uint8Array): Buffer {
    const buffer = this.#lent.get(frame)!
    this.#lent.delete(frame)
    return buffer
  }

  release(buffer: Buffer): void {
    if (this.#free.length < MAX_FREE) this.#free.push(buffer)
  }
}
