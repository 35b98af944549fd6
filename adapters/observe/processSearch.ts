/** The endpoint behind the dashboard's search field, which finds processes in all sworms. */
import { Effect, Layer, Schema } from "effect"
import { HttpRouter } from "effect/http"
import { inspectedMembership, nodeInternalsOf } from "../../src/services/inspection/nodeInternals.ts"
import type { FindResponse } from "./responses.ts"
import { CountParameter, errorResponse, json, ShortText, withQuery } from "./routes.ts"

const MAX_RESULTS = 500
/** One search examines at most this many names. */
const MAX_EXAMINED_NAMES = 200_000

const Query = Schema.Struct({
  text: Schema.optionalKey(ShortText),
  sworm: Schema.optionalKey(ShortText),
  node: Schema.optionalKey(ShortText),
  after: Schema.optionalKey(Schema.fromJsonString(Schema.Tuple([Schema.Int, Schema.String, Schema.String]))),
  limit: Schema.optionalKey(CountParameter)
})

/** Adds the route `/find`. */
export const findRoutes = Layer.effectDiscard(Effect.gen(function* () {
  const { add } = yield* HttpRouter.HttpRouter
  const nodeInternals = nodeInternalsOf(yield* inspectedMembership)
  yield* add(
    "GET",
    "/find",
    withQuery(Query, ({ limit = 100, text = "", ...query }) => {
      if (nodeInternals === undefined) {
        return Effect.succeed(errorResponse("this backend does not support searching", 501))
      }
      const limits = { maxResults: Math.min(Math.max(1, limit), MAX_RESULTS), maxExamined: MAX_EXAMINED_NAMES }
      return Effect.map(nodeInternals.find({ ...query, text }, limits), ({ next, ...results }) => {
        const response: FindResponse = { ...results, next: next && JSON.stringify(next) }
        return json(response)
      })
    })
  )
}))
