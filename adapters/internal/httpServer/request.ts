/** Adapts a `node:http` request to Effect's `HttpServerRequest`. */
import { Effect, Inspectable, Option, type Schema, Stream } from "effect"
import {
  Cookies,
  Headers,
  HttpIncomingMessage,
  HttpServerError,
  HttpServerRequest,
  Multipart,
  UrlParams
} from "effect/http"
import type { Socket } from "effect/socket"
import { Buffer } from "node:buffer"
import type { IncomingMessage } from "node:http"
import type { IncomingBody } from "./incomingBody.ts"

type EffectRequest = HttpServerRequest.HttpServerRequest
type RequestFailure = HttpServerError.HttpServerError
type Overrides = Parameters<EffectRequest["modify"]>[0]

/** The parts of a request that its modified copies share, so that the body is read once. */
interface SharedParts {
  readonly body: IncomingBody
  /** The effect that accepts the request's WebSocket, or `undefined` if the request doesn't ask for a WebSocket. */
  readonly webSocket: Effect.Effect<Socket.Socket> | undefined
  bytes?: Effect.Effect<ArrayBuffer, RequestFailure>
  multipart?: EffectRequest["multipart"]
}

const memoize = <A, E, R>(effect: Effect.Effect<A, E, R>): Effect.Effect<A, E, R> =>
  Effect.runSync(Effect.cached(effect))

const decoder = new TextDecoder()

class NodeRequest extends Inspectable.Class implements EffectRequest {
  readonly [HttpServerRequest.TypeId]: typeof HttpServerRequest.TypeId = HttpServerRequest.TypeId
  readonly [HttpIncomingMessage.TypeId]: typeof HttpIncomingMessage.TypeId = HttpIncomingMessage.TypeId
  readonly source: IncomingMessage
  readonly method: string
  readonly url: string
  readonly headers: Headers.Headers
  readonly remoteAddress: Option.Option<string>
  readonly peerAddress: Option.Option<string>
  readonly protocol: EffectRequest["protocol"]
  readonly #sharedParts: SharedParts
  readonly #overrides: Overrides

  constructor(source: IncomingMessage, shared: SharedParts, overrides: Overrides) {
    super()
    this.source = source
    this.method = source.method ?? "GET"
    this.url = overrides.url ?? source.url ?? "/"
    this.headers = overrides.headers ?? Headers.fromInput(source.headers as Headers.Input)
    this.remoteAddress = overrides.remoteAddress ?? Option.fromNullishOr(source.socket?.remoteAddress)
    this.peerAddress = overrides.peerAddress ?? this.remoteAddress
    this.protocol = overrides.protocol
    this.#sharedParts = shared
    this.#overrides = overrides
  }

  modify(overrides: Overrides): EffectRequest {
    const definedOverrides = Object.entries(overrides).filter(([, value]) => value !== undefined)
    return new NodeRequest(this.source, this.#sharedParts, {
      ...this.#overrides,
      ...Object.fromEntries(definedOverrides)
    })
  }

  get originalUrl(): string {
    const { headers: { host }, url = "/" } = this.source
    return url.startsWith("/") && host !== undefined ? `http://${host}${url}` : url
  }

  get cookies(): EffectRequest["cookies"] {
    return Cookies.parseHeader(this.headers["cookie"] ?? "")
  }

  #parseError(
    details: Omit<ConstructorParameters<typeof HttpServerError.RequestParseError>[0], "request">
  ): RequestFailure {
    const reason = new HttpServerError.RequestParseError({ request: this, ...details })
    return new HttpServerError.HttpServerError({ reason })
  }

  get stream(): Stream.Stream<Uint8Array, RequestFailure> {
    return Stream.mapError(this.#sharedParts.body.chunks, (cause) => this.#parseError({ cause }))
  }

  get arrayBuffer(): Effect.Effect<ArrayBuffer, RequestFailure> {
    return this.#sharedParts.bytes ??= memoize(Effect.gen({ self: this }, function* () {
      const maxBytes = Number((yield* HttpIncomingMessage.MaxBodySize) ?? Infinity)
      const failAsTooLarge = Effect.failSync(() =>
        this.#parseError({ reason: "BodyTooLarge", description: `the body has more than ${maxBytes} bytes` })
      )
      if ((this.#sharedParts.body.length ?? 0) > maxBytes) return yield* failAsTooLarge
      const chunks: Array<Uint8Array> = []
      let bytes = 0
      yield* Stream.runForEach(this.stream, (chunk) => {
        chunks.push(chunk)
        return (bytes += chunk.length) > maxBytes ? failAsTooLarge : Effect.void
      })
      // The bytes are copied, since a small `Buffer` is a view of a shared pool.
      return new Uint8Array(Buffer.concat(chunks)).buffer
    }))
  }

  get text(): Effect.Effect<string, RequestFailure> {
    return Effect.map(this.arrayBuffer, (bytes) => decoder.decode(bytes))
  }

  get json(): Effect.Effect<Schema.Json, RequestFailure> {
    return Effect.flatMap(this.text, (text) =>
      Effect.try({
        try: () => text === "" ? null : JSON.parse(text) as Schema.Json,
        catch: (cause) => this.#parseError({ cause })
      }))
  }

  get urlParamsBody(): Effect.Effect<UrlParams.UrlParams, RequestFailure> {
    // A "?" is prepended because `URLSearchParams` drops one leading "?", which could otherwise be a character of the
    // body.
    return Effect.map(this.text, (text) => UrlParams.fromInput(new URLSearchParams(`?${text}`)))
  }

  get multipartStream(): EffectRequest["multipartStream"] {
    return Stream.pipeThroughChannel(
      Stream.mapError(this.stream, (cause) => Multipart.MultipartError.fromReason("InternalError", cause)),
      Multipart.makeChannel(this.headers)
    )
  }

  get multipart(): EffectRequest["multipart"] {
    return this.#sharedParts.multipart ??= memoize(Multipart.toPersisted(this.multipartStream))
  }

  get upgrade(): Effect.Effect<Socket.Socket, RequestFailure> {
    return this.upgradeWith({})
  }

  upgradeWith({ headers }: Parameters<EffectRequest["upgradeWith"]>[0]): Effect.Effect<Socket.Socket, RequestFailure> {
    const { webSocket } = this.#sharedParts
    if (webSocket === undefined) return Effect.fail(this.#parseError({ description: "it asks for no WebSocket" }))
    if (Object.keys(Headers.fromInput(headers)).length === 0) return webSocket
    const description = "the response that opens a WebSocket can't have headers of its own"
    const reason = new HttpServerError.InternalError({ request: this, description })
    return Effect.fail(new HttpServerError.HttpServerError({ reason }))
  }

  toJSON(): unknown {
    // The query is omitted, since it may contain secrets.
    const url = this.originalUrl.split("?")[0]
    return HttpIncomingMessage.inspect(this, { _id: "HttpServerRequest", method: this.method, url })
  }
}

export const makeRequest = (
  incoming: IncomingMessage,
  body: IncomingBody,
  webSocket?: Effect.Effect<Socket.Socket>
): EffectRequest => {
  const { headers, url = "/" } = incoming
  // A request target in absolute form overrides the `host` header (RFC 9112, 3.2.2).
  const target = /^https?:\/\//iu.test(url) && URL.canParse(url) ? new URL(url) : undefined
  const overrides = target === undefined ? {} : {
    url: target.pathname + target.search,
    headers: Headers.fromInput({ ...headers, host: target.host } as Headers.Input)
  }
  return new NodeRequest(incoming, { body, webSocket }, overrides)
}
