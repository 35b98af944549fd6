// Network errors are classified in the same way on every runtime. A request counts as unsent only if that is certain.
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import * as http from "node:http"
import * as https from "node:https"
import { isConnectFailure, isTlsFailure, isUnsent, networkFailureOf } from "../../../src/util/networkErrors.ts"
import { serveTcp } from "../../adapters/websocket/raw.ts"

const errorOfFetch = (url: string): Effect.Effect<unknown> =>
  Effect.promise(() => fetch(url, { method: "POST", body: "x" }).catch((error: unknown) => error))

const errorOfRequest = (url: string): Effect.Effect<unknown> =>
  Effect.callback((resume) => {
    const { request } = url.startsWith("https") ? https : http
    request(url, { method: "POST" }).on("error", (error) => resume(Effect.succeed(error))).end("x")
  })

describe("a real request", () => {
  it.live("to a closed port is unsent", () =>
    Effect.gen(function* () {
      const url = `http://${yield* Effect.scoped(serveTcp(() => {}))}`
      assert.strictEqual(networkFailureOf(yield* errorOfRequest(url)), "Refused")
      const error = yield* errorOfFetch(url)
      assert.deepStrictEqual([isUnsent(error), isConnectFailure(error)], [true, true])
    }))

  it.live("whose connection breaks may have been received", () =>
    Effect.gen(function* () {
      const url = `http://${yield* serveTcp((socket) => socket.once("data", () => socket.destroy()))}`
      for (const error of [yield* errorOfRequest(url), yield* errorOfFetch(url)]) {
        assert.deepStrictEqual([isUnsent(error), isConnectFailure(error)], [false, false])
      }
    }))

  it.live("to a server that speaks neither HTTP nor TLS says which protocol has failed", () =>
    Effect.gen(function* () {
      const address = yield* serveTcp((socket) => socket.once("data", () => socket.write("SSH-2.0-x\r\n\r\n")))
      assert.strictEqual(networkFailureOf(yield* errorOfRequest(`http://${address}`)), "WrongProtocol")
      assert.strictEqual(networkFailureOf(yield* errorOfRequest(`https://${address}`)), "TlsHandshake")
      assert.isTrue(isUnsent(yield* errorOfFetch(`https://${address}`)))
    }))
})

it.each([
  [{ code: "ENOTFOUND" }, "NoSuchName", true],
  [{ code: "EAI_AGAIN" }, "LookupFailed", true],
  [{ code: "EHOSTUNREACH", syscall: "connect" }, "NoRoute", true],
  [{ code: "EHOSTUNREACH", syscall: "read" }, "NoRoute", false],
  [{ code: "ETIMEDOUT", errors: [{ code: "ETIMEDOUT", syscall: "connect" }] }, "Timeout", true],
  [{ code: "ETIMEDOUT", syscall: "read" }, "Timeout", false],
  [{ code: "UND_ERR_CONNECT_TIMEOUT" }, "NotConnected", true],
  [{ code: "UNABLE_TO_VERIFY_LEAF_SIGNATURE" }, "TlsHandshake", true],
  [{ code: "ERR_SSL_TLSV1_ALERT_UNKNOWN_CA" }, "TlsHandshake", true],
  [{ code: "ERR_SSL_DECRYPTION_FAILED_OR_BAD_RECORD_MAC" }, "Tls", false],
  [{ code: "ECONNREFUSED", cause: { message: "no code" } }, "Refused", true],
  [{ message: "error sending request: client error (Connect): invalid peer certificate" }, "TlsHandshake", true],
  [{ message: "the certificate of the connection was refused" }, "Other", false],
  [undefined, "Other", false]
])("the cause %j is %s, and proves that the request is unsent: %s", (cause, failure, unsent) => {
  const error = new TypeError("fetch failed", { cause })
  assert.deepStrictEqual(
    [networkFailureOf(error), isUnsent(error), isTlsFailure(error)],
    [failure, unsent, failure.startsWith("Tls")]
  )
})
