/** Tests which durable processes start again by themselves after all nodes have ended. */
import { Effect } from "effect"
import { describe, expect, it } from "vitest"
import { Engine, type SharedStore } from "@sworm/sworm/backend"
import * as Gossip from "@sworm/sworm/gossip"
import { TestCluster } from "@sworm/sworm/testing"
import { variants } from "../../../support/variants.ts"
import { TIMEOUT_MS } from "../../support.ts"
import { Feed, feedsOf, Import } from "./resumedRunsFixtures.ts"

describe.each(variants(TestCluster.backends, "gossip"))(
  "after a restart of all nodes on %s,",
  { timeout: TIMEOUT_MS },
  (backend) => {
    it.each(["kill", "stop"] as const)("processes with `run` resume each time, with their states: %s", (how) => {
      const { Feeds, Live, restartAll } = feedsOf()
      return TestCluster.run(Live, { backend, nodes: ["a", "b"] }, function* (cluster) {
        const feeds = cluster.client(Feeds)
        for (const name of ["deleted", "unused"]) yield* feeds.register(name, Feed, {})
        yield* feeds.ensure(Feed, "used", {}).Add()
        yield* feeds.ensure(Feed, "with a timer", {}).Plan()
        yield* feeds.unregister("deleted")
        for (let restarts = 0; restarts < 2; restarts++) {
          expect(yield* restartAll(cluster, how)).toEqual(["unused", "used", "with a timer"])
        }
        expect([yield* feeds.client(Feed, "used").Add(), yield* feeds.client(Feed, "with a timer").Add()]).toEqual([
          2,
          1
        ])
      })
    })

    it("a process that has fallen asleep through `maxResident` stays asleep, and resumes after its next wake", () => {
      const { Feeds, Live, restartAll } = feedsOf({ maxResident: 1 })
      return TestCluster.run(Live, { backend, nodes: ["a"] }, function* (cluster) {
        const feeds = cluster.client(Feeds)
        for (const name of ["short-1", "short-2"]) yield* feeds.ensure(Feed, name, {}).Add()
        yield* cluster.advance("5 seconds")
        expect(yield* restartAll(cluster, "kill")).toEqual(["short-2"])
        yield* feeds.client(Feed, "short-1").Add()
        yield* cluster.advance("30 seconds")
        expect(yield* restartAll(cluster, "kill")).toEqual(["short-1"])
      })
    })
  }
)

it("A `run` resumes after a change from a strict backend to gossip", () => {
  const { Feeds, Live, runs } = feedsOf()
  let strictStore: (() => SharedStore) | undefined
  const backend = () => strictStore === undefined ? Gossip.layer() : Engine.layerOnStore(strictStore())
  return TestCluster.run(Live, { backend, nodes: [] }, function* (cluster) {
    const { nodes, stores } = cluster.world
    strictStore = () => stores.of(nodes.get("old")!.machine).strict
    yield* cluster.add("old")
    yield* cluster.client(Feeds).register("feed", Feed, {})
    yield* cluster.stop("old")
    strictStore = undefined
    yield* Effect.andThen(cluster.add("new"), cluster.advance("20 seconds"))
    expect(runs).toEqual(["feed", "feed"])
  })
})

describe("on gossip,", { timeout: TIMEOUT_MS }, () => {
  it("a process with an `idleTimeout` waits for its next message after a restart", () => {
    const { Feeds, Live, restartAll } = feedsOf()
    return TestCluster.run(Live, { nodes: ["a"] }, function* (cluster) {
      yield* cluster.client(Feeds).register("of its type", Import, {})
      yield* cluster.client(Feeds).register("of its registration", Feed, {}, { idleTimeout: "1 hour" })
      expect(yield* restartAll(cluster, "stop")).toEqual([])
    })
  })
})
