import { expect, it } from "@effect/vitest"
import { matchesFilter } from "../../../adapters/observe/storedNameFilter.ts"

it.each<[unknown, unknown, boolean]>([
  [{ a: 1, b: 2 }, { a: 1 }, true],
  [{ a: 1 }, { a: 1, b: 2 }, false],
  [[{ a: 1, b: 2 }, 3], [3, { a: 1 }], true],
  [[1], [1, 2], false],
  [[], {}, false],
  [{}, [], false],
  [null, {}, false],
  [1, "1", false],
  [1, null, false],
  [1, undefined, true]
])("The metadata %j contain %j: %s", (metadata, wanted, matches) => {
  expect([undefined, "A", "B"].map((type) => matchesFilter({ type: "A", metadata }, { type, metadata: wanted })))
    .toEqual([matches, matches, false])
})
