/**
 * HalfSipHash-1-3: a 32-bit hash with a secret key, so that an attacker can't choose names that collide.
 *
 * Source: Aumasson and Bernstein, "SipHash: a fast short-input PRF", 2012; HalfSipHash is its variant for 32-bit words.
 */

/** 64 random bits. */
export type HashKey = readonly [low: number, high: number]

/**
 * Hashes the bytes from `from` to `to`. `salt` gives equal bytes of different kinds different hashes. The hash is
 * signed, because V8 would allocate an unsigned hash on the heap.
 */
export const keyedHash = (key: HashKey, salt: number, bytes: Uint8Array, from: number, to: number): number => {
  const low = key[0] ^ salt
  const high = key[1]
  let v0 = low
  let v1 = high
  let v2 = 0x6c796765 ^ low
  let v3 = 0x74656462 ^ high
  const wholeWordsEnd = from + ((to - from) & ~3)
  for (let at = from; at <= wholeWordsEnd; at += 4) {
    // The last word contains the remaining bytes and the length.
    const word = at < wholeWordsEnd
      ? bytes[at]! | bytes[at + 1]! << 8 | bytes[at + 2]! << 16 | bytes[at + 3]! << 24
      : lastWord(bytes, at, to) | (to - from) << 24
    v3 ^= word
    v0 = (v0 + v1) | 0
    v1 = (v1 << 5 | v1 >>> 27) ^ v0
    v0 = v0 << 16 | v0 >>> 16
    v2 = (v2 + v3) | 0
    v3 = (v3 << 8 | v3 >>> 24) ^ v2
    v0 = (v0 + v3) | 0
    v3 = (v3 << 7 | v3 >>> 25) ^ v0
    v2 = (v2 + v1) | 0
    v1 = (v1 << 13 | v1 >>> 19) ^ v2
    v2 = v2 << 16 | v2 >>> 16
    v0 ^= word
  }
  v2 ^= 0xff
  for (let round = 0; round < 3; round++) {
    v0 = (v0 + v1) | 0
    v1 = (v1 << 5 | v1 >>> 27) ^ v0
    v0 = v0 << 16 | v0 >>> 16
    v2 = (v2 + v3) | 0
    v3 = (v3 << 8 | v3 >>> 24) ^ v2
    v0 = (v0 + v3) | 0
    v3 = (v3 << 7 | v3 >>> 25) ^ v0
    v2 = (v2 + v1) | 0
    v1 = (v1 << 13 | v1 >>> 19) ^ v2
    v2 = v2 << 16 | v2 >>> 16
  }
  return v1 ^ v3
}

const lastWord = (bytes: Uint8Array, from: number, to: number): number => {
  let word = 0
  for (let at = from; at < to; at++) word |= bytes[at]! << 8 * (at - from)
  return word
}
