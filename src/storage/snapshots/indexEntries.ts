/** Computes the index entries of a process's stored state (`protocol/rules/indexes.ts`). */
import type { HostedType } from "../../model/hosted/hosted.ts"
import { indexesOf, indexKeyOf } from "../../model/hosted/indexes.ts"
import type { ItemWrite } from "../../model/rows/transactions.ts"
import { encodeIndexEntry, indexPrefix } from "../../protocol/rules/indexes.ts"
import { NO_HEAD, type RowHead } from "../../protocol/rules/rows.ts"
import type { NamedProcess } from "./storedAnswers.ts"
import { stateIn } from "./storeScan.ts"

/**
 * Returns the index entries of a state. The keys are computed from the stored bytes, since a later turn may have
 * mutated the live state.
 */
export const indexEntriesOf = (
  { name, sworm }: NamedProcess,
  type: HostedType,
  state: Uint8Array
): RowHead["indexed"] => {
  if (indexesOf(type).length === 0) return NO_HEAD.indexed
  const decoded = stateIn({ state, type: type.name }, type)
  return indexesOf(type).flatMap((index) => {
    const key = decoded._tag === "Success" ? indexKeyOf(index, decoded.success) : decoded.failure
    const prefix = indexPrefix(sworm, type.name, index.name)
    return key === undefined ? [] : encodeIndexEntry(prefix, typeof key === "string" ? "invalid" : key, name)
  })
}

/** The value of an index entry. It isn't empty, because some drivers store empty bytes as `NULL`. */
const ENTRY_VALUE = Uint8Array.of(0)

const NO_WRITES: ReadonlyArray<ItemWrite> = []

/** Returns the writes that turn the index entries of a process's previous row into those of its next row. */
export const indexWrites = ({ indexed: before }: RowHead, { indexed: after }: RowHead): ReadonlyArray<ItemWrite> =>
  before === after ? NO_WRITES : [
    ...before.filter((entry) => !after.includes(entry)).map((entry): ItemWrite => [entry, undefined]),
    ...after.filter((entry) => !before.includes(entry)).map((entry): ItemWrite => [entry, ENTRY_VALUE])
  ]
