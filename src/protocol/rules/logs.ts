/**
 * The form of a log inside a state: the log's latest entries, and the number of full parts that are stored beside the
 * state.
 *
 * A commit stores each full part, a batch of about 8 KiB of entries, under a key of its own, and the next append drops
 * these entries from the state. A part is always cut at the same entry, and each stored snapshot follows from the
 * previous snapshot, so every instance writes the same bytes under the key of a part.
 */
import { untagVersion } from "../wire/versionTag.ts"

/**
 * A log is stored in parts. A part is full once the lengths of its entries add up to this value, which is fixed by the
 * stored format.
 */
const PART_LENGTH = 8 * 1024
/** Each entry counts this much in addition to its length, so that empty entries fill a part, too. */
const ENTRY_OVERHEAD_BYTES = 8

/** Identifies the parts that a log has in the store: the log's id, and the number of parts. */
export interface PartsOfLog {
  /** The id is empty until the log has an entry. */
  readonly id: string
  readonly parts: number
}

export interface LogValue extends PartsOfLog {
  /** The number of entries in the parts that are already stored. `tail` has the later entries. */
  readonly sealed: number
  readonly tail: ReadonlyArray<string>
  /** Parts of a cleared log that the store may still have. */
  readonly cleared: ReadonlyArray<PartsOfLog>
}

export const EMPTY_LOG: LogValue = { id: "", parts: 0, sealed: 0, tail: [], cleared: [] }

export const partKey = ({ id }: PartsOfLog, part: number): string => `log ${part} ${id}`

export const partKeysOf = (log: PartsOfLog): ReadonlyArray<string> =>
  Array.from({ length: log.parts }, (_, at) => partKey(log, at))

/** Splits the log's `tail` into parts, and returns the parts that are full and can be stored. */
export const fullParts = ({ tail }: LogValue): ReadonlyArray<ReadonlyArray<string>> => {
  const parts: Array<ReadonlyArray<string>> = []
  let [from, length] = [0, 0]
  for (const [at, entry] of tail.entries()) {
    length += entry.length + ENTRY_OVERHEAD_BYTES
    if (length < PART_LENGTH) continue
    parts.push(tail.slice(from, at + 1))
    from = at + 1
    length = 0
  }
  return parts
}

/** Returns the log as it is once the given `fullParts` are stored. */
export const withParts = (log: LogValue, parts: ReadonlyArray<ReadonlyArray<string>>): LogValue => {
  const entries = parts.reduce((sum, { length }) => sum + length, 0)
  return { ...log, parts: log.parts + parts.length, sealed: log.sealed + entries, tail: log.tail.slice(entries) }
}

/** Returns an empty log that remembers the stored parts of `log`, so that they can be deleted. */
export const clearedLog = (log: LogValue): LogValue => {
  const parts = log.parts + fullParts(log).length
  return { ...EMPTY_LOG, cleared: parts === 0 ? log.cleared : [...log.cleared, { id: log.id, parts }] }
}

export const isLog = (field: unknown): field is LogValue => {
  const { cleared, id, parts, sealed, tail } = (field ?? {}) as Partial<LogValue>
  return typeof id === "string" && [parts, sealed].every(Number.isSafeInteger) && [tail, cleared].every(Array.isArray)
}

/** Returns the logs among the fields of a process's state, whether the state is encoded or not. */
export const logsInState = (data: unknown): ReadonlyArray<LogValue> => {
  const [, state] = untagVersion(data)
  return Object.values(typeof state === "object" && state !== null && !(Symbol.iterator in state) ? state : {}).filter(
    isLog
  )
}

/** Returns all parts of these logs that may be in the store. */
export const storedPartsOf = (logs: ReadonlyArray<LogValue>): ReadonlyArray<PartsOfLog> =>
  logs.flatMap((log) => clearedLog(log).cleared)
