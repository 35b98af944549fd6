/**
 * Sends a stream as server-sent events. The response headers are sent as soon as the stream is admitted, but not
 * earlier, so that a rejection gets its proper status. The last event is `end`, or `failure` with the error.
 *
 * Whenever a response ends, `EventSource` reconnects with the id of the last event, and it only stops at a status other
 * than 200 (HTML, 9.2.3). The last event of a finished stream therefore has the id `end`, and a request with that id
 * gets status 204.
 */
import { Effect, type Scope, Stream } from "effect"
import { HttpServerResponse } from "effect/http"
import type { ClientConnection } from "./connections.ts"
import { ALIVE, type ExchangeEvent, HttpExchange } from "./httpExchange.ts"
import type { HttpRequest, HttpResponse } from "./httpHelpers.ts"
import { type EncodedError, errorOf, isTransient } from "./httpStatuses.ts"

/** The id of the last event of a finished stream. */
const FINISHED_ID = "end"

/**
 * An empty comment event. It prevents proxies and servers from closing an idle connection, as `Bun.serve` does after 10
 * seconds.
 */
const KEEP_ALIVE_COMMENT = ":\n\n"

const dataLine = (value: unknown): string => `data: ${JSON.stringify(value) ?? ""}\n`

/** Converts an element of a stream to the data of its event. */
type ToData = (element: unknown) => unknown

const eventsOf = (toData: ToData) => (response: ExchangeEvent): string => {
  if (response._tag === "Alive") return KEEP_ALIVE_COMMENT
  if (response._tag === "Chunk") return response.values.map((value) => `${dataLine(toData(value))}\n`).join("")
  const error = errorOf(response)
  if (error === undefined) return `event: end\n${dataLine(null)}id: ${FINISHED_ID}\n\n`
  return `event: failure\n${dataLine(error)}${isTransient(error) ? "" : `id: ${FINISHED_ID}\n`}\n`
}

const eventStream = (events: Stream.Stream<Uint8Array>): HttpResponse =>
  HttpServerResponse.stream(events, { contentType: "text/event-stream" })

/**
 * Whether an error should be sent as an HTTP status instead of an event. The error of a server that shuts down is sent
 * as an event, because an error status would stop the `EventSource` from reconnecting to another server.
 */
const isRejection = (error: EncodedError | undefined): error is EncodedError =>
  error !== undefined && error._tag !== "Unreachable"

/**
 * An exchange for server-sent events. It sends an empty comment as soon as the process accepts the stream, because
 * servers send the response headers only together with the first chunk.
 */
class EventExchange extends HttpExchange {
  streamAdmitted(): void {
    this.add(ALIVE)
  }
}

/**
 * Responds with the stream that `open` begins. An error only becomes an HTTP status if it precedes all other events.
 */
export const respondWithEvents = Effect.fnUntraced(function* (
  { headers, method }: HttpRequest,
  errorResponse: (error: EncodedError) => HttpResponse,
  open: (exchange: HttpExchange) => Effect.Effect<ClientConnection, HttpResponse, Scope.Scope>,
  toData: ToData
): Effect.fn.Return<HttpResponse, HttpResponse, Scope.Scope> {
  if (headers["last-event-id"] === FINISHED_ID) return HttpServerResponse.empty({ status: 204 })
  if (method === "HEAD") return eventStream(Stream.empty)
  const exchange = new EventExchange()
  const connection = yield* open(exchange)
  const firstEvent = yield* exchange.peek()
  const error = firstEvent._tag === "Exit" ? errorOf(firstEvent) : undefined
  if (isRejection(error)) return errorResponse(error)
  connection.startHeartbeats()
  return eventStream(exchange.body(eventsOf(toData)))
})
