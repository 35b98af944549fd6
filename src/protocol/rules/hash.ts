/**
 * The hash of names and nodes: MurmurHash3 (x86, 32 bit) over UTF-8, written here so that every runtime and every
 * version of it places a name alike. `HASH_ID` is exchanged in the handshake; nodes with different values reject each
 * other.
 *
 * Source: Austin Appleby, MurmurHash3, 2011 (public domain); scores after Thaler and Ravishankar, "Using name-based
 * mappings to increase hit rates", 1998 (rendezvous hashing).
 */

/** Names the hash and the way scores are made from it. Two nodes must agree on it to share a cluster. */
export const HASH_ID: string = "murmur3-32/1"

const C1 = 0xcc9e2d51
const C2 = 0x1b873593

const mixBlock = (hash: number, block: number): number => {
  let k = Math.imul(block, C1)
  k = (k << 15) | (k >>> 17)
  hash ^= Math.imul(k, C2)
  hash = (hash << 13) | (hash >>> 19)
  return (Math.imul(hash, 5) + 0xe6546b64) | 0
}

/** Scrambles the bytes after the last whole four-byte block, as MurmurHash3 does with its tail. */
const mixTail = (block: number): number => {
  const k = Math.imul(block, C1)
  return Math.imul((k << 15) | (k >>> 17), C2)
}

/** The finalizer of MurmurHash3: spreads every bit of its input over the 32 bits of its result. */
export const mix32 = (value: number): number => {
  let h = value ^ (value >>> 16)
  h = Math.imul(h, 0x85ebca6b)
  h ^= h >>> 13
  h = Math.imul(h, 0xc2b2ae35)
  return (h ^ (h >>> 16)) >>> 0
}

/** Caches the last hashed string, since a registration hashes its name several times in a row. */
const lastHashed = { text: "", hash: 0 }

/** MurmurHash3 of the UTF-8 bytes of `text`. A lone surrogate counts as U+FFFD. */
export const hash32 = (text: string, seed = 0): number => {
  if (seed !== 0) return hashOf(text, seed)
  if (lastHashed.text !== text) {
    lastHashed.hash = hashOf(text, 0)
    lastHashed.text = text
  }
  return lastHashed.hash
}

const hashOf = (text: string, seed: number): number => {
  let hash = seed | 0
  const wholeBlocksLength = text.length & ~3
  for (let i = 0; i < wholeBlocksLength; i += 4) {
    const a = text.charCodeAt(i)
    const b = text.charCodeAt(i + 1)
    const c = text.charCodeAt(i + 2)
    const d = text.charCodeAt(i + 3)
    if ((a | b | c | d) >= 0x80) return hashOfBytes(text, seed)
    hash = mixBlock(hash, a | b << 8 | c << 16 | d << 24)
  }
  if (wholeBlocksLength === text.length) return mix32(hash ^ wholeBlocksLength)
  let block = 0
  for (let i = wholeBlocksLength; i < text.length; i++) {
    const code = text.charCodeAt(i)
    if (code >= 0x80) return hashOfBytes(text, seed)
    block |= code << ((i - wholeBlocksLength) * 8)
  }
  return mix32(hash ^ mixTail(block) ^ text.length)
}

const encoder = new TextEncoder()
/**
 * A shared buffer for the UTF-8 of short strings, since allocating takes longer than hashing. A code unit takes at most
 * three bytes.
 */
const scratch = new Uint8Array(3 * 1024)

/** Hashes text with non-ASCII characters. `hashOf` gives the same result for ASCII, without encoding it. */
const hashOfBytes = (text: string, seed: number): number => {
  const bytes = 3 * text.length <= scratch.length ? scratch : new Uint8Array(3 * text.length)
  const { written } = encoder.encodeInto(text.toWellFormed(), bytes)
  let hash = seed | 0
  let block = 0
  for (let at = 0; at < written; at++) {
    block |= bytes[at]! << 8 * (at & 3)
    if ((at & 3) < 3) continue
    hash = mixBlock(hash, block)
    block = 0
  }
  return mix32(hash ^ mixTail(block) ^ written)
}

/** Returns a 64-bit hash as a string. */
export const hash64 = (text: string): string => [1, 2].map((seed) => hash32(text, seed).toString(36)).join("-")

/**
 * The rendezvous score of a name on a node, from the hashes of both. The node with the highest score is the name's
 * home.
 */
export const score = (nameHash: number, nodeHash: number): number => mix32(nameHash ^ Math.imul(nodeHash, 0x9e3779b1))

/**
 * Rendezvous hashing: returns the member with the highest score for a key, or `undefined` if there are no members. The
 * lowest id breaks ties. When a member joins or leaves, only the keys that it gains or had move.
 */
export const rendezvous = <M extends { readonly id: string; readonly hash: number }>(
  keyHash: number,
  members: ReadonlyArray<M>
): M | undefined => {
  if (members.length === 1) return members[0]
  let best: M | undefined
  let bestScore = -1
  for (const member of members) {
    const memberScore = score(keyHash, member.hash)
    if (memberScore > bestScore || (memberScore === bestScore && best !== undefined && member.id < best.id)) {
      best = member
      bestScore = memberScore
    }
  }
  return best
}

const LN2 = 0.6931471805599453

/**
 * The natural logarithm of a number in (0, 1], from sums and products alone: `Math.log` may differ in its last digit
 * from one runtime to the next, and nodes of different runtimes must agree on every score.
 */
export const ln = (x: number): number => {
  let mantissa = x
  let exponent = 0
  while (mantissa < 0.75) {
    mantissa *= 2
    exponent--
  }
  // ln m = 2 artanh((m - 1) / (m + 1)); |t| <= 1/7, so twelve terms are exact to the last digit but one
  const t = (mantissa - 1) / (mantissa + 1)
  const square = t * t
  let sum = 0
  for (let k = 23; k >= 1; k -= 2) sum = sum * square + 1 / k
  return exponent * LN2 + 2 * t * sum
}

/**
 * Weighted rendezvous hashing: a node with twice the weight has twice the names, and changing one weight moves only the
 * names that this node gains or loses. Schindelhauer and Schomaker, "Weighted Distributed Hash Tables", 2005.
 */
export const weightedScore = (nameHash: number, nodeHash: number, weight: number): number =>
  weight <= 0 ? 0 : -weight / ln((score(nameHash, nodeHash) + 0.5) / 4294967296)

/** The hash of a node's point on a consistent-hashing ring. */
export const pointHash = (nodeHash: number, point: number): number => mix32(nodeHash ^ Math.imul(point + 1, 0x85ebca77))
