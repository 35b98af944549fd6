import { expect, it } from "@effect/vitest"
import { Layer } from "effect"
import { TestCluster } from "@sworm/sworm/testing"
import { Node } from "../../../src/Node.ts"

it("A deploy restarts each node with its own settings, and removes its spare node", () =>
  TestCluster.run(Layer.empty, { nodes: ["a"], settings: { labels: { zone: "east" } } }, function* (cluster) {
    yield* cluster.add("b", { settings: { labels: { zone: "west" } } })
    const before = yield* cluster.on("b", Node)
    yield* cluster.deploy(Layer.empty)
    const [a, b] = [yield* cluster.on("a", Node), yield* cluster.on("b", Node)]
    expect([a.labels, b.labels, cluster.nodes]).toEqual([{ zone: "east" }, { zone: "west" }, ["a", "b"]])
    expect(b.boot).not.toBe(before.boot)
  }))

it("A partition rejects the name of an unknown node", () =>
  expect(TestCluster.run(Layer.empty, { nodes: ["a"] }, function* (cluster) {
    yield* cluster.partition(["a"], ["z"])
  })).rejects.toThrow('There is no node "z"'))
