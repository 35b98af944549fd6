/**
 * An in-memory etcd for tests. The real client runs against it with the same messages, and faults can be injected.
 *
 * @module
 */
export { EtcdMemory, type Fault, layer, layerClient, type MemoryClientOptions, type Where } from "./memory.ts"
