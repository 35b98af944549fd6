import { expect, it } from "@effect/vitest"
import { Exit, Schema } from "effect"
import { containsAny, rejectingUnsendable } from "../../../../src/model/schemas/unsendableValues.ts"

it("Schema.Any is found in every kind of container", () => {
  const found = (item: Schema.Codec<unknown>) =>
    [
      Schema.Array(item),
      Schema.Tuple([item]),
      Schema.Struct({ item }),
      Schema.Record(Schema.String, item),
      Schema.NullOr(item),
      Schema.suspend(() => item)
    ].filter(({ ast }) => containsAny(ast)).length
  expect([found(Schema.Any), found(Schema.String)]).toEqual([6, 0])
})

it("a value that can't be sent is rejected with its path", () => {
  const { encode } = rejectingUnsendable({ decode: Exit.succeed, encode: Exit.succeed }, "")
  expect(encode({ fine: 1 })).toEqual(Exit.succeed({ fine: 1 }))
  expect(String(encode({ fine: 1, outer: { inner: Symbol() } }))).toMatch(/can't be sent.*outer.*inner/)
})
