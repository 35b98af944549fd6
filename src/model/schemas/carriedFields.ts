/**
 * Preserves unknown fields where their position doesn't identify them, as in the elements of an array. A decoded struct
 * _carries_ such fields under an enumerable symbol, so they follow it through a filter, a sort or a spread, and encoding
 * writes them back. `lostFields.ts` deals with the copies that drop the symbol.
 */
import { Exit, Function, Schema, SchemaAST } from "effect"
import type { AST } from "effect/SchemaAST"
import { HASH_MAP_SCHEMA_ID, HASH_SET_SCHEMA_ID } from "../../util/effect/effectInternals.ts"
import { Probe } from "../../util/effect/internalsProbe.ts"
import type { PlainCodec } from "../hosted/hostedSworm.ts"
import { mapParts, withChanges } from "./copyAst.ts"
import { CARRIED, type EncodedStruct, joinFields, mapStructs } from "./encodedStructs.ts"
import { codecOf } from "./plainCodec.ts"
import { structsOf } from "./unknownFields.ts"

const CARRIED_FIELD = new SchemaAST.PropertySignature(CARRIED, Schema.optionalKey(Schema.Unknown).ast)

/** Returns the id by which Effect identifies a built-in declaration. */
export const representationOf = ({ annotations }: AST): unknown => Object(annotations?.["representation"]).id

/** Tests that hash sets and hash maps can be recognized in a schema. */
export const hashCollectionsProbe: Probe = /* @__PURE__ */ new Probe(() =>
  representationOf(Schema.HashSet(Schema.String).ast) === HASH_SET_SCHEMA_ID &&
  representationOf(Schema.HashMap(Schema.String, Schema.String).ast) === HASH_MAP_SCHEMA_ID
)

/**
 * Declares the symbol in the structs of a schema. The members of a hash set and the keys of a hash map don't get it, since
 * it would take part in their equality. The function is memoized, because a schema may refer to itself.
 */
const carryingSchema = Function.memoize((ast: AST): AST => {
  if (ast._tag === "Declaration" && (representationOf(ast) === HASH_SET_SCHEMA_ID || !hashCollectionsProbe.passes)) {
    return ast
  }
  if (ast._tag === "Declaration" && representationOf(ast) === HASH_MAP_SCHEMA_ID) {
    const typeParameters = carryingInValue(ast.typeParameters)
    return withChanges(mapParts(ast, carryingInPairs) as typeof ast, { typeParameters })
  }
  const mapped = mapParts(ast, carryingSchema)
  return mapped._tag === "Objects" && structsOf(mapped).length > 0
    ? withChanges(mapped, { propertySignatures: [...mapped.propertySignatures, CARRIED_FIELD] })
    : mapped
})

const carryingInValue = ([key, value]: ReadonlyArray<AST>): ReadonlyArray<AST> => [key!, carryingSchema(value!)]

/** Declares the symbol in the list of pairs as which a hash map is encoded. */
const carryingInPairs = (list: AST): AST =>
  mapParts(
    list,
    (pair) =>
      pair._tag === "Arrays" && pair.elements.length === 2
        ? withChanges(pair, { elements: carryingInValue(pair.elements) })
        : pair
  )

const carryingWhere = (carries: (struct: EncodedStruct) => boolean): (codec: PlainCodec) => PlainCodec => {
  const attach = (struct: EncodedStruct): object =>
    struct.unknown !== undefined && carries(struct)
      ? { ...struct.declared, [CARRIED]: struct.unknown }
      : struct.declared
  const ofOneVersion = Function.memoize(({ schema }: PlainCodec): PlainCodec => {
    const { decode, encode } = codecOf(Schema.make(carryingSchema(schema)))
    const type = SchemaAST.toEncoded(schema)
    return {
      schema,
      decode: (data) => decode(mapStructs(type, data, attach)),
      encode: (value) => Exit.map(encode(value), (data) => mapStructs(type, data, joinFields))
    }
  })
  return (codec) => {
    const { versions } = codec
    return versions?.withWritten(ofOneVersion(versions.all[versions.written - 1]!)) ?? ofOneVersion(codec)
  }
}

/** Returns the variant of a codec in which the structs inside arrays carry their unknown fields. */
export const carryingInArrays: (codec: PlainCodec) => PlainCodec = carryingWhere(({ isInArray }) => isInArray)

/** Returns the variant of a codec in which all structs carry their unknown fields. */
export const carryingEverywhere: (codec: PlainCodec) => PlainCodec = carryingWhere(Function.constTrue)
