/** Reads the log to which nodes once added a random string, a _ticket_, at each start. `upgradeStore.ts` needs it. */
import { Effect } from "effect"
import { ITEMS } from "../../model/rows/transactions.ts"
import type { SnapshotStore } from "../../SnapshotStore.ts"
import type { SnapshotStoreError } from "../../SwormError.ts"

const LOG_KEY = "store id"

/** The latest tickets in the store's log, newest first, and the number of tickets that the log has ever had. */
export interface TicketLog {
  readonly count: number
  readonly tickets: ReadonlyArray<string>
}

/** The stored form is `id count ticket…`. */
export const readTicketLog = (store: SnapshotStore): Effect.Effect<TicketLog | undefined, SnapshotStoreError> =>
  Effect.map(store.get(ITEMS, LOG_KEY), (bytes) => {
    if (bytes === undefined) return undefined
    const [, count, ...tickets] = new TextDecoder().decode(bytes).split(" ")
    return { count: Number(count) || 0, tickets }
  })
