/**
 * A stream as server-sent events. The head of the response waits until the stream is admitted, so that a refusal has its
 * status, and is sent at once then. The last event is `end`, or `failure` with the error.
 *
 * `EventSource` connects again whenever a response ends, with the id of the last event, and stops at a status other than
 * 200 (HTML, 9.2.3). So the last event of a finished stream has the id `end`, and a request with that id gets 204.
 */
import { Deferred, Effect, Fiber, type Scope, Stream } from "effect"
import { HttpServerResponse } from "effect/http"
import { type FromServer, HEARTBEAT_MS } from "../remote/frames.ts"
import type { HttpRequest, HttpResponse } from "./access.ts"
import type { RpcResponses } from "./exchange.ts"
import { type EncodedError, errorOf, isTransient } from "./statuses.ts"

const FINISHED = "end"

const COMMENT = ":\n\n"

/** Comments keep proxies and servers from ending an idle connection, as `Bun.serve` does after 10 seconds. */
const idle = Stream.map(Stream.drop(Stream.tick(HEARTBEAT_MS), 1), () => COMMENT)

const data = (value: unknown): string => `data: ${JSON.stringify(value) ?? ""}\n`

const eventsOf = (response: FromServer): string => {
  if (response._tag === "Chunk") return response.values.map((value) => `${data(value)}\n`).join("")
  const error = errorOf(response)
  if (error === undefined) return `event: end\n${data(null)}id: ${FINISHED}\n\n`
  return `event: failure\n${data(error)}${isTransient(error) ? "" : `id: ${FINISHED}\n`}\n`
}

const eventStream = (events: Stream.Stream<string, unknown>): HttpResponse =>
  HttpServerResponse.stream(Stream.encodeText(events), { contentType: "text/event-stream" })

/** A server that leaves refuses nothing: a status would stop the `EventSource`, which the next server can serve. */
const isRefusal = (error: EncodedError | undefined): error is EncodedError =>
  error !== undefined && error._tag !== "Unreachable"

/** Answers with the stream that `open` begins. A stream is admitted when it calls `onAdmitted`, or has an element. */
export const respondWithEvents = Effect.fnUntraced(function* (
  { headers, method }: HttpRequest,
  errorResponse: (error: EncodedError) => HttpResponse,
  open: (onAdmitted: () => void) => RpcResponses
): Effect.fn.Return<HttpResponse, never, Scope.Scope> {
  if (headers["last-event-id"] === FINISHED) return HttpServerResponse.empty({ status: 204 })
  if (method === "HEAD") return eventStream(Stream.empty)
  const admitted = Deferred.makeUnsafe<undefined>()
  const pull = yield* Stream.toPull(Stream.orDie(open(() => Deferred.doneUnsafe(admitted, Effect.undefined))))
  const first = yield* Effect.forkScoped(Effect.orDie(pull))
  const early = yield* Effect.raceFirst(Deferred.await(admitted), Fiber.join(first))
  const error = early === undefined || Deferred.isDoneUnsafe(admitted) ? undefined : errorOf(early[0])
  if (isRefusal(error)) return errorResponse(error)
  const responses = Stream.concat(Stream.fromArrayEffect(Fiber.join(first)), Stream.fromPull(Effect.succeed(pull)))
  const events = Stream.merge(Stream.map(responses, eventsOf), idle, { haltStrategy: "left" })
  // servers send the head with the first chunk
  return eventStream(early === undefined ? Stream.concat(Stream.make(COMMENT), events) : events)
})
