/**
 * Finishes a deletion that was stored in two steps: first in the name's record, and then by erasing the row. Between
 * those steps, the record has no claim but is due, and the row still has the state of the deleted process.
 */
import { Effect } from "effect"
import { deletionOf, type DurableName } from "../../protocol/rules/durableNames.ts"
import type { RowDeletion } from "../../protocol/rules/rows.ts"

export interface ErasureSteps<E> {
  readonly eraseRow: (deletion: RowDeletion) => Effect.Effect<unknown, E>
  /** Writes the deletion to the name's record again, after which the record is no longer due. */
  readonly endRecord: (deletion: RowDeletion) => void
}

/**
 * Erases the row that a due record without a claim has left behind. The row of a later registration stays. After a
 * failure, the record is still due, so a later search finds it again.
 */
export const finishErasure = <E>(record: DurableName, steps: ErasureSteps<E>): Effect.Effect<void, E> => {
  const { epoch, registrations } = deletionOf(record)
  const deletion = { epoch, registrations: registrations.slice(-1) }
  return Effect.map(steps.eraseRow(deletion), () => steps.endRecord(deletion))
}
