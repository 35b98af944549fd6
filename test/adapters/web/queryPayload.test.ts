import { expect, it } from "@effect/vitest"
import { Effect, Schema } from "effect"
import { fitsQuery, queryPayload } from "../../../adapters/web/queryPayload.ts"

const Ints = Schema.Array(Schema.Int)
const Search = Schema.Struct({ ids: Ints, pages: Schema.optionalKey(Ints), text: Schema.optionalKey(Schema.String) })

it.each([["/", { ids: [] }], ["/?ids=1", { ids: [1] }], ["/?ids=1&ids=2&text=a+b?", { ids: [1, 2], text: "a b?" }], [
  "/?ids=x",
  400
], ["/?text=a&text=b", 400]])("The URL %s gives %j", (url, expected) => {
  expect(Effect.runSync(Effect.catch(queryPayload(Search)({ url } as never), ({ status }) => Effect.succeed(status))))
    .toEqual(expected)
})

it("Only a struct of scalars and flat lists fits into a query", () => {
  const nested = [Search, Schema.Array(Ints), Schema.Union([Schema.Int, Search])].map((field) =>
    Schema.Struct({ field })
  )
  expect([Search, Ints, Schema.Record(Schema.String, Schema.Int), ...nested].map(fitsQuery)).toEqual([
    true,
    false,
    false,
    false,
    false,
    false
  ])
})
