import { expect, it } from "@effect/vitest"
import { foldWarnings } from "../../../src/services/inspection/foldedWarnings.ts"

it.each([
  [['"a" took 1.5 s', "other", '"b" took 20 s'], ["other", '"b" took 20 s (and 1 more like this)']],
  [['"a" of "s"', '"a" of "t"'], ['"a" of "s"', '"a" of "t"']],
  [["x (and 2 more like this, not logged)", "x (and 3 more like this)"], ["x (and 6 more like this)"]]
])("the warnings %j are shown as %j", (warnings, folded) => {
  const result = foldWarnings(warnings.map((text, atMs) => ({ atMs, text })))
  expect(result.map(({ text }) => text)).toEqual(folded)
  expect(result.at(-1)!.atMs).toBe(warnings.length - 1)
})
