/**
 * Serves one request, or one batch of requests for streams, over HTTP. The exchange has a connection of its own, which
 * ends when the response is complete or the client disconnects.
 */
import { Cause, Deferred, Effect, Exit, type Scope, type Stream } from "effect"
import type { FromClient, FromServer, RpcResponse } from "../remote/frames.ts"
import type { ClientConnection, Connections, ResponseSink } from "./connections.ts"
import { type HttpResponse, rejectionResponse } from "./httpHelpers.ts"
import { BodyChannel } from "./responseBodyChannel.ts"
import type { UnsentData } from "./unsentData.ts"

/** The request id for plain HTTP routes, whose connections each carry a single request. */
export const SINGLE_REQUEST_ID = "1"

const REJECT_MALFORMED = Effect.fail(rejectionResponse(400, "the body is not a message of Remote.connect"))

/**
 * A response to the request, or a sign that the request is still being served (`ALIVE`). That sign is sent when the
 * process accepts a stream, and as a heartbeat.
 */
export type ExchangeEvent = RpcResponse | typeof ALIVE

/** The event that shows the client that its request is still being served. */
export const ALIVE = { _tag: "Alive" } as const

const utf8 = new TextEncoder()

/** Passes the responses of one request to the code that writes the HTTP response, at that code's pace. */
export class HttpExchange implements ResponseSink {
  #connection!: ClientConnection
  #channel!: BodyChannel
  /**
   * The events that wait for the reader. Invariant: there is at most one of each kind for each request, because a chunk
   * is only acknowledged when the reader takes it.
   */
  #events: ReadonlyArray<ExchangeEvent> = []
  /** Completes when the next event arrives. It is defined only while the reader waits. */
  #nextEvent: Deferred.Deferred<void> | undefined
  /** The number of requests whose final responses the reader has not taken yet. */
  #openCount = 0

  /** Begins the request. The request is interrupted when the scope closes. */
  begin(
    connections: Connections,
    message: unknown,
    headers: Readonly<Record<string, string>>
  ): Effect.Effect<ClientConnection, HttpResponse, Scope.Scope> {
    return Effect.flatMap(connections.open(this, headers), (connection) => {
      this.#connection = connection
      const discard = (): void => {
        connection.close()
        this.#events = []
      }
      this.#channel = new BodyChannel({ waitingEvents: () => this.#events, discard }, connection.services)
      return Effect.as(this.beginAnother(message), connection)
    })
  }

  /** Begins a further request on the same connection. */
  beginAnother(message: unknown): Effect.Effect<void, HttpResponse> {
    // Only a `Request` is valid here, because other messages have no response.
    if ((Object(message) as FromClient)._tag !== "Request") return REJECT_MALFORMED
    this.#openCount++
    return Effect.flatMap(this.#connection.receive(message), (isValid) => isValid ? Effect.void : REJECT_MALFORMED)
  }

  send(response: FromServer): Effect.Effect<void> {
    return Effect.sync(() => this.add(response as RpcResponse))
  }

  get unsent(): UnsentData {
    return this.#channel.unsent
  }

  heartbeat(): Effect.Effect<void> {
    return Effect.sync(() => this.add(ALIVE))
  }

  protected add(event: ExchangeEvent): void {
    if (!this.#events.includes(event)) this.#events = [...this.#events, event]
    const nextEvent = this.#nextEvent
    this.#nextEvent = undefined
    if (nextEvent !== undefined) Deferred.doneUnsafe(nextEvent, Exit.void)
  }

  /**
   * Waits for the next event, and returns it without removing it from the queue, so that `body` still sends the event.
   */
  peek(): Effect.Effect<ExchangeEvent> {
    const [event] = this.#events
    if (event !== undefined) return Effect.succeed(event)
    return Effect.map(Deferred.await(this.#nextEvent ??= Deferred.makeUnsafe()), () => this.#events[0]!)
  }

  /** Returns the text of all events up to the last final response, in UTF-8. */
  body(textOf: (event: ExchangeEvent) => string): Stream.Stream<Uint8Array> {
    const take = (event: ExchangeEvent): readonly [Uint8Array] => {
      this.#events = this.#events.slice(1)
      if (event._tag === "Exit") this.#openCount--
      if (event._tag === "Chunk") this.#connection.acknowledge(event.requestId)
      return [utf8.encode(textOf(event))]
    }
    const pull = Effect.suspend(() => this.#openCount === 0 ? Cause.done() : Effect.map(this.peek(), take))
    return this.#channel.stream(pull)
  }
}
