/** The gateway over HTTP: sends requests, and reads responses and streams up to a size limit. */
import { Effect, Stream } from "effect"
import {
  HttpBody,
  type HttpClient,
  type HttpClientError,
  HttpClientRequest,
  type HttpClientResponse
} from "effect/http"
import { describe, isRecord, linesOf, textOf } from "../internal/httpClient/reading.ts"
import type { EtcdReason } from "./EtcdError.ts"
import { NO_CODE } from "./failures.ts"
import type { Call, Gateway, GatewayFailure } from "./gateway.ts"

const DETAIL_MAX = 300

export const make = (client: HttpClient.HttpClient, maxAnswerBytes: number): Gateway => {
  const execute = (endpoint: string, call: Call) =>
    Effect.mapError(
      client.execute(
        HttpClientRequest.post(endpoint.replace(/\/+$/, "") + call.path, { headers: call.headers }).pipe(
          HttpClientRequest.setBody(bodyOf(call))
        )
      ),
      broken
    )
  const read = (response: HttpClientResponse.HttpClientResponse): Effect.Effect<string, GatewayFailure> =>
    textOf(Stream.mapError(response.stream, broken), maxAnswerBytes, tooLarge)
  const refuse = (response: HttpClientResponse.HttpClientResponse): Effect.Effect<never, GatewayFailure> =>
    Effect.flatMap(read(response), (text) => Effect.fail(refusal(response.status, text)))
  return {
    post: (endpoint, call) =>
      Effect.gen(function* () {
        const response = yield* execute(endpoint, call)
        if (response.status !== 200) return yield* refuse(response)
        return yield* parse(yield* read(response))
      }),
    stream: (endpoint, call) =>
      Stream.unwrap(Effect.gen(function* () {
        const response = yield* execute(endpoint, call)
        if (response.status !== 200) return yield* refuse(response)
        return linesOf(Stream.mapError(response.stream, broken), maxAnswerBytes, tooLarge).pipe(
          Stream.mapEffect(parse),
          Stream.map((message) => isRecord(message) && "result" in message ? message["result"] : message)
        )
      }))
  }
}

/**
 * The body of a request. Deno retries a request whose connection broke, but not one with a body that can be read only
 * once: so a stream is used where a retry is unsafe.
 */
const bodyOf = ({ body, isRepeatable }: Call): HttpBody.HttpBody => {
  const text = JSON.stringify(body)
  const options = { contentType: "application/json" }
  return isRepeatable ? HttpBody.text(text, options.contentType) : HttpBody.raw(new Blob([text]).stream(), options)
}

// ---- reading

const tooLarge = (maxBytes: number): GatewayFailure => ({
  _tag: "Broken",
  reason: "TooLarge",
  detail: `an answer of more than ${maxBytes} bytes`,
  isSent: true
})

/** Parses a response. An error may also arrive in the body, after the status was sent. */
const parse = (text: string): Effect.Effect<unknown, GatewayFailure> =>
  Effect.suspend(() => {
    const json = toJson(text)
    if (!isRecord(json)) return Effect.fail(notEtcd(text))
    return isRecord(json["error"]) ? Effect.fail(refusal(200, text)) : Effect.succeed(json)
  })

const toJson = (text: string): unknown => {
  try {
    return JSON.parse(text)
  } catch {
    return undefined
  }
}

const notEtcd = (text: string): GatewayFailure => ({
  _tag: "Broken",
  reason: "Unexpected",
  detail: `the answer does not look like etcd's: ${JSON.stringify(text.slice(0, 80))}`,
  isSent: true
})

/** Reads an error response: `{message, code}`, or in a stream `{error: {message, grpc_code}}`. */
const refusal = (status: number, text: string): GatewayFailure => {
  const json = toJson(text)
  const body = isRecord(json) ? isRecord(json["error"]) ? json["error"] : json : {}
  const code = body["grpc_code"] ?? body["code"]
  const message = body["message"] ?? body["error"]
  const detail = typeof message === "string" ? message : `HTTP status ${status}: ${text.trim()}`
  return {
    _tag: "Refused",
    status,
    code: typeof code === "number" ? code : NO_CODE,
    detail: detail.slice(0, DETAIL_MAX)
  }
}

// ---- what goes wrong below HTTP

const nobody = new RegExp(
  [
    "ECONNREFUSED|ENOTFOUND|EAI_AGAIN|EHOSTUNREACH|ENETUNREACH|CONNECT_TIMEOUT",
    "ConnectionRefused|FailedToOpenSocket|unable to connect",
    "connection refused|error \\(Connect\\)|dns error|bad port"
  ].join("|"),
  "i"
)

const distrust = /certificate|\bCERT_|ERR_TLS|ERR_SSL|ALTNAME|SELF_SIGNED|TLS handshake|EPROTO/i

const broken = (error: HttpClientError.HttpClientError): GatewayFailure => {
  const { detail, text } = describe(error.reason.cause ?? error.reason)
  const isDistrust = distrust.test(text)
  const reason: EtcdReason = isDistrust ? "Untrusted" : "Unreachable"
  return { _tag: "Broken", reason, detail: detail.slice(0, DETAIL_MAX), isSent: !isDistrust && !nobody.test(text) }
}
