/**
 * Provides a separate layer for each service, so that you can wrap or replace a service. For backend authors, this
 * module also exports `SharedStore`, and a backend that runs on any such store.
 *
 * @module backend
 */
export type { EngineOptions } from "../../src/membership/options.ts"
export { Dispatch } from "../../src/Dispatch.ts"
export * as Engine from "./Engine.ts"
export type { Services } from "../../src/services/services.ts"
export type { StoreOptions } from "../../src/membership/strict/options.ts"
export type * from "../../src/membership/strict/sharedStore.ts"
export type { StoreHints } from "../../src/membership/strict/storeBackend.ts"
