// The suite of transactions in memory and on SQLite. PostgreSQL is in commits.real.test.ts.
import { Effect } from "effect"
import { join } from "node:path"
import * as Sql from "@sworm/sworm/sql"
import { inMemory, openLayer, temporary } from "./suite.ts"
import { transactionSuite } from "./transactions.ts"

transactionSuite("in memory", Effect.sync(() => Effect.succeed(inMemory())), false)
transactionSuite(
  "in a SQLite file",
  Effect.map(temporary, (folder) => openLayer(Sql.layerSqlite({ file: join(folder, "store.db") })))
)
