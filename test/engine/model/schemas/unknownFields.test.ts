// Fields that only a later version of a program declares: the earlier one keeps them when it encodes a state.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Schema, SchemaAST } from "effect"
import { plainCodec } from "../../../../src/model/schemas/plainCodec.ts"
import { msgpack } from "../../../../src/protocol/wire/codec.ts"
import {
  collectUnknownFields,
  mergeUnknownFields,
  withUnknownFields
} from "../../../../src/model/schemas/unknownFields.ts"

const collected = (schema: Schema.Top, data: unknown) =>
  collectUnknownFields(SchemaAST.toEncoded(plainCodec(schema).schema), data)

/** Returns `data` as an earlier program encodes it again, after `change` was made to its state. */
const through = (schema: Schema.Top, data: unknown, change: (state: never) => unknown = (state) => state): unknown => {
  const codec = plainCodec(schema)
  const type = SchemaAST.toEncoded(codec.schema)
  const decoded = codec.decode(data)
  if (decoded._tag === "Failure") throw new Error(String(decoded.cause))
  const encoded = codec.encode(change(decoded.value as never))
  if (encoded._tag === "Failure") throw new Error(String(encoded.cause))
  const unknown = collectUnknownFields(type, data)
  return unknown === undefined ? encoded.value : withUnknownFields(type, encoded.value, unknown)
}

const User = Schema.Struct({ name: Schema.String, mail: Schema.optionalKey(Schema.String) })
const Shape = Schema.Union([
  Schema.Struct({ _tag: Schema.Literal("Open"), note: Schema.optionalKey(Schema.String) }),
  Schema.Struct({ _tag: Schema.Literal("Closed") })
])
class Account extends Schema.Class<Account>("Account")({ id: Schema.Int, since: Schema.Date }) {}
interface Tree {
  readonly name: string
  readonly next?: Tree
}
const Tree: Schema.Codec<Tree> = Schema.Struct({
  name: Schema.String,
  next: Schema.optionalKey(Schema.suspend((): Schema.Codec<Tree> => Tree))
})

type Change = (state: never) => unknown

const cases: ReadonlyArray<readonly [what: string, Schema.Top, data: unknown, expected?: unknown, change?: Change]> = [
  ["of a struct", User, { name: "a", topic: "x" }],
  [
    "of a struct whose other fields change",
    User,
    { name: "a", topic: "x" },
    { name: "b", topic: "x" },
    (user: object) => ({ ...user, name: "b" })
  ],
  ["of a nested struct", Schema.Struct({ user: User }), { user: { name: "a", phone: { home: 1 } } }],
  ["of a recursive struct", Tree, { name: "a", next: { name: "b", colour: "red" } }],
  ["of a struct in a record", Schema.Record(Schema.String, User), { a: { name: "a", phone: 1 }, b: { name: "b" } }],
  [
    "not of a removed struct",
    Schema.Record(Schema.String, User),
    { a: { name: "a", phone: 1 }, b: { name: "b" } },
    { b: { name: "b" } },
    ({ b }: Record<string, unknown>) => ({ b })
  ],
  ["of a class", Account, { id: 1, since: "2026-01-01T00:00:00.000Z", plan: "free" }],
  [
    "beside those that match a pattern",
    Schema.Record(Schema.TemplateLiteral(["x-", Schema.String]), Schema.Int),
    { "x-a": 1, topic: "x" }
  ],
  [
    "beside one with a default",
    Schema.Struct({ open: Schema.Boolean.pipe(Schema.withDecodingDefaultKey(Effect.succeed(true))) }),
    { topic: "x" },
    { open: true, topic: "x" }
  ],
  [
    "without declared ones that the state has removed",
    User,
    { name: "a", mail: "m", topic: "x" },
    { name: "a", topic: "x" },
    ({ name }: { readonly name: string }) => ({ name })
  ],
  ["of a member of a union", Shape, { _tag: "Closed", by: "ada" }],
  ["declared by another member of the union", Shape, { _tag: "Closed", note: "x" }],
  [
    "not after a change to another member of the union",
    Shape,
    { _tag: "Closed", by: "ada" },
    { _tag: "Open" },
    () => ({ _tag: "Open" })
  ],
  ["of an optional struct", Schema.Struct({ user: Schema.NullOr(User) }), { user: { name: "a", phone: 1 } }],
  ["not of array elements, which carry their own", Schema.Array(User), [{ name: "a", phone: 1 }], [{ name: "a" }]],
  ["named like __proto__", User, JSON.parse(`{"name":"a","__proto__":{"name":"b"}}`)]
]

const whole: ReadonlyArray<readonly [what: string, Schema.Top, data: unknown]> = [
  ["of a value without any", User, { name: "a", mail: "m" }],
  ["of a record that accepts all fields", Schema.Record(Schema.String, Schema.Unknown), { a: { b: 1 } }],
  ["of a schema that accepts any object", Schema.Struct({ any: Schema.Unknown }), { any: { b: 1 } }],
  ["a number", Schema.Int, 1]
]

describe("fields of a value that this node's schema doesn't declare", () => {
  for (const [what, schema, data, expected = data, change] of cases) {
    it(`survive decoding and encoding again where possible: ${what}`, () => {
      const arrived = through(schema, data, change)
      assert.deepStrictEqual(JSON.stringify(arrived), JSON.stringify(expected))
      assert.strictEqual(JSON.stringify(msgpack.decode(msgpack.encode(arrived))), JSON.stringify(expected))
      assert.strictEqual(({} as { readonly name?: unknown }).name, undefined)
    })
  }

  it("are not found in a value that the schema covers completely", () => {
    for (const [what, schema, data] of whole) assert.isUndefined(collected(schema, data), what)
  })

  it("are kept from both values in a merge, and the surviving value takes precedence", () => {
    const schema = Schema.Struct({ user: User })
    const mine = collected(schema, { user: { name: "a", phone: 1 }, topic: "x" })
    const theirs = collected(schema, { user: { name: "b", phone: 2, city: "Bern" }, topic: "y", colour: "red" })
    const merged = mergeUnknownFields(mine, theirs)!
    const value = withUnknownFields(SchemaAST.toEncoded(plainCodec(schema).schema), { user: { name: "c" } }, merged)
    assert.deepStrictEqual(value, { user: { name: "c", phone: 1, city: "Bern" }, topic: "x", colour: "red" })
    assert.strictEqual(mergeUnknownFields(undefined, theirs), theirs)
  })
})
