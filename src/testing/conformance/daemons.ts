/** Cases about singletons and daemons, which are effects that run for as long as the cluster does. */
import { Effect, Option, Schedule } from "effect"
import * as Sworm from "../../Sworm.ts"
import { check, equal, eventually, eventuallyEqual, eventuallyThat } from "./assertions.ts"
import type { TestNode } from "./cluster.ts"
import type { ConformanceCase } from "./Harness.ts"
import { group } from "./probeFixture.ts"

const define = group("daemons")

/**
 * Tracks the daemons and singletons of a case: those that are running now, and all that have ever started. Each is
 * recorded as a string `index@node`.
 */
class DaemonTracker {
  readonly active = new Set<string>()
  readonly started: Array<string> = []

  /** Returns the effect of a daemon, which runs `work` and is listed in `active` until `work` has finished. */
  readonly body = (index: number, node: string, work: Effect.Effect<unknown, string> = Effect.never) =>
    Effect.acquireUseRelease(
      Effect.sync(() => {
        this.started.push(`${index}@${node}`)
        this.active.add(`${index}@${node}`)
      }),
      () => work,
      () => Effect.sync(() => void this.active.delete(`${index}@${node}`))
    )

  /**
   * Lists the daemons that are active on the given nodes. Callers pass only live nodes, because a killed node is merely
   * cut off, and its daemons remain in `active`.
   */
  readonly on = (nodes: ReadonlyArray<TestNode>) =>
    Effect.sync(() => [...this.active].filter((daemon) => nodes.some(({ id }) => daemon.endsWith(`@${id}`))).sort())
}

const registeredOn = (node: TestNode, sworm: string) =>
  Effect.map(node.registry.running!(sworm).registered, (refs) => refs.map((ref) => `${ref.name}@${ref.node}`))

/**
 * Returns the layer of a test singleton for `node`. Each node needs its own layer, because Sworm doesn't tell a
 * singleton's effect on which node it runs.
 */
const singletonLayer = (tracker: DaemonTracker, node: TestNode, work?: Effect.Effect<unknown, string>) =>
  Sworm.singleton("janitor", tracker.body(0, node.id, work), { backoff: Schedule.spaced("10 millis") })

