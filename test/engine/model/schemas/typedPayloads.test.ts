// The check of a payload that an operator has typed into `sworm call`, which `sworm state set` shares.
import { Effect, Result, Schema } from "effect"
import { expect, it } from "vitest"
import { unmask, whyPayloadIsAltered } from "../../../../src/model/schemas/masking.ts"
import { plainCodec } from "../../../../src/model/schemas/plainCodec.ts"

const coupon = Schema.OptionFromOptionalNullOr(Schema.String)
class Gift extends Schema.Class<Gift>("Gift")({ coupon }) {}

const Payload = Schema.Struct({
  coupon,
  gifts: Schema.optionalKey(Schema.Record(Schema.String, Schema.Tuple([Schema.Int, Schema.Option(Gift)]))),
  pay: Schema.optionalKey(
    Schema.Array(Schema.Union([Schema.TaggedStruct("Card", { coupon }), Schema.TaggedStruct("Cash", {})]))
  ),
  isQuiet: Schema.Boolean.pipe(Schema.withDecodingDefaultKey(Effect.succeed(false), { encodingStrategy: "omit" })),
  due: Schema.optional(Schema.Date),
  at: Schema.optionalKey(Schema.DateTimeUtc),
  lines: Schema.optionalKey(Schema.Array(Schema.Struct({ cents: Schema.Int }))),
  bytes: Schema.optionalKey(Schema.Uint8Array),
  birthday: Schema.optional(Schema.Redacted(Schema.Date)),
  any: Schema.optionalKey(Schema.Unknown),
  tries: Schema.Int.pipe(Schema.withDecodingDefaultKey(Effect.succeed(3)))
})

const check = (given: unknown, schema: Schema.Top = Payload): string | undefined => {
  const codec = plainCodec(schema)
  return whyPayloadIsAltered(codec, given, Effect.runSync(codec.decode(given)))
}

it.each([
  {},
  { due: null },
  { coupon: null },
  { gifts: { ada: [1, { _tag: "Some", value: { coupon: null } }] } },
  { pay: [{ _tag: "Cash" }, { _tag: "Card", coupon: null }] },
  { due: "2026-05-06", at: "2026-05-06T10:00+01:00" },
  { lines: [{ cents: 1 }], bytes: "AQI=", birthday: "2000-01-01" },
  { any: { "~redacted": 0, "~date": "04.03.2026" } }
])("a valid payload that an operator enters as JSON is accepted: %j", (given) => expect(check(given)).toBeUndefined())

it.each([
  [{ due: "04.03.2026" }, /encoded as "2026-04-0.*due/s],
  [{ due: "2026-02-30" }, /encoded as "2026-03-02/],
  [{ at: "2026-05-06T10:00" }, /encoded as/],
  [{ birthday: "04.03.2000" }, /encoded as another one/],
  [{ deu: "2026-05-06" }, /no such field.*deu/s],
  [{ coupon: null, cuopon: null }, /no such field.*cuopon/s],
  [{ pay: [{ _tag: "Cash", coupon: null }] }, /no such field.*pay.*coupon/s],
  [{ isQuiet: true }, /would not be encoded: leave it out.*isQuiet/s],
  [{ valueOf: true }, /no such field.*valueOf/s],
  [{ lines: [{ cents: 1, tax: false }] }, /no such field.*tax/s]
])(
  "an invalid payload that an operator enters as JSON is rejected: %j",
  (given, why) => expect(check(given)).toMatch(why)
)

it("setting an optional field to null in an operator's state correction removes the field", () =>
  expect(unmask(plainCodec(Gift), { coupon: "old" }, { coupon: null })).toEqual(Result.succeed({})))

it("null is accepted for a message without a payload", () => expect(check(null, Schema.Void)).toBeUndefined())
