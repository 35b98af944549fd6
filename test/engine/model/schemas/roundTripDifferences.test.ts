import { expect, it } from "@effect/vitest"
import { Schema } from "effect"
import { describeDifference } from "../../../../src/model/schemas/roundTripDifferences.ts"

const { ast } = Schema.Struct({ list: Schema.Array(Schema.Unknown), nothing: Schema.Void })

it("a changed kind or a lost declared field is a difference", () => {
  expect(describeDifference({ list: [new Date(0)] }, { list: [""] }, ast)).toContain("Date arrives as string")
  expect(describeDifference({ list: [] }, {}, ast)).toContain("Array arrives as undefined")
})

it("undeclared, undefined and void fields may be lost", () => {
  expect(describeDifference({ extra: 1, list: undefined, nothing: {} }, {}, ast)).toEqual(undefined)
})
