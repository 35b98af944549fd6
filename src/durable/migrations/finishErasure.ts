/**
 * Finishes a deletion that was stored in two steps: first in the name's record, and then by erasing the row. Between
 * those steps, the record has no claim but is due, and the row still has the state of the deleted process.
 */
import { Effect } from "effect"
import type { Core } from "../../node/core.ts"
import { deletionOf, type DurableName } from "../../protocol/rules/durableNames.ts"
import { erase } from "../store/rowDeletion.ts"
import type { RowStore } from "../store/rowStore.ts"
import type { NamedProcess } from "../store/storedResponses.ts"
import type { StoreRequestFailure } from "../store/storeRequests.ts"

export interface ErasureParts {
  readonly core: Core
  readonly rows: RowStore
  /** Writes a deletion to the name's record again, after which the record is no longer due. */
  readonly records: { ended(sworm: string, name: string, ended: ReadonlyArray<string>, epoch: number): void }
}

/**
 * Erases the row that a due record without a claim has left behind. The row of a later registration stays. After a
 * failure, the record is still due, so a later search finds it again.
 */
export const finishErasure = (
  { core, records, rows }: ErasureParts,
  process: NamedProcess,
  record: DurableName
): Effect.Effect<void, StoreRequestFailure> => {
  const { epoch, registrations } = deletionOf(record)
  const latest = registrations.slice(-1)
  return Effect.map(
    erase(core, rows, process, { epoch, registrations: latest }),
    () => records.ended(process.sworm, process.name, latest, epoch)
  )
}
