// The suite of stores, in memory and on SQLite. PostgreSQL is in clients.real.test.ts and commits.real.test.ts.
import { Effect } from "effect"
import { join } from "node:path"
import * as Sql from "@sworm/sworm/sql"
import { acquisitionSuite } from "./acquisitions.ts"
import { inMemory, openLayer, suite, temporary } from "./suite.ts"
import { transactionSuite } from "./transactions.ts"

const memoryStore = Effect.sync(() => Effect.succeed(inMemory()))
const sqliteFile = Effect.map(temporary, (folder) => openLayer(Sql.layerSqlite({ file: join(folder, "store.db") })))

for (const run of [suite, transactionSuite, acquisitionSuite]) {
  run("in memory", memoryStore, { isSql: false })
  run("in a SQLite file", sqliteFile)
}
