/** The connection of a client, which all its process types share. */
import { type Context, Deferred, Duration, Effect, Fiber, type Scope } from "effect"
import type { Headers } from "effect/http"
import { makeHttpTransport } from "./http.ts"
import { noAnswer, type RemoteTransport } from "./requests.ts"
import { CallTurns } from "./callOrder.ts"
import { makeWebSocketTransport, type WebSocketLike } from "./webSocket.ts"
import { warnOfOptions } from "./mistakes.ts"
import * as Known from "../../src/util/knownOptions.ts"

/** The options of `Remote.connect`. */
export interface ConnectOptions {
  /**
   * The URL at which `Web.layer` is served, either absolute (`https://chat.example/rooms`) or relative to the page
   * (`/rooms`).
   */
  readonly url: string
  /**
   * The transport, `"websocket"` or `"http"`. A runtime without `WebSocket`, such as Node 20, uses HTTP. Default: a
   * WebSocket, or HTTP if the server does not accept WebSockets.
   */
  readonly protocol?: "websocket" | "http" | undefined
  /**
   * Headers to send with each message, such as `{ authorization: "Bearer …" }`. The message's middleware and the
   * server's `allow` receive them.
   */
  readonly headers?: Headers.Input | Effect.Effect<Headers.Input> | undefined
  /** How long a call may wait for a server before it fails with `Unreachable`. Default 20 seconds. */
  readonly connectTimeout?: Duration.Input | undefined
  /** Opens a WebSocket. Default: the runtime's own. */
  readonly webSocket?: ((url: string) => WebSocketLike) | undefined
}

interface LinkSettings extends Omit<ConnectOptions, "headers"> {
  readonly headers?: Headers.Input | ClientLink["headers"] | undefined
}

export interface ClientLink {
  /** Requests on this transport are interrupted when the scope closes. */
  readonly transport: RemoteTransport
  readonly connectMs: number
  /** May fail with the reason why there are none. */
  readonly headers: Effect.Effect<Headers.Input, string>
  /** The services around `connect`, among which are the client sides of middleware. */
  readonly services: Context.Context<never>
  readonly turns: CallTurns
  /** Is interrupted when the scope closes. */
  readonly closed: Effect.Effect<never>
}

/** Returns the absolute address with the scheme of its protocol; `undefined` if there is none. */
const addressOf = (url: string, isWebSocket: boolean): string | undefined => {
  try {
    const { href } = new URL(url, (globalThis as { readonly location?: { readonly href: string } }).location?.href)
    const [, rest] = /^(?:http|ws)(s?:[^#]*)/.exec(href) ?? []
    return rest && (isWebSocket ? "ws" : "http") + rest
  } catch {
    return undefined
  }
}

export const makeLink = (
  { connectTimeout = "20 seconds", headers = {}, protocol, url, webSocket, ...others }: LinkSettings
): Effect.Effect<ClientLink, never, Scope.Scope> =>
  Effect.gen(function* () {
    warnOfOptions("the client", Known.connect, { protocol, ...others })
    const open = webSocket ?? ("WebSocket" in globalThis ? (url: string) => new WebSocket(url) : undefined)
    const isWebSocket = open !== undefined && protocol !== "http"
    const connectMs = Duration.toMillis(connectTimeout)
    const address = addressOf(url, isWebSocket)
    // calls fail, and not `connect`: a server that renders a page loads its modules, too
    const transport: RemoteTransport = address === undefined
      ? (request) =>
        Effect.fail(noAnswer(request, `the url "${url}" must begin with http:// or https://, or in a page with /`))
      : isWebSocket
      ? yield* makeWebSocketTransport(
        address,
        connectMs,
        open,
        protocol === undefined ? addressOf(url, false) : undefined
      )
      : makeHttpTransport(address, connectMs)
    const ended = Deferred.makeUnsafe<never>()
    const running = new Set<Fiber.Fiber<unknown, unknown>>()
    yield* Effect.addFinalizer(() =>
      Effect.map(Deferred.interrupt(ended), () => running.forEach((fiber) => fiber.interruptUnsafe()))
    )
    const closed = Deferred.await(ended)
    // a race with `closed` would take twice as many fibers
    const untilClosed: RemoteTransport = (request) =>
      Effect.callback((resume) => {
        if (Deferred.isDoneUnsafe(ended)) return resume(closed)
        const fiber = Effect.runForkWith(Fiber.getCurrent()!.context)(transport(request))
        running.add(fiber)
        fiber.addObserver((exit) => {
          running.delete(fiber)
          resume(exit)
        })
        return Fiber.interrupt(fiber)
      })
    return {
      transport: untilClosed,
      connectMs,
      headers: Effect.isEffect(headers) ? headers : Effect.succeed(headers),
      services: yield* Effect.context<never>(),
      turns: new CallTurns(),
      closed
    }
  })
