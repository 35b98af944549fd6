// TLS between client and server on a real etcd. Needs `openssl` for the certificates.
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { make } from "../../../adapters/etcd/client.ts"
import type { TlsOptions } from "../../../adapters/internal/httpClient/fetch.ts"
import { certificates, withOpenssl } from "../../support/certificates.ts"
import { waitUntil } from "../../cluster/wait.ts"
import { needing } from "../../support/needs.ts"
import { brief, fails, watching } from "./contract.ts"
import { startServers, withEtcd } from "./servers.ts"

needing(withEtcd, withOpenssl).describe("TLS between the client and etcd", () => {
  it.live("requires a valid certificate from both sides", () =>
    Effect.gen(function* () {
      const { path, pem } = yield* certificates
      const files = ["--cert-file", path("server.pem"), "--key-file", path("server.key")]
      const flags = [...files, "--trusted-ca-file", path("ca.pem"), "--client-cert-auth"]
      const { endpoints } = yield* startServers({ isTls: true, flags })
      const open = (tls?: TlsOptions) => make({ endpoints, retryFor: 0, tls })
      const [ca, cert, key] = [pem("ca.pem"), pem("client.pem"), pem("client.key")]

      const client = yield* open({ ca, cert, key })
      yield* waitUntil("it is up", Effect.map(Effect.result(client.put("a", "1")), ({ _tag }) => _tag === "Success"))
      const seen = yield* watching(client.watch({ prefix: "a" }))
      yield* waitUntil("the watch is there", () => seen.batches.length === 1)
      for (let at = 0; at < 20; at++) yield* client.put(`a${at}`, new Uint8Array(50_000))
      yield* waitUntil("all is seen", () => seen.events().length === 20)
      assert.match(brief(seen.events(), "")[19] ?? "", /^put a19 /)

      yield* fails((yield* open({ ca: pem("other.pem"), cert, key })).put("b", "1"), "Untrusted")
      yield* fails((yield* open({ ca })).put("b", "1"), "Untrusted")
      yield* fails((yield* open()).put("b", "1"), "Untrusted")
      const plain = yield* make({ endpoints: endpoints.map((one) => one.replace("https", "http")), retryFor: 0 })
      yield* fails(plain.get("b"), "Unreachable")
      assert.isUndefined(yield* client.get("b"))
    }))
})
