// Log lines about a process carry its sworm, name and node as annotations.
import { assert, it } from "@effect/vitest"
import { Effect, Layer, Logger, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { TestClock } from "effect/testing"
import { Activity, Workflow } from "effect/workflow"
import { Memory, Process, Sworm } from "@sworm/sworm"
import * as Setup from "@sworm/sworm/setup"
import * as Workflows from "@sworm/sworm/workflow"
import * as Remote from "@sworm/sworm/remote"
import * as Web from "@sworm/sworm/web"
import { HttpRouter, HttpServerRequest } from "effect/http"
import { PersistedQueue } from "effect/persistence"

const Lamp = Process.make("Lamp", { protocol: [Rpc.make("Break")] })
class Lamps extends Sworm.Service<Lamps>()("Lamps", { processes: [Lamp] }) {}
const LampsLive = Lamps.layer.pipe(Layer.provideMerge([
  Lamps.toLayer(Lamp, {
    init: () => Effect.void,
    stop: () => Effect.die("stuck"),
    handlers: { Break: () => Effect.die("broken") }
  }),
  Memory.layerTest
]))

/** Returns the annotations of the lines that contain a string. */
const annotationsOf = (text: string, program: Effect.Effect<unknown, unknown>) => {
  const found: Array<Record<string, unknown>> = []
  const logger = Logger.map(Logger.formatStructured, ({ annotations, message }) => {
    if (String(message).includes(text)) found.push(annotations)
  })
  return Effect.as(Effect.provide(program, Logger.layer([logger])), found)
}

const withLamps = (use: (lamps: Lamps["Service"]) => Effect.Effect<unknown, unknown>) =>
  Effect.provide(Effect.andThen(Lamps.use(use), TestClock.adjust("10 seconds")), LampsLive)

it.effect("a crash log names its process, even in a delayed line, and newlines in names are escaped", () =>
  Effect.gen(function* () {
    const crashes = withLamps((lamps) =>
      Effect.forEach(["a", "b", "c\nd"], (name) => Effect.flip(lamps.ensure(Lamp, name, {}).Break()))
    )
    const expected = ["a", "c\\nd"].map((name) => ({ sworm: "Lamps", name, node: "memory" }))
    assert.deepStrictEqual(yield* annotationsOf("crashed", crashes), expected)
  }))

it.effect("the warning about a `stop` hook that has died names its process", () =>
  Effect.gen(function* () {
    const stops = withLamps((lamps) => Effect.andThen(lamps.register("a", Lamp, {}), lamps.unregister("a")))
    assert.deepStrictEqual(yield* annotationsOf("stop hook", stops), [{ sworm: "Lamps", name: "a", node: "memory" }])
  }))

it.effect("a workflow's warning names the execution", () =>
  Effect.gen(function* () {
    const Order = Workflow.make("Order", { payload: { id: Schema.String }, idempotencyKey: ({ id }) => id })
    const OrderLive = Order.toLayer(() => Activity.make({ name: "pay", execute: Effect.die("no money") })).pipe(
      Layer.provideMerge(Workflows.layer()),
      Layer.provide(Setup.layer({ database: ":memory:", id: "one" }))
    )
    const [found] = yield* annotationsOf("has died", Effect.provide(Effect.exit(Order.execute({ id: "1" })), OrderLive))
    assert.include(found, { name: yield* Order.executionId({ id: "1" }), node: "one" })
    assert.include(String(found!["sworm"]), "Order")
  }))

it.effect("a worker logs which queue item has failed permanently", () =>
  Effect.gen(function* () {
    const work = Effect.gen(function* () {
      const queue = yield* PersistedQueue.make({ name: "mails", schema: Schema.String, maxAttempts: 1 })
      yield* queue.offer("hello", { id: "first" })
      yield* Effect.exit(queue.take(() => Effect.fail("no address")))
    })
    const queues = Layer.provide(Workflows.layerQueues, Setup.layer({ database: ":memory:", id: "one" }))
    const [found] = yield* annotationsOf("no address", Effect.provide(work, queues))
    assert.include(found, { sworm: "workflow-queues", node: "one" })
    assert.include(String(found!["name"]), "first")
  }))

it.effect("a web server's log names the process for which the `allow` callback has failed", () =>
  Effect.gen(function* () {
    const routes = Web.layer(Lamps, Remote.expose(Lamp, ["Break"]), {
      path: "/lamps",
      allow: () => Effect.die("no rules")
    })
    const request = new Request("http://here/lamps/a/Break", {
      method: "POST",
      headers: { host: "here", "content-type": "application/json" },
      body: "{}"
    })
    const serve = Effect.flatten(HttpRouter.toHttpEffect(Layer.provide(routes, LampsLive))).pipe(
      Effect.provideService(HttpServerRequest.HttpServerRequest, HttpServerRequest.fromWeb(request)),
      Effect.scoped
    )
    assert.deepStrictEqual(yield* annotationsOf("no rules", serve), [{ sworm: "Lamps", name: "a", node: "memory" }])
  }))
