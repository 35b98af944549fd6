/** The program of the samples with a projection, which writes the totals of meters to the SQL table `report`. */
import { Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { SqlClient } from "effect/sql"
import { Process, Sworm } from "@sworm/sworm"
import * as Projection from "@sworm/sworm/projection"
import { layerSqliteClient } from "../adapters/sql/clients.ts"
import { layerPgClient, type Place, reportFileOf } from "./nodes.ts"

const createTable = SqlClient.SqlClient.use((sql) =>
  sql`CREATE TABLE IF NOT EXISTS report (name TEXT PRIMARY KEY, version BIGINT NOT NULL, total INT)`
)

const layerTable = (place: Place): Layer.Layer<SqlClient.SqlClient, unknown> =>
  Layer.provideMerge(
    Layer.effectDiscard(createTable),
    place.store === "postgres" ? layerPgClient(place) : layerSqliteClient(reportFileOf(place))
  )

export const readColumn = (column: "total" | "version") =>
  SqlClient.SqlClient.use((sql) =>
    Effect.map(
      sql<{ readonly name: string; readonly value: unknown }>`SELECT name, ${sql(column)} AS value FROM report`,
      (rows) => Object.fromEntries(rows.map(({ name, value }) => [name, Number(value)]))
    )
  )

/** With a `version`, the projection multiplies each total by that version. */
export const declareReport = (version?: number) => {
  const Meter = Process.make("Meter", { state: Schema.Int, protocol: [Rpc.make("Add")] })
  const Row = Schema.Struct({ total: Schema.Int })
  const rowOf = (total: number) => ({ total: total * (version ?? 1) })
  const Report = Projection.of(Meter, "report", Row, rowOf, version === undefined ? {} : { version })
  class Meters extends Sworm.Service<Meters>()("Meters", { processes: [Meter], durable: true }) {}

  const MeterLayer = Meters.toLayer(Meter, {
    init: () => Effect.succeed(0),
    handlers: { Add: (_, { state }) => Ref.update(state, (total) => total + 1) }
  })
  const table = Projection.sqlTable(Report, { table: "report" })
  return {
    table,
    /** Hosts the meters, without writing their table. */
    layer: (place: Place) => Layer.merge(Layer.provide(Meters.layer, MeterLayer), layerTable(place)),
    /** Writes the table until it has all changes. */
    catchUp: Effect.provide(Projection.caughtUp(Meters, Report), Projection.layer(Meters, Report, table)),
    add: (...names: ReadonlyArray<string>) =>
      Meters.use((meters) => Effect.forEach(names, (name) => meters.ensure(Meter, name, {}).Add())),
    unregister: (...names: ReadonlyArray<string>) =>
      Meters.use((meters) => Effect.forEach(names, (name) => meters.unregister(name)))
  }
}
