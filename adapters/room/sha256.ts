/**
 * SHA-256, as FIPS 180-4 defines it. A room hashes a secret within a turn, so it can't wait for `crypto.subtle`, and
 * bundlers for browsers reject a module that imports `node:crypto`.
 */

const primes = (count: number): ReadonlyArray<number> => {
  const found: Array<number> = []
  for (let next = 2; found.length < count; next++) if (found.every((prime) => next % prime !== 0)) found.push(next)
  return found
}

/** Returns the first 32 bits of the fractional part. */
const fraction = (value: number): number => (value % 1) * 2 ** 32 | 0

const INITIAL = /* @__PURE__ */ Int32Array.from(/* @__PURE__ */ primes(8), (prime) => fraction(Math.sqrt(prime)))
const ROUNDS = /* @__PURE__ */ Int32Array.from(/* @__PURE__ */ primes(64), (prime) => fraction(Math.cbrt(prime)))

const BLOCK_BYTES = 64

const rotate = (word: number, bits: number): number => word >>> bits | word << 32 - bits

const padded = (bytes: Uint8Array): DataView => {
  const blocks = new Uint8Array(Math.ceil((bytes.length + 9) / BLOCK_BYTES) * BLOCK_BYTES)
  blocks.set(bytes)
  blocks[bytes.length] = 0x80
  const view = new DataView(blocks.buffer)
  view.setBigUint64(blocks.length - 8, BigInt(bytes.length * 8))
  return view
}

const compress = (hash: Int32Array, message: DataView, offset: number): void => {
  const words: Array<number> = []
  let [a, b, c, d, e, f, g, h] = hash as unknown as [number, number, number, number, number, number, number, number]
  for (let round = 0; round < 64; round++) {
    if (round < 16) words.push(message.getInt32(offset + 4 * round))
    else {
      const [early, late] = [words[round - 15]!, words[round - 2]!]
      const sigma0 = rotate(early, 7) ^ rotate(early, 18) ^ early >>> 3
      const sigma1 = rotate(late, 17) ^ rotate(late, 19) ^ late >>> 10
      words.push(words[round - 16]! + sigma0 + words[round - 7]! + sigma1 | 0)
    }
    const first = h + (rotate(e, 6) ^ rotate(e, 11) ^ rotate(e, 25)) + (e & f ^ ~e & g) + ROUNDS[round]! + words[round]!
    const second = (rotate(a, 2) ^ rotate(a, 13) ^ rotate(a, 22)) + (a & b ^ a & c ^ b & c)
    ;[h, g, f, e, d, c, b, a] = [g, f, e, d + first | 0, c, b, a, first + second | 0]
  }
  hash.set([a, b, c, d, e, f, g, h].map((word, at) => word + hash[at]!))
}

/** Returns the digest of a string's UTF-8, in hexadecimal. */
export const sha256 = (text: string): string => {
  const [hash, message] = [INITIAL.slice(), padded(new TextEncoder().encode(text))]
  for (let offset = 0; offset < message.byteLength; offset += BLOCK_BYTES) compress(hash, message, offset)
  return Array.from(hash, (word) => (word >>> 0).toString(16).padStart(8, "0")).join("")
}
