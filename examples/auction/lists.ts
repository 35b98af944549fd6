/** The index and the query behind the page's live lists of lots. */
import { Stream } from "effect"
import { Index } from "@sworm/sworm"
import { Lot } from "./api.ts"
import { Lots } from "./auction.ts"

const byStatus = Index.of(Lot, "status", ({ phase }): [string] => [phase === "open" ? "open" : "closed"])

/** Lots with the same status are in the order of their names, in which the latest lot is first. */
export const latestLots = (status: string) =>
  Stream.runCollect(Stream.map(Index.find(Lots, byStatus, { prefix: [status], limit: 12 }), ({ name }) => name))
