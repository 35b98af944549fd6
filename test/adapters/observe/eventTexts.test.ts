import { expect, it } from "@effect/vitest"
import { textOf } from "../../../adapters/observe/eventTexts.ts"

it.each([
  [{ sworm: "" }, '"n" reported "New"'],
  [{ names: ["a"], detail: "why" }, '"a" of "s" reported "New": why'],
  [{ names: ["a"], count: 2 }, '"a" of "s" reported "New", 2 times'],
  [{ names: ["a", "b"], count: 3, kind: "Moved" }, '3 processes of "s" moved from "m" to "n"']
])("The event %j reads: %s", (fields, text) => {
  expect(textOf({ kind: "New", count: 1, sworm: "s", node: "n", names: [], detail: "", ...fields }, "m")).toBe(text)
})
