/**
 * The HTTP endpoints by which operators modify the cluster: moves, restarts, cordons, drains and calls. Programs can do
 * the same through the services.
 */
import { Cause, Duration, Effect, Exit, Layer, Schema, Stream } from "effect"
import { HttpRouter, HttpServerRequest, type HttpServerResponse } from "effect/http"
import { DEFAULT_TIMEOUT_MS, Dispatch } from "../../src/Dispatch.ts"
import { Handoff } from "../../src/Handoff.ts"
import type { Message } from "../../src/model/hosted/hostedSworm.ts"
import { whyPayloadIsAltered } from "../../src/model/schemas/masking.ts"
import { Registry } from "../../src/Registry.ts"
import {
  inspectedMembership,
  type NodeInternals,
  nodeInternalsOf
} from "../../src/services/inspection/nodeInternals.ts"
import { inboxOfSworm } from "../inbox/names.ts"
import { SWORM_PREFIX } from "../workflow/workflowSworms.ts"
import { whyTooDeep } from "./depthLimit.ts"
import { errorResponse, json, streamResponse, toJsonText } from "./routes.ts"

const ShortText = Schema.String.check(Schema.isMaxLength(512))
const processFields = { sworm: ShortText, name: ShortText }
const NodeBody = Schema.Struct({ node: Schema.optionalKey(ShortText) })

type ResponseEffect = Effect.Effect<HttpServerResponse.HttpServerResponse>

const checkDepth = Effect.gen(function* () {
  const reason = whyTooDeep(yield* (yield* HttpServerRequest.HttpServerRequest).text, 1)
  if (reason !== undefined) yield* Effect.fail({ message: `the body is nested too deeply: ${reason}` })
})

/** Handles a request whose JSON body matches the schema. */
export const withBody = <A, I>(schema: Schema.Codec<A, I>, respond: (body: A) => ResponseEffect): Effect.Effect<
  HttpServerResponse.HttpServerResponse,
  never,
  HttpServerRequest.HttpServerRequest
> =>
  Effect.matchEffect(Effect.andThen(checkDepth, HttpServerRequest.schemaBodyJson(schema)), {
    onFailure: (error) => Effect.succeed(errorResponse(error.message)),
    onSuccess: respond
  })

const reasonOf = (error: unknown): string =>
  error instanceof Error && error.message !== "" ? error.message : typeof error === "string" ? error : toJsonText(error)

/** Responds with the result of an action, or with the reason of its failure. */
const respondWithOutcome = <A>(action: Effect.Effect<A, unknown>): ResponseEffect =>
  Effect.match(action, {
    onFailure: (error) => errorResponse(reasonOf(error), 409),
    onSuccess: (value) => json({ done: value ?? true })
  })

const unsupported = Effect.fail("this backend does not support the operation")

const CallBody = Schema.Struct({ ...processFields, message: ShortText, payload: Schema.optionalKey(Schema.Unknown) })

const callHandler = (nodeInternals: NodeInternals | undefined, dispatch: Dispatch) =>
  withBody(CallBody, (body) =>
    Effect.matchEffect(
      nodeInternals?.message(body.sworm, body.name, body.message) ??
        Effect.fail(`use a node that hosts "${body.sworm}"`),
      {
        onFailure: (reason) => Effect.succeed(errorResponse(reason, 404)),
        onSuccess: (message) => callProcess(dispatch, message, body)
      }
    ))

