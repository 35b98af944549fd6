/**
 * Hashes of names for the hash table that finds claims in cold storage. Equal names of different sworms have different
 * hashes.
 */
import { type HashKey, keyedHash } from "./keyedHash.ts"

/** The claim of a longer name is not held as bytes in cold storage, and stays an object. */
export const MAX_NAME_BYTES = 512
/** The most sworms whose hash salts are cached. The cache is limited because peers choose the names of sworms. */
const MAX_SALTS = 1024

/** A name in UTF-8, with its hash. `length` is 0 if the name is too long or not well-formed. */
export interface HashedName {
  readonly bytes: Uint8Array
  readonly length: number
  readonly hash: number
}

const encoder = new TextEncoder()

/** Hashes names with a secret key, and with a salt for each sworm. */
export class NameHashes {
  readonly #key: HashKey
  readonly #salts = new Map<string, number>()
  /** Caches the salt that was used last. `#saltedSworm` is the sworm that the salt belongs to. */
  #salt = 0
  #saltedSworm: string | undefined
  /** Caches the last name, because a new name is looked up just before it is added. */
  readonly #lastName = { sworm: "", name: "", bytes: new Uint8Array(3 * MAX_NAME_BYTES), length: 0, hash: 0 }

  /** `key` is secret, so that no one can choose names that collide. */
  constructor(key: HashKey) {
    this.#key = key
  }

  /** Encodes and hashes a name. The result is valid until the next call. */
  ofText(sworm: string, name: string): HashedName {
    const last = this.#lastName
    if (last.name === name && last.sworm === sworm) return last
    last.sworm = sworm
    last.name = name
    last.length = encode(name, last.bytes)
    last.hash = this.ofBytes(sworm, last.bytes, 0, last.length)
    return last
  }

  ofBytes(sworm: string, bytes: Uint8Array, from: number, to: number): number {
    if (sworm !== this.#saltedSworm) {
      this.#saltedSworm = sworm
      this.#salt = this.#saltOf(sworm)
    }
    return keyedHash(this.#key, this.#salt, bytes, from, to)
  }

  #saltOf(sworm: string): number {
    const cached = this.#salts.get(sworm)
    if (cached !== undefined) return cached
    const bytes = encoder.encode(sworm)
    const salt = keyedHash(this.#key, 0, bytes, 0, bytes.length)
    if (this.#salts.size >= MAX_SALTS) this.#salts.clear()
    this.#salts.set(sworm, salt)
    return salt
  }
}

const encode = (name: string, target: Uint8Array): number => {
  const { length } = name
  if (length > MAX_NAME_BYTES) return 0
  for (let at = 0; at < length; at++) {
    const code = name.charCodeAt(at)
    if (code > 127) return name.isWellFormed() ? encoder.encodeInto(name, target).written : 0
    target[at] = code
  }
  return length
}
