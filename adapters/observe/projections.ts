/** The HTTP endpoints that list, rebuild and purge projections. */
import { Effect, Layer, Schema } from "effect"
import { HttpRouter } from "effect/http"
import type { NodeProjections } from "../../src/model/hosted/projections.ts"
import { inspectedMembership, nodeInternalsOf } from "../../src/services/inspection/nodeInternals.ts"
import type { Unavailable } from "../../src/SwormError.ts"
import { withBody } from "./actions.ts"
import { errorResponse, json, ShortText } from "./routes.ts"

const PurgeBody = Schema.Struct({ sworm: ShortText, type: ShortText, name: ShortText })
const RebuildBody = Schema.Struct({ ...PurgeBody.fields, deleteUnknown: Schema.optionalKey(Schema.Boolean) })

export const projectionRoutes = Layer.effectDiscard(Effect.gen(function* () {
  const { add } = yield* HttpRouter.HttpRouter
  const nodeInternals = nodeInternalsOf(yield* inspectedMembership)
  const respond = (use: (projections: NodeProjections) => Effect.Effect<unknown, Unavailable>) =>
    nodeInternals === undefined
      ? Effect.succeed(errorResponse("this backend does not support projections", 501))
      : Effect.match(use(nodeInternals.projections), {
        onFailure: ({ message }) => errorResponse(message, 409),
        onSuccess: (value) => json(value ?? { done: true })
      })
  yield* add("GET", "/projections", respond((projections) => projections.list()))
  yield* add(
    "POST",
    "/rebuild",
    withBody(
      RebuildBody,
      ({ deleteUnknown = false, ...id }) => respond((projections) => projections.rebuild(id, deleteUnknown))
    )
  )
  yield* add("POST", "/purge", withBody(PurgeBody, (id) => respond((projections) => projections.purge(id))))
}))
