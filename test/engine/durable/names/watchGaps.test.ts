// A watch of a durable sworm misses no change, although claims follow their starts, and sleepers leave the registry.
import { describe, expect, it } from "@effect/vitest"
import { Clock, Effect, Stream } from "effect"
import { TestCluster } from "@sworm/sworm/testing"
import { variants } from "../../../support/variants.ts"
import { Item, Items, ItemsLive } from "./items.ts"

const NAME = "x@b"

/** Returns the growing list of the events for a name. The reader needs `readingMs` for each event. */
const watchOn = Effect.fnUntraced(
  function* (cluster: TestCluster.Cluster<Items>, node: string, readingMs = 0, name = NAME) {
    const events: Array<string> = []
    const read = ({ _tag }: { readonly _tag: string }) =>
      Effect.andThen(Effect.sync(() => events.push(_tag)), Effect.sleep(readingMs))
    yield* Effect.forkScoped(cluster.on(node, Items.use((items) => Stream.runForEach(items.watch({ name }), read))))
    yield* cluster.advance(100)
    return events
  }
)

describe.each(variants(["postgres", "gossip", "etcd"] as const))("a watch on %s", (backend) => {
  it.each([0, 5000])(
    "reports the deletion of a sleeper by its first call, to a reader that needs %i ms",
    (readingMs) =>
      TestCluster.run(ItemsLive, { backend }, function* (cluster) {
        const item = cluster.client(Items, "b").ensure(Item, NAME, {})
        yield* Effect.andThen(item.Add(), cluster.advance("20 seconds"))
        const events = yield* watchOn(cluster, "c", readingMs)
        yield* Effect.andThen(item.Stop(), cluster.advance("20 seconds"))
        expect(events.at(-1)).toBe("Unregistered")
      })
  )

  it("reports a new name to a slow reader once, although its process has woken and fallen asleep twice", () =>
    TestCluster.run(ItemsLive, { backend }, function* (cluster) {
      const events = yield* watchOn(cluster, "c", 30_000)
      const addAndSleep = Effect.andThen(
        cluster.client(Items, "b").ensure(Item, NAME, {}).Add(),
        cluster.advance(10_000)
      )
      yield* Effect.all([addAndSleep, addAndSleep, cluster.advance("1 minute")])
      expect(events).toEqual(["Present", "Registered"])
    }))

  it("reports a deletion to a reader that is slower than the collection of the tombstone", () =>
    TestCluster.run(ItemsLive, { backend }, function* (cluster) {
      const events = yield* watchOn(cluster, "c", 12 * 60_000)
      const items = cluster.client(Items, "b")
      yield* Effect.all([items.register(NAME, Item, {}), cluster.advance(200), items.unregister(NAME)])
      yield* cluster.advance("13 minutes")
      expect(events).toEqual(["Present", "Unregistered"])
    }))

  it("reports no removed alias of a process that has fallen asleep", () =>
    TestCluster.run(ItemsLive, { backend }, function* (cluster) {
      const items = cluster.client(Items, "b")
      const events = yield* watchOn(cluster, "c", 20_000, "alias")
      yield* Effect.all([items.register(NAME, Item, {}), cluster.advance(200), items.alias("alias", NAME)])
      yield* Effect.andThen(cluster.advance(200), items.unregister("alias"))
      yield* cluster.advance("30 seconds")
      expect(events).toEqual(["Present"])
    }))

  it("starts over for a reader that is never idle", () =>
    TestCluster.run(ItemsLive, { backend }, function* (cluster) {
      const items = cluster.client(Items, "b")
      yield* items.register(NAME, Item, {})
      const events = yield* watchOn(cluster, "c", 1000)
      yield* Effect.all([cluster.partition(["c"], ["database", "a", "b"]), cluster.advance("30 seconds")])
      const change = Effect.flatMap(Clock.currentTimeMillis, (nowMs) => items.setMetadata(NAME, nowMs))
      yield* Effect.forkScoped(Effect.forever(Effect.andThen(Effect.ignore(change), Effect.sleep(100))))
      yield* Effect.all([cluster.heal, cluster.advance("30 seconds")])
      expect(events.filter((tag) => tag === "Present")).toHaveLength(2)
    }))

  it("starts over after its node has been cut off, and only then", () =>
    TestCluster.run(ItemsLive, { backend }, function* (cluster) {
      const [near, far] = [yield* watchOn(cluster, "a"), yield* watchOn(cluster, "c")]
      yield* Effect.andThen(cluster.partition(["c"], ["database", "a", "b"]), cluster.advance("15 seconds"))
      yield* cluster.client(Items, "b").register(NAME, Item, {})
      yield* Effect.all([cluster.advance("200 seconds"), cluster.heal, cluster.advance("1 minute")])
      expect(far).toEqual(["Present", "Present"])
      if (backend !== "gossip") expect(near).toEqual(["Present", "Registered"])
    }))

  it("reports a name whose node is killed just after a first call that only reads", () =>
    TestCluster.run(ItemsLive, { backend }, function* (cluster) {
      const events = yield* watchOn(cluster, "c")
      const items = cluster.client(Items, "b")
      yield* Effect.andThen(items.ensure(Item, "first@b", {}).Add(), cluster.advance("1 second"))
      yield* Effect.all([items.ensure(Item, NAME, {}).Get(), cluster.kill("b"), cluster.advance("30 seconds")])
      expect(events).toContain("Registered")
    }))
})

it(
  "a watch reports the name of a killed node, even if the first wake loses its response",
  () =>
    TestCluster.run(ItemsLive, { backend: "postgres" }, function* (cluster) {
      const { stores } = cluster.world
      const events = yield* watchOn(cluster, "c")
      const items = cluster.client(Items, "b")
      yield* Effect.andThen(items.ensure(Item, "first@b", {}).Add(), cluster.advance("1 second"))
      yield* Effect.andThen(items.ensure(Item, NAME, {}).Add(), cluster.kill("b"))
      // The first statement finds the dead owner, and the second one replaces it.
      const unobserve = stores.observe(({ args, method, node }) => {
        if (method !== "acquire" || !JSON.stringify(args).includes(NAME)) return
        if (!JSON.stringify(args).includes("replaces")) {
          return stores.change({ lostAnswers: 1 }, { node, store: "names" })
        }
        unobserve()
        stores.heal()
      })
      yield* cluster.advance("1 minute")
      expect(events).toContain("Registered")
    })
)
