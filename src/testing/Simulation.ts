/**
 * Deterministic simulation runs several nodes in one program, in virtual time. A seed determines how the network, the
 * stores and the machines fail, and the same seed produces the same history on every runtime. The design follows
 * FoundationDB's simulator (Zhou et al., SIGMOD 2021).
 *
 * A test cluster starts and stops its nodes itself, and advances the time. To do that yourself, create a
 * `new Simulation.World({ seed, node })`, where `node(id, seeds, machine, stores)` returns the layer of a node.
 * `Memory.layerNode({ id, seeds })` is the backend there. Without the option `silenceTimeoutMs`, the network never notices
 * that a connection is unresponsive.
 *
 * Advance the virtual time with `timeline.pass(untilMs, isDone?)`. After `leave`, advance the time until its result has
 * an `exit` before you start the node again. An earlier `start` kills the node that is still leaving.
 *
 * `stores.layer` provides the store of durable processes, which has the transactions of the `Sql` stores.
 *
 * @module
 */
export type { Delivery, Weather } from "../VirtualNetwork.ts"
export type { Machine } from "./simulation/Machine.ts"
export type { StoreArrival, StoreCondition, StoreKind, StoreScope } from "./simulation/StoreNetwork.ts"
export { type NodeStores, Stores } from "./simulation/Stores.ts"
export type { Timeline } from "./simulation/Timeline.ts"
export type { Trace } from "./simulation/Trace.ts"
export { type NodeRun, type Running, World, type WorldOptions } from "./simulation/World.ts"
