/** The routes of the typed client: messages of effect's `RpcClient` over a WebSocket, or one in each HTTP request. */
import { ByteSize, Effect, type Scope, Semaphore, Stream } from "effect"
import { HttpServerRequest, HttpServerResponse } from "effect/http"
import { Socket } from "effect/socket"
import { type FromServer, RESTARTING } from "../remote/frames.ts"
import { nestingOf } from "../../src/protocol/nesting.ts"
import { callerHeaders, type HttpRequest, type HttpResponse, refuse } from "./access.ts"
import type { Connections } from "./connections.ts"
import { respond, respondAll } from "./exchange.ts"
import type { Leaving } from "./leaving.ts"
import { sizeRefusal } from "./messageSize.ts"
import { NeededMessageBytes } from "./sockets.ts"

const parse = (text: string): unknown => {
  try {
    return JSON.parse(text)
  } catch {
    return undefined
  }
}

/** Reads a body of at most `maxBytes` as JSON; `undefined` if it is empty. Fails with the response otherwise. */
export const readJson = ({ text }: HttpRequest, maxBytes: number): Effect.Effect<unknown, HttpResponse> =>
  text.pipe(
    Effect.provideService(HttpServerRequest.MaxBodySize, ByteSize.bytes(maxBytes)),
    Effect.mapError(() => refuse(413, `the body can't be read, or has more than ${maxBytes} bytes`)),
    Effect.flatMap((text) => {
      if (text === "") return Effect.undefined
      const value = parse(text)
      const wrong = value === undefined ? "is not JSON" : nestingOf(value)
      return wrong === undefined ? Effect.succeed(value) : Effect.fail(refuse(400, `the body ${wrong}`))
    })
  )

/** Responses that are encoded before the client has taken the earlier ones, so that one that never reads costs little. */
const MAX_UNREAD = 16

/** Serves a client until its connection ends. */
const serveSocket = (
  connections: Connections,
  socket: Socket.Socket,
  headers: Readonly<Record<string, string>>,
  leaving: Leaving | undefined,
  maxBytes: number
): Effect.Effect<void, Socket.SocketError, Scope.Scope> =>
  Effect.gen(function* () {
    const writer = yield* socket.writer
    const close = (code: number, reason: string) => Effect.ignore(writer.write(new Socket.CloseEvent(code, reason)))
    const unread = Semaphore.makeUnsafe(MAX_UNREAD)
    const send = (response: FromServer) =>
      unread.withPermit(Effect.suspend(() => Effect.ignore(writer.write(JSON.stringify(response)))))
    const connection = yield* connections.open(send, headers)
    yield* leaving?.join(Effect.andThen(connection.leave, close(RESTARTING.code, RESTARTING.reason))) ?? Effect.void
    const { pull } = yield* socket.reader
    while (true) {
      for (const frame of yield* pull) {
        const message = typeof frame === "string" ? parse(frame) : undefined
        const tooDeep = nestingOf(message)
        if (tooDeep !== undefined) return yield* close(1009, `a message ${tooDeep}`)
        const tooLarge = sizeRefusal(frame, message, maxBytes)
        const isValid = yield* tooLarge === undefined ? connection.receive(message) : Effect.as(send(tooLarge), true)
        if (!isValid) return yield* close(1007, "not a message of Remote.connect")
      }
    }
  })

/** `GET` with an upgrade. */
export const overWebSocket = (
  connections: Connections,
  request: HttpRequest,
  leaving: Leaving | undefined,
  maxBytes: number
): Effect.Effect<HttpResponse, never, Scope.Scope> =>
  Effect.matchEffect(Effect.provideService(request.upgrade, NeededMessageBytes, maxBytes), {
    onFailure: () =>
      Effect.succeed(
        refuse(426, "open a WebSocket here, or POST. If you did: this server can't, but Web.layerServer can")
      ),
    onSuccess: (socket) =>
      Effect.as(
        Effect.ignore(serveSocket(connections, socket, callerHeaders(request.headers), leaving, maxBytes)),
        HttpServerResponse.empty()
      )
  })

const line = (response: FromServer): string => `${JSON.stringify(response)}\n`

/** `POST` with one message. The responses are lines of JSON. */
export const overHttp = (
  connections: Connections,
  request: HttpRequest,
  maxBytes: number,
  streams: ReadonlySet<string>
): Effect.Effect<HttpResponse> =>
  Effect.gen(function* () {
    const message = yield* readJson(request, maxBytes)
    const headers = callerHeaders(request.headers)
    if (streams.has((Object(message) as { readonly tag: string }).tag)) {
      const lines = Stream.encodeText(Stream.map(respondAll(connections, message, headers), line))
      return HttpServerResponse.stream(lines, { contentType: "application/x-ndjson" })
    }
    const response = yield* Effect.mapError(
      respond(connections, message, headers),
      () => refuse(400, "the body is not a message of Remote.connect")
    )
    return HttpServerResponse.text(line(response), { contentType: "application/x-ndjson" })
  }).pipe(Effect.catch(Effect.succeed))
