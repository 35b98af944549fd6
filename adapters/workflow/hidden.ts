/**
 * What `sworm export` and `sworm state get` hide of executions and jobs. Their values are stored as JSON texts without a schema,
 * so any part may have been `Redacted`. `src/model/schemas/masking.ts` reads these annotations.
 */
import { Schema } from "effect"
import { Log } from "../../mod.ts"
import { decodeEntry, encodeEntry, isMark } from "./entries.ts"

export const HiddenText: Schema.String = Schema.String.annotate({ "sworm/hidden": true })

/** An entry keeps its step and its time. A mark has no value of the program. */
const maskEntry = (stored: string, placeholder: string): string => {
  const { atMs, key } = decodeEntry(stored)
  return isMark(key) ? stored : encodeEntry({ key, atMs, text: placeholder })
}

export const JournalLog: Schema.Codec<Log.Log> = Log.schema.annotate({ "sworm/maskEntry": maskEntry })
