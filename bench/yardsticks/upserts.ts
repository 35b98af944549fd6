/** Counters as rows, changed by prepared statements of the bare driver: the least that a stored call has to do. */
import type { Database } from "../stored/databases.ts"
import { CALLERS, expectAnswer, Load, NAMES, rate, timedRound } from "../stored/load.ts"

export const createTable = (table: string): string =>
  `CREATE TABLE ${table} (name TEXT PRIMARY KEY, n INTEGER NOT NULL)`

const upsert = (table: string, rows: number): string =>
  `INSERT INTO ${table} AS c VALUES ${new Array(rows).fill("(?, 1)").join()}
   ON CONFLICT (name) DO UPDATE SET n = c.n + 1 RETURNING n`

export interface Upserts {
  /** Rows a second, with a transaction for each. */
  readonly singly: (ms: number) => Promise<number>
  /** Rows a second, with one statement for `CALLERS` of `NAMES` rows. */
  readonly inBatches: (ms: number) => Promise<number>
}

export const startUpserts = async ({ prefix, query }: Database): Promise<Upserts> => {
  const table = `${prefix}counters`
  await query(createTable(table))
  const [one, many] = [upsert(table, 1), upsert(table, CALLERS)]
  // preparing also fills SQLite's log once: until it is reused, each flush has to grow the file, which is slower
  const load = await new Load(async (name) => Number((await query(one, [name]))[0]!["n"])).prepare()
  const share = NAMES / CALLERS
  const batches = Array.from(
    { length: share },
    (_, turn) => Array.from({ length: CALLERS }, (_, caller) => `batched-${caller * share + turn}`)
  )
  let written = 0
  const writeBatch = async (): Promise<void> => {
    const expected = Math.floor(written / share) + 1
    for (const row of await query(many, batches[written++ % share])) expectAnswer("a row", row["n"], expected)
  }
  return {
    singly: (ms) => rate(load.one(ms)),
    inBatches: async (ms) => CALLERS * await rate(timedRound(1, ms, writeBatch))
  }
}
