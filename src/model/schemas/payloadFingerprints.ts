/**
 * Fingerprints the payloads of keyed messages, so that equal payloads match: whatever the order of their sets and maps,
 * whether an optional field is missing or `undefined`, and whether a deploy has added a field with a default.
 */
import { Exit, Function, Option, Schema, SchemaAST, SchemaGetter, SchemaTransformation } from "effect"
import type { AST } from "effect/SchemaAST"
import { compareText } from "../../protocol/rules/ids.ts"
import { canonicalString, payloadFingerprint } from "../../protocol/rules/payloadFingerprint.ts"
import { orUndefined } from "../../util/orUndefined.ts"
import type { PlainCodec } from "../hosted/hostedSworm.ts"
import { representationOf } from "./carriedFields.ts"
import { mapOrReuse, mapParts, withChanges } from "./copyAst.ts"
import { codecOf } from "./plainCodec.ts"
import { omitUndefined } from "./plainSchema.ts"

/** The fingerprints of one payload. Two payloads are equal if they have a fingerprint in common. */
export interface PayloadFingerprints {
  /** The fingerprints to store: that of the whole payload, and that of the payload without the fields that have their default. */
  readonly stored: ReadonlyArray<string>
  /** Returns the fingerprints to look for. They include that of the payload as it is sent, which releases before 0.9.0 have stored. */
  all(): ReadonlyArray<string>
}

/** Adds a step to the end of a schema's encoding. */
const thenEncoding = (ast: AST, encode: (encoded: Option.Option<unknown>) => Option.Option<unknown>): AST => {
  const anything = new SchemaAST.Any(undefined, undefined, undefined, new SchemaAST.Context(true, false))
  const step = new SchemaTransformation.Transformation(
    SchemaGetter.passthrough(),
    SchemaGetter.transformOptional(encode)
  )
  const encoding = [...ast.encoding ?? [], new SchemaAST.Link(anything, step)]
  return withChanges(ast, { encoding: encoding as unknown as SchemaAST.Encoding })
}

const unorderedIds = (): ReadonlyArray<unknown> =>
  [
    Schema.ReadonlySet(Schema.Null),
    Schema.HashSet(Schema.Null),
    Schema.ReadonlyMap(Schema.Null, Schema.Null),
    Schema.HashMap(Schema.Null, Schema.Null)
  ].flatMap(({ ast }) => representationOf(ast) ?? [])

const sorted = (members: unknown): unknown =>
  Array.isArray(members)
    ? members.map((member) => [canonicalString(member), member] as const).sort(([a], [b]) => compareText(a, b))
      .map(([, member]) => member)
    : members

const mapFields = (ast: AST, change: (field: SchemaAST.PropertySignature) => AST): AST =>
  ast._tag !== "Objects" ? ast : withChanges(ast, {
    propertySignatures: mapOrReuse(ast.propertySignatures, (field) => {
      const type = change(field)
      return type === field.type ? field : new SchemaAST.PropertySignature(field.name, type)
    })
  })

/** Makes a schema sort its sets and maps, and omit `undefined`. It is memoized, because a schema may refer to itself. */
const canonical = Function.memoize((ast: AST): AST => {
  const mapped = mapParts(ast, canonical)
  return ast._tag === "Declaration" && unorderedIds().includes(representationOf(ast))
    ? thenEncoding(mapped, Option.map(sorted))
    : mapFields(mapped, ({ type }) => SchemaAST.isOptional(type) ? omitUndefined(type) : type)
})

/** Returns the encoded value that a field gets if a decoder or a constructor finds it missing. */
const defaultOf = (field: SchemaAST.PropertySignature): unknown => {
  const struct = Schema.make<Schema.Codec<unknown>>(new SchemaAST.Objects([field], []))
  const encodedField = (fill: () => unknown): unknown =>
    orUndefined(() => Object(Schema.encodeUnknownSync(struct)(fill()))[field.name])
  return [() => Schema.decodeUnknownSync(struct)({}), () => struct.make({})].map(encodedField)
    .find((value) => value !== undefined)
}

const mayHaveDefault = (type: AST): boolean =>
  type.context?.constructorDefault !== undefined && type._tag !== "Literal" ||
  type.encoding !== undefined && SchemaAST.isOptional(SchemaAST.toEncoded(type))

/** Makes a schema omit each field whose value is its default. */
const withoutDefaults = Function.memoize((ast: AST): AST =>
  mapFields(mapParts(ast, withoutDefaults), (field) => {
    const value = mayHaveDefault(field.type) ? defaultOf(field) : undefined
    if (value === undefined) return field.type
    const text = canonicalString(value)
    return thenEncoding(field.type, Option.filter((encoded) => canonicalString(encoded) !== text))
  })
)

/** Returns the codecs of the stored fingerprints. For most schemas, that is only the payload's own codec. */
const comparingCodecsOf = Function.memoize((codec: PlainCodec): ReadonlyArray<PlainCodec> => {
  const schemas = new Set([canonical(codec.schema), withoutDefaults(canonical(codec.schema))])
  return Array.from(schemas, (ast) => ast === codec.schema ? codec : codecOf(Schema.make(ast)))
})

/** Returns the fingerprints of a payload, or fails if the payload can't be encoded. Throws if it contains a cycle. */
export const fingerprintsOf = (codec: PlainCodec, payload: unknown): Exit.Exit<PayloadFingerprints, unknown> => {
  const fingerprintBy = ({ encode }: PlainCodec): ReadonlyArray<string> => {
    const encoded = encode(payload)
    return encoded._tag === "Success" ? [payloadFingerprint(encoded.value)] : []
  }
  const stored = [...new Set(comparingCodecsOf(codec).flatMap(fingerprintBy))]
  const all = (): ReadonlyArray<string> => [...new Set([...stored, ...fingerprintBy(codec)])]
  return stored.length > 0
    ? Exit.succeed({ stored, all })
    : Exit.map(codec.encode(payload), () => ({ stored: all(), all }))
}
