/**
 * A view is a projection of a process's state that clients can subscribe to with `follow`.
 *
 * - Followers see a change that `run` or another fiber makes once it is stored or replicated, which can take a second.
 *   With `snapshot: false`, they see the change within 50 ms.
 * - A view returns to an earlier value only if the process loses its state.
 * - The first follower wakes a sleeping process, which then stays in memory. The process can still become passive, and
 *   additional followers don't wake it.
 * - All followers on one node share a stream, which carries only the parts of the value that changed. If the view has
 *   middleware, each follower has its own stream. A view without followers costs nothing.
 *
 * @module
 */
import type { Duration, Schema } from "effect"
import type { RpcMiddleware } from "effect/rpc"
import type * as Process from "./Process.ts"
import { InvalidInput } from "./SwormError.ts"
import * as Known from "./util/options/knownOptions.ts"
import { checkedOptions } from "./util/options/checks.ts"
import { interval } from "./util/options/numericOptions.ts"

/** A view of the states of a process type; its values have the schema `V`, and `M` is its middleware. */
export interface ViewOf<
  out T extends Process.Any,
  out V extends Schema.Top,
  out M extends RpcMiddleware.AnyService = never
> extends Process.StateView {
  readonly type: T
  readonly schema: V
  readonly middleware?: ReadonlyArray<M> | undefined
}

/** Any view. */
export type AnyView = ViewOf<Process.Any, Schema.Top, RpcMiddleware.AnyService>

/** The errors with which a view's middleware can reject a follower. */
export type ViewError<W extends AnyView> = NonNullable<W["middleware"]>[number]["error"]["Type"]

/** The options of `View.of`. */
export interface ViewOptions<M extends RpcMiddleware.AnyService> {
  /**
   * Middleware that runs on the process's node for each follower. It receives the headers of the follower's fiber and
   * the payload `{ name }`. If it fails, the follower's stream ends with that error. Default: none.
   *
   * A node without the middleware's layer rejects every follower. A recheck uses the headers with which the view was
   * opened.
   */
  readonly middleware?: ReadonlyArray<M> | undefined
  /** How often the middleware runs again for a connected follower. `Infinity` disables rechecks. Default 15 seconds. */
  readonly recheckEvery?: Duration.Input | undefined
}

/**
 * Declares a view of a process type's state. Followers receive only the fields in the schema, even if `show` returns
 * more. Declare a view in the same module as its process type, because a node can serve only the views that it has
 * loaded.
 *
 * @example
 * ```ts
 * import { Schema } from "effect"
 * import { Process, View } from "@sworm/sworm"
 *
 * const Player = Schema.Struct({
 *   name: Schema.String,
 *   x: Schema.Int,
 *   y: Schema.Int
 * })
 *
 * export const Game = Process.make("Game", {
 *   state: Schema.Record(
 *     Schema.String,
 *     Schema.Struct({ ...Player.fields, secret: Schema.String })
 *   ),
 *   protocol: []
 * })
 *
 * export const Field = View.of(
 *   Game,
 *   "Field",
 *   Schema.Record(Schema.String, Player),
 *   (players) => players
 * )
 * ```
 */
export const of = <T extends Process.Any, V extends Schema.Top, M extends RpcMiddleware.AnyService = never>(
  type: T,
  name: string,
  schema: V,
  show: (state: T["state"]["Type"]) => V["Type"],
  options: ViewOptions<M> = {}
): ViewOf<T, V, M> => {
  checkedOptions(`view "${name}"`, Known.view, { ...options }, { recheckEvery: interval() })
  const { middleware = [], recheckEvery = "15 seconds" } = options
  const view = { type, name, schema, show, ...middleware.length > 0 && { middleware, recheckEvery } }
  const views = type.views as Map<string, Process.StateView>
  // A second view with the same name is rejected, because clients select views by name, and the second view could
  // expose state that the first view hides.
  if (views.has(name)) {
    throw new InvalidInput({ what: "view", detail: `"${type.name}" has a view "${name}" already: choose another name` })
  }
  views.set(name, view)
  return view
}
