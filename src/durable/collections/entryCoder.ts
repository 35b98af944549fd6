/** Checks and encodes the keys and values of one collection. */
import { Exit, Result } from "effect"
import {
  decodeKey,
  encodeKey,
  endOfPrefix,
  type EntryKey,
  keyAfter,
  MAX_KEY_BYTES,
  MAX_PAGE_ENTRIES,
  MAX_VALUE_BYTES
} from "./rules.ts"
import { msgpack } from "../../protocol/wire/codec.ts"
import type { RangeEntry } from "../../model/rows/transactions.ts"
import { compareUtf8 } from "../../util/compareUtf8.ts"
import { describe } from "../../util/describe.ts"
import { untagVersion } from "../../protocol/wire/versionTag.ts"
import type { DeclaredCollection, EntryAccess } from "../../model/hosted/declaredCollections.ts"
import type { PlainCodec } from "../../model/hosted/hostedSworm.ts"
import { carryingEverywhere } from "../../model/schemas/carriedFields.ts"
import { declaresAllFields } from "../../model/schemas/droppedFields.ts"
import { RewrittenValues } from "../../model/schemas/rewrittenValues.ts"
import { codecAfterReading, writesVersion } from "../../model/schemas/versionedCodec.ts"

/** The error for a key, a value or a range that is invalid for its collection. */
export class InvalidEntryError extends Error {}

interface EntryRange {
  readonly prefix?: string | undefined
  readonly after?: EntryKey | undefined
  readonly before?: EntryKey | undefined
  readonly reverse?: boolean | undefined
  readonly limit?: number | undefined
}

/** The process, and the turn, for which a value is read or written. */
type User = Pick<EntryAccess, "owner" | "turn">

const encoder = new TextEncoder()

const formatKey = (key: unknown): string => typeof key === "string" ? JSON.stringify(key.slice(0, 60)) : String(key)

/** Encodes and decodes the entries of one collection. All methods throw `InvalidEntryError` for invalid input. */
export class EntryCoder {
  readonly #collection: DeclaredCollection
  /**
   * The codec with which each process writes its entries. After a process has read an entry of a later schema version,
   * the process writes that version under all keys, because it may copy a value from one key to another.
   */
  readonly #codecsByOwner = new WeakMap<object, PlainCodec>()
  readonly #rewrittenByTurn = new WeakMap<object, RewrittenValues>()
  #hasReadUnknownFields = false

  constructor(collection: DeclaredCollection) {
    this.#collection = collection
  }

  key(key: EntryKey): string {
    if (this.#collection.keys === "integer") {
      if (!Number.isSafeInteger(key)) throw new InvalidEntryError(`the key ${formatKey(key)} is not a safe integer`)
    } else if (typeof key !== "string" || !key.isWellFormed()) {
      throw new InvalidEntryError(`the key ${formatKey(key)} is not a well-formed string`)
    } else if (3 * key.length > MAX_KEY_BYTES && encoder.encode(key).length > MAX_KEY_BYTES) {
      throw new InvalidEntryError(`the key that begins with ${formatKey(key)} takes more than ${MAX_KEY_BYTES} bytes`)
    }
    return encodeKey(key)
  }

  keys(keys: ReadonlyArray<EntryKey>): ReadonlyArray<string> {
    if (keys.length > MAX_PAGE_ENTRIES) {
      throw new InvalidEntryError(`at most ${MAX_PAGE_ENTRIES} keys can be read at once, not ${keys.length}`)
    }
    return keys.map((key) => this.key(key))
  }

  range({ after, before, limit = 100, prefix, reverse }: EntryRange): Parameters<EntryAccess["list"]>[1] {
    if (!Number.isInteger(limit) || limit < 1 || limit > MAX_PAGE_ENTRIES) {
      throw new InvalidEntryError(`the limit of a page is from 1 to ${MAX_PAGE_ENTRIES}, not ${limit}`)
    }
    const start = prefix === undefined ? "" : this.key(prefix)
    const from = [start, ...after === undefined ? [] : [keyAfter(this.key(after))]].sort(compareUtf8).at(-1)!
    const to = [endOfPrefix(start) ?? "~", ...before === undefined ? [] : [this.key(before)]].sort(compareUtf8)[0]!
    return { from, to, limit, isReversed: reverse }
  }

