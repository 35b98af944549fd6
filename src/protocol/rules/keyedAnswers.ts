/**
 * The answers that a process remembers for messages with a key: a call that is repeated with the same key gets the answer
 * of the first one, and is not executed again.
 *
 * Each snapshot has all answers, and differs from the last one by those that are new. So answers are encoded once, newest
 * first: what a call adds is next to the state, and the rest is the same as before, from the end (`patches.ts`). Older
 * answers are joined to blocks, which never change: replicas and stores have them already.
 *
 * ```text
 *   answer:      [id, sinceMs, kind, value]
 *   its origin:  ["", sinceMs, hash of id, [caller, fingerprint]]     follows the answer, if its message asks for either
 * ```
 *
 * The origin is an entry of its own, since version 0.1.0 demands four fields. It finds the answer by its id, and passes the
 * origin on as an answer that nobody asks for. When it merges two copies it keeps one origin only, perhaps behind another answer.
 */
import { msgpack } from "../wire/codec.ts"
import { hash32 } from "./hash.ts"
import { asArray, asCount, asText, optional } from "../wire/reading.ts"
import { joined } from "../wire/joined.ts"

/** How long an answer is remembered, unless its process type chooses another time. */
export const REMEMBER_MS = 10 * 60_000
/** Limit of one process. Beyond it the process refuses messages with new keys, until the oldest answers expire. */
export const MAX_ANSWERS = 10_000

/** Blocks have this size at least, and this share of those before. */
const MIN_BLOCK_BYTES = 8 * 1024
const BLOCK_SHARE = 1 / 32
/** Expired blocks are dropped when they are this share of all, since the next snapshot is sent whole then. */
const DROPPED_SHARE = 1 / 4

/** The times of one moment: by the steady clock, and in ms since 1970. */
export interface Moment {
  readonly nowMs: number
  readonly wallMs: number
}

export const momentOf = (clocks: { nowMs(): number; wallMs(): number }): Moment => ({
  nowMs: clocks.nowMs(),
  wallMs: clocks.wallMs()
})

/** An answer as frames carry it. */
export type PlainAnswer = readonly [kind: number, value: unknown]

/** Who has sent a message, and with which payload. Each part is known only if the message asks for it. */
export interface Origin {
  readonly caller?: string | undefined
  readonly fingerprint?: string | undefined
}

/** The id of an origin's entry. That of an answer has a line break in it. */
const ORIGIN_ID = ""

/** Identifies a key of one caller; without a caller, a key that all share. */
export const scopedId = (id: string, caller: string | undefined): string =>
  caller === undefined ? id : `\n${caller.length}\n${caller}${id}`

interface Remembered {
  readonly id: string
  readonly origin: Origin | undefined
  /** By the steady clock of this node. */
  readonly untilMs: number
  /** The entries of the answer and of its origin. */
  readonly encoded: Uint8Array
}

const scopedIdOf = ({ id, origin }: Remembered): string => scopedId(id, origin?.caller)

const answerIn = ({ encoded }: Remembered): PlainAnswer => {
  const [, , kind, value] = asArray(msgpack.decodePart(encoded, 0)[0], 4)
  return [asCount(kind), value]
}

/** Encoded answers, which never change. */
export interface AnswerBlock {
  readonly bytes: Uint8Array
  /** When its last answer expires. */
  readonly untilMs: number
}

const encodeEntries = (id: string, [kind, value]: PlainAnswer, sinceMs: number, origin?: Origin): Uint8Array => {
  const answer = new Uint8Array(msgpack.encode([id, sinceMs, kind, value]))
  if (origin === undefined) return answer
  const { caller = null, fingerprint = null } = origin
  const next = msgpack.encode([ORIGIN_ID, sinceMs, hash32(id), [caller, fingerprint]])
  return joined([answer, next])
}

const decodeOrigin = (u: unknown): Origin => {
  const [caller, fingerprint] = asArray(u)
  return { caller: optional(caller, asText), fingerprint: optional(fingerprint, asText) }
}

