// Kubernetes as a source, with a server that imitates its API server.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Fiber, Stream } from "effect"
import { TestClock } from "effect/testing"
import { onTestFinished, vi } from "vitest"
import { kubernetes, type KubernetesOptions, type Source } from "@sworm/sworm/discovery"
import { waitUntil } from "../../cluster/wait.ts"
import { type Cluster, pod, startCluster } from "./apiServer.ts"

type Only = { readonly labelSelector: string } | { readonly service: string }

const open = ({ credentials, url }: Cluster, more: Only & Partial<KubernetesOptions> = { labelSelector: "app=shöp" }) =>
  kubernetes({ credentials, url, ...more } as KubernetesOptions)

/** Counts the signals of a source, and restarts it when it ends, as the product does. */
const follow = (source: Source) =>
  Effect.gen(function* () {
    const told = { count: 0, ends: 0 }
    const once = Effect.exit(Stream.runForEach(source.news!, () => Effect.sync(() => void told.count++)))
    yield* Effect.forkScoped(Effect.forever(Effect.andThen(once, Effect.sync(() => void told.ends++))))
    return told
  })

const failureOf = (source: Source) => Effect.map(Effect.flip(source.look), ({ detail }) => detail)

describe("[P70] Kubernetes as a source of addresses", () => {
  it.live("lists running pods, ready or not, in the pod's own namespace", () =>
    Effect.gen(function* () {
      const cluster = yield* startCluster
      cluster.api.put(pod("a", "10.0.0.1"))
      cluster.api.put(pod("b", "fd00::2"))
      cluster.api.put(pod("new", undefined, { phase: "Pending" }))
      cluster.api.put(pod("begins", "10.0.0.3", { phase: "Pending" }))
      cluster.api.put(pod("ends", "10.0.0.4", { deletionTimestamp: "2026-12-20T18:00:00Z" }))
      cluster.api.put(pod("done", "10.0.0.5", { phase: "Succeeded" }))
      assert.deepStrictEqual(yield* open(cluster).look, ["10.0.0.1:4100", "[fd00::2]:4100"])
      const [asked] = cluster.api.asked
      assert.strictEqual(asked!.pathname, "/api/v1/namespaces/shop/pods")
      assert.strictEqual(asked!.searchParams.get("labelSelector"), "app=shöp")
      const elsewhere = open({ ...cluster, url: `${cluster.url}/behind/a/proxy/` }, {
        labelSelector: "a=b",
        namespace: "other",
        port: 5000
      })
      assert.deepStrictEqual(yield* elsewhere.look, ["10.0.0.1:5000", "[fd00::2]:5000"])
      assert.strictEqual(cluster.api.asked[1]!.pathname, "/behind/a/proxy/api/v1/namespaces/other/pods")
    }))

  it.live("merges the EndpointSlices of a service", () =>
    Effect.gen(function* () {
      const cluster = yield* startCluster
      const slice = (name: string, endpoints: unknown) => ({ metadata: { name }, addressType: "IPv4", endpoints })
      cluster.api.put(slice("one", [
        { addresses: ["10.0.0.1"], conditions: { ready: true, serving: true, terminating: false } },
        { addresses: ["10.0.0.2"], conditions: { ready: false } },
        { addresses: ["10.0.0.3"], conditions: { ready: false, serving: true, terminating: true } }
      ]))
      cluster.api.put(slice("two", [{ addresses: ["10.0.0.1"], conditions: {} }, { addresses: ["10.0.0.4"] }]))
      cluster.api.put(slice("empty", null))
      assert.deepStrictEqual(
        yield* open(cluster, { service: "shop" }).look,
        ["10.0.0.1:4100", "10.0.0.2:4100", "10.0.0.4:4100"]
      )
      const [asked] = cluster.api.asked
      assert.strictEqual(asked!.pathname, "/apis/discovery.k8s.io/v1/namespaces/shop/endpointslices")
      assert.strictEqual(asked!.searchParams.get("labelSelector"), "kubernetes.io/service-name=shop")
    }))

  it.live("reports only new pods, and continues from the last event or bookmark", () =>
    Effect.gen(function* () {
      const cluster = yield* startCluster
      const { api } = cluster
      api.put(pod("a", "10.0.0.1"))
      const source = open(cluster)
      const told = yield* follow(source)
      yield* source.look
      yield* waitUntil("it watches", () => api.watches.size === 1)
      api.put(pod("a", "10.0.0.1"))
      api.put(pod("b", undefined, { phase: "Pending" }))
      api.put(pod("b", "10.0.0.2"))
      yield* waitUntil("it tells", () => told.count === 1)
      assert.deepStrictEqual(yield* source.look, ["10.0.0.1:4100", "10.0.0.2:4100"])
      const version = api.bookmark()
      api.endWatches()
      yield* waitUntil("it watches on", () => [...api.watches].some(({ from }) => from === version))
      assert.strictEqual(told.count, 1)
    }))

  it.live("lists the pods once, and then follows them by its watch, also after that has ended or failed", () =>
    Effect.gen(function* () {
      const cluster = yield* startCluster
      const { api } = cluster
      api.put(pod("a", "10.0.0.1"))
      const source = open(cluster)
      const told = yield* follow(source)
      yield* source.look
      const isWatched = waitUntil("it watches", () => api.watches.size === 1)
      yield* isWatched
      api.put(pod("b", "10.0.0.2"))
      yield* waitUntil("it tells", () => told.count === 1)
      api.remove("a")
      const finds = (...hosts: ReadonlyArray<string>) =>
        waitUntil(
          `it finds ${hosts.join()}`,
          Effect.map(source.look, (found) => found.join() === hosts.map((host) => `${host}:4100`).join())
        )
      yield* finds("10.0.0.2")
      for (const end of [() => api.endWatches(), () => api.breakWatches()]) {
        end()
        yield* isWatched
      }
      api.put(pod("c", "10.0.0.3"))
      yield* waitUntil("it tells again", () => told.count === 2)
      yield* finds("10.0.0.2", "10.0.0.3")
      assert.strictEqual(api.lists, 1)
    }))

  it.live("retries after the delay that an overloaded API server asks for", () =>
    Effect.gen(function* () {
      const cluster = yield* startCluster
      const { api } = cluster
      api.put(pod("a", "10.0.0.1"))
      const source = open(cluster)
      api.busy = { times: 1, retryAfter: "1" }
      const sinceMs = performance.now()
      assert.deepStrictEqual(yield* source.look, ["10.0.0.1:4100"])
      assert.isAtLeast(performance.now() - sinceMs, 990)
      assert.strictEqual(api.lists, 2)
      api.busy = { times: 1, retryAfter: "60" }
      for (let time = 0; time < 3; time++) assert.match(yield* failureOf(source), /overloaded, and asks to wait/)
      assert.strictEqual(api.lists, 3)
    }))

  it.live("starts with a new list if its version is too old, by status or within a stream", () =>
    Effect.gen(function* () {
      const cluster = yield* startCluster
      const { api } = cluster
      const source = open(cluster)
      const told = yield* follow(source)
      yield* source.look
      yield* waitUntil("it watches", () => api.watches.size === 1)
      api.forget()
      yield* waitUntil("it tells", () => told.count === 1)
      yield* source.look
      yield* waitUntil("it watches anew", () => [...api.watches].some(({ from }) => Number(from) === api.oldest))
      api.oldest += 10
      api.endWatches()
      yield* waitUntil("it tells again", () => told.count === 2)
    }))

  it.effect("times out on a silent watch, and on a request without a response", () =>
    Effect.gen(function* () {
      const cluster = yield* startCluster
      const source = open(cluster)
      const told = yield* follow(source)
      yield* source.look
      const watches = (count: number) =>
        TestClock.withLive(
          waitUntil(
            "it watches",
            () => cluster.api.asked.filter((one) => one.searchParams.has("watch")).length === count
          )
        )
      yield* watches(1)
      cluster.api.put(pod("a", "10.0.0.1"))
      yield* TestClock.withLive(waitUntil("it listens", () => told.count === 1))
      yield* TestClock.adjust("60 seconds")
      assert.strictEqual(told.ends, 0)
      yield* TestClock.adjust("5 seconds")
      yield* watches(2)
      assert.strictEqual(told.ends, 1)

      cluster.api.isSilent = true
      const looking = yield* Effect.forkScoped(failureOf(open(cluster)))
      yield* TestClock.withLive(waitUntil("it has asked", () => !cluster.api.asked.at(-1)!.searchParams.has("watch")))
      yield* TestClock.adjust("4 seconds")
      assert.match(yield* Fiber.join(looking), /does not answer within 4000 ms/)
    }))

  it.live("reads token and certificate again when they change", () =>
    Effect.gen(function* () {
      const cluster = yield* startCluster
      const source = open(cluster)
      assert.deepStrictEqual(yield* source.look, [])
      cluster.api.token = "second"
      assert.match(yield* failureOf(source), /answers 401: Unauthorized/)
      cluster.write("token", "second\n")
      assert.deepStrictEqual(yield* source.look, [])
      cluster.write("ca.crt", cluster.otherCa)
      assert.match(yield* failureOf(source), /certificate/i)
      cluster.write("ca.crt", cluster.ca)
      assert.deepStrictEqual(yield* source.look, [])
    }))

  it.live("says what to do about an error", () =>
    Effect.gen(function* () {
      const cluster = yield* startCluster
      cluster.api.refusal = {
        code: 403,
        message: 'pods is forbidden: User "system:serviceaccount:shop:default" cannot list'
      }
      const forbidden = yield* failureOf(open(cluster))
      assert.include(forbidden, 'cannot list. Give the pod\'s service account a Role in namespace "shop"')
      assert.include(forbidden, 'apiGroups: [""], resources: ["pods"], verbs: ["list", "watch"]')
      assert.include(
        yield* failureOf(open(cluster, { service: "shop" })),
        'apiGroups: ["discovery.k8s.io"], resources: ["endpointslices"]'
      )
      cluster.api.refusal = { code: 500, message: "etcd is away" }
      assert.match(yield* failureOf(open(cluster)), /answers 500: etcd is away/)
      // a status that no answer of an API server has
      cluster.api.refusal = { code: 204, message: "" }
      assert.match(yield* failureOf(open(cluster)), /^127.0.0.1:/)
      for (const url of [new URL(cluster.url).host, cluster.url.replace("https", "http")]) {
        assert.include(yield* failureOf(open({ ...cluster, url })), `"${url}" is no address of an API server`)
      }
      // The tests may run in a pod themselves.
      vi.stubEnv("KUBERNETES_SERVICE_HOST", undefined)
      onTestFinished(() => void vi.unstubAllEnvs())
      assert.match(yield* failureOf(kubernetes({ labelSelector: "a" })), /KUBERNETES_SERVICE_HOST is not set/)
      assert.match(
        yield* failureOf(kubernetes({ url: cluster.url, credentials: "/nowhere", labelSelector: "a" })),
        /no ".nowhere.ca.crt" to read \(ENOENT\): run in a pod/
      )
    }))
})
