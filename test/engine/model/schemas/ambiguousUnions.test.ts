import { expect, it } from "@effect/vitest"
import { Schema } from "effect"
import { ambiguousUnions } from "../../../../src/model/schemas/ambiguousUnions.ts"

it("a union whose members encode alike is reported with its path and an example", () => {
  const findings = (member: Schema.Top) =>
    ambiguousUnions(
      Schema.Struct({ lists: Schema.Record(Schema.String, Schema.Array(Schema.Union([Schema.String, member]))) }).ast
    )
  expect(findings(Schema.BigIntFromString)).toEqual([expect.stringMatching(/at "lists\.\*\[\]": .*n arrives as "/)])
  expect(findings(Schema.Boolean)).toEqual([])
})
