import { expect, it } from "@effect/vitest"
import { startOf } from "../../../adapters/observe/page/browser/series.ts"
import { times } from "../../support/stubs.ts"

it.each([
  ["begins at the first known value of any column", [5, 3, 20], 3],
  ["includes a known first value", [0, 5], 0],
  ["shows at least twelve points", [19], 8]
])("A chart %s", (_, firstKnownIndexes, start) => {
  expect(startOf(firstKnownIndexes.map((first) => times(20, (index) => index < first ? null : 0)))).toBe(start)
})
