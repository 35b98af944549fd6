/** Tests of the server's side of a document, on a test cluster without pages. */
import { Effect, Schema, Stream } from "effect"
import { Collection, States } from "@sworm/sworm"
import { TestCluster } from "@sworm/sworm/testing"
import * as Yjs from "@sworm/sworm/yjs"
import type { ServerCalls } from "../../../adapters/yjs/serverProtocol.ts"
import { makeProgram, type Program } from "./programs.ts"
import { NAME } from "./site.ts"

type Cluster = TestCluster.Cluster<InstanceType<Program["service"]>>

const helpersOf = (cluster: Cluster, { Doc, service }: Program) => {
  const client = (node?: string, name = NAME) => cluster.client(service, node).ensure(Doc, name, {})
  const host = cluster.nodeOf(service, NAME)
  return {
    cluster,
    client,
    host,
    /** A node that doesn't run the document. */
    other: Effect.map(host, (node) => cluster.nodes.find((other) => other !== node)!),
    text: Effect.map(Yjs.read(client()), (doc) => doc.getText().toString()),
    append: (string: string, options?: Yjs.EditOptions, to = client()) =>
      Yjs.edit(to, (doc) => doc.getText().insert(doc.getText().length, string), options),
    /** Returns a client whose writes pass through a function. */
    intercepted: (write: (attempt: ReturnType<ServerCalls["~Write"]>) => typeof attempt, node?: string) => {
      const calls = client(node) as ReturnType<typeof client> & ServerCalls
      const replaced: ServerCalls = {
        "~Open": (request) => calls["~Open"](request),
        "~Write": (request) => Effect.suspend(() => write(calls["~Write"](request)))
      }
      return replaced as typeof calls
    },
    countParts: Effect.suspend(() => {
      const parts = Collection.of(Yjs.room("Doc"), "parts", Schema.Unknown, { keys: "integer" })
      return cluster.on(cluster.nodes[0]!, Stream.runCount(States.entries(service, parts, NAME)))
    })
  }
}

/** Runs a test on two nodes. The document is created by its first call. */
export const onServers = (
  options: Yjs.DocumentOptions<never>,
  body: (servers: ReturnType<typeof helpersOf>) => ReturnType<TestCluster.TestBody<never>>,
  clusterOptions: TestCluster.TestClusterOptions = {}
): Promise<void> => {
  const program = makeProgram(options)
  return TestCluster.run(
    program.layer,
    { backend: "postgres", nodes: ["a", "b"], ...clusterOptions },
    (cluster) => body(helpersOf(cluster, program))
  )
}
