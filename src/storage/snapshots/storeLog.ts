/**
 * The item by which nodes recognize a snapshot store: its id, and a ticket of each of the last nodes that have started with it. A
 * copy of a store has the same id, but lacks the tickets that were drawn from the other one.
 */
import { Effect } from "effect"
import { ITEMS } from "../../model/rows/transactions.ts"
import type { RowStore } from "./rowStore.ts"
import type { Unstored } from "./storeRequests.ts"

const KEY = "store id"
const MAX_TICKETS = 128

/** As text: `id count ticket…`, with the newest ticket first. A node announces the log up to its own ticket. */
export interface StoreLog {
  readonly id: string
  /** The number of tickets ever drawn. */
  readonly count: number
  readonly tickets: ReadonlyArray<string>
}

export const parseStoreLog = (text: string): StoreLog => {
  const [id = "", count, ...tickets] = text.split(" ")
  return { id, count: Number(count) || 0, tickets }
}

export const formatStoreLog = ({ count, id, tickets }: StoreLog): string => [id, count, ...tickets].join(" ")

/** Whether a log shows that an announced ticket is from another store. A ticket that is newer than the log shows nothing. */
export const contradicts = (log: StoreLog, { count, id, tickets: [ticket] }: StoreLog): boolean =>
  id !== log.id || (log.tickets[log.count - count] ?? ticket) !== ticket

/** Ends the tickets of nodes that void the indexes which they lack. 0.1.3 knows no indexes. */
export const TICKET_MARK = "+"

/** Whether all tickets after the first `count` are known to have the mark. */
export const areMarkedAfter = (log: StoreLog | undefined, count: number): boolean => {
  const later = Math.max(0, (log?.count ?? 0) - count)
  return later === 0 || log!.tickets.slice(0, later).filter((one) => one.endsWith(TICKET_MARK)).length === later
}

export const readStoreLog = ({ requests }: RowStore): Effect.Effect<StoreLog | undefined, Unstored> =>
  Effect.map(
    requests.run("read its id", (store) => store.get(ITEMS, KEY)),
    (found) => found && parseStoreLog(new TextDecoder().decode(found))
  )

/** Adds a ticket unless the log has it, and returns the log up to it. */
export const drawTicket = (rows: RowStore, ticket: string): Effect.Effect<StoreLog, Unstored> =>
  Effect.gen(function* () {
    for (let refused = -1;;) {
      const { count, id, tickets } = (yield* readStoreLog(rows)) ??
        { id: ticket, count: 0, tickets: [] as ReadonlyArray<string> }
      const at = tickets.indexOf(ticket)
      if (at >= 0) return { id, count: count - at, tickets: tickets.slice(at) }
      if (count === refused) return yield* Effect.fail({ detail: "it refuses its id" })
      const log = { id, count: count + 1, tickets: [ticket, ...tickets].slice(0, MAX_TICKETS) }
      const data = new TextEncoder().encode(formatStoreLog(log))
      const fence = { epoch: log.count, copy: ticket }
      if (yield* rows.requests.run("write its id", (store) => store.fenced!.put(ITEMS, KEY, data, fence))) return log
      refused = count
    }
  })
