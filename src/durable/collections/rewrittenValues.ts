/**
 * Keeps the unknown fields of a value that a turn reads, and then writes back as a copy that doesn't carry them. The rules
 * are those of a state: the key identifies the fields outside arrays, and `lostFields.ts` decides about the elements.
 */
import { Result, SchemaAST } from "effect"
import type { PlainCodec } from "../../model/hosted/hostedSworm.ts"
import { structsInArrays, whyFieldsAreLost, withFieldsOfEqualElements } from "../../model/schemas/lostFields.ts"
import { collectUnknownFields, withUnknownFields } from "../../model/schemas/unknownFields.ts"
import { OrderedMap } from "../../protocol/table/orderedMap.ts"
import { tagVersion, untagVersion } from "../../protocol/wire/versionTag.ts"
import { MAX_TURN_WRITES } from "./rules.ts"

/** Remembers the values of one collection in which a running turn or stream has found unknown fields. */
export class RewrittenValues {
  /** The encoded values by their encoded keys. */
  readonly #valuesByWriter = new WeakMap<object, OrderedMap<string, unknown>>()

  remember(writer: object, key: string, data: unknown): void {
    this.#valuesByWriter.getOrInsertComputed(writer, () => new OrderedMap(MAX_TURN_WRITES)).set(key, data)
  }

  /** Forgets a removed value, or all values if `key` is omitted. */
  forget(writer: object, key?: string): void {
    if (key === undefined) this.#valuesByWriter.delete(writer)
    else this.#valuesByWriter.get(writer)?.delete(key)
  }

  /** Adds the unknown fields of the key's previous value to `data`, or fails with the reason why some would be erased. */
  complete(writer: object, key: string, codec: PlainCodec, data: unknown): Result.Result<unknown, string> {
    const previous = this.#valuesByWriter.get(writer)?.get(key)
    if (previous === undefined) return Result.succeed(data)
    const [[previousVersion, before], [version, own]] = [untagVersion(previous), untagVersion(data)]
    if (version !== previousVersion) return Result.succeed(data)
    const type = SchemaAST.toEncoded(codec.schema)
    const [elements, outerFields] = [structsInArrays(type, before), collectUnknownFields(type, before)]
    const value = withFieldsOfEqualElements(type, elements, own)
    const problem = whyFieldsAreLost(elements, structsInArrays(type, value))
    if (problem !== undefined) return Result.fail(problem)
    const completed = tagVersion(version, outerFields ? withUnknownFields(type, value, outerFields) : value)
    this.remember(writer, key, completed)
    return Result.succeed(completed)
  }
}
