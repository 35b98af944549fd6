/** Turns a store's tables into those of earlier releases. */

/** Version 2 lacks the owners of names. Version 3 differs from today's tables only by its number. */
export const OLD_VERSIONS = [2, 3] as const
export type OldVersion = typeof OLD_VERSIONS[number]

const REMOVE_OWNERS: ReadonlyArray<string> = [
  "DROP INDEX sworm_names_owned",
  "ALTER TABLE sworm_names DROP COLUMN owner",
  "ALTER TABLE sworm_names DROP COLUMN replaced"
]

/** Returns the statements that turn today's tables into those of an old version, in both dialects. */
export const downgradeTo = (version: OldVersion): ReadonlyArray<string> => [
  ...version === 2 ? REMOVE_OWNERS : [],
  `UPDATE sworm_about SET value = '${version}' WHERE key IN ('version', 'neededVersion')`
]
