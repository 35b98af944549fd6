// Differences between the settings of two nodes: whether each can read the other's data, and the text about it.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Schema } from "effect"
import { readFileSync } from "node:fs"
import { decodeShape, encodeShape, type Shape, whyUnreadable } from "../../src/protocol/rules/schemaShapes.ts"
import { msgpack } from "../../src/protocol/wire/codec.ts"
import {
  compare,
  decodeSettings,
  type DifferenceRule,
  encodeSettings,
  fingerprint,
  lineOf,
  optionRules,
  type Setting
} from "../../src/protocol/rules/settings.ts"
import { BadFrame } from "../../src/protocol/wire/wire.ts"
import { plainCodec } from "../../src/model/schemas/plainCodec.ts"
import { shapeOf } from "../../src/model/schemas/shapes.ts"

interface Tree {
  readonly n: number
  readonly under: ReadonlyArray<Tree>
}
const Tree: Schema.Codec<Tree> = Schema.Struct({
  n: Schema.Int,
  under: Schema.Array(Schema.suspend((): Schema.Codec<Tree> => Tree))
})
const a = Schema.String
const withDefault = Schema.String.pipe(Schema.withDecodingDefaultKey(Effect.succeed("x")))

/** Each with values that show all it can write. */
const schemas: Readonly<Record<string, readonly [Schema.Top, ReadonlyArray<unknown>]>> = {
  nothing: [Schema.Void, [undefined]],
  string: [Schema.String, ["", "a", "some"]],
  "short string": [Schema.String.check(Schema.isMaxLength(2)), ["", "a"]],
  number: [Schema.Number, [1, 1.5, NaN]],
  int: [Schema.Int, [0, 7]],
  date: [Schema.Date, [new Date(0)]],
  bigint: [Schema.BigInt, [5n, 500n]],
  "one of two": [Schema.Literals(["a", "b"]), ["a", "b"]],
  "one of three": [Schema.Literals(["a", "b", "c"]), ["a", "b", "c"]],
  "string or int": [Schema.Union([Schema.String, Schema.Int]), ["a", "some", 3]],
  strings: [Schema.Array(Schema.String), [[], ["a"], ["a", "b", "c"]]],
  pair: [Schema.Tuple([Schema.String, Schema.String]), [["a", "b"]]],
  record: [Schema.Record(Schema.String, Schema.String), [{}, { a: "a" }, { z: "z" }]],
  "a": [Schema.Struct({ a }), [{ a: "a" }]],
  "a, b": [Schema.Struct({ a, b: Schema.String }), [{ a: "a", b: "b" }]],
  "a, b?": [Schema.Struct({ a, b: Schema.optionalKey(Schema.String) }), [{ a: "a" }, { a: "a", b: "b" }]],
  "a, b or a default": [Schema.Struct({ a, b: withDefault }), [{ a: "a", b: "b" }]],
  "a, b? a number": [Schema.Struct({ a, b: Schema.optionalKey(Schema.Int) }), [{ a: "a" }, { a: "a", b: 1 }]],
  "a within": [Schema.Struct({ x: Schema.Struct({ a }) }), [{ x: { a: "a" } }]],
  "a, b within": [Schema.Struct({ x: Schema.Struct({ a, b: a }) }), [{ x: { a: "a", b: "b" } }]],
  tree: [Tree, [{ n: 1, under: [{ n: 2, under: [] }] }]],
  anything: [Schema.Unknown, [1, "a", null, { z: [] }, ["a", 1]]]
}

/** Differences that shapes don't show: which strings are dates, and that a field with a default is always written. */
const untold: Readonly<Record<string, ReadonlyArray<string>>> = {
  date: ["string", "short string", "one of two", "one of three"],
  bigint: ["one of two", "one of three"],
  "a, b": ["a, b or a default"]
}

