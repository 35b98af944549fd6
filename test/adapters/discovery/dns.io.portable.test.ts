// DNS as a source, with a server on loopback: over UDP, and over TCP for long responses.
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { dns, dnsSrv, host } from "@sworm/sworm/discovery"
import { A, AAAA, ipv4, ipv6, SRV, srv, startDns } from "./dnsServer.ts"

const detailOf = (source: ReturnType<typeof dns>) => Effect.map(Effect.flip(source.look), ({ detail }) => detail)

describe("[P70] DNS as a source of addresses", () => {
  it.live("gives addresses of both families", () =>
    Effect.gen(function* () {
      const { server, servers } = yield* startDns
      server.set("both.example", A, ipv4("10.0.0.1"), ipv4("10.0.0.2"))
      server.set("both.example", AAAA, ipv6(3))
      server.set("old.example", A, ipv4("10.0.0.4"))
      assert.deepStrictEqual((yield* dns("both.example", { servers }).look).toSorted(), [
        "10.0.0.1:4100",
        "10.0.0.2:4100",
        "[fd00::3]:4100"
      ])
      assert.deepStrictEqual(yield* dns("old.example", { servers, port: 5000 }).look, ["10.0.0.4:5000"])
    }))

  it.live("gives the addresses of one family if the server fails for the other", () =>
    Effect.gen(function* () {
      const { server, servers } = yield* startDns
      server.set("half.example", A, ipv4("10.0.0.1"), ipv4("10.0.0.2"))
      for (const ipv6 of ["fails", "silent"] as const) {
        server.ipv6 = ipv6
        const found = yield* Effect.timeout(dns("half.example", { servers }).look, "4 seconds")
        assert.deepStrictEqual(found.toSorted(), ["10.0.0.1:4100", "10.0.0.2:4100"])
      }
    }))

  it.live("gives all addresses if they don't fit into one datagram", () =>
    Effect.gen(function* () {
      const { server, servers } = yield* startDns
      server.set("many.example", A, ...Array.from({ length: 200 }, (_, at) => ipv4(`10.0.1.${at}`)))
      assert.lengthOf(yield* dns("many.example", { servers }).look, 200)
      assert.isAbove(server.overTcp, 0)
    }))

  it.live("gives the hosts of SRV records with their ports, and resolves those that the server knows", () =>
    Effect.gen(function* () {
      const { server, servers } = yield* startDns
      // a dot alone: the service is not there (RFC 2782)
      server.set("_sworm._tcp.example", SRV, srv(4100, "a.example"), srv(4200, "b.example"), srv(1, ""))
      const found = yield* dnsSrv("_sworm._tcp.example", { servers }).look
      assert.deepStrictEqual(found.toSorted(), ["a.example:4100", "b.example:4200"])
      // the servers that know the service know its hosts, which the system may not
      server.set("a.example", A, ipv4("10.0.0.1"), ipv4("10.0.0.2"))
      server.set("a.example", AAAA, ipv6(3))
      const resolved = yield* dnsSrv("_sworm._tcp.example", { servers }).look
      assert.deepStrictEqual(resolved.toSorted(), [
        "10.0.0.1:4100",
        "10.0.0.2:4100",
        "[fd00::3]:4100",
        "b.example:4200"
      ])
    }))

  it.live("fails with a reason if the name has no addresses, or if the server is broken", () =>
    Effect.gen(function* () {
      const { server, servers } = yield* startDns
      server.set("there.example", SRV, srv(1, "a"))
      assert.strictEqual(yield* detailOf(dns("nowhere.example", { servers })), "it has no addresses")
      assert.match(yield* detailOf(dns("there.example", { servers })), /it has no addresses|no such records/)
      server.set("there.example", A, ipv4("10.0.0.1"))
      server.isBroken = true
      assert.match(yield* detailOf(dns("there.example", { servers })), /the server failed/)
      assert.match(
        yield* detailOf(dnsSrv("there.example", { servers })),
        /the server failed/
      )
    }))

  it.live("finds localhost with `host`, which uses the system's resolver", () =>
    Effect.gen(function* () {
      const found = yield* host("localhost").look
      assert.isNotEmpty(found)
      assert.deepStrictEqual(found.filter((one) => !["127.0.0.1:4100", "[::1]:4100"].includes(one)), [])
    }))
})
