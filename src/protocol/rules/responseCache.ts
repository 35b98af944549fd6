/**
 * The responses that a process remembers for messages with an idempotency key. A retry with the same key gets the
 * response of the first call, and is not executed again.
 *
 * Each snapshot contains all responses, and differs from the previous snapshot only by the new responses. Each response
 * is therefore encoded once, and the newest comes first: a call adds its bytes next to the state, and the end of the
 * snapshot stays the same (`patches.ts`). Older responses are joined into immutable blocks, which replicas and stores
 * already have.
 *
 * ```text
 *   response:    [id, sinceMs, kind, value]
 *   its origin:  ["", sinceMs, hash of id, [caller, fingerprint]]     follows the response, if the message uses either
 * ```
 *
 * The origin of a message, which is its caller and the fingerprint of its payload, is a separate entry, since each
 * entry has exactly four fields. A stored origin may follow a different response, so it has the hash of its response's id.
 */
import { msgpack } from "../wire/codec.ts"
import { concatBytes } from "../wire/concatBytes.ts"
import { asArray, asCount, asText, optional } from "../wire/decoders.ts"
import { hash32 } from "./hash.ts"
import { idOfAnyCaller, spentHash, type SpentKey } from "./spentKeys.ts"

/** How long a process in memory remembers a response, unless its type chooses another time. */
export const RESPONSE_RETENTION_MS = 10 * 60_000
/** How long a durable process remembers a response, unless its type chooses another time. */
export const DURABLE_RETENTION_MS = 24 * 3_600_000
/**
 * The most responses that a process has in memory. Beyond that, a durable process puts responses into the store, and any
 * other process rejects messages with new keys until the oldest responses expire.
 */
export const MAX_ANSWERS = 10_000

/** Older responses are joined into immutable blocks, and a new block has at least this size. */
const MIN_BLOCK_BYTES = 8 * 1024
/** A new block of responses has at least this fraction of the total size of the earlier blocks. */
const BLOCK_SHARE = 1 / 32
/**
 * Blocks of expired responses are dropped only once they make up this fraction of all blocks, because the next snapshot
 * must then be sent whole instead of as a patch.
 */
const DROPPED_SHARE = 1 / 4

/** One moment on both clocks: the monotonic clock, and the wall clock in ms since 1970. */
export interface ClockReading {
  readonly nowMs: number
  readonly wallMs: number
}

export const currentMoment = (clocks: { nowMs(): number; wallMs(): number }): ClockReading => ({
  nowMs: clocks.nowMs(),
  wallMs: clocks.wallMs()
})

/** A response in the form in which frames carry it. */
export type PlainResponse = readonly [kind: number, value: unknown]

/**
 * The caller of a message, and the fingerprint of its payload. Each field is set only if the message's declaration uses
 * it.
 */
export interface Origin {
  readonly caller?: string | undefined
  /** A payload can have several fingerprints, which are separated by spaces. */
  readonly fingerprint?: string | undefined
}

/** Begins the id of an entry that has only the hash of a spent key. No message has an empty tag. */
const SPENT_ID_PREFIX = "\nspent "

/**
 * The id that marks an encoded entry as the `Origin` of the preceding response. The id can't collide with the id of a
 * response, which always contains a line break.
 */
const ORIGIN_ID = ""

/** Returns the id of an idempotency key within the scope of one caller. Without a caller, all callers share the key. */
export const scopedId = (id: string, caller: string | undefined): string =>
  caller === undefined ? id : `\n${caller.length}\n${caller}${id}`

interface RememberedResponse {
  readonly id: string
  readonly origin: Origin | undefined
  /** When the response expires, by the monotonic clock of this node. */
  readonly untilMs: number
  /** The encoded response, followed by its encoded `origin` if it has one. */
  readonly encoded: Uint8Array
}

const scopedIdOf = ({ id, origin }: RememberedResponse): string => scopedId(id, origin?.caller)

