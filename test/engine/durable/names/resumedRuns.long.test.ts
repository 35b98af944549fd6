// Processes with `run` in large numbers, and in a long network partition.
import { Effect } from "effect"
import { describe, expect, it } from "vitest"
import { TestCluster } from "@sworm/sworm/testing"
import { TIMEOUT_MS } from "../../support.ts"
import { Feed, feedsOf } from "./resumedRunsFixtures.ts"

const namesOf = (length: number) => Array.from({ length }, (_, index) => `feed-${index}`)

describe("on gossip,", { timeout: TIMEOUT_MS }, () => {
  it("many processes resume at a bounded pace, and a call doesn't wait for them", () => {
    const { Feeds, Live, inits, runs } = feedsOf({ initMs: 500 })
    return TestCluster.run(Live, { nodes: ["a"] }, function* (cluster) {
      const feeds = cluster.client(Feeds)
      yield* Effect.forEach(namesOf(1500), (name) => feeds.register(name, Feed, {}), { concurrency: 100 })
      yield* cluster.kill("a")
      runs.length = 0
      yield* cluster.add("a")
      yield* cluster.eventually(Effect.sync(() => expect(inits.current).toBeGreaterThan(0)))
      yield* feeds.client(Feed, "feed-999").Add()
      expect(runs.length).toBeLessThan(750)
      yield* cluster.eventually(Effect.sync(() => expect(runs.length).toBe(1500)))
      expect(inits.most).toBeLessThan(300)
    })
  })

  it.each(["Plan", "PlanSoon"] as const)(
    "two idle instances in a partition don't restart each other: %s",
    (message) => {
      const { Feeds, Live, runs } = feedsOf()
      return TestCluster.run(Live, { nodes: ["a", "b"] }, function* (cluster) {
        yield* cluster.client(Feeds).ensure(Feed, "one", {})[message]()
        yield* cluster.advance("5 seconds")
        yield* cluster.partition(["a"], ["b"])
        // The first audit counts the call as a use of the process.
        yield* cluster.advance("90 seconds")
        runs.length = 0
        yield* cluster.advance("7 minutes")
        expect(runs).toEqual([])
      })
    }
  )

  it.each([10, 100])("the searches for due timers don't read the records of %i running processes", (count) => {
    const { Feeds, Live } = feedsOf()
    return TestCluster.run(Live, { nodes: ["a", "b"] }, function* (cluster) {
      for (const [index, name] of namesOf(count).entries()) {
        yield* cluster.client(Feeds).register(name, Feed, {})
        if (index % 2 === 0) yield* cluster.client(Feeds).client(Feed, name).Plan()
      }
      yield* cluster.advance("10 seconds")
      let recordCount = 0
      cluster.world.stores.observe(({ method, result }) => {
        if (method === "due") recordCount += (result as ReadonlyArray<unknown>).length
      })
      yield* cluster.advance("130 seconds")
      expect(recordCount).toBe(0)
    })
  })
})
