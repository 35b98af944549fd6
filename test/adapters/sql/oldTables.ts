/** The statements that turn a store's tables into those of version 2, in both dialects. */
export const TO_VERSION_2: ReadonlyArray<string> = [
  "DROP INDEX sworm_names_owned",
  "ALTER TABLE sworm_names DROP COLUMN owner",
  "ALTER TABLE sworm_names DROP COLUMN replaced",
  "UPDATE sworm_about SET value = '2' WHERE key IN ('version', 'neededVersion')"
]
