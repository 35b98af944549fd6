/**
 * The example of Sworm's README: processes keep their state when their node shuts down, and a node that doesn't host the
 * sworm runs none of them. The cluster has two hosts and a gateway.
 *
 *     node examples/my-processes/main.ts
 *     deno run -A examples/my-processes/main.ts
 *     bun examples/my-processes/main.ts
 *
 * The nodes run in a `TestCluster`, in virtual time. Add the argument `etcd` or `postgres` to replace gossip.
 */
import { Console, Effect } from "effect"
import { TestCluster } from "@sworm/sworm/testing"
import { chosenBackend } from "../workers/demo.ts"
import { Gateway, Host } from "./app.ts"
import { Notebook, Scratchpad } from "./my-processes.ts"
import { countKept, countOn, NAMES, startAll } from "./usage.ts"

const nodes = ["a", "b", "gateway"]
const kinds = [Notebook, Scratchpad]
const programOf = (node: string) => node === "gateway" ? Gateway : Host

await TestCluster.run(programOf, { backend: chosenBackend(), nodes }, function* (cluster) {
  const showCounts = Effect.gen(function* () {
    for (const kind of kinds) {
      const counts = yield* cluster.on("gateway", Effect.forEach(nodes, (node) => countOn(node, kind)))
      yield* Console.log(`  ${kind.name}: ${nodes.map((node, at) => `${counts[at]} on ${node}`).join(", ")}`)
    }
  })

  yield* Console.log("The gateway starts the processes and writes a line into each, but runs none of them:")
  yield* cluster.on("gateway", Effect.forEach(kinds, startAll))
  yield* showCounts

  yield* Console.log("Node b shuts down:")
  yield* cluster.stop("b")
  yield* showCounts

  const notebooks = yield* cluster.on("gateway", countKept(Notebook))
  const scratchpads = yield* cluster.on("gateway", countKept(Scratchpad))
  yield* Console.log(`Notebooks, with handoff: ${notebooks} of ${NAMES.length} have their line.`)
  yield* Console.log(`Scratchpads, without: ${scratchpads} of ${NAMES.length}, those that stayed on a.`)
})
