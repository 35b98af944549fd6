// Nightly only.
// Unions whose members can encode to the same data are found with an example, and no others.
import { assert, describe, it } from "@effect/vitest"
import { Exit, Schema } from "effect"
import { inspect, isDeepStrictEqual } from "node:util"
import { ambiguousUnions } from "../../../../src/model/schemas/ambiguousUnions.ts"
import { seededRandom } from "../../../../src/protocol/rules/random.ts"
import { plainCodec } from "../../../../src/model/schemas/plainCodec.ts"

const Id = Schema.Struct({ id: Schema.Int })
class Part extends Schema.Class<Part>("Part")({ id: Schema.Int }) {}
class Note extends Schema.Class<Note>("Note")({ id: Schema.Int, text: Schema.optional(Schema.String) }) {}
class Failed extends Schema.TaggedError<Failed>()("Failed", { at: Schema.Date }) {}

interface Tree {
  readonly value: string | Date
  readonly kids: ReadonlyArray<Tree>
}
const Tree: Schema.Codec<Tree, unknown> = Schema.Struct({
  value: Schema.Union([Schema.String, Schema.Date]),
  kids: Schema.Array(Schema.suspend((): Schema.Codec<Tree, unknown> => Tree))
})

const found: ReadonlyArray<readonly [Schema.Top, ReadonlyArray<string>]> = [
  [Schema.Union([Schema.String, Schema.BigInt]), [`: "5" is read as 5n`]],
  [Schema.Union([Schema.Number, Schema.String]), [`: "Infinity" is read as Infinity`]],
  [Schema.Union([Schema.URL, Schema.String]), [`: "http://localhost/" is read as URL http://localhost/`]],
  [
    Schema.Union([Schema.Date, Schema.DateTimeUtc]),
    [": DateTime.Utc(2020-01-01T00:00:00.000Z) is read as Date 2020-01-01T00:00:00.000Z"]
  ],
  [Schema.Struct({ at: Schema.NullishOr(Schema.Int) }), [`at: undefined is read as null`]],
  [Schema.Union([Part, Note]), [`: Note({"id":5}) is read as Part({"id":5})`]],
  [Schema.Union([Schema.Unknown, Schema.Date]), [
    `: Date 2020-01-01T00:00:00.000Z is read as "2020-01-01T00:00:00.000Z"`
  ]],
  [Schema.Struct({ all: Schema.Array(Tree) }), [
    `all[].value: Date 2020-01-01T00:00:00.000Z is read as "2020-01-01T00:00:00.000Z"`
  ]]
]

/** Schemas as they are common in programs. */
const common: Readonly<Record<string, Schema.Top>> = {
  literals: Schema.Literals(["a", "b"]),
  "text beside a literal": Schema.Union([Schema.String, Schema.Literal("a")]),
  "text beside a number": Schema.Union([Schema.Finite, Schema.String]),
  "text beside a list": Schema.Union([Schema.String, Schema.Array(Schema.String)]),
  "a date beside null": Schema.NullOr(Schema.Date),
  "a date beside a word": Schema.Union([Schema.Literal("never"), Schema.Date]),
  "a date beside an Option": Schema.Union([Schema.DateTimeUtc, Schema.Option(Schema.Int)]),
  "a bigint beside a number": Schema.Union([Schema.Number, Schema.BigInt]),
  "tagged structs": Schema.Union([
    Schema.TaggedStruct("A", { at: Schema.Date }),
    Schema.TaggedStruct("B", { at: Schema.String })
  ]),
  "a struct beside one with more": Schema.Union([Id, Schema.Struct({ id: Schema.Int, name: Schema.String })]),
  "optional fields": Schema.Struct({
    a: Schema.optional(Schema.NullOr(Schema.Date)),
    b: Schema.optional(Schema.Unknown),
    c: Schema.optional(Schema.Any)
  }),
  records: Schema.Record(Schema.String, Schema.NullOr(Schema.Int)),
  errors: Schema.Union([Failed, Schema.Struct({ code: Schema.Int })]),
  outcomes: Schema.Exit(Schema.Int, Failed, Schema.Defect()),
  "any plain data": Schema.Unknown,
  durations: Schema.Duration
}

/** A schema, and values that fit it. */
type Kind = readonly [schema: Schema.Top, make: () => unknown]

/** Unions of structs, with structs and unions in them. */
const randomUnion = (random: () => number, depth: number): Kind => {
  const pick = <A>(all: ReadonlyArray<A>): A => all[Math.floor(random() * all.length)]!
  const scalars: ReadonlyArray<Kind> = [
    [Schema.Int, () => pick([0, 5])],
    [Schema.String, () => pick(["5", "x", "2020-01-01T00:00:00.000Z"])],
    [Schema.BigInt, () => pick([5n, 7n])],
    [Schema.Date, () => new Date(pick([0, 1e12]))],
    [Schema.NullOr(Schema.Int), () => pick([null, 3])],
    [Schema.Literal("a"), () => "a"],
    [Schema.Literal("b"), () => "b"],
    [Part, () => new Part({ id: 5 })]
  ]
  const struct = (): Kind => {
    const fields = ["a", "b", "c", "d"].filter(() => random() < 0.5).map((name) => {
      const isOptional = random() < 0.4
      const [schema, make] = depth > 0 && random() < 0.2 ? randomUnion(random, depth - 1) : pick(scalars)
      return { name, make, isOptional, schema: isOptional ? Schema.optionalKey(schema) : schema }
    })
    return [
      Schema.Struct(Object.fromEntries(fields.map(({ name, schema }) => [name, schema]))),
      () =>
        Object.fromEntries(
          fields.filter(({ isOptional }) => !isOptional || random() < 0.6).map(({ make, name }) => [name, make()])
        )
    ]
  }
  const members = Array.from({ length: 2 + Math.floor(random() * 2) }, struct)
  return [Schema.Union(members.map(([schema]) => schema)), () => pick(members)[1]()]
}

describe("a union whose members can encode to the same data", () => {
  it("is detected, with an example value", () => {
    for (const [schema, expected] of found) {
      assert.deepStrictEqual(
        ambiguousUnions(plainCodec(schema).schema).map(({ example, path }) => `${path}: ${example}`),
        expected
      )
    }
  })

  it("is not falsely detected in common schemas", () => {
    for (const [what, schema] of Object.entries(common)) {
      assert.deepStrictEqual(ambiguousUnions(plainCodec(schema).schema), [], what)
    }
  })

  it("is detected in each random schema that changes a value on its way through encoding and decoding", () => {
    const seen = { whole: 0, changed: 0 }
    for (let seed = 0; seed < 150; seed++) {
      const [schema, make] = randomUnion(seededRandom(seed), 1)
      const codec = plainCodec(schema)
      const isFound = ambiguousUnions(codec.schema).length > 0
      for (let n = 0; n < 20; n++) {
        const value = make()
        const written = codec.encode(value)
        const arrived = Exit.isSuccess(written) ? codec.decode(written.value) : written
        if (Exit.isFailure(arrived)) assert.fail(`${seed}: ${arrived.cause}`)
        const isWhole = isDeepStrictEqual(arrived.value, value)
        if (!isWhole) assert.isTrue(isFound, `seed ${seed}: ${inspect(value)} arrives as ${inspect(arrived.value)}`)
        seen[isWhole ? "whole" : "changed"]++
      }
    }
    assert.isAbove(seen.changed, 0)
    assert.isAbove(seen.whole, seen.changed * 10)
  })
})
