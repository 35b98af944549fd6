/** Generates schemas with values. Each struct in a value also has a field that its schema doesn't declare. */
import { Chunk, DateTime, Duration, Effect, HashMap, Option, Redacted, Result, Schema, SchemaGetter } from "effect"
import type { Dice } from "../../support/faultScripts.ts"

export interface Sample {
  readonly schema: Schema.Top
  readonly value: unknown
}

const sample = (schema: Schema.Top, value: unknown): Sample => ({ schema, value })

class Money {
  readonly cents: Array<number>

  constructor(cents: Array<number>) {
    this.cents = cents
  }
}

const MoneyFromCents = Schema.Array(Schema.Int).pipe(Schema.decodeTo(Schema.instanceOf(Money), {
  decode: SchemaGetter.transform((cents) => new Money([...cents])),
  encode: SchemaGetter.transform(({ cents }) => cents)
}))

const Hidden = Schema.optionalKey(Schema.String).pipe(
  Schema.encodeTo(Schema.optionalKey(Schema.Never), { decode: SchemaGetter.omit(), encode: SchemaGetter.omit() })
)

const Tree: Schema.Top = Schema.Struct({ children: Schema.Array(Schema.suspend(() => Tree)) })

const secret = { secret: "s3cret" }

const leaves: ReadonlyArray<() => Sample> = [
  () => sample(Schema.String, "text"),
  () => sample(Schema.Number, NaN),
  () => sample(Schema.BigInt, 7n),
  () => sample(Schema.Null, null),
  () => sample(Schema.NumberFromString, 12),
  () => sample(Schema.Date, new Date(5)),
  () => sample(Schema.DateFromMillis, new Date(6)),
  () => sample(Schema.Uint8Array, Uint8Array.of(1, 2)),
  () => sample(Schema.URL, new URL("https://example.org/a")),
  () => sample(Schema.Duration, Duration.seconds(3)),
  () => sample(Schema.DateTimeUtc, DateTime.makeUnsafe(7)),
  () => sample(Schema.Json, { list: [1, { deep: null }] }),
  () => sample(Schema.Unknown, [{ open: true }]),
  () => sample(MoneyFromCents, Object.assign(new Money([1]), secret)),
  () => sample(Tree, { children: [{ children: [], ...secret }], ...secret }),
  () => sample(Schema.Struct({ done: Schema.Void }), { done: { ...secret } }),
  () => sample(Schema.Struct({ hidden: Hidden }), { hidden: "s3cret" })
]

let lastClassId = 0

const containers: ReadonlyArray<(inner: Sample, dice: Dice) => Sample> = [
  ({ schema, value }) => sample(Schema.Struct({ field: schema }), { field: value, ...secret }),
  ({ schema, value }, dice) =>
    sample(
      Schema.Struct({ id: Schema.Int, field: dice.pick([Schema.optional, Schema.optionalKey])(schema) }),
      { id: 1, ...dice.chance(0.7) && { field: value }, ...secret }
    ),
  ({ schema, value }) =>
    sample(
      Schema.Struct({ field: schema, unit: Schema.String.pipe(Schema.withDecodingDefaultKey(Effect.succeed("EUR"))) }),
      { field: value, unit: "USD", ...secret }
    ),
  ({ schema, value }) => sample(Schema.Array(schema), [value]),
  ({ schema, value }) => sample(Schema.Tuple([Schema.Int, schema]), [1, value]),
  ({ schema, value }) => sample(Schema.TupleWithRest(Schema.Tuple([]), [Schema.Int, schema]), [1, 2, value]),
  ({ schema, value }) => sample(Schema.Record(Schema.String, schema), { ["__proto__"]: value }),
  ({ schema, value }) =>
    sample(Schema.Record(Schema.TemplateLiteral(["k", Schema.String]), schema), { k: value, ...secret }),
  ({ schema, value }) => sample(Schema.Option(schema), Option.some(value)),
  ({ schema, value }) => sample(Schema.Result(schema, Schema.String), Result.succeed(value)),
  ({ schema, value }) => sample(Schema.Redacted(schema), Redacted.make(value)),
  ({ schema, value }) => sample(Schema.ReadonlySet(schema), new Set([value])),
  ({ schema, value }) => sample(Schema.ReadonlyMap(Schema.Date, schema), new Map([[new Date(1), value]])),
  ({ schema, value }) => sample(Schema.HashMap(Schema.String, schema), HashMap.make(["key", value])),
  ({ schema, value }) => sample(Schema.Chunk(schema), Chunk.of(value)),
  ({ schema, value }) => {
    class Box extends Schema.Class<Box>(`Box${++lastClassId}`)({ field: schema }) {}
    return sample(Box, Object.assign(Object.create(Box.prototype), { field: value }, secret))
  },
  ({ schema, value }) => sample(Schema.NullOr(Schema.Struct({ field: schema })), { field: value, ...secret }),
  ({ schema, value }) =>
    sample(
      Schema.Union([Schema.TaggedStruct("A", { secret: Schema.String }), Schema.TaggedStruct("B", { field: schema })]),
      { _tag: "B", field: value, ...secret }
    ),
  ({ schema, value }) =>
    sample(
      Schema.Union([Schema.Struct({ id: Schema.Int }), Schema.Struct({ id: Schema.Int, field: schema })]),
      { id: 1, field: value, ...secret }
    )
]

export const generateSample = (dice: Dice, depth: number): Sample =>
  depth === 0 ? dice.pick(leaves)() : dice.pick(containers)(generateSample(dice, depth - 1), dice)
