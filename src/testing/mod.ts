/**
 * Tools for testing Sworm programs and backends: an in-memory network with delays, loss and partitions, a conformance
 * suite that every backend must pass, and a deterministic cluster simulation with seeded faults.
 *
 * @module testing
 */
export * as Conformance from "./Conformance.ts"
export * as Simulation from "./Simulation.ts"
export * as VirtualNetwork from "./VirtualNetwork.ts"
