/**
 * Protects the unknown fields of a value that a turn reads, and then sets as a copy that doesn't carry them. The rules are
 * those of a state: the key identifies the fields outside arrays, and `lostFields.ts` decides about the elements. A turn
 * that has read several values may have exchanged them, so its write is refused instead.
 */
import { Result, SchemaAST } from "effect"
import type { PlainCodec } from "../hosted/hostedSworm.ts"
import { structsInArrays, whyFieldsAreLost, withFieldsOfEqualElements } from "./lostFields.ts"
import { collectUnknownFields, withUnknownFields } from "./unknownFields.ts"
import { payloadFingerprint } from "../../protocol/rules/payloadFingerprint.ts"
import { tagVersion, untagVersion } from "../../protocol/wire/versionTag.ts"
import type { EntryKey } from "../../durable/collections/rules.ts"

const AMBIGUOUS_WRITE = "the change would erase a field that this program doesn't declare, and only a spread keeps " +
  "that. Retry when the deploy has finished. To remove a field for good, add a version"

/** The reads and writes of one turn in one collection of its process. */
export class RewrittenValues {
  /** The encoded values that have unknown fields. */
  readonly #values = new Map<EntryKey, unknown>()
  #firstKey: EntryKey | undefined
  #hasReadSeveral = false

  noteRead(key: EntryKey): void {
    this.#hasReadSeveral ||= key !== (this.#firstKey ??= key)
  }

  remember(key: EntryKey, data: unknown): void {
    this.#values.set(key, data)
  }

  /** Forgets a removed value, or all values if `key` is omitted. */
  forget(key?: EntryKey): void {
    if (key === undefined) this.#values.clear()
    else this.#values.delete(key)
  }

  /** Adds the unknown fields of the key's previous value to `data`, or fails with the reason why some would be erased. */
  complete(key: EntryKey, codec: PlainCodec, data: unknown): Result.Result<unknown, string> {
    if (!this.#values.has(key)) return Result.succeed(data)
    const [[previousVersion, before], [version, own]] = [untagVersion(this.#values.get(key)), untagVersion(data)]
    if (version !== previousVersion) return Result.succeed(data)
    const type = SchemaAST.toEncoded(codec.schema)
    const [elements, outerFields] = [structsInArrays(type, before), collectUnknownFields(type, before)]
    const withElements = withFieldsOfEqualElements(type, elements, own)
    const problem = whyFieldsAreLost(elements, structsInArrays(type, withElements))
    if (problem !== undefined) return Result.fail(problem)
    const value = outerFields === undefined ? withElements : withUnknownFields(type, withElements, outerFields)
    if (this.#hasReadSeveral && payloadFingerprint(value) !== payloadFingerprint(own)) {
      return Result.fail(AMBIGUOUS_WRITE)
    }
    const completed = tagVersion(version, value)
    this.remember(key, completed)
    return Result.succeed(completed)
  }
}