export class KeyedAnswers {
  /** All answers by `scopedId`, oldest first. */
  readonly #answers = new Map<string, Remembered>()
  /** The latest answer with a caller for each id; allocated with the first one. */
  #ofAnyCaller: Map<string, Remembered> | undefined
  /** The encoded answers before `#recent`, newest first. */
  #blocks: ReadonlyArray<AnswerBlock> = []
  /** The latest answers, oldest first. */
  #recent: Array<Remembered> = []
  #recentBytes = 0
  #blockBytes = 0
  /** Scoped ids of messages that are being handled for the first time. */
  readonly running: Set<string> = new Set()

  get size(): number {
    return this.#answers.size
  }

  /** The size of all answers, encoded. */
  get bytes(): number {
    return this.#blockBytes + this.#recentBytes
  }

  get(id: string, nowMs: number, caller?: string): PlainAnswer | undefined {
    const known = this.#find(id, nowMs, caller)
    return known && answerIn(known)
  }

  /** All answers, with the tags of their messages. */
  get all(): ReadonlyArray<readonly [tag: string, answer: PlainAnswer]> {
    return Array.from(this.#answers.values(), (one) => [one.id.split("\n", 1)[0]!, answerIn(one)])
  }

  /** Whether the answer that `get` returns is known to belong to another payload. */
  isOfOtherPayload(id: string, nowMs: number, { caller, fingerprint }: Origin): boolean {
    const first = this.#find(id, nowMs, caller)?.origin?.fingerprint
    return first !== undefined && fingerprint !== undefined && first !== fingerprint
  }

  /**
   * Finds the answer for a caller. While a rollout changes whether a message names callers, the first call or its repetition
   * has none: they match all the same, or the message would be executed twice.
   */
  #find(id: string, nowMs: number, caller: string | undefined): Remembered | undefined {
    const own = this.#answers.get(scopedId(id, caller))
    if (own !== undefined && own.untilMs > nowMs) return own
    const shared = caller === undefined ? this.#ofAnyCaller?.get(id) : this.#answers.get(id)
    return shared !== undefined && shared.untilMs > nowMs ? shared : undefined
  }

  /** Throws if the value can't be encoded. */
  add(id: string, answer: PlainAnswer, { nowMs, wallMs }: Moment, rememberMs = REMEMBER_MS, origin?: Origin): void {
    this.expire(nowMs)
    this.#append({ id, origin, untilMs: nowMs + rememberMs, encoded: encodeEntries(id, answer, wallMs, origin) })
  }

