/** Fills a database with counters that sleep. Sworm stores one, and SQL copies its rows, which is much faster. */
import { Clock, Effect, Layer } from "effect"
import type { Database } from "./databases.ts"
import { Counter, startStored, storedLayer, TIMER_MS } from "./program.ts"

export const GROUP = "sleepers"

/** The count of each sleeper. */
export const COUNT = 1

export const sleeperName = (index: number): string => `sleeper-${index}`

/** A clock that is so far behind that a timer which is set by it is overdue for the next program. */
const earlierClock = Layer.effect(Clock.Clock)(Effect.map(Clock.Clock, (clock): Clock.Clock => {
  const millis = (): number => clock.currentTimeMillisUnsafe() - 2 * TIMER_MS
  const nanos = (): bigint => BigInt(millis()) * 1_000_000n
  return {
    currentTimeMillisUnsafe: millis,
    currentTimeMillis: Effect.sync(millis),
    currentTimeNanosUnsafe: nanos,
    currentTimeNanos: Effect.sync(nanos),
    monotonicTimeNanosUnsafe: () => clock.monotonicTimeNanosUnsafe(),
    monotonicTimeNanos: clock.monotonicTimeNanos,
    sleep: (duration) => clock.sleep(duration)
  }
}))

export type Sleeping = "plain" | "withDueTimer" | "inGroup"

const storeFirst = async ({ place }: Database, how: Sleeping): Promise<void> => {
  const { end, increment, run, sworm } = await startStored(Layer.provideMerge(storedLayer(place), earlierClock))
  const name = sleeperName(0)
  await increment(name)
  if (how === "withDueTimer") await run(sworm.client(Counter, name).SetTimer())
  if (how === "inGroup") await run(sworm.join(GROUP, name))
  await end()
}

export const storeSleepers = async (database: Database, count: number, how: Sleeping): Promise<void> => {
  await storeFirst(database, how)
  const { kind, place: { schema = "main" }, query } = database
  const bytes = (text: string): string => kind === "sqlite" ? `CAST(${text} AS BLOB)` : `convert_to(${text}, 'UTF8')`
  const isFirst = `name = ${bytes(`'${sleeperName(0)}'`)}`
  // The first process was still in memory when its node stopped, but a sleeping process has no owner.
  await query(`UPDATE ${schema}.sworm_names SET owner = NULL`)
  for (
    const table of ["names", "snapshots", ...how === "inGroup" ? ["keys"] : []].map((name) => `${schema}.sworm_${name}`)
  ) {
    const [first] = await query(`SELECT * FROM ${table} WHERE ${isFirst}`)
    if (first === undefined) throw new Error(`${table} has no row of ${sleeperName(0)}`)
    const others = Object.keys(first).filter((column) => column !== "name").join()
    await query(
      `WITH RECURSIVE indexes(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM indexes WHERE i < ${count - 1})
       INSERT INTO ${table} (name, ${others}) SELECT ${bytes("'sleeper-' || i")}, ${others}
       FROM indexes, ${table} WHERE ${isFirst}`
    )
    // a server whose tables have grown over time has statistics of them
    if (kind === "postgres") await query(`ANALYZE ${table}`)
  }
  await query(kind === "sqlite" ? "PRAGMA wal_checkpoint(TRUNCATE)" : "CHECKPOINT")
}
