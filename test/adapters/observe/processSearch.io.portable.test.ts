// The search of the page: names of all sworms in alphabetical order, the best matches first.
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { compareNames } from "../../../src/util/compareNames.ts"
import { Counter, start } from "./support.ts"

describe("compareNames", () => {
  it("sorts alphabetically, and numbers by value", () => {
    const sorted = [
      "",
      "1",
      "2",
      "10",
      "Zoe",
      "a",
      "room",
      "room-2",
      "room-2b",
      "room-10",
      "room-10a",
      "room-100",
      "rooms"
    ]
    assert.deepStrictEqual(sorted.toReversed().sort(compareNames), sorted)
    for (const name of sorted) assert.strictEqual(compareNames(name, name), 0)
  })

  it("is a total order", () => {
    const parts = ["", "0", "9", "10", "09", "a", "-"]
    const names = parts.flatMap((one) => parts.map((other) => one + other))
    for (const a of names) {
      for (const b of names) {
        assert.strictEqual(Math.sign(compareNames(a, b)), -Math.sign(compareNames(b, a)) + 0, `${a} and ${b}`)
        for (const c of names) {
          if (compareNames(a, b) < 0 && compareNames(b, c) < 0) assert.isBelow(compareNames(a, c), 0, `${a} ${b} ${c}`)
        }
      }
    }
  })
})

describe("/find", () => {
  it.live("lists the best matches first, ignores case, and also searches aliases", () =>
    Effect.gen(function* () {
      const { counters, read } = yield* start()
      for (const name of ["DTW-10", "DTW-2", "adtw", "dtw", "ORD", "a.c", "Detroit"]) {
        yield* counters.register(name, Counter, {})
      }
      yield* counters.alias("airport", "Detroit")
      const find = (query: string) =>
        Effect.map(read(`/find?${query}`), ({ matches, names }) => ({
          matches,
          names: (names as ReadonlyArray<{ readonly name: string }>).map(({ name }) => name)
        }))
      assert.deepStrictEqual(yield* find("text=dtw"), { matches: 4, names: ["dtw", "DTW-2", "DTW-10", "adtw"] })
      assert.deepStrictEqual(yield* find("text=airport"), { matches: 1, names: ["Detroit"] }, "an alias")
      assert.deepStrictEqual(yield* find("text=.c"), { matches: 1, names: ["a.c"] }, "the text is no pattern")
      assert.deepStrictEqual(yield* find("limit=2"), { matches: 7, names: ["DTW-2", "DTW-10"] })
      assert.deepStrictEqual(yield* find("text=dtw&sworm=Others"), { matches: 0, names: [] })
    }))
})
