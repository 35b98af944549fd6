/** The connection of a client, which all its process types share. */
import { Clock, type Context, type Duration, Effect, type Scope } from "effect"
import type { Headers } from "effect/http"
import * as Known from "../../src/util/options/knownOptions.ts"
import { monotonicMs } from "../../src/util/time/clocks.ts"
import { millisOfOption } from "../../src/util/time/durations.ts"
import { CallTurns } from "./callOrder.ts"
import { type ClientChannel, type HandshakeListener, makeChannels } from "./channels.ts"
import { KNOWS_USER_PARAMETER } from "./frames.ts"
import { makeHttpTransport } from "./http.ts"
import { ClientLogins } from "./logins.ts"
import { checkedOptions } from "../../src/util/options/checks.ts"
import { checkUser } from "./pageLogin.ts"
import { CurrentPlatform } from "./platform.ts"
import { noResponseError, type RemoteTransport } from "./requests.ts"
import { shareStreams } from "./sharedStream.ts"
import { makeWebSocketChannel, type WebSocketLike } from "./webSocket.ts"

/** The options of `Remote.connect`. */
export interface ConnectOptions {
  /**
   * The URL at which `Web.layer` is served, either absolute (`https://chat.example/rooms`) or relative to the page
   * (`/rooms`).
   *
   * A page replaces its WebSocket when it doubts the socket's cookies, without disturbing its stores, rooms and calls.
   * If the new handshake fails and this URL has a query, such as a single-use ticket, the client returns to its old
   * socket and that socket's cookies. Outside browsers, only `Remote.reconnect` replaces a socket. A change of the user
   * always drops the old socket, so create a new client with a new ticket after that, or after a broken connection.
   */
  readonly url: string
  /**
   * The transport, `"websocket"` or `"http"`. Default: a WebSocket, or HTTP if the server does not accept WebSockets.
   *
   * If the server ignores the handshake, the decision for HTTP takes three seconds and five round trips.
   *
   * Over HTTP, each call and each stream of a message is one request, and a browser's views and rooms share one. When a
   * store is added or removed, all stores reopen, and each view loads its whole value again. Stores get a request each
   * if the server rejects the shared request, or beyond 1,000 stores or 1 MiB of requests.
   *
   * When a reused HTTP connection breaks, a browser may resend a `POST` without telling the application. The server
   * recognizes the second request of a typed client's call, and fails the call with `mayHaveRun: true`. Another server,
   * or one that is shutting down, can't recognize that request, so give an idempotency key to a message that must never
   * run twice.
   */
  readonly protocol?: "websocket" | "http" | undefined
  /**
   * Headers to send with each message, such as `{ authorization: "Bearer …" }`.
   *
   * The message's middleware and the server's `allow` receive them.
   *
   * An effect may take any time. If it takes longer than `connectTimeout`, the client also runs it again, and uses the
   * first result.
   */
  readonly headers?: Headers.Input | Effect.Effect<Headers.Input> | undefined
  /**
   * The id of the user whom the page's cookies identify, or `""` for a visitor. Without this option, the server ignores the
   * cookies of the client's WebSocket, also outside a browser. Report later logins and logouts with `Remote.setUser`.
   *
   * Only a page's first `user` counts. Pass this option also if a proxy, or the middleware of your framework, turns the
   * login cookie into a header. Without the option, the server removes the socket's cookies before your Effect
   * middleware runs.
   */
  readonly user?: string | undefined
  /** How long a call may wait for a server before it fails with `Unreachable`. Default 20 seconds. */
  readonly connectTimeout?: Duration.Input | undefined
  /** Opens a WebSocket. Default: the runtime's own. */
  readonly webSocket?: ((url: string) => WebSocketLike) | undefined
}

interface LinkSettings extends Omit<ConnectOptions, "headers"> {
  readonly headers?: Headers.Input | ClientLink["headers"] | undefined
}

/** The transport of a client, and the state that all its calls share. */
export interface ClientLink {
  /** Requests on this transport are interrupted when the scope closes. */
  readonly transport: RemoteTransport
  readonly connectMs: number
  readonly nowMs: () => number
  readonly logins: ClientLogins
  /** Yields the headers for the next message. Fails with an explanation if the user's function for headers fails. */
  readonly headers: Effect.Effect<Headers.Input, string>
  /** The services that were provided to `connect`, which include the client sides of middleware. */
  readonly services: Context.Context<never>
  readonly turns: CallTurns
  /** Waits until the client's scope closes, and is then interrupted. */
  readonly closed: Effect.Effect<never>
}

