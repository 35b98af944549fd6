/**
 * Deterministic simulation runs several nodes in one program, in virtual time. A seed determines how the network, the
 * stores and the machines fail, and the same seed produces the same history on every runtime. The design follows
 * FoundationDB's simulator (Zhou et al., SIGMOD 2021).
 *
 * @module
 */
export type { Delivery, Weather } from "../VirtualNetwork.ts"
export { EPOCH_MS, Machine } from "./simulation/Machine.ts"
export {
  calm,
  Dice,
  type Fault,
  type FaultKind,
  faultKinds,
  inflict,
  inOrder,
  type Script,
  shrink,
  type Step,
  storm,
  type StormOptions
} from "./simulation/Script.ts"
export type { StoreArrival, StoreCondition, StoreKind, StoreScope } from "./simulation/StoreNetwork.ts"
export { type NodeStores, Stores } from "./simulation/Stores.ts"
export { Timeline } from "./simulation/Timeline.ts"
export { Trace } from "./simulation/Trace.ts"
export { FAIR, type NodeRun, type Running, World, type WorldOptions } from "./simulation/World.ts"
