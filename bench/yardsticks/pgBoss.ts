/** Jobs of pg-boss, with ids, whose worker counts them for their receivers. */
import type { Database } from "../stored/databases.ts"
import type { MessageQueue } from "../stored/messageLoad.ts"
import { load } from "./packages.ts"
import { createTable } from "./upserts.ts"

type Jobs = ReadonlyArray<{ readonly data: { readonly name: string } }>

interface PgBoss {
  readonly start: () => Promise<PgBoss>
  readonly createQueue: (queue: string) => Promise<void>
  readonly work: (queue: string, options: object, handle: (jobs: Jobs) => Promise<unknown>) => Promise<string>
  readonly send: (queue: string, data: object, options: { readonly id: string }) => Promise<unknown>
  readonly getDb: () => { readonly executeSql: (text: string, values: ReadonlyArray<string>) => Promise<unknown> }
}

const QUEUE = "count"
/** With the defaults, a worker would fetch one job every two seconds. */
const WORK_OPTIONS = { batchSize: 500, pollingIntervalSeconds: 0.5, burstWhenBatchFull: true }

/** Jobs have no stored state, so the worker upserts a row for each job. Returns `undefined` without the package. */
export const startPgBoss = async (database: Database, onHandled: () => void): Promise<MessageQueue | undefined> => {
  const library = load<{ readonly PgBoss: new (options: object) => PgBoss }>("pg-boss")
  if (library === undefined) return undefined
  const table = `${database.prefix}meters`
  await database.query(createTable(table))
  const boss = await new library.PgBoss({ connectionString: database.url, schema: `${database.prefix}jobs` }).start()
  const upsert = `INSERT INTO ${table} AS c VALUES ($1, 1) ON CONFLICT (name) DO UPDATE SET n = c.n + 1`
  const handle = (jobs: Jobs) =>
    Promise.all(jobs.map(({ data }) => boss.getDb().executeSql(upsert, [data.name]).then(onHandled)))
  await boss.createQueue(QUEUE)
  await boss.work(QUEUE, WORK_OPTIONS, handle)
  return {
    // The id of a job must be a UUID.
    send: (name) => boss.send(QUEUE, { name }, { id: crypto.randomUUID() }),
    storedCount: async () => Number((await database.query(`SELECT sum(n)::int AS total FROM ${table}`))[0]!["total"])
  }
}
