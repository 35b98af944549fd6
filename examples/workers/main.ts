/**
 * The example of Swarm's README: workers that say hi are spread over three nodes, and any node finds them by name. They
 * keep working when one of them crashes, when a node leaves, and during a network partition.
 *
 *     node examples/workers/main.ts
 *     deno run -A examples/workers/main.ts
 *     bun examples/workers/main.ts
 *
 * The nodes run in a `TestCluster`, in virtual time. Add the argument `etcd` or `postgres` to replace gossip.
 */
import { Console, Effect, Layer } from "effect"
import { TestCluster } from "@sworm/sworm/testing"
import { chosenBackend, withNodeNames } from "./demo.ts"
import { callFoos, castWorker, getFoos, publishFoos, startWorker } from "./listener.ts"
import { Worker, WorkerLayer, Workers } from "./worker.ts"

const App = Workers.layer.pipe(Layer.provide(WorkerLayer))
const backend = chosenBackend()
const names = ["worker-1", "worker-2", "worker-3"]
// Short timeouts keep the output short, because the workers say hi while the nodes detect a failure.
const settings = { preset: "local", leaseTtl: "2 seconds" } as const

await TestCluster.run(withNodeNames(App), { backend, nodes: ["a", "b", "c"], settings }, function* (cluster) {
  const workers = cluster.client(Workers, "a")
  const worker3 = workers.client(Worker, "worker-3")
  /** Waits until a node reaches all workers, and returns their statuses. */
  const reachAll = (node: string) =>
    cluster.eventually(cluster.on(node, callFoos), (all) => all.length === names.length)
  const show = Effect.gen(function* () {
    for (const { delay, name, node, said } of yield* reachAll("b")) {
      yield* Console.log(
        `${name} runs on ${node} with a delay of ${delay} ms, and has said: ${said.join(", ") || "only hi"}`
      )
    }
  })

  yield* Console.log("Node a starts three workers, and node b finds them:")
  yield* cluster.on("a", Effect.forEach(names, startWorker))
  yield* cluster.advance("1 second")
  yield* show

  yield* Console.log("Node b casts to one worker, publishes to the group foo, and calls all of its members:")
  yield* cluster.on("b", castWorker("worker-1", "one cast"))
  const sent = yield* cluster.on("b", publishFoos("a message to foo"))
  yield* cluster.client(Workers, "b").client(Worker, "worker-3").Mute()
  const responses = yield* cluster.on("b", callFoos)
  yield* Console.log(`published to ${sent}, ${responses.length} answered: worker-3 is muted`)

  yield* Console.log("worker-3 sets a reminder and crashes. It keeps its timer and its membership in foo:")
  yield* worker3.Remind({ text: "the reminder", after: 500 })
  const { code } = yield* Effect.flip(worker3.Crash())
  yield* cluster.advance("1 second")
  yield* Console.log(`the call failed with ${code}; members of foo: ${(yield* cluster.on("a", getFoos)).length}`)

  yield* Console.log("Node c leaves. Its workers continue on other nodes, with the same delay:")
  yield* cluster.stop("c")
  yield* cluster.advance("1 second")
  yield* show

  // On gossip, each side runs all workers. On etcd and postgres, a node that loses its lease stops its workers.
  const sides = backend === "gossip" ? ["a", "b"] : ["a"]
  yield* Console.log(`A network partition cuts node b off. All workers then run on ${sides.join(" and also on ")}:`)
  yield* cluster.partition(["a", "database"], ["b"])
  for (const node of sides) {
    yield* reachAll(node)
    yield* cluster.on(node, publishFoos(`news from ${node}`))
  }

  yield* Console.log("The network heals. One instance of each worker remains, and has all the news:")
  yield* cluster.heal
  yield* cluster.advance("1 second")
  yield* show

  yield* Console.log("Node a unregisters the workers, which stops them:")
  for (const name of names) yield* workers.unregister(name)
  yield* Console.log(`${(yield* cluster.on("a", getFoos)).length} workers are left. The end.`)
})
