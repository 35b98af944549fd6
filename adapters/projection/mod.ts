/**
 * A projection keeps your own table or search index up to date with the states of all processes of a type, including
 * their deletions.
 *
 * docs/projections.md is the guide.
 *
 * **Automatic rebuilds.** A projection rebuilds itself when all hosts have a new *identity*, which has three parts:
 *
 * - The row's schema: the names and encoded types of its fields, also of nested ones. Annotations and checks don't
 *   count.
 * - The SQL table: its name, its key and version columns, and its database. PostgreSQL counts as another database after
 *   a dump and restore or `pg_upgrade`, and SQLite if the file has another path.
 * - The option `version`.
 *
 * While the live hosts have different identities, the rebuild waits, but changes are still written. If the table has
 * unknown rows that Sworm may not delete, the rebuild waits until you remove them or run `sworm projection rebuild`.
 *
 * **Unknown rows.** A row is *unknown* if the store has no process of the type under its name, and doesn't remember a
 * deletion of that name. Sworm deletes unknown rows only if all of these hold:
 *
 * - The previous comparison left no unknown row. A new projection or an empty store has no such comparison.
 * - At most a tenth of the table's rows are unknown, so a table of fewer than ten rows never qualifies.
 * - At most a tenth of the table's first 500 rows were unknown when the writer started.
 *
 * Otherwise Sworm keeps all unknown rows, `caughtUp` fails, and the comparison is repeated every hour. Changes are
 * still written, and replace any row with the same name.
 *
 * **Failures.** A failing table or function never fails a turn, and a rejected row is retried while the other rows
 * continue. While a host lacks the projection, the rows of its processes fall behind. They catch up after that host has
 * left.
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