const decodeRememberedResponse = ({ encoded }: RememberedResponse): PlainResponse => {
  const [, , kind, value] = asArray(msgpack.decodePart(encoded, 0)[0], 4)
  return [asCount(kind), value]
}

/** An immutable block of encoded responses. */
export interface ResponseBlock {
  readonly bytes: Uint8Array
  /** When the newest response in the block expires. */
  readonly untilMs: number
}

const encodeEntries = (id: string, [kind, value]: PlainResponse, sinceMs: number, origin?: Origin): Uint8Array => {
  const response = new Uint8Array(msgpack.encode([id, sinceMs, kind, value]))
  if (origin === undefined) return response
  const { caller = null, fingerprint = null } = origin
  const encodedOrigin = msgpack.encode([ORIGIN_ID, sinceMs, hash32(id), [caller, fingerprint]])
  return concatBytes([response, encodedOrigin])
}

const decodeOrigin = (u: unknown): Origin => {
  const [caller, fingerprint] = asArray(u)
  return { caller: optional(caller, asText), fingerprint: optional(fingerprint, asText) }
}

/** The responses that one process remembers, by the idempotency keys of their messages. */
export class ResponseCache {
  /** All responses by `scopedId`, oldest first. */
  readonly #responses = new Map<string, RememberedResponse>()
  /** For each id, the latest response that has a caller. The map is allocated on first use. */
  #latestOfAnyCaller: Map<string, RememberedResponse> | undefined
  /** The older responses, encoded and joined into immutable blocks, newest first. `#recentResponses` has the newer responses. */
  #blocks: ReadonlyArray<ResponseBlock> = []
  /** The responses that are not in a block yet, oldest first. */
  #recentResponses: Array<RememberedResponse> = []
  #recentBytes = 0
  #blockBytes = 0
  /** The idempotency keys, as `scopedId` returns them, of the messages that are being handled for the first time. */
  readonly running: Set<string> = new Set()

  get size(): number {
    return this.#responses.size
  }

  /** The encoded size of all responses. */
  get bytes(): number {
    return this.#blockBytes + this.#recentBytes
  }

  /** Returns the response for a caller. A match with and without a caller ends `earlierMs` before the response expires. */
  get(id: string, nowMs: number, caller?: string, earlierMs = 0): PlainResponse | undefined {
    const remembered = this.#find(id, nowMs, caller, earlierMs)
    return remembered && decodeRememberedResponse(remembered)
  }

  /** All responses, with the tags of their messages. */
  get all(): ReadonlyArray<readonly [tag: string, answer: PlainResponse]> {
    return Array.from(
      this.#responses.values(),
      (response) => [response.id.split("\n", 1)[0]!, decodeRememberedResponse(response)]
    )
  }

  /** Returns the fingerprints of the payload to which the result of `get` belongs, if they are known. */
  fingerprintsOf(id: string, nowMs: number, caller?: string, earlierMs = 0): ReadonlyArray<string> | undefined {
    return this.#find(id, nowMs, caller, earlierMs)?.origin?.fingerprint?.split(" ")
  }

