/**
 * A projection keeps your own table or search index up to date with the states of all processes of a type, including
 * their deletions.
 *
 * @example
 * ```ts
 * import { Schema } from "effect"
 * import { Process, Sworm } from "@sworm/sworm"
 * import * as Projection from "@sworm/sworm/projection"
 *
 * const Account = Process.make("Account", { state: Schema.Int, protocol: [] })
 * const Row = Schema.Struct({ units: Schema.Int })
 * const Report = Projection.of(Account, "report", Row, (units) => ({ units }))
 *
 * class Billing extends Sworm.Service<Billing>()("Billing", {
 *   processes: [Account],
 *   durable: true
 * }) {}
 *
 * const table = Projection.sqlTable(Report, { table: "report" })
 * export const Reporting = Projection.layer(Billing, Report, table)
 * ```
 *
 * @module projection
 */
export {
  caughtUp,
  type CaughtUpOptions,
  layer,
  of,
  type ProjectedChange,
  type ProjectedSworm,
  type ProjectedTable,
  type Projection,
  type ProjectionOptions,
  rebuild,
  type RebuildOptions
} from "./projection.ts"
export { sqlTable, type SqlTableOptions } from "./sqlTable.ts"
