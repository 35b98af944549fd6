// The example of Sworm's README: handoff, and node affinity.
import { assert, describe, it } from "@effect/vitest"
import { TestCluster } from "@sworm/sworm/testing"
import { Gateway, Host } from "../../examples/my-processes/app.ts"
import { MyProcesses, Notebook, Scratchpad } from "../../examples/my-processes/my-processes.ts"
import { countKept, countOn, NAMES, startAll } from "../../examples/my-processes/usage.ts"

const nodes = ["a", "b", "gateway"]
const programOf = (node: string) => node === "gateway" ? Gateway : Host

describe("examples/my-processes", () => {
  it("moves processes when a node stops, and keeps their states only with handoff", () =>
    TestCluster.run(programOf, { nodes }, function* (cluster) {
      for (const kind of [Notebook, Scratchpad]) {
        yield* cluster.on("gateway", startAll(kind))
        assert.strictEqual(yield* cluster.on("gateway", countKept(kind)), NAMES.length)
        assert.isAbove(yield* cluster.on("gateway", countOn("b", kind)), 0, `some ${kind.name} is on b`)
      }
      const stayed = yield* cluster.on("gateway", countOn("a", Scratchpad))
      yield* cluster.stop("b")
      for (const kind of [Notebook, Scratchpad]) {
        yield* cluster.eventually(cluster.on("gateway", countOn("a", kind)), (count) => count === NAMES.length)
      }
      assert.strictEqual(yield* cluster.on("gateway", countKept(Notebook)), NAMES.length)
      assert.strictEqual(yield* cluster.on("gateway", countKept(Scratchpad)), stayed)
    }))

  it("a node that doesn't host the sworm can register and call, and runs none of it", () =>
    TestCluster.run(programOf, { nodes }, function* (cluster) {
      yield* cluster.on("gateway", startAll(Notebook))
      for (const node of cluster.nodes) {
        assert.strictEqual(yield* cluster.on(node, countKept(Notebook)), NAMES.length)
        assert.strictEqual(yield* cluster.on(node, countOn("gateway", Notebook)), 0)
        const counts = yield* cluster.client(MyProcesses, node).countChildren
        assert.strictEqual((counts.get("a") ?? 0) + (counts.get("b") ?? 0), NAMES.length)
      }
      // the processes survive even if all other original nodes are gone
      yield* cluster.stop("b")
      yield* cluster.eventually(cluster.on("gateway", countOn("a", Notebook)), (count) => count === NAMES.length)
      assert.strictEqual(yield* cluster.on("gateway", countOn("gateway", Notebook)), 0)
      assert.strictEqual(yield* cluster.on("gateway", countKept(Notebook)), NAMES.length)
    }))
})
