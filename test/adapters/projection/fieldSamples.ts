/** A value of each kind of field, and a function that writes one, for any release of the library. */
import { BigDecimal, DateTime, Duration, Option, Schema } from "effect"
import { Process } from "@sworm/sworm"
import * as Projection from "@sworm/sworm/projection"

const INSTANT = "2027-01-03T14:00:00.123Z"

export const samples = {
  string: [Schema.String, "it's \\ ok"],
  digits: [Schema.String, "10115"],
  nul: [Schema.String, "a\0b"],
  literal: [Schema.Literals(["open", "closed"]), "open"],
  enum: [Schema.Enum({ Open: "open" }), "open"],
  integer: [Schema.Int, 5],
  fraction: [Schema.Number, 1798968000.123456],
  huge: [Schema.Number, 1.2345678901234567e20],
  boolean: [Schema.Boolean, true],
  bigint: [Schema.BigInt, 2n ** 60n + 1n],
  decimal: [Schema.BigDecimal, BigDecimal.fromStringUnsafe("12345678901234567.891")],
  date: [Schema.Date, new Date(INSTANT)],
  utc: [Schema.DateTimeUtc, DateTime.makeUnsafe(INSTANT)],
  zoned: [Schema.DateTimeZoned, DateTime.makeZonedUnsafe(INSTANT, { timeZone: "America/New_York" })],
  zonedText: [Schema.DateTimeZonedFromString, DateTime.makeZonedUnsafe(INSTANT, { timeZone: "America/New_York" })],
  duration: [Schema.Duration, Duration.seconds(90)],
  bytes: [Schema.Uint8Array, Uint8Array.of(0, 255)],
  strings: [Schema.Array(Schema.String), ['a "b" \\', "NULL"]],
  cutStrings: [Schema.Array(Schema.String), ["😀\ud83d", "a\0", "\\u0000"]],
  integers: [Schema.Array(Schema.NullOr(Schema.Int)), [1, null]],
  struct: [Schema.Struct({ n: Schema.Int }), { n: 1 }],
  jsonText: [Schema.fromJsonString(Schema.Struct({ n: Schema.Int })), { n: 1 }],
  jsonDigits: [Schema.Json, "10115"],
  jsonNumber: [Schema.Json, 5],
  jsonTrue: [Schema.Json, true],
  unionDigits: [Schema.Union([Schema.String, Schema.Finite]), "10115"],
  some: [Schema.Option(Schema.Int), Option.some(5)],
  none: [Schema.Option(Schema.Int), Option.none()],
  optionOrNull: [Schema.OptionFromNullOr(Schema.Int), Option.some(5)],
  null: [Schema.NullOr(Schema.String), null],
  missing: [Schema.optional(Schema.String), undefined]
} as const satisfies Record<string, readonly [Schema.Top, unknown]>

export type Sample = keyof typeof samples

/** Writes a sample to the column `value` of a table, in the row with the sample's name. */
export const writeSample = (table: string, sample: Sample) => {
  const [schema, value] = samples[sample]
  const type = Process.make("Any", { state: Schema.Int, protocol: [] })
  const projection = Projection.of(type, "any", Schema.Struct({ value: schema as Schema.Top }), () => undefined)
  return Projection.sqlTable(projection, { table }).write([{ name: sample, key: sample, row: { value }, version: 1 }])
}