export const cases: ReadonlyArray<ConformanceCase> = [
  define(
    3,
    "a singleton runs on exactly one node, and on another when that one leaves",
    function* ([a, b, c], fixture) {
      const tracker = new DaemonTracker()
      const nodes = [a, b, c]
      for (const node of nodes) yield* fixture.run(node, singletonLayer(tracker, node))
      let remainingNodes: ReadonlyArray<TestNode> = nodes
      while (remainingNodes.length > 0) {
        yield* eventuallyThat(tracker.on(remainingNodes), (all) => all.length === 1, "one runs")
        const [daemon] = yield* tracker.on(remainingNodes)
        for (const node of remainingNodes) {
          yield* eventuallyEqual(registeredOn(node, "singleton/janitor"), [daemon!], "registered")
        }
        const hostNode = remainingNodes.find(({ id }) => daemon!.endsWith(id))!
        yield* hostNode.stop
        yield* check(!tracker.active.has(daemon!), "it ended where its node has stopped")
        remainingNodes = remainingNodes.filter((node) => node !== hostNode)
      }
    }
  ),

  define(3, "a singleton runs on another node when its own is killed", function* ([a, b, c], fixture) {
    const tracker = new DaemonTracker()
    const nodes = [a, b, c]
    for (const node of nodes) yield* fixture.run(node, singletonLayer(tracker, node))
    yield* eventuallyThat(
      Effect.forEach(nodes, (node) => registeredOn(node, "singleton/janitor")),
      (all) => all.every((found) => found.length === 1 && found[0] === all[0]![0]),
      "all know where it runs"
    )
    const [daemon] = yield* registeredOn(a, "singleton/janitor")
    const hostNode = nodes.find(({ id }) => daemon === `0@${id}`)!
    yield* hostNode.kill
    const remainingNodes = nodes.filter((node) => node !== hostNode)
    yield* eventuallyThat(tracker.on(remainingNodes), (all) => all.length === 1, "one runs")
  }, { needs: ["kill"] }),

  define(2, "a singleton that fails or ends starts again", function* ([a, b], fixture) {
    const tracker = new DaemonTracker()
    let startCount = 0
    const work = Effect.suspend(() =>
      ++startCount > 6 ? Effect.never : startCount % 2 === 0 ? Effect.void : Effect.fail("no")
    )
    for (const node of [a, b]) yield* fixture.run(node, singletonLayer(tracker, node, work))
    yield* eventually(Effect.sync(() => startCount === 7), "it was begun seven times")
    yield* equal(tracker.active.size, 1, "it runs")
  }),

  define(
    3,
    "a number of daemons run on different nodes, and all of them still run when a node leaves",
    function* ([a, b, c], fixture) {
      const tracker = new DaemonTracker()
      const nodes = [a, b, c]
      const poolLayer = Sworm.daemons("pool", { size: 3 }, ({ index, node }) => tracker.body(index, node))
      for (const node of nodes) yield* fixture.run(node, poolLayer)
      const isSpread = (remainingNodes: ReadonlyArray<TestNode>, maxPerNode: number) =>
        Effect.map(tracker.on(remainingNodes), (all) => {
          const indexes = all.map((daemon) => daemon.split("@")[0])
          const highestCount = Math.max(
            ...remainingNodes.map(({ id }) => all.filter((daemon) => daemon.endsWith(`@${id}`)).length)
          )
          return indexes.join() === "0,1,2" && highestCount <= maxPerNode
        })
      yield* eventually(isSpread(nodes, 1), "one on each node")
      yield* c.stop
      yield* eventually(isSpread([a, b], 2), "three on two nodes")
      yield* b.stop
      yield* eventually(isSpread([a], 3), "three on one node")
      const refs = yield* a.registry.running!("daemons/pool").registered
      yield* equal(refs.map(({ name }) => name), ["0", "1", "2"], "registered")
    }
  ),

  define(3, "daemons of a killed node run on the others", function* ([a, b, c], fixture) {
    const tracker = new DaemonTracker()
    const poolLayer = Sworm.daemons("pool", { size: 6 }, ({ index, node }) => tracker.body(index, node))
    for (const node of [a, b, c]) yield* fixture.run(node, poolLayer)
    for (const node of [a, b, c]) {
      yield* eventuallyThat(tracker.on([node]), (all) => all.length === 2, `two run on ${node.id}`)
      yield* eventuallyThat(
        registeredOn(node, "daemons/pool"),
        (all) => all.length === 6,
        `all are known on ${node.id}`
      )
    }
    yield* c.kill
    yield* eventuallyThat(
      tracker.on([a, b]),
      (all) => new Set(all.map((daemon) => daemon[0])).size === 6 && all.length === 6,
      "six on two nodes"
    )
  }, { needs: ["kill"] }),

  define(2, "a daemon on each node runs also on one that joins, and ends with its node", function* ([a, b], fixture) {
    const tracker = new DaemonTracker()
    const daemonPerNode = Sworm.daemons("each", { size: "each node" }, ({ index, node }) => tracker.body(index, node))
    for (const node of [a, b]) yield* fixture.run(node, daemonPerNode)
    yield* eventuallyEqual(tracker.on([a, b]), ["0@a", "0@b"], "those that run")
    const c = yield* fixture.cluster.start("c")
    yield* fixture.run(c, daemonPerNode)
    yield* eventuallyEqual(tracker.on([a, b, c]), ["0@a", "0@b", "0@c"], "those that run")
    for (const node of [a, b, c]) {
      yield* eventuallyEqual(registeredOn(node, "daemons/each"), ["a@a", "b@b", "c@c"], "registered")
    }
    yield* b.stop
    yield* equal(yield* tracker.on([a, b, c]), ["0@a", "0@c"], "those left")
    yield* eventuallyThat(a.registry.running!("daemons/each").whereis("b"), Option.isNone, "its name is free")
    yield* equal(tracker.started.length, 3, "begun in all")
  })
]
