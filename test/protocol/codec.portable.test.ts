// Values are decoded unchanged, and encoded with the same bytes as by earlier versions.
import { assert, describe, it } from "@effect/vitest"
import { Schema } from "effect"
import { Packr } from "msgpackr/pack"
import { msgpack } from "../../src/protocol/wire/codec.ts"
import { seededRandom } from "../../src/protocol/rules/random.ts"
import { int, list } from "./support.ts"

/** As the nodes of version 0.1.0 write and read. */
const older = new Packr({
  useRecords: false,
  mapsAsObjects: true,
  encodeUndefinedAsNil: false,
  moreTypes: false,
  structuredClone: false
})

const sent = (value: unknown): unknown => msgpack.decode(msgpack.encode(value))
const copy = (bytes: Uint8Array): Uint8Array => Uint8Array.from(bytes)

const LENGTHS = [1, 15, 16, 23, 24, 25, 31, 32, 63, 64, 65, 85, 86, 127, 128, 255, 256, 5000, 65_535, 65_536, 70_000]
const lengths = (make: (length: number) => unknown): ReadonlyArray<unknown> => LENGTHS.map(make)

const plain: ReadonlyArray<unknown> = [
  ...[0, 1, 127, 128, 255, 256, 65_535, 65_536, 2 ** 31, 2 ** 32 - 1, 2 ** 32, 2 ** 53, 2 ** 60, 2 ** 64, 1e300, 0.5],
  ...[-1, -32, -33, -128, -129, -32_768, -32_769, -(2 ** 31), -(2 ** 31) - 1, -1.5, NaN, Infinity, -Infinity],
  ...[null, undefined, true, false, "", "\ufffd", [], {}, [undefined, null], { a: undefined, é: [{}] }],
  ...lengths((length) => "a".repeat(length)),
  ...lengths((length) => "é".repeat(length)),
  ...lengths((length) => "日".repeat(length)),
  ...lengths((length) => "😀".repeat(length)),
  ...lengths((length) => Array.from({ length }, (_, i) => i)),
  ...lengths((length) => new Uint8Array(length).fill(7)),
  Object.fromEntries(Array.from({ length: 65_535 }, (_, i) => [`field-${i}`, i])),
  { constructor: 1, hasOwnProperty: 2, toString: 3 },
  new Date(0),
  new Date(1_700_000_000_123),
  new Date(-5),
  new Date(2 ** 32 * 1000 - 1),
  new Date(2 ** 32 * 1000),
  new Date(2 ** 34 * 1000 + 1),
  new Date(-8.64e15),
  5n,
  -(2n ** 63n),
  2n ** 64n - 1n
]

/** Values that common MessagePack libraries replace by others. */
const replaced: ReadonlyArray<readonly [string, unknown]> = [
  ["-0", -0],
  ["-0 in an object", { at: [0, -0] }],
  ["a high surrogate alone", "\ud83d"],
  ["a low surrogate alone", "a\ude00b"],
  ["surrogates in the wrong order", "\ude00\ud83d"],
  ["a long text that was cut within a character", `${"a".repeat(200)}\ud83d`],
  ["a field with such a name", { "\ud800": 1 }],
  ["a field __proto__", JSON.parse(`{"__proto__":1,"__proto_":2}`)],
  ["a field __proto__ with an object", JSON.parse(`{"a":{"__proto__":{"isAdmin":true}}}`)],
  ["fields that other codecs take for instructions", { constructor: 1, toJSON: 2 }],
  ["a long text with a byte order mark", `\ufeff${"a".repeat(200)}`],
  ["an object with many fields", Object.fromEntries(Array.from({ length: 65_536 }, (_, i) => [`field-${i}`, i]))]
]

const anyText = Schema.Union([Schema.String, list(Schema.Literals(["a", "é", "日", "😀", "\ud83d", "\ude00"]), 0, 80)])
const anyValue = Schema.Struct({
  text: anyText,
  number: Schema.Union([Schema.Number, int(-70_000, 70_000), Schema.Literal(-0)]),
  more: Schema.Array(
    Schema.Union([Schema.Boolean, Schema.Null, Schema.Undefined, Schema.Record(Schema.String, int(0, 9))])
  )
})

