/** The counter as an entity of effect/cluster. Entities have no stored state, so each variant stores its count itself. */
import { Effect, Layer, Schema } from "effect"
import { ClusterSchema, Entity, SingleRunner } from "effect/cluster"
import { Digest } from "effect/crypto"
import { Rpc } from "effect/rpc"
import { SqlClient } from "effect/sql"
import { start } from "../program.ts"
import { type Database, FLUSHED_SQLITE } from "../stored/databases.ts"
import { Load } from "../stored/load.ts"
import { runner } from "./entities.ts"
import { leanConfig } from "./leanConfig.ts"
import { createTable } from "./upserts.ts"

const Counter = Entity.make("Counter", [Rpc.make("Increment", { success: Schema.Int })])

interface CountRow {
  readonly n: number
}

/** Keeps no state, and lets the database increment the count. */
const upserting = Effect.fnUntraced(function* (table: string) {
  const sql = yield* SqlClient.SqlClient
  const { entityId } = yield* Entity.CurrentAddress
  const upsert = sql<CountRow>`
    INSERT INTO ${sql(table)} AS c VALUES (${entityId}, 1) ON CONFLICT (name) DO UPDATE SET n = c.n + 1 RETURNING n`
  const increment = Effect.orDie(Effect.map(upsert, ([row]) => row!.n))
  return { Increment: () => increment }
})

/** Loads the count at the start, and writes it only if the row is unchanged. The count is also the row's version. */
const writingConditionally = Effect.fnUntraced(function* (table: string) {
  const sql = yield* SqlClient.SqlClient
  const { entityId } = yield* Entity.CurrentAddress
  const [stored] = yield* Effect.orDie(sql<CountRow>`SELECT n FROM ${sql(table)} WHERE name = ${entityId}`)
  let count = stored?.n ?? 0
  const write = Effect.suspend(() =>
    sql<CountRow>`
      INSERT INTO ${sql(table)} AS c VALUES (${entityId}, ${count + 1})
      ON CONFLICT (name) DO UPDATE SET n = excluded.n WHERE c.n = ${count} RETURNING n`
  )
  const increment = Effect.flatMap(
    Effect.orDie(write),
    ([row]) =>
      row === undefined ? Effect.die(`Another instance has written ${entityId}`) : Effect.succeed(count = row.n)
  )
  return { Increment: () => increment }
})

const persistingRunner = SingleRunner.layer({ runnerStorage: "memory", shardingConfig: leanConfig }).pipe(
  Layer.provide(Digest.layerWebCrypto)
)

const VARIANTS = {
  upsert: { handlers: upserting, isPersisted: false },
  conditional: { handlers: writingConditionally, isPersisted: false },
  persisted: { handlers: upserting, isPersisted: true }
} as const

/** Returns the load on the entities; `undefined` if the database's client is not installed. */
export const startStoredEntities = async (
  { client, kind, prefix }: Database,
  variant: keyof typeof VARIANTS = "upsert"
): Promise<Load | undefined> => {
  const database = client()
  if (database === undefined) return undefined
  const table = `${prefix}counters`
  const { handlers, isPersisted } = VARIANTS[variant]
  const entity = Counter.annotateRpcs(ClusterSchema.Persisted, isPersisted)
  const { run } = await start(
    entity.toLayer(handlers(table)).pipe(
      Layer.provideMerge(isPersisted ? persistingRunner : runner),
      Layer.provideMerge(database)
    )
  )
  for (const text of [...kind === "sqlite" ? FLUSHED_SQLITE : [], createTable(table)]) {
    await run(SqlClient.SqlClient.use((sql) => sql.unsafe(text)))
  }
  const counters = await run(entity.client)
  return await new Load((name) => run(counters(name).Increment())).prepare()
}
