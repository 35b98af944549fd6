// An absent name or file is an answer. Any other failure makes a starting node wait before it forms a cluster.
import { describe, expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { join } from "node:path"
import { dns, dnsSrv, file, from, kubernetes, type Source } from "@sworm/sworm/discovery"
import { folder } from "../../support/certificates.ts"
import { logged } from "../../support/logged.ts"
import { A, ipv4, startDns } from "./dnsServer.ts"

/** Returns an effect that looks the addresses up, and then returns whether the discovery has failed. */
const makeLookup = (...sources: ReadonlyArray<Source>) =>
  Effect.map(from(...sources), ({ addresses, hasFailed }) => Effect.map(logged(addresses).effect, () => hasFailed!()))

describe("`hasFailed` of a discovery", () => {
  it.live("is false for an absent DNS name, and true while the server fails", () =>
    Effect.gen(function* () {
      const { server, servers } = yield* startDns
      const hasFailed = yield* makeLookup(dns("nodes.example", { servers }))
      const hasSrvFailed = yield* makeLookup(dnsSrv("_sworm._tcp.example", { servers }))
      expect([yield* hasFailed, yield* hasSrvFailed]).toEqual([false, false])
      server.isBroken = true
      expect([yield* hasFailed, yield* hasSrvFailed]).toEqual([true, true])
      server.isBroken = false
      server.set("nodes.example", A, ipv4("127.0.0.1"))
      expect(yield* hasFailed).toBe(false)
    }))

  it.live("is true if the DNS server is down", () =>
    Effect.gen(function* () {
      const { servers } = yield* Effect.scoped(startDns)
      expect(yield* yield* makeLookup(dns("nodes.example", { servers }))).toBe(true)
    }))

  it.live("is false for an absent file, and true if any source can't be read", () =>
    Effect.gen(function* () {
      const path = yield* folder
      const absent = file(join(path, "peers.txt"))
      expect(yield* yield* makeLookup(absent)).toBe(false)
      expect(yield* yield* makeLookup(absent, file(path))).toBe(true)
    }))

  it.live("is false for Kubernetes outside a pod, so that the program starts without a delay on a laptop", () =>
    Effect.gen(function* () {
      const options = { service: "sworm", credentials: yield* folder }
      expect(yield* yield* makeLookup(kubernetes(options))).toBe(false)
      expect(yield* yield* makeLookup(kubernetes({ ...options, url: "https://127.0.0.1:1" }))).toBe(false)
    }))
})
