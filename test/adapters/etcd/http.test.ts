// How the etcd client reads HTTP responses and network errors, and when it reports a write's outcome as unknown.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Stream } from "effect"
import { HttpClient, HttpClientError, HttpClientResponse } from "effect/http"
import { toError } from "../../../adapters/etcd/errorMapping.ts"
import type { Call, Gateway } from "../../../adapters/etcd/gateway.ts"
import * as Http from "../../../adapters/etcd/http.ts"

const endpoint = "http://etcd.test/"
const write: Call = { path: "/v3/kv/put", body: {}, headers: { authorization: "token" }, isRepeatable: false }

/** A status and a body, or the code of a network error. */
type Outcome = readonly [number, string] | string

const gatewayWith = (outcome: Outcome): Gateway => {
  const client = HttpClient.make((request) => {
    assert.deepStrictEqual([request.url, request.headers["authorization"]], ["http://etcd.test/v3/kv/put", "token"])
    assert.strictEqual(request.body._tag, "Raw", "a write's body is a stream, which no runtime can resend")
    if (typeof outcome !== "string") {
      return Effect.succeed(HttpClientResponse.fromWeb(request, new Response(outcome[1], { status: outcome[0] })))
    }
    const reason = new HttpClientError.TransportError({ request, cause: { code: outcome } })
    return Effect.fail(new HttpClientError.HttpClientError({ reason }))
  })
  return Http.make(client, 100)
}

describe("the gateway over HTTP", () => {
  it.effect("returns the JSON of a response", () =>
    Effect.map(gatewayWith([200, '{"a":1}']).post(endpoint, write), (json) => assert.deepStrictEqual(json, { a: 1 })))

  it.effect("streams results until an error arrives", () =>
    Effect.gen(function* () {
      const gateway = gatewayWith([200, '{"result":1}\n{"result":2}\n{"error":{"grpc_code":14,"message":"gone"}}\n'])
      const messages = yield* Stream.runCollect(Stream.catch(gateway.stream(endpoint, write), Stream.succeed))
      assert.deepStrictEqual(messages, [1, 2, { _tag: "Refused", status: 200, code: 14, detail: "gone" }])
    }))

  const failures: ReadonlyArray<readonly [title: string, Outcome, reason: string, mayHaveRun: boolean]> = [
    ["a refused connection", "ECONNREFUSED", "Unreachable", false],
    ["a reset connection", "ECONNRESET", "Unreachable", true],
    ["an expired certificate", "CERT_HAS_EXPIRED", "Untrusted", false],
    ["another server's page", [200, "<html>"], "Unexpected", true],
    ["an oversized response", [200, "x".repeat(101)], "TooLarge", true],
    ["a missing leader", [503, '{"code":14,"message":"etcdserver: no leader"}'], "NoLeader", false],
    ["a change of leader", [503, '{"code":14,"message":"etcdserver: leader changed"}'], "NoLeader", true],
    ["a timeout in etcd", [503, '{"code":14,"message":"etcdserver: request timed out"}'], "Timeout", true],
    ["a full database", [429, '{"code":8,"message":"mvcc: database space exceeded"}'], "NoSpace", false],
    ["an unknown message with a known code", [400, '{"code":3,"message":"new"}'], "Invalid", false],
    ["a proxy's 401", [401, "who?"], "Unauthenticated", false],
    ["an unknown path", [404, "not found"], "TooOld", false],
    ["a proxy's 429", [429, "later"], "Overloaded", false],
    ["a proxy's 500", [500, "oops"], "Unexpected", true],
    ["a proxy's 502", [502, "bad gateway"], "Unreachable", true]
  ]
  for (const [title, outcome, reason, mayHaveRun] of failures) {
    it.effect(`reports ${title} as ${reason}, and a write ${mayHaveRun ? "may have" : "has not"} run`, () =>
      Effect.gen(function* () {
        const failure = yield* Effect.flip(gatewayWith(outcome).post(endpoint, write))
        const errorOf = (isRepeatable: boolean): object =>
          toError(failure, { endpoint, isRepeatable, operation: "put" })
        assert.include(errorOf(false), { reason, isUnknown: mayHaveRun })
        assert.include(errorOf(true), { reason, isUnknown: false })
      }))
  }
})
