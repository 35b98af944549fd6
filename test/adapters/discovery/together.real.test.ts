// Nightly only.
// Five nodes that start at once form one cluster, with any source.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer, Logger, type Scope } from "effect"
import { writeFileSync } from "node:fs"
import { join } from "node:path"
import { Membership } from "@sworm/sworm"
import * as Discover from "@sworm/sworm/discovery"
import * as Gossip from "@sworm/sworm/gossip"
import * as WebSocketTransport from "@sworm/sworm/websocket"
import { folder, withOpenssl } from "../../support/certificates.ts"
import { timeout_ms, waitUntil } from "../../cluster/harness.ts"
import { freePort } from "../../cluster/proxy.ts"
import { startServers, withEtcd } from "../etcd/servers.ts"
import { needing, onLinux } from "../../support/needs.ts"
import { pod, startCluster } from "./apiServer.ts"
import { type Instance, startAgent } from "./consulAgent.ts"
import { A, ipv4, startDns } from "./dnsServer.ts"

const NODES = 5
const all = Array.from({ length: NODES }, (_, at) => at)

type Found = NonNullable<WebSocketTransport.WebSocketOptions["discovery"]>

/** Starts them at once, and fails unless each finds a cluster of all five when it is ready. */
const formOne = (cluster: string, listen: (at: number) => string, discovery: (at: number) => Found) =>
  Effect.scoped(Effect.gen(function* () {
    const log: Array<string> = []
    const logger = Logger.make(({ message }) => void log.push([message].flat().map(String).join(" ")))
    yield* Effect.forEach(all, (at) =>
      Layer.build(
        Gossip.layer({ expect: NODES, shutdownTimeout: "100 millis" }).pipe(
          Layer.provideMerge(WebSocketTransport.layer({
            id: `node-${at}`,
            cluster,
            listen: listen(at),
            discovery: discovery(at)
          })),
          Layer.provideMerge(Logger.layer([logger])),
          Layer.fresh
        )
      ).pipe(Effect.flatMap((services) => Effect.provide(Membership.Membership, services))), { concurrency: NODES })
    const ready = () => log.filter((line) => line.includes(" is ready: "))
    yield* waitUntil("all are ready", () => ready().length === NODES)
    assert.deepStrictEqual(ready().filter((line) => !line.endsWith(`now of ${NODES} nodes`)), [])
  }))

const times = (count: number, once: (time: number) => Effect.Effect<void, unknown, Scope.Scope>) =>
  Effect.forEach(Array.from({ length: count }, (_, time) => time), once, { discard: true })

/** Addresses of one port, as pods have them. */
const hosts = all.map((at) => `127.0.0.${at + 11}`)

describe("five nodes that start concurrently form one cluster", () => {
  it.live("ten times by a file", () =>
    times(10, (time) =>
      Effect.gen(function* () {
        const peers = join(yield* folder, "peers.txt")
        const ports = yield* Effect.forEach(all, () => freePort)
        writeFileSync(peers, ports.map((port) => `127.0.0.1:${port}\n`).join(""))
        yield* formOne(`file-${time}`, (at) => `127.0.0.1:${ports[at]}`, () => Discover.from(Discover.file(peers)))
      })), timeout_ms)

  it.live("by Consul", () =>
    times(3, (time) =>
      Effect.gen(function* () {
        const { agent, url } = yield* startAgent
        const ports = yield* Effect.forEach(all, () => freePort)
        agent.change(20, ports.map((port): Instance => ["127.0.0.1", "", port]))
        const source = () => Discover.from(Discover.consul({ service: "a", url }))
        yield* formOne(`consul-${time}`, (at) => `127.0.0.1:${ports[at]}`, source)
      })), timeout_ms)

  needing(withEtcd).live("by etcd", () =>
    Effect.gen(function* () {
      const { endpoints } = yield* startServers()
      yield* times(3, (time) =>
        formOne(`etcd-${time}`, () => "127.0.0.1:0", () => Discover.from(Discover.etcd({ endpoints }))))
    }), timeout_ms)

  needing(onLinux).live("by DNS", () =>
    Effect.gen(function* () {
      const { server, servers } = yield* startDns
      server.set("counters.example", A, ...hosts.map(ipv4))
      yield* times(3, (time) =>
        Effect.flatMap(freePort, (port) =>
          formOne(`dns-${time}`, (at) =>
            `${hosts[at]}:${port}`, () =>
            Discover.from(Discover.dns("counters.example", { port, servers })))))
    }), timeout_ms)

  needing(onLinux, withOpenssl).live("by Kubernetes", () =>
    Effect.gen(function* () {
      const { api, credentials, url } = yield* startCluster
      hosts.forEach((host, at) => api.put(pod(`pod-${at}`, host)))
      yield* times(3, (time) =>
        Effect.flatMap(freePort, (port) =>
          formOne(`pods-${time}`, (at) =>
            `${hosts[at]}:${port}`, () =>
            Discover.from(Discover.kubernetes({ labelSelector: "a", credentials, url, port })))))
    }), timeout_ms)

  it.live(
    "by multicast",
    () =>
      times(
        3,
        (time) =>
          Effect.flatMap(freePort, (port) =>
            formOne(`lan-${time}`, () => "127.0.0.1:0", () => Discover.from(Discover.multicast({ port }))))
      ),
    timeout_ms
  )
})