describe("[U9] the summaries of schemas", () => {
  const shapes = Object.entries(schemas).map(([name, [schema, values]]) => ({
    name,
    codec: plainCodec(schema),
    shape: shapeOf(schema),
    values
  }))

  it.each(shapes)("predict which values the schema $name reads, apart from the listed exceptions", (reader) => {
    const wrong = shapes.flatMap((writer) => {
      const isRead = writer.values.every((value) => {
        const encoded = writer.codec.encode(value)
        assert.strictEqual(encoded._tag, "Success", writer.name)
        return encoded._tag === "Success" && reader.codec.decode(encoded.value)._tag === "Success"
      })
      return (whyUnreadable(reader.shape, writer.shape) === undefined) === isRead ? [] : [writer.name]
    })
    assert.deepStrictEqual(wrong, untold[reader.name] ?? [])
  })

  it("are unchanged after they were sent", () => {
    for (const { shape } of shapes) {
      assert.deepStrictEqual(decodeShape(msgpack.decode(msgpack.encode(encodeShape(shape)))), shape)
    }
  })

  it("name the part that keeps one schema from reading another", () => {
    const why = (reader: string, writer: string): string | undefined =>
      whyUnreadable(shapeOf(schemas[reader]![0]), shapeOf(schemas[writer]![0]))
    assert.strictEqual(why("a, b", "a"), `"b" is missing`)
    assert.strictEqual(why("a, b", "a, b?"), `"b" may be missing`)
    assert.strictEqual(why("a, b within", "a within"), `"x.b" is missing`)
    assert.strictEqual(why("a, b?", "a, b? a number"), `it has number (isInt) where string is read ("b")`)
    assert.strictEqual(why("int", "number"), "it may break a rule: isInt")
    assert.strictEqual(why("one of two", "one of three"), `it has "c" where "a" | "b" is read`)
  })
})

const text = (option: "placement" | "placement's choice" | "mailboxCapacity", value: string): Setting => ({
  option,
  of: ["Shops"],
  value
})
const state = (schema: Schema.Top): Setting => ({ option: "state", of: ["Shops", "Shop"], value: shapeOf(schema) })
const messages = (...value: ReadonlyArray<string>): Setting => ({ option: "messages", of: ["Shops", "Shop"], value })
const [old, more, required] = [schemas["a"]![0], schemas["a, b?"]![0], schemas["a, b"]![0]]

