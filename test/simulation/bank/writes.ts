/** Lists what a request has changed in the store. */
import type { Simulation } from "@sworm/sworm/testing"
import type { StoredName } from "../../../src/model/rows/nameRecords.ts"
import { ITEMS, type RowCommit } from "../../../src/model/rows/transactions.ts"

/** A write of a row or an item. A write without data is a removal. */
export type Write = readonly [sworm: string, name: string, data?: Uint8Array | undefined]

/** Returns the rows and items that a request has written or removed by name. A commit's row follows its items. */
export const writesOf = ({ args, method, outcome, result }: Simulation.StoreArrival): ReadonlyArray<Write> => {
  if (outcome === "notExecuted") return []
  if (method === "put" || method === "remove") return [args as Write]
  if (method !== "commit" || result !== true) return []
  const { data, items, name, sworm } = args[0] as RowCommit
  return [...items.map(([key, value]): Write => [ITEMS, key, value]), [sworm, name, data]]
}

/** Returns the records of names that a request has written. */
export const recordsOf = ({ args, method, outcome, result }: Simulation.StoreArrival): ReadonlyArray<StoredName> => {
  if (outcome === "notExecuted") return []
  if (method === "write") {
    return (args[0] as ReadonlyArray<StoredName>).filter((_, at) => (result as ReadonlyArray<boolean>)[at])
  }
  const record = method === "commit" && result === true ? (args[0] as RowCommit).record : undefined
  return record === undefined ? [] : [record]
}
