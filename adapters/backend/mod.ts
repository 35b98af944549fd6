/**
 * Provides a separate layer for each service, so that you can wrap or replace a service. For backend authors, this
 * module also exports the `Backend` interface, and a backend that runs on any linearizable store.
 *
 * The layers and `SharedStore` are as stable as the rest of the API. `Backend` and its parts may change in a minor
 * release.
 *
 * @module backend
 */
export type {
  Acquired,
  Authority,
  Backend,
  Causality,
  Convergence,
  EngineEvents,
  Members,
  NotKept,
  Refused,
  Sections,
  View
} from "../../src/membership/backend.ts"
export type { EngineOptions, ResolvedOptions } from "../../src/membership/options.ts"
export { Dispatch } from "../../src/Dispatch.ts"
export * as Engine from "../../src/services/layers.ts"
export type { Services } from "../../src/services/services.ts"
export type { StoreOptions } from "../../src/membership/strict/options.ts"
export type * from "../../src/membership/strict/sharedStore.ts"
export type { StoreHints } from "../../src/membership/strict/storeBackend.ts"
