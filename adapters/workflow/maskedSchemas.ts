/**
 * Marks the parts of executions and jobs that `sworm export` and `sworm state get` hide. Their values are stored as
 * JSON strings without a schema, so any part may have been `Redacted`. `src/model/schemas/masking.ts` reads these
 * annotations.
 */
import { Schema } from "effect"
import { Log } from "../../mod.ts"
import { decodeEntry, encodeEntry, isMark } from "./journalEntries.ts"

export const MaskedText: Schema.String = Schema.String.annotate({ "sworm/hidden": true })

/**
 * Replaces the value of a journal entry with `placeholder`, and retains its key and time. An entry that only records an
 * event (see `isMark`) contains no user data, so it stays unchanged.
 */
const maskEntry = (stored: string, placeholder: string): string => {
  const { atMs, key } = decodeEntry(stored)
  return isMark(key) ? stored : encodeEntry({ key, atMs, text: placeholder })
}

export const JournalLog: Schema.Codec<Log.Log> = Log.schema.annotate({ "sworm/maskEntry": maskEntry })
