import { expect, it } from "@effect/vitest"
import { table } from "../../../adapters/cli/output.ts"

it("A table aligns strings left and numbers right, without trailing spaces", () => {
  expect(table(["NAME", "N"], [["a", 100], ["longer", 0], ["b", undefined]]).split("\n")).toEqual([
    "NAME      N",
    "a       100",
    "longer    0",
    "b"
  ])
})

it("A table escapes control characters", () => {
  expect(table(["a\u001b"], [["b\n\u001b"]]).match(/\p{Cc}/gu)).toEqual(["\n"])
})
