/**
 * The quickest way to start a node with durable state. The `database` option selects the transport, the backend and the
 * stores.
 *
 * An unknown or invalid option fails the start with an `InvalidInput` that names the remedy. A setting that merely has
 * no effect causes a warning, which `sworm doctor` shows for as long as the node runs.
 *
 * **Signals and exit codes.** SIGTERM and SIGINT shut a node down, and so does SIGHUP if stdout or stderr is a
 * terminal. A second SIGTERM or SIGINT, at least one second later, exits immediately.
 *
 * Without a terminal, SIGHUP shuts a node down on Node.js and Deno, unless the program has its own listener for SIGHUP.
 * Both runtimes receive that signal even under `nohup`, so use `setsid` or a service manager to keep the program
 * running. Bun ignores the signal under `nohup`, and otherwise exits without a handoff.
 *
 * | The program runs its node with | A signal closes | Exit code | With your own listener for the signal |
 * | --- | --- | --- | --- |
 * | `Setup.start` | the node and your layers | 0 | Sworm does nothing. |
 * | `Setup.start` and `signals: true`, or `Setup.runMain` | the node and your layers | 0 | The node closes, and you have to exit. |
 * | `Setup.start` and `signals: false` | nothing | that of a kill | Sworm does nothing. |
 * | `Effect.runPromise`, `Effect.runFork` or a `ManagedRuntime` | the node only | 128 + the signal | Sworm does nothing. |
 *
 * In the last row, your layers stay open, and the exit code is 128 plus the signal's number.
 * That row applies to the layers of `Setup`, and to every node on `WebSocketTransport.layer`. Effect's own
 * `runMain` has listeners for SIGTERM and SIGINT, which close all layers, and exits with code 130.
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
