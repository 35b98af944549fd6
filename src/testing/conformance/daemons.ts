/** Cases about singletons and daemons, which are effects that run for as long as the cluster does. */
import { Effect, Option, Schedule } from "effect"
import * as Sworm from "../../Sworm.ts"
import { check, equal, eventually, eventuallyEqual, eventuallyThat } from "./check.ts"
import type { TestNode } from "./cluster.ts"
import type { ConformanceCase } from "./Harness.ts"
import { group } from "./probes.ts"

const define = group("daemons")

/** Records the effects that are running now, and all that have started, each as `index@node`. */
class Runs {
  readonly active = new Set<string>()
  readonly started: Array<string> = []

  /** Wraps `work`, so that its start and its end are recorded. */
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
   * Lists the effects that run on these nodes. The filter is needed because the effects of a killed node keep running.
   */
  readonly on = (nodes: ReadonlyArray<TestNode>) =>
    Effect.sync(() => [...this.active].filter((run) => nodes.some(({ id }) => run.endsWith(`@${id}`))).sort())
}

const registeredOn = (node: TestNode, sworm: string) =>
  Effect.map(node.registry.registered(sworm), (refs) => refs.map((ref) => `${ref.name}@${ref.node}`))

/**
 * Declares the singleton for one node. The node's id is passed in, because a singleton's effect isn't told its node.
 */
const singleton = (runs: Runs, node: TestNode, work?: Effect.Effect<unknown, string>) =>
  Sworm.singleton("janitor", runs.body(0, node.id, work), { backoff: Schedule.spaced("10 millis") })

export const cases: ReadonlyArray<ConformanceCase> = [
  define(3, "a singleton runs on exactly one node, and on another when that one leaves", function* ([a, b, c], stage) {
    const runs = new Runs()
    const nodes = [a, b, c]
    for (const node of nodes) yield* stage.run(node, singleton(runs, node))
    let remainingNodes: ReadonlyArray<TestNode> = nodes
    while (remainingNodes.length > 0) {
      yield* eventuallyThat(runs.on(remainingNodes), (all) => all.length === 1, "one runs")
      const [run] = yield* runs.on(remainingNodes)
      for (const node of remainingNodes) {
        yield* eventuallyEqual(registeredOn(node, "singleton/janitor"), [run!], "registered")
      }
      const holder = remainingNodes.find(({ id }) => run!.endsWith(id))!
      yield* holder.stop
      yield* check(!runs.active.has(run!), "it ended where its node has stopped")
      remainingNodes = remainingNodes.filter((node) => node !== holder)
    }
  }),

  define(3, "a singleton runs on another node when its own is killed", function* ([a, b, c], stage) {
    const runs = new Runs()
    const nodes = [a, b, c]
    for (const node of nodes) yield* stage.run(node, singleton(runs, node))
    yield* eventuallyThat(
      Effect.forEach(nodes, (node) => registeredOn(node, "singleton/janitor")),
      (all) => all.every((found) => found.length === 1 && found[0] === all[0]![0]),
      "all know where it runs"
    )
    const [run] = yield* registeredOn(a, "singleton/janitor")
    const holder = nodes.find(({ id }) => run === `0@${id}`)!
    yield* holder.kill
    const remainingNodes = nodes.filter((node) => node !== holder)
    yield* eventuallyThat(runs.on(remainingNodes), (all) => all.length === 1, "one runs")
  }, { needs: ["kill"] }),

  define(2, "a singleton that fails or ends starts again", function* ([a, b], stage) {
    const runs = new Runs()
    let startCount = 0
    const work = Effect.suspend(() =>
      ++startCount > 6 ? Effect.never : startCount % 2 === 0 ? Effect.void : Effect.fail("no")
    )
    for (const node of [a, b]) yield* stage.run(node, singleton(runs, node, work))
    yield* eventually(Effect.sync(() => startCount === 7), "it was begun seven times")
    yield* equal(runs.active.size, 1, "it runs")
  }),

  define(
    3,
    "a number of daemons run on different nodes, and all of them still run when a node leaves",
    function* ([a, b, c], stage) {
      const runs = new Runs()
      const nodes = [a, b, c]
      const pool = Sworm.daemons("pool", { size: 3 }, ({ index, node }) => runs.body(index, node))
      for (const node of nodes) yield* stage.run(node, pool)
      const isSpread = (remainingNodes: ReadonlyArray<TestNode>, maxPerNode: number) =>
        Effect.map(runs.on(remainingNodes), (all) => {
          const indexes = all.map((run) => run.split("@")[0])
          const highestCount = Math.max(
            ...remainingNodes.map(({ id }) => all.filter((run) => run.endsWith(`@${id}`)).length)
          )
          return indexes.join() === "0,1,2" && highestCount <= maxPerNode
        })
      yield* eventually(isSpread(nodes, 1), "one on each node")
      yield* c.stop
      yield* eventually(isSpread([a, b], 2), "three on two nodes")
      yield* b.stop
      yield* eventually(isSpread([a], 3), "three on one node")
      const refs = yield* a.registry.registered("daemons/pool")
      yield* equal(refs.map(({ name }) => name), ["0", "1", "2"], "registered")
    }
  ),

  define(3, "daemons of a killed node run on the others", function* ([a, b, c], stage) {
    const runs = new Runs()
    const pool = Sworm.daemons("pool", { size: 6 }, ({ index, node }) => runs.body(index, node))
    for (const node of [a, b, c]) yield* stage.run(node, pool)
    for (const node of [a, b, c]) {
      yield* eventuallyThat(runs.on([node]), (all) => all.length === 2, `two run on ${node.id}`)
      yield* eventuallyThat(
        registeredOn(node, "daemons/pool"),
        (all) => all.length === 6,
        `all are known on ${node.id}`
      )
    }
    yield* c.kill
    yield* eventuallyThat(
      runs.on([a, b]),
      (all) => new Set(all.map((run) => run[0])).size === 6 && all.length === 6,
      "six on two nodes"
    )
  }, { needs: ["kill"] }),

  define(2, "a daemon on each node runs also on one that joins, and ends with its node", function* ([a, b], stage) {
    const runs = new Runs()
    const daemonPerNode = Sworm.daemons("each", { size: "each node" }, ({ index, node }) => runs.body(index, node))
    for (const node of [a, b]) yield* stage.run(node, daemonPerNode)
    yield* eventuallyEqual(runs.on([a, b]), ["0@a", "0@b"], "those that run")
    const c = yield* stage.cluster.start("c")
    yield* stage.run(c, daemonPerNode)
    yield* eventuallyEqual(runs.on([a, b, c]), ["0@a", "0@b", "0@c"], "those that run")
    for (const node of [a, b, c]) {
      yield* eventuallyEqual(registeredOn(node, "daemons/each"), ["a@a", "b@b", "c@c"], "registered")
    }
    yield* b.stop
    yield* equal(yield* runs.on([a, b, c]), ["0@a", "0@c"], "those left")
    yield* eventuallyThat(a.registry.whereis("daemons/each", "b"), Option.isNone, "its name is free")
    yield* equal(runs.started.length, 3, "begun in all")
  })
]