describe("the binary codec", () => {
  it("encodes plain data as earlier versions do, and decodes it unchanged", () => {
    for (const value of plain) {
      const bytes = copy(msgpack.encode(value))
      assert.deepStrictEqual(msgpack.decode(bytes), value)
      assert.isTrue(Buffer.from(older.pack(value)).equals(bytes))
    }
  })

  for (const [name, value] of replaced) {
    it(`decodes ${name} unchanged, and earlier versions can read it`, () => {
      assert.deepStrictEqual(sent(value), value)
      assert.doesNotThrow(() => older.unpack(copy(msgpack.encode(value))))
    })
  }

  it("doesn't set the prototype for a field __proto__", () => {
    const arrived = sent(JSON.parse(`{"__proto__":{"isAdmin":true}}`)) as { readonly isAdmin?: boolean }
    assert.isUndefined(arrived.isAdmin)
  })

  it.prop("decodes any value unchanged", [anyValue], ([value]) => {
    const text = typeof value.text === "string" ? value.text : value.text.join("")
    assert.deepStrictEqual(sent({ ...value, text }), { ...value, text })
  }, { arbitrary: { runs: 500 } })

  it("encodes values other than plain data as earlier versions do", () => {
    class Point {
      readonly x = 1
    }
    class Pair {
      toJSON(): unknown {
        return [1, new Point()]
      }
    }
    class Table extends Map<string, number> {}
    class Sorted extends Set<number> {
      toJSON(): unknown {
        return [...this].sort()
      }
    }
    const values = [
      new Map([["a", 1]]),
      new Map<unknown, unknown>([[1, new Map()], [{ a: 1 }, new Set([new Date(5)])]]),
      new Map(Array.from({ length: 20 }, (_, i) => [`key ${i}`, i / 2])),
      new Set([1, "a", undefined]),
      new Sorted([2, 1]),
      new Table([["a", 1]]),
      new Point(),
      new Pair(),
      Object.create({ toJSON: () => 1 }),
      new Error("first", { cause: new TypeError("second") }),
      new Uint8Array([1, 2]).buffer,
      { toJSON: () => 1 },
      /a/g,
      new Date(NaN),
      () => 1
    ]
    for (const value of values) assert.deepStrictEqual(copy(msgpack.encode([value])), copy(older.pack([value])))
  })

  it("decodes an invalid date as an invalid date", () => {
    assert.isNaN((sent(new Date(NaN)) as Date).getTime())
  })

  it("encodes a typed array or a DataView as exactly the bytes that it covers", () => {
    class Holder {
      readonly held: unknown
      constructor(held: unknown) {
        this.held = held
      }
    }
    const numbers = Int16Array.of(1, -2, 3)
    for (const view of [numbers, numbers.subarray(1), new DataView(numbers.buffer, 2, 3), Float64Array.of(0.1)]) {
      const bytes = new Uint8Array(view.buffer, view.byteOffset, view.byteLength)
      assert.deepStrictEqual(sent([view, 7]), [copy(bytes), 7])
      const within = [new Map([["a", view]]), new Holder(view), new Set([view]), new Error("a", { cause: view })]
      const arrived = [{ a: copy(bytes) }, { held: copy(bytes) }, [copy(bytes)], ["Error", "a", copy(bytes)]]
      assert.deepStrictEqual(sent(within), arrived)
    }
  })

  it("rejects values that can't be encoded, and continues to work", () => {
    const itself: Array<unknown> = []
    itself.push(itself)
    for (const value of [Symbol("a"), 2n ** 64n, itself]) assert.throws(() => msgpack.encode({ value }))
    assert.deepStrictEqual(sent({ a: 1 }), { a: 1 })
  })

  it("can be called by a getter of the value that it is encoding", () => {
    const inner = { a: "inner".repeat(1000) }
    let bytes = new Uint8Array()
    const outer = {
      before: "outer",
      get during() {
        bytes = msgpack.encode(inner) as Uint8Array<ArrayBuffer>
        return bytes.length
      },
      after: "outer"
    }
    const arrived = sent(outer)
    assert.deepStrictEqual(msgpack.decode(bytes), inner)
    assert.deepStrictEqual(arrived, { before: "outer", during: bytes.length, after: "outer" })
  })

  it("doesn't change bytes that it has returned", () => {
    const values = Array.from({ length: 2000 }, (_, i) => ({ i, text: "a".repeat(i % 97 * 40) }))
    const encoded = values.map((value) => msgpack.encode(value))
    encoded.forEach((bytes, i) => assert.deepStrictEqual(msgpack.decode(bytes), values[i]))
  })

  it("decodes or rejects any bytes, whatever length they announce", () => {
    const random = seededRandom(7)
    const whole = copy(
      msgpack.encode([1, "text", { a: [true, -0, "é".repeat(40)], date: new Date(5) }, new Uint8Array(9)])
    )
    const attempt = (bytes: Uint8Array): void => {
      try {
        msgpack.encode(msgpack.decode(bytes))
      } catch (error) {
        assert.instanceOf(error, Error)
      }
    }
    for (let i = 0; i < whole.length; i++) assert.throws(() => msgpack.decode(whole.subarray(0, i)))
    assert.throws(() => msgpack.decode(Uint8Array.of(...whole, 0)))
    for (let i = 0; i < 20_000; i++) {
      const bytes = copy(whole)
      for (let n = 0; n < 3; n++) bytes[Math.floor(random() * bytes.length)] = Math.floor(random() * 256)
      attempt(bytes)
    }
    for (const token of [0xc6, 0xdb, 0xdd, 0xdf]) attempt(Uint8Array.of(token, 0xff, 0xff, 0xff, 0xff, 1))
  })
})
