// The unchanged parts of a view stay the same objects, and no change is lost by that.
import { Option, Schema } from "effect"
import { assert, it } from "vitest"
import { shareUnchanged } from "../../../../src/model/schemas/structuralSharing.ts"
import { diceOf } from "../../../linearizability/support.ts"

class Row extends Schema.Class<Row>("Row")({ n: Schema.Int }) {}
class Money {
  readonly #cents: number
  constructor(cents: number) {
    this.#cents = cents
  }
  toJSON(): number {
    return this.#cents
  }
}
class Failed extends Schema.TaggedError<Failed>()("Failed", { message: Schema.String }) {}

it.each(Object.entries<(n: number) => unknown>({
  "a field": (n) => ({ n }),
  "the order of keys": (n) => n === 1 ? { a: 1, b: 1 } : { b: 1, a: 1 },
  "a missing key": (n) => n === 1 ? { a: undefined } : {},
  "a length": (n) => Array(3 - n).fill(0),
  "a class": (n) => new Row({ n }),
  "an error's message": (n) => new Failed({ message: `${n}` }),
  "a map": (n) => new Map([["a", { n }]]),
  "the order of a set": (n) => new Set([n, 3 - n]),
  "a date": (n) => new Date(n),
  "bytes": (n) => Uint8Array.of(n),
  "an option": (n) => Option.some({ n })
}))(
  "with structural sharing, an unchanged part of a value keeps its identity, and a changed part doesn't (%s)",
  (_, make) => {
    const [before, after] = [{ same: make(1), other: make(1) }, { same: make(1), other: make(2) }]
    const result = shareUnchanged(before, after) as typeof after
    assert.strictEqual(result.same, before.same)
    assert.notStrictEqual(result.other, before.other)
    assert.deepStrictEqual(JSON.stringify(result.other), JSON.stringify(make(2)))
  }
)

it.each(Object.entries<(n: number) => unknown>({
  "a private field": (n) => new Money(n),
  "a private field in an option": (n) => Option.some(new Money(n)),
  "a URL": (n) => new URL(`http://here/${n}`),
  "a URL in an option": (n) => Option.some(new URL(`http://here/${n}`)),
  "the order of keys in an option": (n) => Option.some(n === 1 ? { a: 1, b: 1 } : { b: 1, a: 1 })
}))("structural sharing never hides a change (of %s)", (_, make) => {
  assert.strictEqual(JSON.stringify(shareUnchanged(make(1), make(2))), JSON.stringify(make(2)))
})

const partsOf = (value: unknown): Array<unknown> =>
  typeof value === "object" && value !== null ? [value, ...Object.values(value).flatMap(partsOf)] : [value]

/** Checks lists whose rows are shuffled, removed and added. */
const forLists = (check: (before: Array<{ id: number }>, after: Array<{ id: number }>, seed: string) => void): void => {
  for (let seed = 1; seed <= 300; seed++) {
    const dice = diceOf(seed)
    const valueOf = (depth: number): unknown => {
      if (depth === 0) return dice.pick([0, 1, null])
      const entries = dice.shuffled(["a", "b"]).slice(dice.below(3)).map((key) => [key, valueOf(depth - 1)])
      return dice.chance(0.5) ? Object.fromEntries(entries) : entries.map(([, value]) => value)
    }
    const rows = Array.from({ length: 10 }, (_, id) => ({ id, value: valueOf(dice.below(4)) }))
    check(rows.slice(2), structuredClone(dice.shuffled(rows).slice(2)), `seed ${seed}`)
  }
}

it("the result of structural sharing equals the new value, including its key order", () =>
  forLists((before, after, seed) =>
    assert.strictEqual(JSON.stringify(after), JSON.stringify(shareUnchanged(before, after)), seed)
  ))

it("structural sharing never mutates the earlier value", () =>
  forLists((before, after, seed) => {
    const parts = partsOf(before)
    shareUnchanged(before, after)
    assert.isTrue(partsOf(before).every((part, at) => part === parts[at]), seed)
  }))

it("structural sharing keeps the identity of rows that are reordered", () =>
  forLists((before, after, seed) => {
    for (const row of shareUnchanged(before, after) as typeof after) {
      assert.strictEqual(before.includes(row), row.id >= 2, seed)
    }
  }))
