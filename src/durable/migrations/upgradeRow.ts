/**
 * Upgrades the two old forms of a process's row: a row without a head, and a row whose head lists no registration,
 * because an index build or a correction has added that head to a row of the first form.
 *
 * The upgrade never deletes or hides a state. It only says which registrations the state belongs to, and the engine then
 * treats the row like any other. If a row with a failed erasure were presented as empty instead, nothing would erase its
 * bytes, and the state would return once the name's record had the claim of the next registration.
 */
import { type DurableName, endedRegistrationsOfRecord } from "../../protocol/rules/durableNames.ts"
import { hash32 } from "../../protocol/rules/hash.ts"
import { type RegistrationId, registrationId } from "../../protocol/rules/ids.ts"
import { commitId, isEmptyRow, type ProcessRow, type RowHead } from "../../protocol/rules/rows.ts"
import { withDirectory } from "../../protocol/wire/rows.ts"

/** The data that the stores have about a process besides its row. */
export interface RowSurroundings {
  /** The item that lists the process's collections. */
  readonly directory: Uint8Array | undefined
  /**
   * The name's record, if the sworm's names are durable. The record must be read before the row, or the row of a deleted
   * process could be attributed to a registration that has replaced that row since.
   */
  readonly record: DurableName | undefined
}

export const isOldRow = (row: ProcessRow): boolean =>
  row.head.registrations.length === 0 && (row.head.version === 0 || !isEmptyRow(row))

/** Returns a head that lets the next commit replace a row without one. */
const headOf = (row: ProcessRow): RowHead => ({
  ...row.head,
  // The row was written under its epoch, or under the next epoch if it marks a deletion.
  version: isEmptyRow(row) ? row.epoch + 1 : row.epoch,
  // The holder is hashed, because a "+" in a node's id would make the commit look like an amendment.
  id: commitId(`${row.takenMs}/${row.epoch}/${hash32(row.holder)}`, row.seq)
})

/**
 * A record without a claim shows a deletion whatever the row's epoch is, since an outdated instance may have written the
 * row after the deletion. Without a record, the row gets a registration that no other row or claim has.
 */
const registrationsOf = (row: ProcessRow, record: DurableName | undefined): ReadonlyArray<RegistrationId> => {
  const recorded = record?.claim?.registrations ?? endedRegistrationsOfRecord(record)
  return recorded.length > 0 ? recorded : [registrationId(row.takenMs, row.holder)]
}

/** Returns a row in the current form, which the next commit stores. Throws if `directory` is damaged. */
export const upgradeRow = (row: ProcessRow, { directory, record }: RowSurroundings): ProcessRow => {
  if (!isOldRow(row)) return row
  if (isEmptyRow(row)) return { ...row, head: headOf(row) }
  const { head } = row.head.version === 0 ? withDirectory({ ...row, head: headOf(row) }, directory) : row
  return { ...row, head: { ...head, registrations: registrationsOf(row, record) } }
}
