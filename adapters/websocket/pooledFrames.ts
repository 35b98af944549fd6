/**
 * A pool of buffers for large frames, which are sent without being copied. A joining node receives thousands of such
 * frames. If the sender allocated a buffer for each frame, V8 would collect its whole heap after every 64 MB, which
 * would delay its calls.
 */
import { Buffer } from "node:buffer"

/** Frames below this size are not pooled, because they are cheap to allocate and share a message with other frames. */
const MIN_BYTES = 8 * 1024
const BUFFER_BYTES = 80 * 1024
/** The maximum number of unused buffers in the pool. */
const MAX_FREE_BUFFERS = 16

export class PooledFrames {
  /** The number of bytes that are reserved for the header before each frame. */
  readonly #headerBytes: number
  readonly #freeBuffers: Array<Buffer> = []
  /**
   * The buffer of each frame that was lent but not yet sent. The map is weak, so a frame that is never sent is garbage
   * collected.
   */
  readonly #bufferByFrame = new WeakMap<Uint8Array, Buffer>()

  constructor(headerBytes: number) {
    this.#headerBytes = headerBytes
  }

  /** Returns space for a frame, or `undefined` if the frame is too small or too large for the pool. */
  lend(bytes: number): Uint8Array | undefined {
    if (bytes < MIN_BYTES || this.#headerBytes + bytes > BUFFER_BYTES) return undefined
    const buffer = this.#freeBuffers.pop() ?? Buffer.allocUnsafeSlow(BUFFER_BYTES)
    const frame = buffer.subarray(this.#headerBytes, this.#headerBytes + bytes)
    this.#bufferByFrame.set(frame, buffer)
    return frame
  }

  isPooledFrame(frame: Uint8Array): boolean {
    return frame.byteLength >= MIN_BYTES && this.#bufferByFrame.has(frame)
  }

  /**
   * Returns the buffer of a frame that `lend` has returned. The caller must pass the buffer to `release` once the frame
   * is sent.
   */
  take(frame: Uint8Array): Buffer {
    const buffer = this.#bufferByFrame.get(frame)!
    this.#bufferByFrame.delete(frame)
    return buffer
  }

  release(buffer: Buffer): void {
    if (this.#freeBuffers.length < MAX_FREE_BUFFERS) this.#freeBuffers.push(buffer)
  }
}
