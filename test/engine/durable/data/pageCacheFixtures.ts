/** The fixtures that the quick and long tests of the collection cache share. */
import type { FoundItems } from "../../../../src/model/rows/transactions.ts"
import { NO_HEAD, type RowHead } from "../../../../src/protocol/rules/rows.ts"

export const query = { from: "a", to: "bc", limit: 50 }
export const byKeys = { keys: ["a", "b"] }
export const headOf = (id: string): RowHead => ({ ...NO_HEAD, id })
export const pageOf = (id: string, bytes: number): FoundItems => ({ id, items: [["a", new Uint8Array(bytes)]] })
