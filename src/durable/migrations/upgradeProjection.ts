/** Upgrades the identity of a projection whose table was last written by a writer that stored no identities. */
import { admitWriter, type IdentityRecord, type WriterIdentity } from "../projections/identityRules.ts"

/**
 * Versions are timestamps. In a table that was filled without an identity, the rows from this version on, which is in the
 * year 2004, count as the projection's own.
 */
const FIRST_TIMESTAMP_VERSION = 2 ** 40

/** The parts of a projection's stored progress that reveal a writer without identities. */
export interface WriterTraces {
  readonly compared: object | null
  readonly writerBoot?: number
}

/**
 * Returns the identity from which `writer` starts, which is `record` itself if it needs no upgrade. `traces` must be read
 * after `record`, because a writer stores its boot before it changes the identity.
 */
export const upgradeProjection = (
  record: IdentityRecord,
  { compared, writerBoot }: WriterTraces,
  writer: WriterIdentity
): IdentityRecord => {
  if (record.table === null && compared !== null) {
    return admitWriter(record, { ...writer, sinceVersion: Math.min(FIRST_TIMESTAMP_VERSION, writer.sinceVersion) })
  }
  // Such a writer has dropped `writerBoot`, and has filled the table with the rows of a program from before the change.
  return record.hasChanged && writerBoot === undefined ? { ...record, isOutdated: true } : record
}
