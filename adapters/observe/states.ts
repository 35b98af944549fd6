/**
 * The endpoints that show, export, correct and reset states. States are private, so these endpoints work only with the
 * option `states`.
 */
import { Effect, Layer, Schema, Stream } from "effect"
import { HttpRouter } from "effect/http"
import { Membership } from "../../src/Membership.ts"
import { inspectedMembership, nodeInternalsOf } from "../../src/services/inspection/nodeInternals.ts"
import { Supervisor } from "../../src/Supervisor.ts"
import { withBody } from "./actions.ts"
import { contentsHandler } from "./processContents.ts"
import { errorResponse, json, ShortText, streamResponse, withQuery } from "./routes.ts"

const DISABLED_MESSAGE = "states are private: give Observe.layer the options states: true and token"
const processFields = { sworm: ShortText, name: ShortText }

const respondWithResult = <A>(result: Effect.Effect<A, string>, action: string) =>
  Effect.match(result, {
    onFailure: (why) => errorResponse(`Cannot ${action}: ${why}`, 409),
    onSuccess: (value) => json(value ?? { done: true })
  })

/** Adds the routes for states. Unless they are enabled, the routes only explain how to enable them. */
export const stateRoutes = (
  isEnabled: boolean
): Layer.Layer<never, never, HttpRouter.HttpRouter | Membership | Supervisor> =>
  Layer.effectDiscard(Effect.gen(function* () {
    const { add } = yield* HttpRouter.HttpRouter
    const [nodeInternals, supervisor] = [nodeInternalsOf(yield* inspectedMembership), yield* Supervisor]
    if (!isEnabled || nodeInternals === undefined) {
      for (const path of ["/state", "/export", "/reset"] as const) {
        yield* add("*", path, errorResponse(DISABLED_MESSAGE, 403))
      }
      return yield* add("GET", "/contents", json({ whyNot: DISABLED_MESSAGE }))
    }
    const { correct, states } = nodeInternals
    const getHandler = withQuery(
      Schema.Struct(processFields),
      ({ name, sworm }) => respondWithResult(states.get(sworm, name), `get the state of "${name}"`)
    )
    const setHandler = withBody(
      Schema.Struct({ ...processFields, revision: ShortText, state: Schema.Unknown }),
      (correction) => respondWithResult(correct(correction), `set the state of "${correction.name}"`)
    )
    const resetHandler = withBody(
      Schema.Struct({ ...processFields, dropState: Schema.optionalKey(Schema.Boolean) }),
      ({ dropState, name, sworm }) =>
        Effect.match(supervisor.reset(sworm, name, { dropState }), {
          onFailure: ({ message }) => errorResponse(message, 409),
          onSuccess: (done) => json({ done })
        })
    )
    // The export ends with the line `{"done":true}`, so that the reader can distinguish a complete export from a
    // truncated one.
    const exportHandler = withQuery(
      Schema.Struct({ sworm: ShortText, prefix: Schema.optionalKey(ShortText) }),
      ({ prefix, sworm }) => {
        const lines = states.export(sworm, prefix).pipe(
          Stream.concat(Stream.succeed({ done: true })),
          Stream.catch((error) => Stream.succeed({ error })),
          Stream.mapArray((chunk) => [chunk.map((line) => `${JSON.stringify(line)}\n`).join("")])
        )
        return Effect.succeed(streamResponse(lines, "application/x-ndjson"))
      }
    )
    yield* Effect.all([
      add("GET", "/state", getHandler),
      add("GET", "/contents", contentsHandler(states)),
      add("POST", "/state", setHandler),
      add("POST", "/reset", resetHandler),
      add("GET", "/export", exportHandler)
    ])
  }))
