/**
 * The interface through which another module, such as `room`, handles its own requests. `web` imports no such module.
 */
import type { Context, Duration, Effect } from "effect"
import type { Headers } from "effect/http"
import type { Rpc } from "effect/rpc"

/** The end of a list that several clients share, as far as one of them has yet to receive it. */
export interface SharedBacklog {
  /** The identity of the list, whose memory counts only once. */
  readonly list: object
  readonly unsentBytes: number
}

/** The open stream of a client, to which an extension writes by callback. */
export interface PushedStream {
  readonly headers: Headers.Headers
  /** Sends comma-separated elements that are already JSON. Call this method again only after it has called `done`. */
  write(elements: string, done: () => void): void
  /** Counts the data that the extension retains for this stream towards `maxUnsentBytes`. Pass `undefined` at the end. */
  setBacklog(backlog: SharedBacklog | undefined): void
  /**
   * Runs `allow` again, and ends the stream if access is denied. The extension calls this method every `recheckEvery`.
   */
  recheck(): Effect.Effect<void>
}

/** A request that `allow` has admitted, with its payload decoded. */
export interface ExtensionCall {
  readonly name: string
  /** The client of the named process. The calls of the handler's own fiber carry the request's headers. */
  readonly client: object
  readonly payload: unknown
  /** The stream of the response. Only a message with `stream: true` may use it. */
  readonly stream: PushedStream
}

/** The handler of each of an extension's messages, by tag. A stream is open until its handler ends. */
export type ExtensionHandlers = Readonly<Record<string, (call: ExtensionCall) => Effect.Effect<unknown, unknown>>>

/** The services and settings that the web server gives to an extension. */
export interface ExtensionHost {
  /** The services of the routes, for fibers that outlive a request. */
  readonly services: Context.Context<never>
  readonly recheckEvery: Duration.Duration
}

/** The server's side of the `extension` of an exposed type. */
export interface ServedExtension {
  /** The headers that messages may carry in addition to those of the option `headers`, in lower case. */
  readonly headers: ReadonlyArray<string>
  /** The messages that run to their end, including `allow`, even if their client disconnects or stops waiting. */
  readonly outlivingClient: ReadonlyArray<Rpc.AnyWithProps>
  /** Whether clients may see this detail of a `CallError`. Other details are removed, since they may reveal secrets. */
  readonly isPublicDetail: (detail: string) => boolean
  readonly serve: (host: ExtensionHost) => ExtensionHandlers
}
