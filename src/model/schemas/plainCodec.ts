/** Codecs between the values of a schema and plain data. */
import { Exit, Schema, SchemaAST } from "effect"
import * as SchemaJITCompiler from "effect/schema/SchemaJITCompiler"
import type { PlainCodec } from "../hosted/hostedSworm.ts"
import { copierOf, lazily } from "./copier.ts"
import { copyData } from "./copyData.ts"
import { withReadableErrors } from "./errorMessages.ts"
import { plainSchema } from "./plainSchema.ts"
import { containsAny, rejectingUnsendable } from "./unsendableValues.ts"

/**
 * Lets Effect compile a schema to JavaScript at its first use, which is several times as fast as interpreting it. Where
 * the runtime forbids `new Function`, Effect interprets the schema.
 */
export const compiled = <S extends Schema.Top>(schema: S): S => {
  SchemaJITCompiler.enable(schema.ast)
  SchemaJITCompiler.enable(SchemaAST.flip(schema.ast))
  return schema
}

/**
 * Creates a codec between the values of a schema and JSON-shaped data, which every transport and store can carry.
 * `errorPrefix` begins each error message.
 */
export const plainCodec = (schema: Schema.Top, errorPrefix = ""): PlainCodec => ({
  ...codecOf(plainSchema(schema), errorPrefix),
  copy: lazily(() => copierOf(schema.ast))
})

/**
 * Returns a codec for data that stays in this node's memory in its encoded form. Otherwise, that form would share the
 * values of `Schema.Json` and `Schema.Unknown` with everyone who writes or reads it.
 */
export const unshared = (codec: PlainCodec): PlainCodec => ({
  ...codec,
  encode: (value) => Exit.map(codec.encode(value), copyData),
  decode: (data) => codec.decode(copyData(data))
})

/** Creates a codec for a schema that already encodes to JSON-shaped data. */
export const codecOf = (plain: Schema.Top, errorPrefix = ""): PlainCodec => {
  const codec = compiled(plain) as unknown as Schema.Codec<unknown>
  const baseConversion = withReadableErrors(
    { encode: Schema.encodeUnknownExit(codec), decode: Schema.decodeUnknownExit(codec) },
    errorPrefix
  )
  const conversion = containsAny(SchemaAST.toEncoded(codec.ast))
    ? rejectingUnsendable(baseConversion, errorPrefix)
    : baseConversion
  return { ...conversion, schema: codec.ast }
}
