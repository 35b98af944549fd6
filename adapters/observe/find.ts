/** The endpoint for the page's search field: finds processes in all sworms. */
import { Effect, Layer, Schema } from "effect"
import { HttpRouter } from "effect/http"
import { inspectedMembership, lookInside } from "../../src/services/inspection/inside.ts"
import type { FindResponse } from "./responses.ts"
import { count, json, refuse, text, withQuery } from "./routes.ts"

const MAX_FOUND = 500
/** Limit for the names examined. */
const MAX_LOOKED = 200_000

const Query = Schema.Struct({
  text: Schema.optionalKey(text),
  sworm: Schema.optionalKey(text),
  limit: Schema.optionalKey(count)
})

export const find = Layer.effectDiscard(Effect.gen(function* () {
  const { add } = yield* HttpRouter.HttpRouter
  const inside = lookInside(yield* inspectedMembership)
  yield* add(
    "GET",
    "/find",
    withQuery(Query, ({ limit = 100, sworm, text = "" }) => {
      if (inside === undefined) return Effect.succeed(refuse("this backend does not support searching", 501))
      const limits = { maxResults: Math.min(Math.max(1, limit), MAX_FOUND), maxExamined: MAX_LOOKED }
      return Effect.map(inside.find(text, sworm, limits), ({ names, ...found }) => {
        const response: FindResponse = {
          ...found,
          names: names.map(({ ref: { name, node, sworm }, type }) => ({ sworm, name, node, type }))
        }
        return json(response)
      })
    })
  )
}))
