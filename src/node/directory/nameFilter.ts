/**
 * Tells that a name is none of some others, without a look-up, and from its bytes without a string. Most names that arrive from
 * other nodes are new here. After Bloom, "Space/Time Trade-offs in Hash Coding with Allowable Errors", 1970, with one hash.
 */

/** Most bits of a filter: 256 KiB. */
const MAX_BITS = 2 ** 21
const MIN_BITS = 2 ** 12
/** Bits for each name; with an eighth of them there are too many false alarms. */
const SPACIOUS = 64

export class NameFilter {
  readonly #bits: Uint32Array
  readonly #mask: number
  /** Number of names that may still be added. */
  #room: number

  constructor(names: ReadonlyArray<string>) {
    const bits = Math.min(MAX_BITS, Math.max(MIN_BITS, 2 ** Math.ceil(Math.log2(SPACIOUS * names.length))))
    this.#bits = new Uint32Array(bits / 32)
    this.#mask = bits - 1
    this.#room = 8 * bits / SPACIOUS
    for (const name of names) this.add(name)
  }

  /** Whether it has more names than it was made for, and is of little use. */
  get isFull(): boolean {
    return this.#room < 0
  }

  add(name: string): void {
    this.#room--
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
    let all = 0
    for (let at = from; at < to; at++) {
      const byte = bytes[at]!
      all |= byte
      hash = mixed(hash, byte)
    }
    return all > 127 || this.#isSet(this.#bitOf(hash))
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
  for (let at = 0; at < name.length; at++) hash = mixed(hash, name.charCodeAt(at))
  return hash
}

// FNV-1a, whose low bits are the weakest
const mixed = (hash: number, code: number): number => Math.imul(hash ^ code, 0x01000193)
