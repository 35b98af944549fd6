/**
 * To the store, a projection is an index whose key is a fingerprint of the projected row. Its entry exists only in the
 * head of the process's row. A commit that changes the entry also stores a _marker_, which the projection's writer
 * removes once it has updated the user's table.
 *
 * Each marker has a key of its own. With one flag for each name, the writer could remove the flag of a change that it
 * hasn't read, and would compete with the process for the item's lock.
 */
import { indexPrefix, invalidFrom } from "../indexes/rules.ts"

/** Begins the name of the index behind a projection. `Index.of` rejects this character. */
export const PROJECTED = "\x01"

export const MARKERS = "changed "

/** Identifies a projection in a cluster. */
export interface ProjectionId {
  readonly sworm: string
  readonly type: string
  readonly name: string
}

export const projectionPrefix = ({ name, sworm, type }: ProjectionId): string =>
  indexPrefix(sworm, type, PROJECTED + name)

const PROJECTION_PREFIX = /^index \[(?:"(?:[^"\\]|\\.)*",){2}"\\u0001(?:[^"\\]|\\.)*"\]/

/** Returns the prefix with which `key` begins, or `undefined` unless that prefix belongs to a projection. */
export const projectionPrefixIn = (key: string): string | undefined => PROJECTION_PREFIX.exec(key)?.[0]

export const projectionIdOf = (prefix: string): ProjectionId => {
  const [sworm, type, index] = JSON.parse(prefix.slice(prefix.indexOf("["))) as [string, string, string]
  return { sworm, type, name: index.slice(PROJECTED.length) }
}

export const describeProjection = ({ name, sworm }: ProjectionId): string => `projection "${name}" of "${sworm}"`

// ---- markers

/** The stored note that the table's row for a name may be outdated. */
export interface ChangeMarker {
  readonly key: string
  readonly name: string
  /** The wall-clock time of the change. Only the reported lag depends on it. */
  readonly atMs: number
}

type MarkerItem = readonly [key: string, value: Uint8Array]

export const itemOfMarker = ({ atMs, key }: Omit<ChangeMarker, "name">): MarkerItem => [
  key,
  Uint8Array.of(atMs / 2 ** 40, atMs / 2 ** 32, atMs >>> 24, atMs >>> 16, atMs >>> 8, atMs)
]

export const encodeMarker = (prefix: string, name: string, uniqueId: string, atMs: number): MarkerItem =>
  itemOfMarker({ key: `${MARKERS}${prefix}${name}\0${uniqueId}`, atMs })

export const decodeMarker = (prefix: string, [key, value]: MarkerItem): ChangeMarker => ({
  key,
  name: key.slice(MARKERS.length + prefix.length, key.lastIndexOf("\0")),
  atMs: value.reduce((sum, byte) => 256 * sum + byte, 0)
})

/** Whether equal entries prove that the row is unchanged. A row that can't be computed has no fingerprint. */
export const hasFingerprint = (prefix: string, entry: string): boolean => !entry.startsWith(invalidFrom(prefix))

// ---- rows that the store doesn't know

/**
 * How many unknown rows a projection may delete from its table. A projection begins with `"none"`, so it deletes nothing
 * from a wrong table or for an empty store. A comparison that leaves no unknown row shows that the table belongs to the
 * projection, and grants `"few"`. An operator grants `"all"` for one comparison, and can withdraw it with a plain rebuild.
 */
export type DeletionRight = "none" | "few" | "all"

/** A larger share of unknown rows suggests that the table or the store has been exchanged. */
const MAX_UNKNOWN_SHARE = 0.1

export const mayDeleteUnknown = (right: DeletionRight, unknownRows: number, allRows: number): boolean =>
  unknownRows <= allRows * { none: 0, few: MAX_UNKNOWN_SHARE, all: 1 }[right]

export const UNKNOWN_ROWS_ADVICE: string = "check that the program uses the right table and the right database. " +
  `If it does, delete the rows with "sworm projection rebuild --delete-unknown"`

export const SHARED_TABLE_ADVICE = "give each projection a table of its own"

export const describeSharedTable = (other: ProjectionId): string =>
  `writes to the same table as the ${describeProjection(other)}, so it deletes only the rows of unregistered processes`

export const describeUnknownRows = (count: number): string =>
  `has not deleted ${count === 1 ? "1 row" : `${count} rows`} of its table for which the store knows no process`
