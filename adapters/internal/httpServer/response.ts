/** Writes Effect's `HttpServerResponse` to a `node:http` response. */
import { Effect, Latch, Stream } from "effect"
import { Cookies, type HttpBody, HttpServerResponse } from "effect/http"
import { Buffer } from "node:buffer"
import { type ServerResponse, STATUS_CODES, validateHeaderName, validateHeaderValue } from "node:http"
import type { Http2ServerResponse } from "node:http2"
import { Readable } from "node:stream"
import type { IncomingBody } from "./incomingBody.ts"

export type AppResponse = HttpServerResponse.HttpServerResponse
type HeaderFields = Record<string, string | Array<string>>

/** The destination of a response, with the details of the request that affect how the response is sent. */
export interface Recipient {
  readonly outgoing: ServerResponse
  readonly body: IncomingBody
  readonly isHead: boolean
  /** Whether the server wants the connection closed after this response. */
  readonly isLast: boolean
}

/** A response in the form in which it is sent. */
interface WireResponse {
  readonly status: number
  readonly statusText: string
  readonly headers: HeaderFields
  readonly content: string | Uint8Array | Stream.Stream<string | Uint8Array, unknown>
}

const fromWeb = (body: ReadableStream<Uint8Array> | null): WireResponse["content"] =>
  body === null ? "" : Stream.fromReadableStream({ evaluate: () => body, onError: (cause) => cause })

const isNodeStream = (body: unknown): body is Readable => typeof (Object(body) as Readable).pipe === "function"

const contentOf = (body: HttpBody.HttpBody): WireResponse["content"] | undefined => {
  if (body._tag === "Empty") return ""
  if (body._tag === "Uint8Array") return body.body
  if (body._tag === "Stream") return body.stream
  if (body._tag === "FormData") return undefined
  const { body: raw } = body
  if (typeof raw === "string" || raw instanceof Uint8Array) return raw
  return isNodeStream(raw) ? Stream.fromAsyncIterable<Uint8Array, unknown>(raw, (cause) => cause) : undefined
}

const toWire = (response: AppResponse): WireResponse => {
  const content = contentOf(response.body)
  if (content === undefined) {
    // A body that is a form, a blob or a web response is converted with `toWeb`, which also computes the headers that
    // such a body needs.
    const { body, headers, status, statusText } = HttpServerResponse.toWeb(response)
    const fields = { ...Object.fromEntries(headers), "set-cookie": headers.getSetCookie() }
    return { status, statusText, headers: fields, content: fromWeb(body) }
  }
  const { cookies, headers, status, statusText = "" } = response
  const setCookie = [...Cookies.toSetCookieHeaders(cookies), ...[headers["set-cookie"] ?? []].flat()]
  return { status, statusText, headers: { ...headers, "set-cookie": setCookie }, content }
}

/**
 * Throws if the status or the headers are invalid. `writeHead` would also throw, but would leave the response unusable.
 */
const validateResponse = (response: WireResponse): WireResponse => {
  const { content, headers, status, statusText } = response
  if (!(status >= 200 && status <= 599)) throw new RangeError(`${status} is not the status of a final response`)
  validateHeaderValue("status text", statusText)
  for (const [name, values] of Object.entries(headers)) {
    validateHeaderName(name)
    for (const value of [values].flat()) validateHeaderValue(name, value)
  }
  return Stream.isStream(content) || "transfer-encoding" in headers
    ? response
    : { ...response, headers: { "content-length": String(Buffer.byteLength(content)), ...headers } }
}

/** Releases the source of a body, which would leak if the body is not read to its end. */
const releaseBody = (body: HttpBody.HttpBody): Effect.Effect<void> =>
  Effect.sync(() => {
    const raw = body._tag !== "Raw" ? undefined : body.body instanceof Response ? body.body.body : body.body
    if (raw instanceof Readable) raw.destroy()
    else if (raw instanceof ReadableStream) raw.cancel().catch(() => {})
  })

/**
 * Returns a function that writes a chunk, and waits for the buffer to drain if the client is slow. All chunks share one
 * listener, because Express's `compression` never removes a listener of `once`.
 */