/** Headers get at least this long before a retry, even if `connectTimeout` says not to wait for a server. */
const MIN_HEADERS_RETRY_MS = 1000

/**
 * Waits for the first attempt to get headers, and meanwhile makes another attempt at each interval. The first attempt has
 * no time limit, because it may be waiting for the user to log in. It may also hang forever, as after a laptop wakes. A
 * later attempt can't fail the message, because a login library may reject that attempt while its dialog is open.
 */
const retryWhileSlow = (headers: ClientLink["headers"], intervalMs: number): ClientLink["headers"] => {
  const retry: ClientLink["headers"] = Effect.timeoutOrElse(Effect.catchCause(headers, () => Effect.never), {
    duration: intervalMs,
    orElse: () => retry
  })
  return Effect.raceFirst(headers, Effect.delay(retry, intervalMs))
}

/** Resolves a URL against the page's location, with the scheme of HTTP. Returns `undefined` if the URL is invalid. */
const resolveUrl = (url: string): string | undefined => {
  try {
    const { href } = new URL(url, (globalThis as { readonly location?: { readonly href: string } }).location?.href)
    const [, rest] = /^(?:http|ws)(s?:[^#]*)/.exec(href) ?? []
    return rest && `http${rest}`
  } catch {
    return undefined
  }
}

/** Creates a client's connection to the server, which stays open until the scope closes. */
export const makeLink = (
  { connectTimeout = "20 seconds", headers = {}, protocol, url, user, webSocket, ...otherOptions }: LinkSettings
): Effect.Effect<ClientLink, never, Scope.Scope> =>
  Effect.gen(function* () {
    checkedOptions("the client", Known.connect, { protocol, ...otherOptions })
    if (user !== undefined) checkUser(user)
    const openSocket = webSocket ?? ((url: string) => new WebSocket(url))
    const connectMs = millisOfOption("connectTimeout", connectTimeout)
    const [platform, services, nowMs] = [
      yield* CurrentPlatform,
      yield* Effect.context<never>(),
      monotonicMs(yield* Clock.Clock)
    ]
    const httpUrl = resolveUrl(url)
    const makeHttpChannel = (): ClientChannel => {
      // An invalid URL fails the calls rather than `connect`, because server-side rendering also loads a page's modules,
      // and can't resolve a relative URL.
      const send: RemoteTransport = httpUrl === undefined
        ? (request) =>
          noResponseError(request, `the url "${url}" must begin with http:// or https://, or in a page with /`)
        : makeHttpTransport(httpUrl, connectMs, platform)
      return platform.isPage() ? shareStreams(send) : { send, run: Effect.never }
    }
    const socketSettings = httpUrl !== undefined && protocol !== "http" && {
      url: httpUrl.replace("http", "ws") +
        (user === undefined ? "" : `${httpUrl.includes("?") ? "&" : "?"}${KNOWS_USER_PARAMETER}`),
      connectMs,
      nowMs,
      platform,
      openSocket,
      makeHttpChannel,
      fallbackUrl: protocol === undefined ? httpUrl : undefined
    }
    const makeChannel = socketSettings
      ? (handshakes: HandshakeListener) => makeWebSocketChannel(socketSettings, handshakes)
      : makeHttpChannel
    const channels = makeChannels(makeChannel, services, nowMs, connectMs, /\?./.test(httpUrl ?? ""))
    yield* Effect.addFinalizer(() => channels.close)
    const pageLogin = user === undefined ? undefined : platform.pageLogin?.()
    // Outside a page, the option is outdated once `reconnect` has reported another user.
    const userOf = (): string | undefined => pageLogin?.statedUser ?? (logins.id === 0 ? user : undefined)
    const logins: ClientLogins = new ClientLogins(channels, nowMs, platform.isPage(), userOf)
    const unfollow = pageLogin?.follow(user!, () => logins.change())
    yield* Effect.addFinalizer(() => Effect.sync(() => unfollow?.()))
    return {
      transport: channels.send,
      connectMs,
      nowMs,
      logins,
      headers: Effect.isEffect(headers)
        ? retryWhileSlow(headers, Math.max(connectMs, MIN_HEADERS_RETRY_MS))
        : Effect.succeed(headers),
      services,
      turns: new CallTurns(),
      closed: channels.closed
    }
  })