const callProcess = (
  dispatch: Dispatch,
  message: Message,
  { message: tag, name, payload, sworm }: typeof CallBody.Type
): ResponseEffect => {
  if (message.isStream) return Effect.succeed(errorResponse("the reply is a stream, which only a program can read"))
  // A workflow's `Timeline` message can't be sent through this endpoint, because the timeline contains values that are
  // private unless the option `states` is set.
  if (sworm.startsWith(SWORM_PREFIX) && tag === "Timeline") return Effect.succeed(errorResponse("use /timeline", 403))
  // The payloads of dead letters are private, too.
  if (inboxOfSworm(sworm) !== undefined && tag === "ListDead") {
    return Effect.succeed(errorResponse("use /dead-letters", 403))
  }
  const decoded = payload === undefined ? Exit.succeed(undefined) : message.payload.decode(payload)
  if (Exit.isFailure(decoded)) return Effect.succeed(errorResponse(reasonOf(Cause.squash(decoded.cause))))
  const alterationReason = payload === undefined
    ? undefined
    : whyPayloadIsAltered(message.payload, payload, decoded.value)
  if (alterationReason !== undefined) return Effect.succeed(errorResponse(alterationReason))
  const encodedResponse = Effect.flatMap(
    dispatch.call({ sworm, name, timeoutMs: dispatch.timeoutMs ?? DEFAULT_TIMEOUT_MS }, message, decoded.value),
    message.success.encode
  )
  return Effect.match(encodedResponse, {
    onFailure: (error) => errorResponse(reasonOf(error), 409),
    onSuccess: (value) => json({ answer: value ?? null })
  })
}

/** Evicts a dead node. The response lists the sworms that gain a quorum, since they may now run on two sides. */
const forgetHandler = (nodeInternals: NodeInternals | undefined) =>
  withBody(Schema.Struct({ node: ShortText }), ({ node }) => {
    if (nodeInternals === undefined) return respondWithOutcome(unsupported)
    const stoppedSworms = nodeInternals.swormsWithoutQuorum()
    return Effect.match(nodeInternals.forget(node), {
      onFailure: (error) => errorResponse(reasonOf(error), 409),
      onSuccess: () => {
        const stillStopped = nodeInternals.swormsWithoutQuorum()
        const gainedQuorum = stoppedSworms.filter((sworm) => !stillStopped.includes(sworm))
        return json({ done: true, ...gainedQuorum.length > 0 && { gainedQuorum } })
      }
    })
  })

const drainHandler = ({ drain: drainHandler }: Handoff) =>
  withBody(
    Schema.Struct({ node: Schema.optionalKey(ShortText), seconds: Schema.optionalKey(Schema.Finite) }),
    ({ node, seconds }) =>
      Effect.sync(() => {
        const deadline = seconds === undefined ? undefined : Duration.seconds(seconds)
        const lines = drainHandler({ node, deadline }).pipe(
          Stream.map((progress) => `${JSON.stringify(progress)}\n`),
          Stream.catchCause((cause) => Stream.make(`${JSON.stringify({ error: reasonOf(Cause.squash(cause)) })}\n`))
        )
        return streamResponse(lines, "application/x-ndjson")
      })
  )

/** Adds the routes that modify the cluster. */
export const actionRoutes = Layer.effectDiscard(Effect.gen(function* () {
  const { add } = yield* HttpRouter.HttpRouter
  const [handoff, registry, dispatch] = [yield* Handoff, yield* Registry, yield* Dispatch]
  const nodeInternals = nodeInternalsOf(yield* inspectedMembership)
  yield* add(
    "POST",
    "/move",
    withBody(
      Schema.Struct({ ...processFields, node: ShortText }),
      ({ name, node, sworm }) => respondWithOutcome(handoff.move(sworm, name, node))
    )
  )
  yield* add(
    "POST",
    "/restart",
    withBody(
      Schema.Struct(processFields),
      ({ name, sworm }) =>
        respondWithOutcome(
          nodeInternals?.restart(sworm, name) ?? unsupported
        )
    )
  )
  yield* add(
    "POST",
    "/return",
    withBody(
      Schema.Struct(processFields),
      ({ name, sworm }) => respondWithOutcome(nodeInternals?.returnSend(sworm, name) ?? unsupported)
    )
  )
  yield* add(
    "POST",
    "/end",
    withBody(Schema.Struct(processFields), ({ name, sworm }) => respondWithOutcome(registry.unregister(sworm, name)))
  )
  yield* add("POST", "/cordon", withBody(NodeBody, ({ node }) => respondWithOutcome(handoff.cordon(node))))
  yield* add("POST", "/uncordon", withBody(NodeBody, ({ node }) => respondWithOutcome(handoff.uncordon(node))))
  yield* add("POST", "/forget", forgetHandler(nodeInternals))
  yield* add("POST", "/drain", drainHandler(handoff))
  yield* add("POST", "/call", callHandler(nodeInternals, dispatch))
}))
