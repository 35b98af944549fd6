/**
 * Preserves unknown fields where their position doesn't identify them, as in the elements of an array. A decoded struct
 * _carries_ such fields under an enumerable symbol, so they follow it through a filter, a sort or a spread, and encoding
 * writes them back.
 */
import { Exit, Function, Schema, SchemaAST } from "effect"
import type { AST } from "effect/SchemaAST"
import type { PlainCodec } from "../hosted/hostedSworm.ts"
import { mapParts, withChanges } from "./copyAst.ts"
import { mayDropFields } from "./droppedFields.ts"
import { codecOf } from "./plainCodec.ts"
import { type Fields, isDeclared, matchingStructs, schemasAtKey, type Struct, structsOf } from "./unknownFields.ts"

const CARRIED = Symbol.for("sworm/unknownFields")

/** A struct of an encoded value, whose fields are divided into those that its schema declares and all others. */
export interface EncodedStruct {
  readonly schema: Struct
  readonly declared: Fields
  readonly unknown: Fields | undefined
  readonly isInArray: boolean
}

/** Copies an encoded value, and replaces each of its structs, beginning with the innermost. */
const mapStructs = (
  types: ReadonlyArray<AST>,
  value: unknown,
  isInArray: boolean,
  replace: (struct: EncodedStruct) => object
): unknown => {
  if (typeof value !== "object" || value === null || !types.every(mayDropFields)) return value
  const fields = value as Fields & { readonly [CARRIED]?: Fields }
  if (Array.isArray(value)) {
    return value.map((element, index) => mapStructs(schemasAtKey(types, fields, `${index}`), element, true, replace))
  }
  const structs = matchingStructs(types.flatMap(structsOf), fields)
  if (structs.length === 0) return value
  const declared = Object.entries(fields).filter(([key]) => isDeclared(structs, key)).map((
    [key, field]
  ) => [key, mapStructs(schemasAtKey(types, fields, key), field, isInArray, replace)])
  // A struct may have been copied into a schema that declares one of its carried fields. The declared field wins then.
  const unknown = Object.entries(fields[CARRIED] ?? fields).filter(([key]) => !isDeclared(structs, key))
  return replace({
    schema: structs[0]!,
    declared: Object.fromEntries(declared),
    unknown: unknown.length === 0 ? undefined : Object.fromEntries(unknown),
    isInArray
  })
}

const joinFields = ({ declared, unknown }: EncodedStruct): Fields => ({ ...declared, ...unknown })

// ---- schemas

const FIELD_OF_STRUCT = new SchemaAST.PropertySignature(CARRIED, Schema.optionalKey(Schema.Unknown).ast)
const FIELD_OF_CLASS = new SchemaAST.PropertySignature(
  CARRIED,
  Schema.optionalKey(Schema.Unknown.annotate({ isOfClass: true })).ast
)

/** Whether a struct is decoded into an instance of a class. Its constructor drops the symbol from a copy. */
export const isClass = ({ types }: Struct): boolean => types.get(String(CARRIED))?.annotations?.["isOfClass"] === true

const withField = (ast: AST, field: SchemaAST.PropertySignature): AST =>
  ast._tag !== "Objects" || structsOf(ast).length === 0 ? ast : withChanges(ast, {
    propertySignatures: [...ast.propertySignatures.filter(({ name }) => name !== CARRIED), field]
  })

/** Declares the symbol in all structs of a schema. The function is memoized, because a schema may refer to itself. */
const carryingSchema = Function.memoize((ast: AST): AST =>
  ast._tag === "Declaration"
    ? mapParts(ast, (part) => withField(carryingSchema(part), FIELD_OF_CLASS))
    : withField(mapParts(ast, carryingSchema), FIELD_OF_STRUCT)
)

const encodedTypeOf = ({ schema }: PlainCodec): AST => SchemaAST.toEncoded(carryingSchema(schema))

/** Lists the structs that are inside the arrays of an encoded value. */
export const structsInArrays = (codec: PlainCodec, value: unknown): ReadonlyArray<EncodedStruct> => {
  const found: Array<EncodedStruct> = []
  mapStructs([encodedTypeOf(codec)], value, false, (struct) => {
    if (struct.isInArray) found.push(struct)
    return struct.declared
  })
  return found
}

// ---- codecs

const carryingWhere = (carries: (struct: EncodedStruct) => boolean): (codec: PlainCodec) => PlainCodec => {
  const attach = (struct: EncodedStruct): object =>
    struct.unknown !== undefined && carries(struct)
      ? { ...struct.declared, [CARRIED]: struct.unknown }
      : struct.declared
  const ofOneVersion = Function.memoize((codec: PlainCodec): PlainCodec => {
    const { decode, encode } = codecOf(Schema.make(carryingSchema(codec.schema)))
    const types = [encodedTypeOf(codec)]
    return {
      schema: codec.schema,
      decode: (data) => decode(mapStructs(types, data, false, attach)),
      encode: (value) => Exit.map(encode(value), (data) => mapStructs(types, data, false, joinFields))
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
