/**
 * The quickest way to start a node with durable state. The `database` option selects the transport, the backend and the
 * stores.
 *
 * @example
 * ```ts
 * import { Effect, Layer, Ref, Schema } from "effect"
 * import { Rpc } from "effect/rpc"
 * import { Process, Sworm } from "@sworm/sworm"
 * import * as Setup from "@sworm/sworm/setup"
 *
 * const Till = Process.make("Till", {
 *   state: Schema.Int,
 *   protocol: [Rpc.make("Add", { success: Schema.Int })]
 * })
 * class Tills extends Sworm.Service<Tills>()("Tills", {
 *   processes: [Till],
 *   durable: true
 * }) {}
 * const TillLayer = Tills.toLayer(Till, {
 *   init: () => Effect.succeed(0),
 *   handlers: { Add: (_, { state }) => Ref.updateAndGet(state, (n) => n + 1) }
 * })
 *
 * const node = await Setup.start(Tills.layer.pipe(Layer.provide(TillLayer)), {
 *   database: ":memory:"
 * })
 * console.log(await node.sworm(Tills).ensure(Till, "front", {}).Add())
 * // prints: 1
 * await node.close()
 * ```
 *
 * @module setup
 */
export {
  layer,
  layerConfig,
  layerConfigWithoutDatabase,
  layerStore,
  layerWithoutDatabase,
  type SetupError,
  type SetupServices
} from "./layers.ts"
export { config, configWithoutDatabase } from "./config.ts"
export type { ClusterOptions, ClusterStartOptions, SetupOptions, SetupStartOptions } from "./options.ts"
export type { PromisedDurableSworm, PromisedProcess, PromisedSworm } from "./promiseTypes.ts"
export { runMain } from "./runMain.ts"
export { type SetupNode, start, startWithoutDatabase } from "./start.ts"
