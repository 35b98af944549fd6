/**
 * A Bloom filter with one hash function. It rules out that a name is in a set, without a map lookup and without
 * decoding the name's bytes, which pays off because most names that arrive from other nodes are new. See Bloom,
 * "Space/Time Trade-offs in Hash Coding with Allowable Errors", 1970.
 */

/** A filter takes at most 256 KiB. */
const MAX_BITS = 2 ** 21
const MIN_BITS = 2 ** 12
/**
 * A new filter has this many bits per name. Once added names have reduced the ratio to an eighth of this number, false
 * positives become too frequent.
 */
const BITS_PER_NAME = 64

/** A Bloom filter of process names. */
export class BloomFilter {
  readonly #bits: Uint32Array
  readonly #mask: number
  /** Number of names that may still be added. */
  #remainingCapacity: number

  constructor(names: ReadonlyArray<string>) {
    const bits = Math.min(MAX_BITS, Math.max(MIN_BITS, 2 ** Math.ceil(Math.log2(BITS_PER_NAME * names.length))))
    this.#bits = new Uint32Array(bits / 32)
    this.#mask = bits - 1
    this.#remainingCapacity = 8 * bits / BITS_PER_NAME
    for (const name of names) this.add(name)
  }

  /** Whether the filter has more names than it was sized for, so that it gives many false positives. */
  get isFull(): boolean {
    return this.#remainingCapacity < 0
  }

  add(name: string): void {
    this.#remainingCapacity--
    const bit = this.#bitOf(hashOf(name))
    this.#bits[bit >>> 5]! |= 1 << (bit & 31)
  }

  /** Whether a name may be one of those that were added. */
  mayHaveText(name: string): boolean {
    return this.#isSet(this.#bitOf(hashOf(name)))
  }

  /** Whether a name in UTF-8 may be one of those that were added. Always `true` for a name that is not plain ASCII. */
  mayHave(bytes: Uint8Array, from: number, to: number): boolean {
    let hash = to - from
    let combinedBits = 0
    for (let index = from; index < to; index++) {
      const byte = bytes[index]!
      combinedBits |= byte
      hash = hashStep(hash, byte)
    }
    return combinedBits > 127 || this.#isSet(this.#bitOf(hash))
  }

  #bitOf(hash: number): number {
    return (hash ^ hash >>> 15) & this.#mask
  }

  #isSet(bit: number): boolean {
    return (this.#bits[bit >>> 5]! >>> (bit & 31) & 1) === 1
  }
}

const hashOf = (name: string): number => {
  let hash = name.length
  for (let index = 0; index < name.length; index++) hash = hashStep(hash, name.charCodeAt(index))
  return hash
}

// This is one step of FNV-1a. Its low bits are the weakest, so `#bitOf` mixes the high bits into them.
const hashStep = (hash: number, code: number): number => Math.imul(hash ^ code, 0x01000193)