  #codecOf(owner: object): PlainCodec {
    return this.#codecsByOwner.get(owner) ?? this.#collection.codec
  }

  encode(key: EntryKey, value: unknown, user: User): Uint8Array {
    const codec = this.#codecOf(user.owner)
    const encoded = (this.#hasReadUnknownFields ? carryingEverywhere(codec) : codec).encode(value)
    if (encoded._tag === "Failure") {
      throw new InvalidEntryError(`the value of ${formatKey(key)} does not encode: ${describe(encoded)}`)
    }
    const bytes = msgpack.encode(this.#withPreviousFields(key, codec, encoded.value, user))
    if (bytes.length > MAX_VALUE_BYTES) {
      throw new InvalidEntryError(
        `the value of ${formatKey(key)} takes ${bytes.length} bytes, more than ${MAX_VALUE_BYTES}`
      )
    }
    return new Uint8Array(bytes)
  }

  #rewrittenIn({ turn }: User): RewrittenValues | undefined {
    return turn && this.#rewrittenByTurn.getOrInsertComputed(turn, () => new RewrittenValues())
  }

  #withPreviousFields(key: EntryKey, codec: PlainCodec, data: unknown, user: User): unknown {
    const rewritten = this.#hasReadUnknownFields ? this.#rewrittenIn(user) : undefined
    return rewritten === undefined ? data : Result.getOrThrowWith(
      rewritten.complete(key, codec, data),
      (problem) => new InvalidEntryError(`the value of ${formatKey(key)} is not written: ${problem}`)
    )
  }

  /** Notes the removal of an encoded key, or of all keys, so that a later value inherits no unknown fields. */
  noteRemoval(user: User, encodedKey?: string): void {
    if (!this.#hasReadUnknownFields) return
    this.#rewrittenIn(user)?.forget(encodedKey === undefined ? undefined : decodeKey(encodedKey))
  }

  decode(key: EntryKey, bytes: Uint8Array, user?: User): unknown {
    let decoded: Exit.Exit<unknown, unknown>
    try {
      // The bytes are copied, because binary fields are decoded as views of them, and later reads may share the
      // original.
      const data = msgpack.decode(new Uint8Array(bytes))
      decoded = this.#collection.codec.decode(data)
      if (user !== undefined && this.#collection.codec.versions !== undefined) {
        this.#codecsByOwner.set(user.owner, codecAfterReading(this.#codecOf(user.owner), untagVersion(data)[0]))
      }
      if (user !== undefined && decoded._tag === "Success") decoded = this.#decodeCarrying(key, data, user) ?? decoded
    } catch (error) {
      decoded = Exit.fail(error)
    }
    if (decoded._tag === "Success") return decoded.value
    throw new InvalidEntryError(
      `the stored value of ${formatKey(key)} can't be read by this program: ${describe(decoded)}`
    )
  }

  /** Decodes a value with the fields that only another version of the program declares, if it has any. */
  #decodeCarrying(key: EntryKey, data: unknown, user: User): Exit.Exit<unknown, unknown> | undefined {
    const rewritten = this.#rewrittenIn(user)
    rewritten?.noteRead(key)
    const [version, value] = untagVersion(data)
    const codec = codecAfterReading(this.#collection.codec, version)
    if (!writesVersion(codec, version) || declaresAllFields(codec, value)) return undefined
    this.#hasReadUnknownFields = true
    rewritten?.remember(key, data)
    const decoded = carryingEverywhere(codec).decode(data)
    return decoded._tag === "Success" ? decoded : undefined
  }

  entry([encoded, bytes]: RangeEntry, user?: User): { readonly key: EntryKey; readonly value: unknown } {
    const key = decodeKey(encoded)
    if ((typeof key === "number") !== (this.#collection.keys === "integer")) {
      throw new InvalidEntryError(`the stored key ${formatKey(key)} is no ${this.#collection.keys}`)
    }
    return { key, value: this.decode(key, bytes, user) }
  }
}
