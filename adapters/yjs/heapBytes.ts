/**
 * Estimates the memory that Yjs needs for the content of an update. The encoded size says little about that: a long text takes
 * about its size, and a table of `Y.Map`s thirty times as much. The constants are measured on Node.
 */
import * as Y from "yjs"

/** No update has a higher estimate than this many times its size. */
export const MAX_HEAP_RATIO = 200

const ITEM_BYTES = 260
/** A nested type, such as a `Y.Map`, takes this much in addition to its item. */
const TYPE_BYTES = 480
const BUFFER_BYTES = 200
const STRING_BYTES = 64
const OBJECT_BYTES = 48
const ARRAY_BYTES = 128
const VALUE_BYTES = 16
/** A deleted range is encoded in about four bytes, which become an object while the update is applied. */
const BYTES_PER_DELETION_BYTE = 12

/** The tags with which lib0 encodes the values that contain other values. */
const [ARRAY_TAG, OBJECT_TAG] = [117, 118]

/** Adds up the sizes of what Yjs reads through it. */
class WeighingDecoder extends Y.UpdateDecoderV1 {
  heapBytes = 0

  override readInfo(): number {
    this.heapBytes += ITEM_BYTES
    return super.readInfo()
  }

  override readTypeRef(): number {
    this.heapBytes += TYPE_BYTES
    return super.readTypeRef()
  }

  override readBuf(): Uint8Array {
    this.heapBytes += BUFFER_BYTES
    return super.readBuf()
  }

  override readString(): string {
    this.heapBytes += STRING_BYTES
    return super.readString()
  }

  override readJSON(): unknown {
    this.heapBytes += OBJECT_BYTES
    return super.readJSON()
  }

  /** Skips a value instead of building it, because a single value may already be too large for the heap. */
  override readAny(): null {
    const { restDecoder } = this
    const tag = restDecoder.arr[restDecoder.pos]
    this.heapBytes += VALUE_BYTES
    if (tag !== ARRAY_TAG && tag !== OBJECT_TAG) return (super.readAny(), null)
    this.heapBytes += tag === ARRAY_TAG ? ARRAY_BYTES : OBJECT_BYTES
    restDecoder.pos++
    for (let count = this.readLen(); count > 0; count--) {
      if (tag === OBJECT_TAG) this.readKey()
      this.readAny()
    }
    return null
  }
}

/** Returns the estimate without keeping any item in memory, and throws if the update can't be decoded. */
export const heapBytesOf = (update: Uint8Array): number => {
  let decoder!: WeighingDecoder
  // Yjs takes the decoder's class, so this constructor is the only way to reach the instance.
  const Decoder = function (bytes: WeighingDecoder["restDecoder"]) {
    return decoder = new WeighingDecoder(bytes)
  }
  Y.parseUpdateMetaV2(update, Decoder as never)
  const itemsLength = decoder.restDecoder.pos
  // A character takes up to two bytes in memory.
  return decoder.heapBytes + 2 * itemsLength + BYTES_PER_DELETION_BYTE * (update.length - itemsLength)
}
