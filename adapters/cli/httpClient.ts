/** The HTTP client of the command, for the endpoints of `@sworm/sworm/observe`. */
import { Context, Data, Effect, Schedule, Stream } from "effect"
import { isIPv6 } from "node:net"
import { asLine } from "../../src/protocol/wire/sanitizeText.ts"
import { fetchPastProxies } from "../internal/httpClient/fetch.ts"
import { isValidInHeader } from "../internal/httpClient/token.ts"

/** A command has failed; `code` is its exit code. */
export class CommandError extends Data.TaggedError("Failed")<{
  readonly message: string
  /** The lines that follow the message, which is printed as one line. */
  readonly details?: ReadonlyArray<string>
  readonly code: number
}> {}

/** Exit codes other than 0. */
export const ExitCode = { refused: 1, usage: 2, unreachable: 3 } as const

export interface Target {
  readonly url: string
  readonly token: string | undefined
}
export const Target: Context.Service<Target, Target> = Context.Service<Target>("sworm/cli/Target")

const QUERY_TIMEOUT = "10 seconds"
/**
 * The timeout of a request that changes something. It is longer than the node's own limits, such as `callTimeout`, so
 * that the command can report the outcome.
 */
const ACTION_TIMEOUT = "2 minutes"

/**
 * Builds the URL of an endpoint. `url` may include a path if a proxy serves the node there. The default scheme is
 * `http`.
 */
export const urlOf = (url: string, path: string): URL | undefined => {
  const text = /^https?:\/\//i.test(url) ? url : `http://${isIPv6(url) ? `[${url}]` : url}`
  if (!URL.canParse(text)) return undefined
  const { origin, pathname } = new URL(text)
  return new URL(origin + pathname.replace(/\/+$/, "") + path)
}

const send = (path: string, body?: unknown): Effect.Effect<Response, CommandError, Target> =>
  Effect.gen(function* () {
    const { token, url } = yield* Target
    const target = urlOf(url, path)
    if (target === undefined) {
      const message = `"${url}" is not a valid node address: write it as "http://127.0.0.1:4180"`
      return yield* new CommandError({ code: ExitCode.usage, message })
    }
    if (token !== undefined && !isValidInHeader(token)) {
      const message = "The token does not fit into a header: give one line by --token or SWORM_TOKEN"
      return yield* new CommandError({ code: ExitCode.usage, message })
    }
    const headers: Record<string, string> = token === undefined ? {} : { authorization: `Bearer ${token}` }
    if (body !== undefined) headers["content-type"] = "application/json"
    const request = Effect.tryPromise({
      try: (signal) =>
        fetchPastProxies(target, {
          signal,
          headers,
          redirect: "manual",
          ...body === undefined ? {} : { method: "POST", body: JSON.stringify(body) }
        }),
      catch: () => {
        const advice = "does a node run there with Observe.layer? Give its address by --url or SWORM_URL"
        return new CommandError({ code: ExitCode.unreachable, message: `Nobody answers at ${url}: ${advice}` })
      }
    })
    const timeout = body === undefined ? QUERY_TIMEOUT : ACTION_TIMEOUT
    const response = yield* Effect.timeoutOrElse(request, {
      duration: timeout,
      orElse: () =>
        Effect.fail(
          new CommandError({ code: ExitCode.unreachable, message: `${url} does not answer within ${timeout}` })
        )
    })
    const redirectUrl = response.headers.get("location")
    if (redirectUrl !== null) {
      const message = `${url} redirects to ${asLine(redirectUrl)}: give the address that answers by --url`
      return yield* new CommandError({ code: ExitCode.refused, message })
    }
    if (response.ok || path === "/ready") return response
    const text = yield* Effect.promise(() => response.text())
    const why = errorOf(text) || `${url} answers ${response.status}`
    const message = response.status === 401 ? `${why}. Give it by --token or SWORM_TOKEN` : why
    return yield* new CommandError({ code: ExitCode.refused, message })
  })

const errorOf = (text: string): string => {
  try {
    const { error } = JSON.parse(text) as { readonly error?: unknown }
    return asLine(String(error ?? ""))
  } catch {
    // An HTML page comes from a proxy, and adds nothing to the status code.
    return text.trimStart().startsWith("<") ? "" : asLine(text.slice(0, 500))
  }
}

const readJson = <A>(response: Response): Effect.Effect<A, CommandError> =>
  Effect.flatMap(Effect.promise(() => response.text()), (text) =>
    Effect.try({
      try: () => JSON.parse(text) as A,
      catch: () => new CommandError({ code: ExitCode.refused, message: "The response is not from a node: check --url" })
    }))

/** Sends a GET request. */
export const get = <A>(path: string, parameters: Readonly<Record<string, string | number | undefined>> = {}) => {
  const definedParameters = Object.entries(parameters).flatMap(([key, value]): Array<[string, string]> =>
    value === undefined ? [] : [[key, String(value)]]
  )
  const query = String(new URLSearchParams(definedParameters))
  return Effect.flatMap(send(query === "" ? path : `${path}?${query}`), readJson<A>)
}

export const post = <A>(path: string, body: unknown): Effect.Effect<A, CommandError, Target> =>
  Effect.flatMap(send(path, body), readJson<A>)

/** Streams the lines of a response. */
export const streamLines = (path: string, body?: unknown): Stream.Stream<string, CommandError, Target> =>
  Stream.unwrap(Effect.map(send(path, body), (response) =>
    Stream.fromReadableStream({
      evaluate: () => response.body ?? new Blob([]).stream(),
      onError: () => new CommandError({ code: ExitCode.unreachable, message: "The connection to the node has ended" })
    }).pipe(Stream.decodeText, Stream.splitLines)))

/** Streams the lines of a response, and reconnects a second after it has ended. */
export const streamWithReconnect = (path: string): Stream.Stream<string, CommandError, Target> =>
  Stream.retry(streamLines(path), Schedule.spaced("1 second"))
