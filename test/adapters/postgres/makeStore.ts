import { Effect, type Scope } from "effect"
import { SqlClient } from "effect/sql"
import type { SwormError } from "@sworm/sworm"
import type { SharedStore } from "@sworm/sworm/backend"
import type { PostgresError, StoreClientOptions } from "@sworm/sworm/postgres"
import { connectionsOf } from "../../../adapters/postgres/connections.ts"
import { openStore } from "../../../adapters/postgres/openStore.ts"

/** Opens the store of the PostgreSQL backend on the program's `SqlClient`, without a node. */
export const makeStore = (
  options: StoreClientOptions = {}
): Effect.Effect<SharedStore, SwormError.InvalidInput | PostgresError, SqlClient.SqlClient | Scope.Scope> =>
  Effect.map(
    openStore(
      Effect.flatMap(SqlClient.SqlClient, connectionsOf),
      options
    ),
    ({ store }) => store
  )