  /**
   * Finds the response for a caller. While a rollout changes whether a message scopes its keys by caller, either the
   * first call or its retry has no caller. The two must still match, or the message would be executed twice. Such
   * a match may give a caller another's response, so it may end earlier.
   */
  #find(id: string, nowMs: number, caller: string | undefined, earlierMs: number): RememberedResponse | undefined {
    const callerResponse = this.#responses.get(scopedId(id, caller))
    if (callerResponse !== undefined && callerResponse.untilMs > nowMs) return callerResponse
    const sharedResponse = caller === undefined ? this.#latestOfAnyCaller?.get(id) : this.#responses.get(id)
    return sharedResponse !== undefined && sharedResponse.untilMs - earlierMs > nowMs ? sharedResponse : undefined
  }

  /** Remembers the response for an idempotency key. Throws if the response's value can't be encoded. */
  add(
    id: string,
    response: PlainResponse,
    { nowMs, wallMs }: ClockReading,
    rememberMs = RESPONSE_RETENTION_MS,
    origin?: Origin
  ): void {
    this.expire(nowMs)
    this.#append({ id, origin, untilMs: nowMs + rememberMs, encoded: encodeEntries(id, response, wallMs, origin) })
  }

  #append(response: RememberedResponse): void {
    // Deleting first moves the id to the end of the map if an expired response still has that id.
    const key = scopedIdOf(response)
    this.#responses.delete(key)
    this.#responses.set(key, response)
    if (response.origin?.caller !== undefined) (this.#latestOfAnyCaller ??= new Map()).set(response.id, response)
    this.#recentResponses.push(response)
    this.#recentBytes += response.encoded.byteLength
    if (this.#recentBytes < Math.max(MIN_BLOCK_BYTES, this.#blockBytes * BLOCK_SHARE)) return
    this.#blocks = [{ bytes: this.recent, untilMs: response.untilMs }, ...this.#blocks]
    this.#blockBytes += this.#recentBytes
    this.#recentResponses = []
    this.#recentBytes = 0
  }

  /** The encoded responses that are not in a block yet, newest first. In a snapshot, `blocks` follow them. */
  get recent(): Uint8Array {
    return concatBytes(this.#recentResponses.map(({ encoded }) => encoded).reverse(), this.#recentBytes)
  }

  /** The encoded responses that are older than `recent`, newest first. */
  get blocks(): ReadonlyArray<ResponseBlock> {
    return this.#blocks
  }

  /**
   * An immutable view of the current responses. Creating it takes constant time, because `#recentResponses` is only appended to
   * or replaced.
   */
  get frozen(): Pick<ResponseCache, "blocks" | "bytes" | "recent" | "size"> {
    const [recentResponses, { length }, latestBytes] = [this.#recentResponses, this.#recentResponses, this.#recentBytes]
    return {
      blocks: this.#blocks,
      bytes: this.bytes,
      size: this.size,
      get recent() {
        return concatBytes(recentResponses.slice(0, length).map(({ encoded }) => encoded).reverse(), latestBytes)
      }
    }
  }

  /** Encodes all responses. */
  encode(): Uint8Array {
    return concatBytes([this.recent, ...this.#blocks.map(({ bytes }) => bytes)], this.bytes)
  }

  /** Whether there is no room for another response. */
  isFull(nowMs: number, maxBytes: number): boolean {
    if (this.size < MAX_ANSWERS && this.bytes < maxBytes) return false
    this.expire(nowMs, 0)
    return this.size >= MAX_ANSWERS || this.bytes >= maxBytes
  }

  /**
   * Removes expired responses. Their encoded bytes are dropped in larger batches, so that successive snapshots differ
   * little.
   */
  expire(nowMs: number, droppedShare: number = DROPPED_SHARE): void {
    for (const [key, response] of this.#responses) {
      if (response.untilMs > nowMs) break
      this.#responses.delete(key)
      if (this.#latestOfAnyCaller?.get(response.id) === response) this.#latestOfAnyCaller.delete(response.id)
    }
    this.#dropExpiredBlocks(nowMs, droppedShare)
    const middle = this.#recentResponses[this.#recentResponses.length >> 1]
    if (middle === undefined || middle.untilMs > nowMs) return
    this.#recentResponses = this.#recentResponses.filter(({ untilMs }) => untilMs > nowMs)
    this.#recentBytes = this.#recentResponses.reduce((sum, { encoded }) => sum + encoded.byteLength, 0)
  }

  #dropExpiredBlocks(nowMs: number, share: number): void {
    if (this.#blocks.length === 0 || this.#blocks.at(-1)!.untilMs > nowMs) return
    const remainingBlocks = this.#blocks.filter(({ untilMs }) => untilMs > nowMs)
    const bytes = remainingBlocks.reduce((sum, { bytes }) => sum + bytes.byteLength, 0)
    if (bytes > this.#blockBytes * (1 - share)) return
    this.#blocks = remainingBlocks
    this.#blockBytes = bytes
  }

  // ---- spent keys

  /** Returns what remains of the latest `count` unexpired responses when their process stops, oldest first. */
  spentKeys(nowMs: number, count: number = Infinity): ReadonlyArray<SpentKey> {
    return [...this.#responses.values()].slice(-count).flatMap((response) => {
      const { id, origin, untilMs } = response
      if (untilMs <= nowMs) return []
      if (id.startsWith(SPENT_ID_PREFIX)) return { hash: id.slice(SPENT_ID_PREFIX.length), untilMs }
      const fingerprints = origin?.fingerprint?.split(" ") ?? [undefined]
      const ids = origin?.caller === undefined ? [id] : [scopedIdOf(response), idOfAnyCaller(id)]
      return fingerprints.flatMap((fingerprint) => ids.map((one) => ({ hash: spentHash(one, fingerprint), untilMs })))
    })
  }

  /**
   * Returns a cache that has only the spent keys of the latest responses, for a `permanent` process in memory that starts over.
   * Half of the room remains for new responses.
   */
  spent({ nowMs, wallMs }: ClockReading, rememberMs: number): ResponseCache {
    return ResponseCache.#fromResponses(
      this.spentKeys(nowMs).slice(-MAX_ANSWERS / 2).map(({ hash, untilMs }) => {
        const [id, sinceMs] = [SPENT_ID_PREFIX + hash, Math.floor(wallMs - Math.max(0, nowMs + rememberMs - untilMs))]
        return { id, origin: undefined, untilMs, encoded: encodeEntries(id, [0, null], sinceMs) }
      })
    )
  }

  hasSpent(hash: string, nowMs: number): boolean {
    return (this.#responses.get(SPENT_ID_PREFIX + hash)?.untilMs ?? -Infinity) > nowMs
  }

  // ---- other instances

  /** Decodes responses that another node or an earlier instance has encoded. */
  static decode(
    bytes: Uint8Array,
    { nowMs, wallMs }: ClockReading,
    rememberMs = RESPONSE_RETENTION_MS
  ): ResponseCache {
    const decoded: Array<RememberedResponse> = []
    let previousResponse: { readonly at: number; readonly sinceMs: unknown } | undefined
    for (let at = 0; at < bytes.byteLength;) {
      const [response, end] = msgpack.decodePart(bytes, at)
      const [id, sinceMs, idHash, origin] = asArray(response, 4)
      if (id !== ORIGIN_ID) {
        // If the clock was set back, the response counts as new, but never lasts longer than `rememberMs`.
        const untilMs = nowMs + rememberMs - Math.max(0, wallMs - asCount(sinceMs))
        decoded.push({ id: asText(id), origin: undefined, untilMs, encoded: bytes.subarray(at, end) })
      } else if (
        previousResponse !== undefined && previousResponse.sinceMs === sinceMs && hash32(decoded.at(-1)!.id) === idHash
      ) {
        decoded.push({
          ...decoded.pop()!,
          origin: decodeOrigin(origin),
          encoded: bytes.subarray(previousResponse.at, end)
        })
      }
      previousResponse = id === ORIGIN_ID ? undefined : { at, sinceMs }
      at = end
    }
    return ResponseCache.#fromResponses(decoded.filter(({ untilMs }) => untilMs > nowMs).reverse())
  }

  /** Merges the responses of two instances of a process. */
  static merge(mine: ResponseCache | undefined, theirs: ResponseCache | undefined): ResponseCache | undefined {
    if (mine === undefined || theirs === undefined) return mine ?? theirs
    // If both instances have a response to one message, this instance's response is added last, and wins.
    const all = [...theirs.#responses.values(), ...mine.#responses.values()]
    const recentResponses = new Map(all.map((response) => [scopedIdOf(response), response]))
    return ResponseCache.#fromResponses(
      [...recentResponses.values()].sort((a, b) => a.untilMs - b.untilMs)
    )
  }

  static #fromResponses(all: ReadonlyArray<RememberedResponse>): ResponseCache {
    const table = new ResponseCache()
    for (const response of all) table.#append(response)
    return table
  }
}
