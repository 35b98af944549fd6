/** Writes an `HttpServerResponse` of effect to a response of `node:http`. */
import { Effect, Stream } from "effect"
import { Cookies, type HttpBody, HttpServerResponse } from "effect/http"
import { Buffer } from "node:buffer"
import { type ServerResponse, STATUS_CODES, validateHeaderName, validateHeaderValue } from "node:http"
import { Readable } from "node:stream"
import type { IncomingBody } from "./incomingBody.ts"

export type AppResponse = HttpServerResponse.HttpServerResponse
type HeaderFields = Record<string, string | Array<string>>

/** A request's way back. */
export interface Recipient {
  readonly outgoing: ServerResponse
  readonly body: IncomingBody
  readonly isHead: boolean
  /** Whether the server wants the connection closed after this response. */
  readonly isLast: boolean
}

/** A response as it is sent. */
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
    // forms, blobs and web responses have headers of their own
    const { body, headers, status, statusText } = HttpServerResponse.toWeb(response)
    const fields = { ...Object.fromEntries(headers), "set-cookie": headers.getSetCookie() }
    return { status, statusText, headers: fields, content: fromWeb(body) }
  }
  const { cookies, headers, status, statusText = "" } = response
  const setCookie = [...Cookies.toSetCookieHeaders(cookies), ...[headers["set-cookie"] ?? []].flat()]
  return { status, statusText, headers: { ...headers, "set-cookie": setCookie }, content }
}

/** Throws if the head can't be sent. `writeHead` would throw as well, but leave the response unusable. */
const checked = (response: WireResponse): WireResponse => {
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

/** Frees the source of a body, which nothing else does if it is not read to its end. */
const release = (body: HttpBody.HttpBody): Effect.Effect<void> =>
  Effect.sync(() => {
    const raw = body._tag !== "Raw" ? undefined : body.body instanceof Response ? body.body.body : body.body
    if (raw instanceof Readable) raw.destroy()
    else if (raw instanceof ReadableStream) raw.cancel().catch(() => {})
  })

/** Writes a chunk, and waits while the client is behind. */
const write = (outgoing: ServerResponse, chunk: string | Uint8Array): Effect.Effect<void> =>
  Effect.callback((resume) => {
    if (outgoing.write(chunk)) return resume(Effect.void)
    outgoing.once("drain", () => resume(Effect.void))
  })

/** Writes the content. A wrong length is a defect: the client would take the surplus for the next response. */
const writeContent = (outgoing: ServerResponse, { content, headers }: WireResponse): Effect.Effect<void> => {
  const length = headers["content-length"] === undefined ? undefined : Number(headers["content-length"])
  const mismatch = Effect.suspend(() => Effect.die(new Error(`The body does not have its content-length of ${length}`)))
  if (!Stream.isStream(content)) {
    const isRight = length === undefined || length === Buffer.byteLength(content)
    return isRight ? Effect.sync(() => void outgoing.write(content)) : mismatch
  }
  let bytes = 0
  return Stream.runForEach(content, (chunk) => {
    bytes += Buffer.byteLength(chunk)
    return bytes > (length ?? Infinity) ? mismatch : write(outgoing, chunk)
  }).pipe(Effect.orDie, Effect.andThen(() => bytes < (length ?? 0) ? mismatch : Effect.void), Effect.interruptible)
}

const send = ({ body, isHead, isLast, outgoing }: Recipient, response: WireResponse): Effect.Effect<void> => {
  const { content, headers, status, statusText } = response
  const hasContent = !isHead && status !== 204 && status !== 205 && status !== 304
  const closes = isLast || body.blocksConnection(hasContent && Stream.isStream(content))
  const fields: HeaderFields = closes ? { ...headers, connection: "close" } : { ...headers }
  if (status === 205) fields["content-length"] = "0"
  // the length of a 304 is that of the cached body
  else if (status === 204 || status === 304 && content === "") delete fields["content-length"]
  if (fields["set-cookie"]?.length === 0) delete fields["set-cookie"]
  outgoing.writeHead(status, statusText || (STATUS_CODES[status] ?? ""), fields)
  return (hasContent ? writeContent(outgoing, response) : Effect.void).pipe(
    Effect.andThen(fields["connection"] === "close" ? body.linger : Effect.void),
    Effect.map(() => {
      outgoing.end()
      body.discard()
    }),
    // a regular end would make a part look like the whole
    Effect.onError(() => Effect.sync(() => outgoing.destroy()))
  )
}

/** Sends a response. One that is invalid becomes a 500, and its defect goes to the app's middleware. */
export const respond = (recipient: Recipient, response: AppResponse): Effect.Effect<void> =>
  recipient.outgoing.destroyed ? release(response.body) : Effect.sync(() => checked(toWire(response))).pipe(
    Effect.onError(() => send(recipient, checked({ status: 500, statusText: "", headers: {}, content: "" }))),
    Effect.flatMap((wire) => send(recipient, wire)),
    Effect.ensuring(release(response.body))
  )
