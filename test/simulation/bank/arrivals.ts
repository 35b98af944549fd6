/** Shows a transaction as the requests that a store without transactions would get, so that checkers know one form. */
import type { Simulation } from "@sworm/sworm/testing"
import { ITEMS, type RowCommit } from "../../../src/model/rows/transactions.ts"

const partsOf = (arrival: Simulation.StoreArrival): ReadonlyArray<Simulation.StoreArrival> => {
  if (arrival.method !== "commit") return [arrival]
  const { data, id, items, name, record, sworm, version } = arrival.args[0] as RowCommit
  const row = { ...arrival, method: "fenced.put", args: [sworm, name, data, { epoch: version, copy: id }] }
  if (arrival.result !== true) return [row]
  return [
    ...items.map(([key, value]) => ({ ...arrival, method: value ? "put" : "remove", args: [ITEMS, key, value] })),
    ...record ? [{ ...arrival, store: "names" as const, method: "write", args: [[record]], result: [true] }] : [],
    row
  ]
}

export const inParts =
  (listener: (arrival: Simulation.StoreArrival) => void) => (arrival: Simulation.StoreArrival): void =>
    partsOf(arrival).forEach(listener)
