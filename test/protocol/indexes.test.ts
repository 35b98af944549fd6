// The encoded entries of an index keep their keys, and the order of those.
import { assert, it } from "@effect/vitest"
import { decodeIndexEntry, encodeIndexEntry, indexRange, whyNoKey } from "../../src/durable/indexes/rules.ts"
import { compareUtf8 } from "../../src/util/compareUtf8.ts"

const ASCENDING = [
  ...[false, true],
  ...[-Infinity, -1e300, -2, -1.5, -Number.MIN_VALUE, 0, Number.MIN_VALUE, 1, 2, 10, 2 ** 53, Infinity],
  ...["", "\0", "\0 ", "\x01", "\x01a", "\x01b", "\x02", " ", "a", "a\0", "a b", "ab", "~", "\uffff", "🔑"]
]
const keys = [[], ...ASCENDING.flatMap((first) => [[first], ...ASCENDING.map((second) => [first, second])])]
const all = keys.flatMap((key) => ["\0 t", "~"].map((name) => ({ name, key })))
const entries = all.map(({ key, name }) => encodeIndexEntry("P", key, name))

it("index entries decode unchanged, and sort by key and name", () => {
  assert.deepStrictEqual(entries.map((entry) => decodeIndexEntry("P", entry)), all)
  assert.deepStrictEqual(entries.toSorted(compareUtf8), entries)
  assert.strictEqual(encodeIndexEntry("P", [-0], "x"), encodeIndexEntry("P", [0], "x"))
})

it.each([[[]], [["a"]], [[1]]])("an index range with the prefix %j bounds the next field of its keys", (prefix) => {
  const bounds = [[], [0, 2], [1], [undefined, 1], ["a"], [undefined, "a b"], ["", "\x01a"], [false], [2, 1]]
  for (const [after, before] of bounds) {
    const { from, to } = indexRange("P", prefix, after, before)
    const isBeyond = (low: unknown, high: unknown): boolean =>
      typeof low === typeof high && ASCENDING.indexOf(low as never) < ASCENDING.indexOf(high as never)
    const expected = all.filter(({ key }) =>
      prefix.every((field, at) => key[at] === field) && (after === undefined || isBeyond(after, key[prefix.length])) &&
      (before === undefined || isBeyond(key[prefix.length], before))
    )
    const found = [...entries, encodeIndexEntry("P", "invalid", "x")]
      .filter((entry) => compareUtf8(from, entry) <= 0 && compareUtf8(entry, to) < 0)
    assert.deepStrictEqual(found.map((entry) => decodeIndexEntry("P", entry)), expected, `${after}..${before}`)
  }
})

it.each([["a"], [null], [[NaN]], [[null]], [[new Date(0)]], [["\ud800"]], [new Array(1)], [["x".repeat(511)]]])(
  "invalid value %# is rejected as an index key",
  (key) => assert.isString(whyNoKey(key))
)
