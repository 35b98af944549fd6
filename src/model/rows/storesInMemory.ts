/**
 * Tracks the name stores and snapshot stores that are only in memory, so that a node can warn if they are combined with
 * persistent stores.
 */
import { sharedByCopies } from "../../util/sharedByCopies.ts"

const stores = /* @__PURE__ */ sharedByCopies("storesInMemory", () => new WeakSet<object>())

export const markInMemory = <Store extends object>(store: Store): Store => {
  stores().add(store)
  return store
}

export const isInMemory = (store: object): boolean => stores().has(store)
