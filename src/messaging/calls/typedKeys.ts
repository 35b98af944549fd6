/** Converts a sworm's typed keys to names, and its metadata to plain data. */
import { Schema, SchemaAST } from "effect"
import { ARGUMENT_ORDER, isProcessType } from "../../model/hosted/typeMismatches.ts"
import { InvalidInput } from "../../SwormError.ts"
import { copyData } from "../../model/schemas/copyData.ts"
import { codecOf, plainCodec, unshared } from "../../model/schemas/plainCodec.ts"
import { describe } from "../../util/describe.ts"
import { orUndefined } from "../../util/orUndefined.ts"

/** Returns JSON with sorted object fields, so that equal keys produce the same name. */
const canonicalJson = (value: unknown): string => {
  if (Array.isArray(value)) return `[${value.map(canonicalJson).join(",")}]`
  if (typeof value !== "object" || value === null) return JSON.stringify(value)
  const fields = Object.entries(value).sort(([a], [b]) => a < b ? -1 : 1)
  return `{${fields.map(([key, field]) => `${JSON.stringify(key)}:${canonicalJson(field)}`).join(",")}}`
}

export interface SwormKeys {
  /** Whether the sworm has no key schema, in which case its keys are its names. */
  readonly areStrings: boolean
  /** Throws `InvalidInput` if a key does not fit its schema. */
  readonly nameOf: (key: unknown) => string
  readonly keyOf: (name: string) => unknown
}

/** The key conversion for a sworm without a key schema: each key is a string, and is used as the name unchanged. */
const stringKeys: SwormKeys = { areStrings: true, nameOf: (key) => key as string, keyOf: (name) => name }

export const makeKeys = (schema: Schema.Top | undefined): SwormKeys => {
  if (schema === undefined) return stringKeys
  // Keys use Effect's unmodified JSON codec, because the name of a key must never change. This codec doesn't reorder
  // the members of unions, and encodes `undefined` as `null`.
  const jsonSchema = Schema.toCodecJson(schema)
  const codec = codecOf(jsonSchema)
  const mayCollide = hasMixedEncodings(SchemaAST.toEncoded(jsonSchema.ast))
  const nameOf = (key: unknown): string => {
    const encoded = codec.encode(key)
    if (encoded._tag === "Failure") {
      const detail = isProcessType(key) ? `it is a process type. ${ARGUMENT_ORDER}` : describe(encoded)
      throw new InvalidInput({ what: "key", detail })
    }
    return typeof encoded.value === "string" ? encoded.value : canonicalJson(encoded.value)
  }
  /**
   * Returns the non-string key that has this name, if there is such a key. Needed if the sworm also has string keys.
   */
  const nonStringKeyOf = (name: string): unknown => {
    for (const data of JSON_START.test(name) ? [parse(name), name] : [name]) {
      const decoded = codec.decode(data)
      if (decoded._tag === "Success" && typeof decoded.value !== "string" && nameOf(decoded.value) === name) {
        return decoded.value
      }
    }
    return undefined
  }
  return {
    areStrings: false,
    nameOf: (key) => {
      const name = nameOf(key)
      // A key is rejected if a key of another type has the same name. The key `undefined` is exempt from this check,
      // because it always shares its name with `null`.
      const other = mayCollide && key !== undefined ? nonStringKeyOf(name) : undefined
      if (other !== undefined && typeof other !== typeof key) throw nameCollisionError(name, typeof key, typeof other)
      return name
    },
    keyOf: (name) => {
      const other = mayCollide ? nonStringKeyOf(name) : undefined
      if (other !== undefined) return other
      if (mayCollide && codec.encode(name)._tag === "Success" && nameOf(name) === name) return name
      const direct = codec.decode(name)
      if (direct._tag === "Success") return direct.value
      const decoded = codec.decode(parse(name))
      if (decoded._tag === "Success") return decoded.value
      throw new InvalidInput({ what: `name "${name}"`, detail: `it does not encode a key: ${describe(decoded)}` })
    }
  }
}

const nameCollisionError = (name: string, type: string, other: string): InvalidInput => {
  const detail = `the ${other} has this name, so the ${type} can't: let the schema of the keys take one of them only`
  return new InvalidInput({ what: `key ${JSON.stringify(name)}`, detail })
}

/** Matches the first character of JSON other than a string. The test avoids parsing most string keys. */
const JSON_START = /^[-\d[{tfn]/

/**
 * Whether two keys of different types could get the same name, because the schema may encode some keys as strings and
 * others differently.
 */
const hasMixedEncodings = (ast: SchemaAST.AST): boolean =>
  ast._tag === "Union"
    ? !ast.types.every((type) => type._tag === "Literal" || type._tag === "Objects")
    : ast._tag === "Declaration" || ast._tag === "Any"

const parse = (text: string): unknown => orUndefined(() => JSON.parse(text))

export interface SwormMetadata {
  /** Throws `InvalidInput` if metadata does not fit its schema. */
  readonly encode: (metadata: unknown) => unknown
  /** Metadata that does not decode, for instance from a node with another schema, counts as missing. */
  readonly decode: (data: unknown) => unknown
}

const schemalessMetadata: SwormMetadata = { encode: copyData, decode: copyData }

export const makeMetadata = (schema: Schema.Top | undefined): SwormMetadata => {
  if (schema === undefined) return schemalessMetadata
  const codec = unshared(plainCodec(schema))
  return {
    encode: (metadata) => {
      if (metadata === undefined) return undefined
      const encoded = codec.encode(metadata)
      if (encoded._tag === "Success") return encoded.value
      throw new InvalidInput({ what: "metadata", detail: describe(encoded) })
    },
    decode: (data) => {
      const decoded = data === undefined ? undefined : codec.decode(data)
      return decoded?._tag === "Success" ? decoded.value : undefined
    }
  }
}

export const decodeEntry = <E extends { readonly metadata: unknown }>({ decode }: SwormMetadata, entry: E): E =>
  entry.metadata === undefined ? entry : { ...entry, metadata: decode(entry.metadata) }
