/** A runner of effect/cluster for the core figures: TCP with the binary codec, and shard locks in PostgreSQL. */
import * as NodeClusterSocket from "@effect/platform-node/NodeClusterSocket"
import { PgClient } from "@effect/sql-pg"
import { Effect, Layer, Option, Redacted, References } from "effect"
import { ClusterSchema, Entity, MessageStorage, RunnerAddress, ShardingConfig, SqlRunnerStorage } from "effect/cluster"
import { parseArgs } from "node:util"
import { freePort } from "../../test/cluster/proxy.ts"
import { start } from "../program.ts"
import { leanConfig } from "../yardsticks/leanConfig.ts"
import { Add, serve } from "./caller.ts"

const { values: { database, id } } = parseArgs({
  options: {
    id: { type: "string", default: "a" },
    // Runners ignore this option, since they find each other through the database.
    peer: { type: "string" },
    database: { type: "string", default: "" }
  }
})

const Counter = Entity.make("Counter", [Add]).annotate(ClusterSchema.ClientTracingEnabled, false)

const CounterLayer = Counter.toLayer(Effect.sync(() => {
  let count = 0
  return { Add: ({ payload }) => Effect.sync(() => ({ node: id, count: count += payload.by })) }
}))

const address = RunnerAddress.make("127.0.0.1", await Effect.runPromise(freePort))

/** With the defaults, a failover would wait for a lock that expires after 35 seconds. */
const shardingConfig: typeof leanConfig = {
  ...leanConfig,
  runnerAddress: Option.some(address),
  shardLockRefreshInterval: "1 second",
  shardLockExpiration: "4 seconds",
  refreshAssignmentsInterval: "500 millis",
  runnerHealthCheckInterval: "1 second"
}

const { end, run } = await start(CounterLayer.pipe(
  Layer.provideMerge(NodeClusterSocket.layer({ storage: "byo", shardingConfig })),
  Layer.provide([MessageStorage.layerNoop, SqlRunnerStorage.layer]),
  Layer.provide([ShardingConfig.layer(shardingConfig), PgClient.layer({ url: Redacted.make(database) })]),
  Layer.provideMerge(Layer.succeed(References.TracerEnabled)(false))
))
const client = await run(Counter.client)

serve(id, { address: `${address.host}:${address.port}`, add: (name, by) => client(name).Add({ by }), run, leave: end })
