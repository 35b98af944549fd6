/** Implements the gateway over HTTP. Responses and streamed messages are read only up to a size limit. */
import { Effect, Stream } from "effect"
import {
  HttpBody,
  type HttpClient,
  type HttpClientError,
  HttpClientRequest,
  type HttpClientResponse
} from "effect/http"
import { isTlsFailure, isUnsent } from "../../src/util/networkErrors.ts"
import { detailOf, isRecord, linesOf, textOf } from "../internal/httpClient/responseBody.ts"
import { NO_CODE } from "./errorMapping.ts"
import type { Call, Gateway, GatewayFailure } from "./gateway.ts"

const MAX_DETAIL_LENGTH = 300

export const make = (client: HttpClient.HttpClient, maxAnswerBytes: number): Gateway => {
  const execute = (endpoint: string, call: Call) =>
    Effect.mapError(
      client.execute(
        HttpClientRequest.post(endpoint.replace(/\/+$/, "") + call.path, { headers: call.headers }).pipe(
          HttpClientRequest.setBody(bodyOf(call))
        )
      ),
      toNetworkFailure
    )
  const readBody = (response: HttpClientResponse.HttpClientResponse): Effect.Effect<string, GatewayFailure> =>
    textOf(Stream.mapError(response.stream, toNetworkFailure), maxAnswerBytes, tooLargeFailure)
  const failWithErrorResponse = (
    response: HttpClientResponse.HttpClientResponse
  ): Effect.Effect<never, GatewayFailure> =>
    Effect.flatMap(readBody(response), (text) => Effect.fail(parseErrorResponse(response.status, text)))
  return {
    post: (endpoint, call) =>
      Effect.gen(function* () {
        const response = yield* execute(endpoint, call)
        if (response.status !== 200) return yield* failWithErrorResponse(response)
        return yield* parse(yield* readBody(response))
      }),
    stream: (endpoint, call) =>
      Stream.unwrap(Effect.gen(function* () {
        const response = yield* execute(endpoint, call)
        if (response.status !== 200) return yield* failWithErrorResponse(response)
        return linesOf(Stream.mapError(response.stream, toNetworkFailure), maxAnswerBytes, tooLargeFailure).pipe(
          Stream.mapEffect(parse),
          Stream.map((message) => isRecord(message) && "result" in message ? message["result"] : message)
        )
      }))
  }
}

/**
 * Builds the body of a request. Deno retries a request whose connection broke, unless its body can be read only once. A
 * request that is unsafe to retry therefore gets a stream as its body.
 */
const bodyOf = ({ body, isRepeatable }: Call): HttpBody.HttpBody => {
  const text = JSON.stringify(body)
  const options = { contentType: "application/json" }
  return isRepeatable ? HttpBody.text(text, options.contentType) : HttpBody.raw(new Blob([text]).stream(), options)
}

// ---- reading

const tooLargeFailure = (maxBytes: number): GatewayFailure => ({
  _tag: "Broken",
  reason: "TooLarge",
  detail: `an answer of more than ${maxBytes} bytes`,
  isSent: true
})

/** Parses a response. An error may also arrive in the body, after the status was sent. */
const parse = (text: string): Effect.Effect<unknown, GatewayFailure> =>
  Effect.suspend(() => {
    const json = tryParseJson(text)
    if (!isRecord(json)) return Effect.fail(notEtcdFailure(text))
    return isRecord(json["error"]) ? Effect.fail(parseErrorResponse(200, text)) : Effect.succeed(json)
  })

const tryParseJson = (text: string): unknown => {
  try {
    return JSON.parse(text)
  } catch {
    return undefined
  }
}

const notEtcdFailure = (text: string): GatewayFailure => ({
  _tag: "Broken",
  reason: "Unexpected",
  detail: `the answer does not look like etcd's: ${JSON.stringify(text.slice(0, 80))}`,
  isSent: true
})

/** Parses an error response, which has the form `{message, code}`, or `{error: {message, grpc_code}}` in a stream. */
const parseErrorResponse = (status: number, text: string): GatewayFailure => {
  const json = tryParseJson(text)
  const body = isRecord(json) ? isRecord(json["error"]) ? json["error"] : json : {}
  const code = body["grpc_code"] ?? body["code"]
  const message = body["message"] ?? body["error"]
  const detail = typeof message === "string" ? message : `HTTP status ${status}: ${text.trim()}`
  return {
    _tag: "Refused",
    status,
    code: typeof code === "number" ? code : NO_CODE,
    detail: detail.slice(0, MAX_DETAIL_LENGTH)
  }
}

// ---- network and TLS errors

const toNetworkFailure = ({ reason }: HttpClientError.HttpClientError): GatewayFailure => {
  const cause = reason.cause ?? reason
  return {
    _tag: "Broken",
    reason: isTlsFailure(cause) ? "Untrusted" : "Unreachable",
    detail: detailOf(cause).slice(0, MAX_DETAIL_LENGTH),
    isSent: !isUnsent(cause)
  }
}
