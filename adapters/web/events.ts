/**
 * A stream as server-sent events. The head of the response waits until the stream is admitted, so that a refusal has its
 * status, and is sent at once then. The last event is `end`, or `failure` with the error.
 *
 * `EventSource` connects again whenever a response ends, with the id of the last event, and stops at a status other than
 * 200 (HTML, 9.2.3). So the last event of a finished stream has the id `end`, and a request with that id gets 204.
 */
import { Effect, type Scope, Stream } from "effect"
import { HttpServerResponse } from "effect/http"
import type { HttpRequest, HttpResponse } from "./access.ts"
import type { ClientConnection } from "./connections.ts"
import { ALIVE, type ExchangeEvent, HttpExchange } from "./exchange.ts"
import { type EncodedError, errorOf, isTransient } from "./statuses.ts"

const FINISHED = "end"

/** Comments keep proxies and servers from ending an idle connection, as `Bun.serve` does after 10 seconds. */
const COMMENT = ":\n\n"

const data = (value: unknown): string => `data: ${JSON.stringify(value) ?? ""}\n`

/** Converts an element of a stream to the data of its event. */
type ToData = (element: unknown) => unknown

const eventsOf = (toData: ToData) => (response: ExchangeEvent): string => {
  if (response._tag === "Alive") return COMMENT
  if (response._tag === "Chunk") return response.values.map((value) => `${data(toData(value))}\n`).join("")
  const error = errorOf(response)
  if (error === undefined) return `event: end\n${data(null)}id: ${FINISHED}\n\n`
  return `event: failure\n${data(error)}${isTransient(error) ? "" : `id: ${FINISHED}\n`}\n`
}

const eventStream = (events: Stream.Stream<Uint8Array>): HttpResponse =>
  HttpServerResponse.stream(events, { contentType: "text/event-stream" })

/** A server that leaves refuses nothing: a status would stop the `EventSource`, which the next server can serve. */
const isRefusal = (error: EncodedError | undefined): error is EncodedError =>
  error !== undefined && error._tag !== "Unreachable"

/** Servers send the head with the first chunk, so an admitted stream begins with a comment. */
class EventExchange extends HttpExchange {
  streamAdmitted(): void {
    this.add(ALIVE)
  }
}

/** Answers with the stream that `open` begins. Only an error before any other event is a refusal. */
export const respondWithEvents = Effect.fnUntraced(function* (
  { headers, method }: HttpRequest,
  errorResponse: (error: EncodedError) => HttpResponse,
  open: (exchange: HttpExchange) => Effect.Effect<ClientConnection, HttpResponse, Scope.Scope>,
  toData: ToData
): Effect.fn.Return<HttpResponse, HttpResponse, Scope.Scope> {
  if (headers["last-event-id"] === FINISHED) return HttpServerResponse.empty({ status: 204 })
  if (method === "HEAD") return eventStream(Stream.empty)
  const exchange = new EventExchange()
  const connection = yield* open(exchange)
  const first = yield* exchange.peek()
  const error = first._tag === "Exit" ? errorOf(first) : undefined
  if (isRefusal(error)) return errorResponse(error)
  connection.startHeartbeats()
  return eventStream(exchange.body(eventsOf(toData)))
})
