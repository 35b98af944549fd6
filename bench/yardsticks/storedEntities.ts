/**
 * The counter as an entity of effect/cluster that upserts its row, since entities have no stored state. Its messages are not
 * stored, which would be several times slower.
 */
import { Effect, Layer, Schema } from "effect"
import { Entity } from "effect/cluster"
import { Rpc } from "effect/rpc"
import { SqlClient } from "effect/sql"
import { start } from "../counters.ts"
import { type Database, FLUSHED_SQLITE } from "../stored/databases.ts"
import { Load } from "../stored/load.ts"
import { runner } from "./entities.ts"
import { createTable } from "./upserts.ts"

const Counter = Entity.make("Counter", [Rpc.make("Increment", { success: Schema.Int })])

const counterLayer = (table: string) =>
  Counter.toLayer(Effect.gen(function* () {
    const sql = yield* SqlClient.SqlClient
    const { entityId } = yield* Entity.CurrentAddress
    const upsert = sql<{ readonly n: number }>`
      INSERT INTO ${sql(table)} AS c VALUES (${entityId}, 1) ON CONFLICT (name) DO UPDATE SET n = c.n + 1 RETURNING n`
    const increment = Effect.orDie(Effect.map(upsert, ([row]) => row!.n))
    return { Increment: () => increment }
  }))

/** Returns the load on the entities; `undefined` if the database's client is not installed. */
export const startStoredEntities = async ({ client, kind, prefix }: Database): Promise<Load | undefined> => {
  const database = client()
  if (database === undefined) return undefined
  const table = `${prefix}counters`
  const { run } = await start(counterLayer(table).pipe(Layer.provideMerge([runner, database])))
  for (const text of [...kind === "sqlite" ? FLUSHED_SQLITE : [], createTable(table)]) {
    await run(SqlClient.SqlClient.use((sql) => sql.unsafe(text)))
  }
  const counters = await run(Counter.client)
  return await new Load((name) => run(counters(name).Increment())).prepare()
}