  #append(one: Remembered): void {
    // an expired answer with this id is replaced, at the end of the order
    const scoped = scopedIdOf(one)
    this.#answers.delete(scoped)
    this.#answers.set(scoped, one)
    if (one.origin?.caller !== undefined) (this.#ofAnyCaller ??= new Map()).set(one.id, one)
    this.#recent.push(one)
    this.#recentBytes += one.encoded.byteLength
    if (this.#recentBytes < Math.max(MIN_BLOCK_BYTES, this.#blockBytes * BLOCK_SHARE)) return
    this.#blocks = [{ bytes: this.recent, untilMs: one.untilMs }, ...this.#blocks]
    this.#blockBytes += this.#recentBytes
    this.#recent = []
    this.#recentBytes = 0
  }

  /** The latest answers, encoded, newest first. They are followed by `blocks`. */
  get recent(): Uint8Array {
    return joined(this.#recent.map(({ encoded }) => encoded).reverse(), this.#recentBytes)
  }

  /** The encoded answers before `recent`, newest first. */
  get blocks(): ReadonlyArray<AnswerBlock> {
    return this.#blocks
  }

  /** The encoded answers of this moment, in constant time: `#recent` only grows, or is replaced. */
  get frozen(): Pick<KeyedAnswers, "blocks" | "bytes" | "recent" | "size"> {
    const [latest, { length }, latestBytes] = [this.#recent, this.#recent, this.#recentBytes]
    return {
      blocks: this.#blocks,
      bytes: this.bytes,
      size: this.size,
      get recent() {
        return joined(latest.slice(0, length).map(({ encoded }) => encoded).reverse(), latestBytes)
      }
    }
  }

  /** All answers, encoded. */
  encode(): Uint8Array {
    return joined([this.recent, ...this.#blocks.map(({ bytes }) => bytes)], this.bytes)
  }

  /** Whether there is no room for one more answer. */
  isFull(nowMs: number, maxBytes: number): boolean {
    if (this.size < MAX_ANSWERS && this.bytes < maxBytes) return false
    this.expire(nowMs, 0)
    return this.size >= MAX_ANSWERS || this.bytes >= maxBytes
  }

  /** Forgets expired answers. Encoded ones are dropped in larger steps, so that snapshots change little. */
  expire(nowMs: number, droppedShare: number = DROPPED_SHARE): void {
    for (const [scoped, one] of this.#answers) {
      if (one.untilMs > nowMs) break
      this.#answers.delete(scoped)
      if (this.#ofAnyCaller?.get(one.id) === one) this.#ofAnyCaller.delete(one.id)
    }
    this.#drop(nowMs, droppedShare)
    const middle = this.#recent[this.#recent.length >> 1]
    if (middle === undefined || middle.untilMs > nowMs) return
    this.#recent = this.#recent.filter(({ untilMs }) => untilMs > nowMs)
    this.#recentBytes = this.#recent.reduce((sum, { encoded }) => sum + encoded.byteLength, 0)
  }

  #drop(nowMs: number, share: number): void {
    if (this.#blocks.length === 0 || this.#blocks.at(-1)!.untilMs > nowMs) return
    const left = this.#blocks.filter(({ untilMs }) => untilMs > nowMs)
    const bytes = left.reduce((sum, { bytes }) => sum + bytes.byteLength, 0)
    if (bytes > this.#blockBytes * (1 - share)) return
    this.#blocks = left
    this.#blockBytes = bytes
  }

  /** Decodes answers that another node, or an earlier copy, has encoded. */
  static decode(bytes: Uint8Array, { nowMs, wallMs }: Moment, rememberMs = REMEMBER_MS): KeyedAnswers {
    const found: Array<Remembered> = []
    let last: { readonly at: number; readonly sinceMs: unknown } | undefined
    for (let at = 0; at < bytes.byteLength;) {
      const [one, end] = msgpack.decodePart(bytes, at)
      const [id, sinceMs, idHash, origin] = asArray(one, 4)
      if (id !== ORIGIN_ID) {
        // a clock that was set back makes an answer new, and never lasting
        const untilMs = nowMs + rememberMs - Math.max(0, wallMs - asCount(sinceMs))
        found.push({ id: asText(id), origin: undefined, untilMs, encoded: bytes.subarray(at, end) })
      } else if (last !== undefined && last.sinceMs === sinceMs && hash32(found.at(-1)!.id) === idHash) {
        found.push({ ...found.pop()!, origin: decodeOrigin(origin), encoded: bytes.subarray(last.at, end) })
      }
      last = id === ORIGIN_ID ? undefined : { at, sinceMs }
      at = end
    }
    return KeyedAnswers.#of(found.reverse(), nowMs)
  }

  /** Joins the answers of two copies of a process. */
  static merge(mine: KeyedAnswers | undefined, theirs: KeyedAnswers | undefined): KeyedAnswers | undefined {
    if (mine === undefined || theirs === undefined) return mine ?? theirs
    // of two answers to one message, this copy's is added last, and stays
    const all = [...theirs.#answers.values(), ...mine.#answers.values()]
    const latest = new Map(all.map((one) => [scopedIdOf(one), one]))
    return KeyedAnswers.#of([...latest.values()].sort((a, b) => a.untilMs - b.untilMs), -Infinity)
  }

  static #of(all: ReadonlyArray<Remembered>, nowMs: number): KeyedAnswers {
    const answers = new KeyedAnswers()
    for (const one of all) if (one.untilMs > nowMs) answers.#append(one)
    return answers
  }
}