describe("[U9] the differences between the settings of two nodes", () => {
  const cases: ReadonlyArray<
    readonly [string, here: ReadonlyArray<Setting>, there: ReadonlyArray<Setting>, matters: boolean | undefined, RegExp]
  > = [
    [
      "none: equal settings",
      [text("placement", "x"), state(old)],
      [text("placement", "x"), state(old)],
      undefined,
      /^$/
    ],
    ["none: a sworm that only one has", [state(old)], [text("placement", "x")], undefined, /^$/],
    [
      "a placement",
      [text("placement", "x")],
      [text("placement", "y")],
      true,
      /^The placement of "Shops": "x" here, "y" on "b"/
    ],
    [
      "a placement with another function",
      [text("placement", "x"), text("placement's choice", "1")],
      [text("placement", "x"), text("placement's choice", "2")],
      true,
      /new name/
    ],
    [
      "a placement with another name and function, reported once",
      [text("placement", "x"), text("placement's choice", "1")],
      [text("placement", "y"), text("placement's choice", "2")],
      true,
      /"x" here, "y" on/
    ],
    [
      "an option of a sworm",
      [text("mailboxCapacity", "1")],
      [text("mailboxCapacity", "2")],
      false,
      /^The option mailbox/
    ],
    [
      "an additional optional field",
      [state(old)],
      [state(more)],
      false,
      /\{ … \} here, \{ …, b\?: string \} on "b"\. Each node can read/
    ],
    [
      "an additional field",
      [state(old)],
      [state(required)],
      true,
      /They can't read what this node writes: "b" is missing/
    ],
    ["a missing field", [state(required)], [state(old)], true, /This node can't read what they write: "b" is missing/],
    [
      "a renamed optional field, in the elements of an array that may be null",
      [state(Schema.Struct({ items: Schema.NullOr(Schema.Array(more)) }))],
      [state(Schema.Struct({ items: Schema.NullOr(Schema.Array(Schema.Struct({ a, c: withDefault }))) }))],
      true,
      /Only this node has "items\.\*\.b", and only they have "items\.\*\.c".*Schema\.encodeKeys/
    ],
    [
      "the order of a union's members",
      [state(Schema.Union([Schema.Struct({ open: a }), Schema.Struct({ closed: a })]))],
      [state(Schema.Union([Schema.Struct({ closed: a }), Schema.Struct({ open: a })]))],
      false,
      /Each node can read/
    ],
    [
      "an additional message",
      [messages("Read")],
      [messages("Read", "Rename")],
      false,
      /none more here, "Rename" more on "b"/
    ]
  ]
  it.each(cases)("%s", (_, here, there, matters, line) => {
    const sent = decodeSettings(msgpack.decode(msgpack.encode(encodeSettings(there))))
    const found = compare(here, sent)
    assert.deepStrictEqual(found.map((one) => one.matters), matters === undefined ? [] : [matters])
    assert.match(found.map((one) => lineOf(one, "b")).join("\n"), line)
  })

  it("are found by a fingerprint", () => {
    const print = (...settings: ReadonlyArray<Setting>): string => fingerprint(encodeSettings(settings))
    assert.strictEqual(print(state(old)), print(state(old)))
    assert.notStrictEqual(print(state(old)), print(state(more)))
  })

  it("are found from less than 64 KiB of data, with less detail for a large program", () => {
    const many = (count: number, schema: Schema.Top): ReadonlyArray<Setting> => {
      const value: Shape = shapeOf(schema)
      return Array.from({ length: count }, (_, at) => ({ option: "payload", of: ["Shops", "Shop", `m${at}`], value }))
    }
    for (const count of [10, 1000, 10_000]) {
      const encoded = encodeSettings(many(count, required))
      assert.isBelow(msgpack.encode(encoded).byteLength, 64 * 1024)
      assert.isNotEmpty(encoded)
      assert.deepStrictEqual(compare(many(count, required), decodeSettings(encoded)), [])
    }
    const [unclear] = compare(many(1000, old), decodeSettings(encodeSettings(many(1000, required))))
    assert.isFalse(unclear!.matters)
    assert.match(unclear!.follows, /too large/)
  })

  it("omit the unknown settings of a later release, and invalid settings are rejected", () => {
    assert.deepStrictEqual(decodeSettings([["colour", ["Shops"], { red: 1 }], ["placement", ["Shops"], "x", 5]]), [
      text("placement", "x")
    ])
    assert.deepStrictEqual(decodeShape([99, "new"]), { is: "cut", hash: 0 })
    let deep: unknown = [0, "string", []]
    for (let i = 0; i < 1000; i++) deep = [5, deep]
    for (const bad of ["x", [1], [["placement", ["Shops"], 5]], [["state", ["Shops", "Shop"], deep]]]) {
      assert.throws(() => decodeSettings(bad), BadFrame)
    }
  })
})

it("[U9] the page on troubleshooting lists each compared option with its log level", () => {
  const page = readFileSync(new URL("../../docs/troubleshooting.md", import.meta.url), "utf8")
  const table = [true, false].map((matters) => {
    const options = Object.entries<DifferenceRule>(optionRules).filter(([, rule]) => rule.matters === matters)
    return `| ${matters ? "warning" : "info"} | ${options.map(([option]) => `\`${option}\``).join(", ")} |`
  })
  const [, section = ""] = page.split("## Nodes have different settings")
  assert.deepStrictEqual(section.split("\n## ")[0]!.split("\n").filter((line) => line.includes(" | `")), table)
})

it("[U9] the log line of each compared option has its consequence and its advice", () => {
  for (const [option, rule] of Object.entries<DifferenceRule>(optionRules)) {
    const line = lineOf({ ...rule, option, of: [], here: "1", there: "2" }, "b")
    assert.include(line, `${rule.follows}. ${rule.advice}`)
  }
})
