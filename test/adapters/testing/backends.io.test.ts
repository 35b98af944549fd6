/** Tests the backends of `TestCluster` that are not among `TestCluster.backends`. */
import { Effect, Layer } from "effect"
import { mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { describe, expect, it, onTestFinished } from "vitest"
import { Engine } from "@sworm/sworm/backend"
import * as Gossip from "@sworm/sworm/gossip"
import { TestCluster } from "@sworm/sworm/testing"
import { openStore } from "../../engine/membership/strict/sqlite.ts"
import { TIMEOUT_MS } from "../../engine/support.ts"
import { Counter, countersOf } from "../../support/counters.ts"

const { Counters, Live } = countersOf({ durable: true })

/** Counts, kills the counter's node, and counts again. */
const countThroughKill: TestCluster.Test<InstanceType<typeof Counters>, number> = function* (cluster) {
  const counter = cluster.client(Counters).ensure(Counter, "x", {})
  yield* counter.Add()
  yield* cluster.kill(yield* cluster.nodeOf(Counters, "x"))
  return yield* cluster.eventually(counter.Add())
}

describe("TestCluster", { timeout: TIMEOUT_MS }, () => {
  it("lists only the three backends for clusters", () => {
    expect(TestCluster.backends).toEqual(["gossip", "etcd", "postgres"])
  })

  it("has one node and no database on memory, like Memory.layer", async () => {
    const plain = countersOf({ durable: false })
    await TestCluster.run(plain.Live, { backend: "memory" }, function* (cluster) {
      const counter = cluster.client(plain.Counters).ensure(Counter, "x", {})
      expect([yield* counter.Add(), yield* counter.Add(), cluster.nodes]).toEqual([1, 2, ["a"]])
      yield* cluster.restart("a")
      expect([yield* counter.Add(), cluster.warnings]).toEqual([1, []])
    })
    await expect(TestCluster.run(Live, { backend: "memory" }, countThroughKill)).rejects.toThrow("has no store")
  })

  it("takes more nodes and a database on memory", async () => {
    const options = { backend: "memory", nodes: ["a", "b"], database: true } as const
    expect(await TestCluster.run(Live, options, countThroughKill)).toBe(2)
  })

  it("fails over on a custom store, and closes the store of each node", async () => {
    const folder = mkdtempSync(join(tmpdir(), "sworm-store-"))
    onTestFinished(() => rmSync(folder, { recursive: true }))
    let closedCount = 0
    const open = Effect.acquireRelease(
      Effect.sync(() => openStore(join(folder, "store.db"))),
      ({ close }) => Effect.sync(() => [close(), closedCount++])
    )
    const backend = Layer.unwrap(Effect.map(open, ({ store }) => Engine.layerOnStore(store)))
    expect([await TestCluster.run(Live, { backend }, countThroughKill), closedCount]).toEqual([2, 3])
  })

  it("builds a custom backend for each node, with a discovery", async () => {
    const nodes: Array<string> = []
    const backend = (node: string) => (nodes.push(node), Gossip.layer({ preset: "local" }))
    expect([await TestCluster.run(Live, { backend }, countThroughKill), nodes.sort()]).toEqual([2, ["a", "b", "c"]])
  })

  it("says how to turn a store into a backend", () =>
    expect(TestCluster.run(Live, { backend: { name: "a store" } as never }, countThroughKill))
      .rejects.toThrow("Engine.layerOnStore(store)"))
})
