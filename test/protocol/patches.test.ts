import { assert, describe, it } from "@effect/vitest"
import { msgpack } from "../../src/protocol/wire/codec.ts"
import { PatchedBytes } from "../../src/protocol/wire/patchedBytes.ts"
import { areSame, checkPatch, diff, patchFormat } from "../../src/protocol/wire/patches.ts"
import { seededRandom } from "../../src/protocol/rules/random.ts"
import { BadFrame } from "../../src/protocol/wire/wire.ts"

const rows = (count: number): Array<unknown> => Array.from({ length: count }, (_, id) => ({ id, text: `row ${id}` }))
const bytesOf = (value: unknown): Uint8Array => new Uint8Array(msgpack.encode(value))
const sizeOf = (parts: ReadonlyArray<readonly [number, Uint8Array]>): number =>
  parts.reduce((sum, [, bytes]) => sum + bytes.length, 0)

/** Sent and read. */
const through = (before: Uint8Array, after: Uint8Array, maxBytes = Infinity): Uint8Array | undefined => {
  const patch = diff(before, after, maxBytes)
  if (patch === undefined) return undefined
  const sent = msgpack.decode(msgpack.encode(patchFormat.encode(patch)))
  return new PatchedBytes([before]).patch(checkPatch(patchFormat.decode(sent), before.length, after.length)).join()
}

describe("a patch between two states", () => {
  const before = { n: 1, rows: rows(10_000), end: "x" }
  const cases: ReadonlyArray<readonly [string, unknown]> = [
    ["nothing", before],
    ["a number at the beginning", { ...before, n: 2 }],
    ["a longer number at the beginning", { ...before, n: 200_000 }],
    ["a row added at the end", { ...before, rows: [...before.rows, { id: -1 }] }],
    ["a row added in the middle", { ...before, rows: before.rows.toSpliced(5000, 0, { id: -1 }) }],
    ["a removed row", { ...before, rows: before.rows.toSpliced(5000, 1) }],
    ["rows changed in several places", {
      ...before,
      rows: before.rows.with(10, { id: 99, text: "row 1x" }).with(9000, { id: 1 })
    }]
  ]
  it.each(cases)("is small if the change is %s", (_, after) => {
    const [a, b] = [bytesOf(before), bytesOf(after)]
    assert.deepStrictEqual(through(a, b), b)
    assert.isBelow(sizeOf(diff(a, b, Infinity)!.parts), 2000)
  })

  it("is not used if nearly everything has changed", () => {
    assert.isUndefined(diff(bytesOf(rows(1000)), bytesOf(rows(1000).reverse()), 1000))
  })

  it("turns any bytes into any others", () => {
    const random = seededRandom(7)
    const some = (max: number): Uint8Array =>
      Uint8Array.from({ length: Math.floor(random() * max) }, () => Math.floor(random() * 3))
    for (let i = 0; i < 2000; i++) {
      const base = some(2000)
      const cut = Math.floor(random() * (base.length + 1))
      const after = i % 2 === 0
        ? some(2000)
        : Uint8Array.from([...base.slice(0, cut), ...some(600), ...base.slice(cut + i % 50)])
      assert.deepStrictEqual(through(base, after), after)
    }
  })

  it("applies after many other patches whose results were not yet concatenated", () => {
    const random = seededRandom(8)
    let state = Uint8Array.from({ length: 5000 }, () => Math.floor(random() * 256))
    let kept = new PatchedBytes([state])
    for (let i = 0; i < 500; i++) {
      const cut = Math.floor(random() * state.length)
      const added = Array.from({ length: Math.floor(random() * 50) }, () => i % 256)
      const after = Uint8Array.from([...state.slice(0, cut), ...added, ...state.slice(cut + Math.floor(random() * 50))])
      kept = kept.patch(diff(state, after, Infinity)!)
      assert.strictEqual(kept.byteLength, after.byteLength)
      if (i % 7 === 0) assert.isTrue(areSame(kept.join(), after))
      state = after
    }
    assert.deepStrictEqual(kept.join(), state)
  })

  it("is rejected if it doesn't fit the existing state", () => {
    const part = new Uint8Array(10)
    for (
      const bad of [[10, 11, []], [20, 11, []], [10, 5, [[0, part]]], [101, 0, []], [10, 0, [[-1, part]]], [10, 0, [[
        0,
        "x"
      ]]], [
        1e99,
        0,
        []
      ], "x"]
    ) {
      assert.throws(() => checkPatch(patchFormat.decode(bad), 10, 100), BadFrame)
    }
  })
})