const makeWriter = (outgoing: ServerResponse): (chunk: string | Uint8Array) => Effect.Effect<void> => {
  const drained = Latch.makeUnsafe()
  outgoing.on("drain", () => drained.openUnsafe())
  return (chunk) =>
    Effect.suspend(() => {
      drained.closeUnsafe()
      return outgoing.write(chunk) ? Effect.void : drained.await
    })
}

/**
 * Writes the content. A wrong `content-length` is a defect, since the client would read surplus bytes as the next
 * response.
 */
const writeContent = (outgoing: ServerResponse, { content, headers }: WireResponse): Effect.Effect<void> => {
  const length = headers["content-length"] === undefined ? undefined : Number(headers["content-length"])
  const dieOfLengthMismatch = Effect.suspend(() =>
    Effect.die(new Error(`The body does not have its content-length of ${length}`))
  )
  if (!Stream.isStream(content)) {
    const hasRightLength = length === undefined || length === Buffer.byteLength(content)
    return hasRightLength ? Effect.sync(() => void outgoing.write(content)) : dieOfLengthMismatch
  }
  const write = makeWriter(outgoing)
  let bytes = 0
  return Stream.runForEach(content, (chunk) => {
    bytes += Buffer.byteLength(chunk)
    return bytes > (length ?? Infinity) ? dieOfLengthMismatch : write(chunk)
  }).pipe(
    Effect.orDie,
    Effect.andThen(() => bytes < (length ?? 0) ? dieOfLengthMismatch : Effect.void),
    Effect.interruptible
  )
}

/** The headers to which a framework's middleware may already have added values, which `writeHead` would replace. */
const CUMULATIVE_HEADERS = ["set-cookie", "vary"]

const send = ({ body, isHead, isLast, outgoing }: Recipient, response: WireResponse): Effect.Effect<void> => {
  const { content, headers, status, statusText } = response
  const hasContent = !isHead && status !== 204 && status !== 205 && status !== 304
  const mustClose = isLast || body.blocksConnection(hasContent && Stream.isStream(content))
  const fields: HeaderFields = mustClose ? { ...headers, connection: "close" } : { ...headers }
  if (status === 205) fields["content-length"] = "0"
  // `content-length` is removed from a 204, and from an empty 304. A 304 may have that header only with the length of
  // the cached body.
  else if (status === 204 || status === 304 && content === "") delete fields["content-length"]
  for (const name of CUMULATIVE_HEADERS) {
    const earlier = outgoing.getHeader(name)
    if (earlier !== undefined) fields[name] = [earlier, fields[name] ?? []].flat().map(String)
  }
  if (fields["set-cookie"]?.length === 0) delete fields["set-cookie"]
  // HTTP/2 has neither a status text nor the header `connection`.
  if (outgoing.req.httpVersionMajor === 2) {
    delete fields["connection"]
    outgoing.writeHead(status, fields)
    // The equivalent of that header is a GOAWAY frame, which lets the session's open streams finish.
    if (isLast) (outgoing as unknown as Http2ServerResponse).stream.session?.close()
  } else outgoing.writeHead(status, statusText || (STATUS_CODES[status] ?? ""), fields)
  return (hasContent ? writeContent(outgoing, response) : Effect.void).pipe(
    Effect.andThen(fields["connection"] === "close" ? body.linger : Effect.void),
    Effect.map(() => {
      outgoing.end()
      body.discard()
    }),
    // After an error the connection is destroyed, because a regular end would make a partial body look complete.
    Effect.onError(() => Effect.sync(() => outgoing.destroy()))
  )
}

/** Sends a response. An invalid response is replaced with a 500, and its defect is passed to the app's middleware. */
export const respond = (recipient: Recipient, response: AppResponse): Effect.Effect<void> =>
  recipient.outgoing.destroyed
    ? releaseBody(response.body)
    : Effect.sync(() => validateResponse(toWire(response))).pipe(
      Effect.onError(() =>
        send(recipient, validateResponse({ status: 500, statusText: "", headers: {}, content: "" }))
      ),
      Effect.flatMap((wireResponse) => send(recipient, wireResponse)),
      Effect.ensuring(releaseBody(response.body))
    )
