// The timeouts of the runtime's resolver, which run in real time.
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { dns } from "@sworm/sworm/discovery"
import { startDns } from "./dnsServer.ts"

it.live("DNS as a source of addresses fails with a reason if the server is silent", () =>
  Effect.gen(function* () {
    const { server, servers } = yield* startDns
    server.isSilent = true
    const { detail } = yield* Effect.timeout(Effect.flip(dns("there.example", { servers }).look), "5 seconds")
    assert.strictEqual(detail, "no server answers in time")
  }))
