/** Declares a value that a web server computes by a query, and that clients follow like a view. */
import type { Schema } from "effect"
import * as Process from "../../src/Process.ts"
import * as View from "../../src/View.ts"
import { expose, type Exposed } from "./exposed.ts"

/** The view of a live query whose results have the schema `S`. */
export type QueryView<S extends Schema.Top> = View.ViewOf<Process.Any, S>

/** The result of `Remote.query`. To a client, a query is a process type that has one view and no messages. */
export interface LiveQuery<out S extends Schema.Top>
  extends Exposed<Process.Any, never, QueryView<S>, false, false, false> {
  /** The view with which a client follows the query's results. */
  readonly view: QueryView<S>
}

/**
 * Declares a live query, such as a user's open orders. Servers and browsers share this declaration, and
 * `Web.servedQuery` implements it. Clients receive only the fields in the schema.
 *
 * @example
 * ```ts
 * import { Schema } from "effect"
 * import * as Remote from "@sworm/sworm/remote"
 *
 * const Row = Schema.Struct({ name: Schema.String })
 * const OpenOrders = Remote.query("OpenOrders", Schema.Array(Row))
 *
 * const api = Remote.client({ orders: OpenOrders }, {
 *   url: "https://shop.example/api"
 * })
 * export const ordersOfAda = api.orders.view(OpenOrders.view, "ada")
 * ```
 */
export const query = <S extends Schema.Top>(name: string, schema: S): LiveQuery<S> => {
  const type: Process.Any = Process.make(name, { protocol: [] })
  // No process has this type, so the view's function never runs.
  const view = View.of(type, name, schema, () => undefined)
  return { ...expose(type, [], { views: [view] }), view }
}
