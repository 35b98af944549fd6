/** Tests `publish` to members whose node is not connected: the casts either arrive in order, or are reported. */
import { Effect, Layer, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { TestClock } from "effect/testing"
import { describe, expect, it } from "vitest"
import { Process, Sworm } from "@sworm/sworm"
import * as Setup from "@sworm/sworm/setup"
import { TestCluster } from "@sworm/sworm/testing"
import { variants } from "../../support/variants.ts"
import { steer, TIMEOUT_MS } from "../support.ts"

const Reader = Process.make("Reader", {
  protocol: [Rpc.make("Tell", { payload: { n: Schema.Int } }), Rpc.make("Ping")]
})

const range = (length: number) => Array.from({ length }, (_, n) => n)

const newsOf = (durable = false) => {
  class News extends Sworm.Service<News>()("News", { processes: [Reader], durable, placement: steer }) {}
  const received: Array<number> = []
  const handlers = News.toLayer(Reader, {
    init: () => Effect.void,
    handlers: { Tell: ({ n }) => Effect.sync(() => void received.push(n)), Ping: () => Effect.void }
  })
  const join = News.use((news) => Effect.andThen(news.register("one@c", Reader, {}), news.join("all", "one@c")))
  const publish = (count: number) =>
    News.use((news) =>
      Effect.forEach(range(count), (n) => Effect.delay(news.publish(Reader, "all", "Tell", { n }), 100))
    )
  return { News, Live: Layer.provide(News.layer, handlers), join, publish, received }
}

describe.each(variants(TestCluster.backends))("publish on %s", { timeout: TIMEOUT_MS }, (backend) => {
  it("keeps the casts to a killed node until the failover, and a later cast doesn't overtake them", () => {
    const { Live, News, join, publish, received } = newsOf()
    return TestCluster.run(Live, { backend }, function* (cluster) {
      yield* cluster.on("a", join)
      yield* cluster.kill("c")
      yield* cluster.on("a", publish(20))
      yield* cluster.client(News, "a").cast(Reader, "one@c", "Tell", { n: 20 })
      yield* cluster.eventually(Effect.sync(() => expect(received).toEqual(range(21))))
    })
  })

  it("reaches a member through a relay", () => {
    const { Live, join, publish, received } = newsOf()
    return TestCluster.run(Live, { backend }, function* (cluster) {
      yield* cluster.on("a", join)
      yield* cluster.partition(["a"], ["c"])
      yield* cluster.advance("20 seconds")
      yield* cluster.on("a", publish(20))
      yield* cluster.eventually(Effect.sync(() => expect(received).toEqual(range(20))))
    })
  })
})

it("publish reports the casts for a node that keeps its lease but stays unreachable", () => {
  const { Live, join, publish, received } = newsOf()
  return TestCluster.run(Live, { backend: "postgres", nodes: ["a", "c"] }, function* (cluster) {
    yield* cluster.on("a", join)
    yield* cluster.partition(["a"], ["c"])
    yield* cluster.advance("20 seconds")
    yield* cluster.on("a", publish(1))
    yield* cluster.advance("25 seconds")
    expect(received).toEqual([])
    expect(cluster.warnings.join("\n")).toMatch(/"one@c".*"c" can't be reached/)
  })
}, TIMEOUT_MS)

it("a node that shuts down reports the casts that still wait for an unreachable node", () => {
  const { Live, join, publish } = newsOf()
  return TestCluster.run(Live, { backend: "postgres", nodes: ["a", "c"] }, function* (cluster) {
    yield* cluster.on("a", join)
    yield* cluster.partition(["a"], ["c"])
    yield* cluster.advance("20 seconds")
    yield* cluster.on("a", publish(3))
    yield* cluster.stop("a")
    expect(cluster.warnings.join("\n")).toMatch(/dropped.*"one@c".*this node has stopped/)
  })
}, TIMEOUT_MS)

it("a busy publisher doesn't wait for the lease of a killed node, and the casts beyond the queue are reported", () => {
  const { Live, News, join, received } = newsOf()
  return TestCluster.run(Live, { backend: "etcd" }, function* (cluster) {
    yield* cluster.on("a", join)
    yield* cluster.kill("c")
    yield* cluster.advance(50)
    const burst = News.use((news) => Effect.forEach(range(600), (n) => news.publish(Reader, "all", "Tell", { n })))
    const counts = yield* cluster.on("a", Effect.timeout(burst, "2 seconds"))
    const queuedCount = counts.filter((count) => count === 1).length
    expect(queuedCount).toBeLessThan(600)
    yield* cluster.eventually(Effect.sync(() => expect(received).toEqual(range(queuedCount))))
    expect(cluster.warnings.join("\n")).toMatch(/"one@c".*"c" can't be reached/)
  })
}, TIMEOUT_MS)

it("publish doesn't wait for any member on a killed node, and each member gets its cast after the failover", () => {
  const { Live, News, received } = newsOf()
  return TestCluster.run(Live, { backend: "etcd" }, function* (cluster) {
    const news = cluster.client(News, "a")
    for (const n of range(10)) {
      yield* news.register(`${n}@c`, Reader, {})
      yield* news.join(`group ${n}`, `${n}@c`)
    }
    yield* cluster.kill("c")
    yield* cluster.advance(50)
    const publishAll = News.use((news) =>
      Effect.forEach(range(10), (n) => news.publish(Reader, `group ${n}`, "Tell", { n }))
    )
    expect(yield* cluster.on("a", Effect.timeout(publishAll, 1))).toEqual(Array(10).fill(1))
    yield* cluster.eventually(Effect.sync(() => expect(received.toSorted()).toEqual(range(10))))
  })
}, TIMEOUT_MS)

it("publish wakes a sleeping member without waiting for a test clock", () => {
  const { Live, News, join, received } = newsOf(true)
  const test = Effect.gen(function* () {
    const news = yield* News
    yield* join
    yield* TestClock.adjust("10 minutes")
    expect(yield* news.running().members("all")).toEqual([])
    yield* news.publish(Reader, "all", "Tell", { n: 0 })
    yield* news.client(Reader, "one@c").Ping()
    expect(received).toEqual([0])
  })
  const node = Layer.provideMerge(Setup.layer({ database: ":memory:" }), TestClock.layer())
  return Effect.runPromise(Effect.provide(test, Layer.provideMerge(Live, node)))
}, TIMEOUT_MS)
