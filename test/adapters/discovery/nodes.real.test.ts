// Nightly only.
// Nodes on each of the three runtimes that find each other by a source, also after that has failed for a while.
import { afterAll, assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { writeFileSync } from "node:fs"
import { join } from "node:path"
import { folder } from "../../support/certificates.ts"
import {
  type NodeOptions,
  seeEachOther,
  start,
  survivors,
  type TestNode,
  three,
  timeout_ms,
  waitUntil
} from "../../cluster/harness.ts"
import { freePort } from "../../cluster/proxy.ts"
import { startServers, withEtcd } from "../etcd/servers.ts"
import { needing, onLinux } from "../../support/needs.ts"
import { pod, startCluster } from "./apiServer.ts"
import { type Instance, startAgent } from "./consulAgent.ts"
import { A, ipv4, startDns } from "./dnsServer.ts"

/** Members that a node has seen in another state than alive since it started. */
const missed = (node: TestNode) =>
  Effect.map(node.ask("changes", {}), (changes) => changes.filter(({ status }) => status !== "alive"))

/** Starts a node on each runtime. */
const startEach = (name: string, options: Omit<NodeOptions, "id">) =>
  Effect.forEach(three, (runtime) => start(runtime, { id: `${name}-${runtime.name}`, ...options }), {
    concurrency: "unbounded"
  })

// other systems have a single loopback address, where several nodes can't use the same port

describe("nodes find each other", () => {
  it.live("[P72] by a file, as soon as it lists them", () =>
    Effect.gen(function* () {
      const peers = join(yield* folder, "peers.txt")
      writeFileSync(peers, "# nobody yet\n")
      const source = JSON.stringify(["file", peers])
      // with this interval, nodes are dialled again only because the source has changed
      const redialMs = 600_000
      const nodes = yield* startEach("listed", { source, redialMs })
      writeFileSync(peers, nodes.map(({ address }) => `${address()}\r\n`).join(""))
      yield* seeEachOther(nodes)
    }), timeout_ms)

  it.live("by Consul, once they are registered", () =>
    Effect.gen(function* () {
      const { agent, url } = yield* startAgent
      const source = JSON.stringify(["consul", { service: "counters", url }])
      const nodes = yield* startEach("registered", { source })
      agent.change(20, nodes.map((node): Instance => ["127.0.0.1", "", Number(node.address().split(":")[1])]))
      yield* seeEachOther(nodes)
    }), timeout_ms)

  needing(withEtcd).live("by etcd, without any address configured", () =>
    Effect.gen(function* () {
      const { endpoints } = yield* startServers()
      yield* seeEachOther(yield* startEach("kept", { source: JSON.stringify(["etcd", { endpoints }]) }))
    }), timeout_ms)

  needing(onLinux).live("by a name in DNS with all their addresses", () =>
    Effect.gen(function* () {
      const { server, servers } = yield* startDns
      const port = yield* freePort
      const hosts = ["127.0.0.2", "127.0.0.3", "127.0.0.4"]
      server.set("counters.example", A, ...hosts.map(ipv4))
      const source = JSON.stringify(["dns", "counters.example", { port, servers }])
      const nodes = yield* Effect.forEach(hosts, (host, at) =>
        start(three[at]!, { id: `named-${at}`, listen: `${host}:${port}`, source }), { concurrency: "unbounded" })
      yield* seeEachOther(nodes)
    }), timeout_ms)

  needing(onLinux).live(
    "by Kubernetes, whose failure affects no member, and nodes that start meanwhile are found afterwards",
    () =>
      Effect.gen(function* () {
        const { api, credentials, url } = yield* startCluster
        const port = yield* freePort
        const source = JSON.stringify(["kubernetes", { url, credentials, port, labelSelector: "app=shop" }])
        const startPod = (at: number) => {
          const [ip, runtime] = [`127.0.0.${at + 2}`, three[at % 3]!]
          api.put(pod(`pod-${at}`, ip))
          return start(runtime, { id: `pod-${at}-${runtime.name}`, listen: `${ip}:${port}`, source })
        }
        const nodes = yield* Effect.forEach([0, 1, 2], startPod, { concurrency: "unbounded" })
        yield* seeEachOther(nodes)

        api.refusal = { code: 500, message: "etcd is away" }
        api.endWatches()
        const since = api.asked.length
        const late = yield* startPod(3)
        yield* waitUntil("all have asked in vain, again and again", () => api.asked.length > since + 20)
        for (const node of nodes) {
          assert.deepStrictEqual(yield* missed(node), [])
          assert.lengthOf(
            node.warnings().filter((line) => line.includes("etcd is away")),
            1,
            node.warnings().join("\n")
          )
        }
        yield* seeEachOther(nodes)

        api.refusal = undefined
        yield* seeEachOther([...nodes, late])
        for (const node of nodes) assert.deepStrictEqual(yield* missed(node), [])
      }),
    timeout_ms
  )
})

afterAll(() => assert.deepStrictEqual(survivors(), [], "processes left behind"))
