// The check of a payload that an operator has typed into `sworm call`.
import { Effect, Schema } from "effect"
import { expect, it } from "vitest"
import { whyPayloadIsAltered } from "../../../../src/model/schemas/masking.ts"
import { plainCodec } from "../../../../src/model/schemas/plainCodec.ts"

const Payload = Schema.Struct({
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
  { due: "2026-05-06", at: "2026-05-06T10:00+01:00" },
  { lines: [{ cents: 1 }], bytes: "AQI=", birthday: "2000-01-01" },
  { any: { "~redacted": 0, "~date": "04.03.2026" } }
])("accepts %j", (given) => expect(check(given)).toBeUndefined())

it.each([
  [{ due: "04.03.2026" }, /encoded as "2026-04-0.*due/s],
  [{ due: "2026-02-30" }, /encoded as "2026-03-02/],
  [{ at: "2026-05-06T10:00" }, /encoded as/],
  [{ birthday: "04.03.2000" }, /encoded as another one/],
  [{ deu: "2026-05-06" }, /no such field.*deu/s],
  [{ valueOf: true }, /no such field.*valueOf/s],
  [{ lines: [{ cents: 1, tax: false }] }, /no such field.*tax/s]
])("rejects %j", (given, why) => expect(check(given)).toMatch(why))

it("accepts null for a message without a payload", () => expect(check(null, Schema.Void)).toBeUndefined())
