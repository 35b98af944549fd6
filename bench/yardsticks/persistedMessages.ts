/** Persisted messages of effect/cluster, with ids, to an entity that counts them. */
import { Effect, Layer, Schema } from "effect"
import { ClusterSchema, Entity, SingleRunner } from "effect/cluster"
import { Digest } from "effect/crypto"
import { Rpc } from "effect/rpc"
import { SqlClient } from "effect/sql"
import { start } from "../program.ts"
import type { Database } from "../stored/databases.ts"
import type { MessageQueue } from "../stored/messageLoad.ts"
import { createTable } from "./upserts.ts"

const Meter = Entity.make("Meter", [
  Rpc.make("Count", { payload: { id: Schema.String }, primaryKey: ({ id }) => id })
    .annotate(ClusterSchema.Persisted, true)
])

/** With the defaults, a backlog could wait 10 seconds for a poll, and the 10,001st entity would be rejected. */
const shardingConfig = { entityMessagePollInterval: 100, maxResidentEntities: 1_000_000 }

/** Entities have no stored state, so the handler upserts its row. */
export const startPersistedMessages = async (database: Database, onHandled: () => void): Promise<MessageQueue> => {
  const table = `${database.prefix}meters`
  await database.query(createTable(table))
  const entities = Meter.toLayer(Effect.gen(function* () {
    const [sql, { entityId }] = [yield* SqlClient.SqlClient, yield* Entity.CurrentAddress]
    const upsert = sql`INSERT INTO ${
      sql(table)
    } AS c VALUES (${entityId}, 1) ON CONFLICT (name) DO UPDATE SET n = c.n + 1`
    return { Count: () => Effect.map(Effect.orDie(upsert), onHandled) }
  }))
  const { run } = await start(entities.pipe(
    Layer.provideMerge(SingleRunner.layer({ runnerStorage: "memory", shardingConfig })),
    Layer.provide([database.client()!, Digest.layerWebCrypto])
  ))
  const meters = await run(Meter.client)
  return {
    send: (name, id) => run(meters(name).Count({ id }, { discard: true })),
    storedCount: async () => Number((await database.query(`SELECT sum(n)::int AS total FROM ${table}`))[0]!["total"])
  }
}
