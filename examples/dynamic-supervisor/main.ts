/**
 * The example of Swarm.DynamicSupervisor's README: a worker that crashes is restarted under the same name. Unlike in
 * Elixir, the worker is still in its groups afterwards, even if it has lost its node.
 *
 *     node examples/dynamic-supervisor/main.ts
 *     deno run -A examples/dynamic-supervisor/main.ts
 *     bun examples/dynamic-supervisor/main.ts
 *
 * The nodes run in a `TestCluster`, in virtual time. Add the argument `etcd` or `postgres` to replace gossip.
 */
import { Console, Effect, Layer } from "effect"
import { TestCluster } from "@sworm/sworm/testing"
import { chosenBackend, withNodeNames } from "../workers/demo.ts"
import { crash, getFoos, startWorker, whereis } from "./example-usage.ts"
import { MySupervisor, WorkerLayer } from "./supervisor.ts"

const App = MySupervisor.layer.pipe(Layer.provide(WorkerLayer))
const names = ["worker-1", "worker-2", "worker-3"]

await TestCluster.run(withNodeNames(App), { backend: chosenBackend(), nodes: ["a", "b"] }, function* (cluster) {
  const refOfFirst = Effect.flatMap(cluster.on("a", whereis("worker-1")), Effect.fromOption)
  const show = Effect.gen(function* () {
    const nodes = yield* Effect.forEach(names, (name) => cluster.nodeOf(MySupervisor, name))
    yield* cluster.advance("1 second")
    yield* Console.log(names.map((name, at) => `${name} on ${nodes[at]}`).join(", "))
    yield* Console.log(`members of foo: ${(yield* cluster.on("a", getFoos)).join(", ")}`)
  })

  yield* Console.log("Node a starts three workers in the group foo:")
  yield* cluster.on("a", Effect.forEach(names, startWorker))
  yield* show

  yield* Console.log("worker-1 crashes:")
  const before = yield* refOfFirst
  const code = yield* cluster.on("a", crash("worker-1"))
  yield* cluster.eventually(refOfFirst, ({ epoch }) => epoch > before.epoch)
  yield* Console.log(`its caller was told ${code}; restarted under the same name`)
  yield* show

  yield* Console.log("Node b is killed:")
  yield* cluster.kill("b")
  yield* show
})
