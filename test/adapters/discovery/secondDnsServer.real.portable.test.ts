// Tests when discovery asks the second of two DNS servers. The runtimes differ in that, if it is left to them.
import { describe, expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { dns, dnsSrv } from "@sworm/sworm/discovery"
import { A, ipv4, SRV, srv, startDns } from "./dnsServer.ts"

const [HOST, SERVICE] = ["peers.example", "_sworm._tcp.example"]

/** Starts a server that knows the host and the service, and returns its address. */
const workingServer = Effect.map(startDns, ({ server, servers }) => {
  server.set(HOST, A, ipv4("10.0.0.2"))
  server.set(SERVICE, SRV, srv(4200, HOST))
  return servers[0]!
})

const badServers = {
  "is down": Effect.scoped(startDns),
  "is silent": Effect.tap(startDns, ({ server }) => Effect.sync(() => server.isSilent = true)),
  "answers SERVFAIL": Effect.tap(startDns, ({ server }) => Effect.sync(() => server.isBroken = true))
}

describe.concurrent("with two DNS servers", () => {
  for (const [fault, badServer] of Object.entries(badServers)) {
    it.live(`the second is asked if the first ${fault}`, () =>
      Effect.gen(function* () {
        const second = yield* workingServer
        const servers = [...(yield* badServer).servers, second]
        const lookups = Effect.all([dns(HOST, { servers }).look, dnsSrv(SERVICE, { servers }).look], { concurrency: 2 })
        const [addresses, targets] = yield* lookups
        expect(addresses).toEqual(["10.0.0.2:4100"])
        // A target that isn't resolved in time is returned as a name.
        expect(targets).toEqual([expect.stringMatching(/:4200$/)])
      }))
  }

  it.live("a name that neither knows is missing", () =>
    Effect.gen(function* () {
      const servers = [...(yield* startDns).servers, yield* workingServer]
      expect((yield* Effect.flip(dns("nowhere.example", { servers }).look)).detail).toBe("it has no addresses")
    }))

  it.live(
    "the second isn't asked after NXDOMAIN",
    () =>
      Effect.gen(function* () {
        const servers = [...(yield* startDns).servers, yield* workingServer]
        expect((yield* Effect.flip(dns(HOST, { servers }).look)).detail).toBe("it has no addresses")
        expect((yield* Effect.flip(dnsSrv(SERVICE, { servers }).look)).detail).toMatch(/there is no such name/)
      })
  )

  it.live("the addresses come from the first if both work", () =>
    Effect.gen(function* () {
      const first = yield* startDns
      first.server.set(HOST, A, ipv4("10.0.0.1"))
      expect(yield* dns(HOST, { servers: [...first.servers, yield* workingServer] }).look).toEqual(["10.0.0.1:4100"])
    }))
})
