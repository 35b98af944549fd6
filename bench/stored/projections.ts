/** The cost of a projection to a table in the same PostgreSQL, and the time of its backfill. */
import { Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { setTimeout as sleep } from "node:timers/promises"
import { Process, Sworm } from "@sworm/sworm"
import * as Projection from "@sworm/sworm/projection"
import { usedBytes } from "../../test/support/heap.ts"
import {
  eachWanted,
  type Figures,
  lineOf,
  measure,
  type Options,
  print,
  rounded,
  roundMsOf,
  seconds
} from "../measure.ts"
import { start } from "../program.ts"
import { type Database, openDatabases } from "./databases.ts"
import { afterWarmUp, CALLERS, expectAnswer, Load, NAMES, rate } from "./load.ts"
import { nodeAt } from "./program.ts"

const declare = () => {
  const Counter = Process.make("Counter", {
    state: Schema.Int,
    idleTimeout: "1 hour",
    protocol: [Rpc.make("Increment", { success: Schema.Int })]
  })
  class Counters extends Sworm.Service<Counters>()("Counters", { processes: [Counter], durable: true }) {}
  const CounterLayer = Counters.toLayer(Counter, {
    init: () => Effect.succeed(0),
    handlers: { Increment: (_, { state }) => Ref.updateAndGet(state, (n) => n + 1) }
  })
  const increment = (name: string, options?: { readonly idleTimeout: number }) =>
    Counters.use((counters) => counters.ensure(Counter, name, {}, options).Increment())
  return { Counter, Counters, increment, layer: Layer.provide(Counters.layer, CounterLayer) }
}

const startPlain = async ({ place }: Database) => {
  const { increment, layer } = declare()
  return { ...await start(Layer.provide(layer, nodeAt(place))), increment }
}

const startProjected = async ({ client, place, prefix, query }: Database) => {
  const { Counter, Counters, increment, layer } = declare()
  const Report = Projection.of(Counter, "report", Schema.Struct({ count: Schema.Int }), (count) => ({ count }))
  const table = `${prefix}report`
  await query(`CREATE TABLE ${table} (name TEXT PRIMARY KEY, version BIGINT NOT NULL, count INT NOT NULL)`)
  const program = await start(
    Projection.layer(Counters, Report, Projection.sqlTable(Report, { table })).pipe(
      Layer.provideMerge(layer),
      Layer.provide([nodeAt(place), client()!])
    )
  )
  return {
    ...program,
    increment,
    caughtUp: () => program.run(Projection.caughtUp(Counters, Report, { timeout: "10 minutes" })),
    total: async () => Number((await query(`SELECT sum(count)::text AS total FROM ${table}`))[0]!["total"])
  }
}

/** Each call changes its row. A round ends when the table has all changes, so no work is left to the yardstick's round. */
const measureCalls = async (newDatabase: () => Database, options: Options): Promise<void> => {
  const [projected, plain] = [await startProjected(newDatabase()), await startPlain(newDatabase())]
  const withProjection = await new Load((name) => projected.run(projected.increment(name))).prepare()
  const without = await new Load((name) => plain.run(plain.increment(name))).prepare()
  let [total, maxLagMs] = [NAMES, 0]
  await measure({
    id: "projection.call",
    unit: "ops/s",
    params: { callers: CALLERS, names: NAMES, roundMs: roundMsOf(options) },
    round: afterWarmUp(options, async (ms) => {
      const { calls, perSecond } = await withProjection.many(ms)
      const lagSeconds = await seconds(projected.caughtUp)
      expectAnswer("The table", await projected.total(), total += calls)
      maxLagMs = Math.max(maxLagMs, 1000 * lagSeconds)
      return calls / (calls / perSecond + lagSeconds)
    }),
    yardsticks: [{ name: "no-projection", round: afterWarmUp(options, (ms) => rate(without.many(ms))) }],
    seen: () => ({ maxCatchUpMs: rounded(maxLagMs) })
  }, options)
  await Promise.all([projected.end(), plain.end()])
}

/** Stores one sleeping process, and copies its rows, which is much faster than registering each process. */
const fill = async (database: Database, count: number): Promise<void> => {
  const { end, increment, run } = await startPlain(database)
  await run(increment("counter", { idleTimeout: 100 }))
  await end()
  const { place: { schema }, query } = database
  const tables = { snapshots: "data, epoch, copy", names: "revision, data, writer" }
  for (const [table, columns] of Object.entries(tables)) {
    await query(`INSERT INTO ${schema}.sworm_${table} (sworm, name, ${columns})
      SELECT sworm, name || convert_to(n::text, 'UTF8'), ${columns}
      FROM ${schema}.sworm_${table}, generate_series(2, ${count}) n WHERE sworm = 'Counters'`)
  }
}

/** A sample collects all garbage, so frequent samples would slow the backfill down. */
const HEAP_SAMPLE_MS = 3000

/** Returns the time of a backfill without pauses, and the largest live heap meanwhile. */
const backfill = async (database: Database, count: number): Promise<{ seconds: number; heapMB: number }> => {
  await fill(database, count)
  const { caughtUp, end, total } = await startProjected(database)
  const finished = seconds(caughtUp)
  let heapBytes = 0
  do heapBytes = Math.max(heapBytes, usedBytes())
  while (await Promise.race([finished, sleep(HEAP_SAMPLE_MS)]) === undefined)
  expectAnswer("The table", await total(), count)
  await end()
  return { seconds: await finished, heapMB: rounded(heapBytes / 1e6) }
}

const measureBackfill = async (newDatabase: () => Database, { quick }: Options): Promise<void> => {
  const names = quick ? 5000 : 100_000
  // The first backfill warms up the compiler.
  await backfill(newDatabase(), names / 20)
  const [small, large] = [await backfill(newDatabase(), names / 10), await backfill(newDatabase(), names)]
  const params = { names, heapMB: large.heapMB, yardstickHeapMB: small.heapMB }
  print(
    lineOf({ id: "projection.backfill", unit: "s", params }, [large.seconds], {
      name: "a-tenth",
      values: [small.seconds]
    })
  )
}

export const projectionFigures: Figures = async (wanted, options) => {
  const newDatabase = await openDatabases("postgres")
  await eachWanted(wanted, {
    "projection.call": () => measureCalls(newDatabase, options),
    "projection.backfill": () => measureBackfill(newDatabase, options)
  })
}
