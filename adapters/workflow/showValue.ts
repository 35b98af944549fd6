/**
 * Formats stored payloads and results for operators. The execution's node removes the secrets, so they never leave that
 * node.
 */
import { Predicate } from "effect"
import { nameError } from "./failures.ts"
import { type JournalEntry, PAYLOAD_KEY } from "./journalEntries.ts"
import { type SecretPaths, withoutSecrets } from "./secrets.ts"
import type { ShownValue, TimelineQuery } from "./timelineSchema.ts"

/** Longer strings are truncated, so that a page of steps fits into a frame. */
const MAX_SHOWN_LENGTH = 1000

interface StoredExit {
  readonly value?: unknown
  readonly cause?: ReadonlyArray<{ readonly _tag: string; readonly error?: unknown; readonly defect?: unknown }>
  /**
   * The exit of a workflow. Only the result of a workflow has this field, since that result wraps its exit in an
   * object.
   */
  readonly exit?: StoredExit
}

const textOf = ({ cause, exit, value = null }: StoredExit, secrets: SecretPaths): string => {
  if (exit !== undefined) return textOf(exit, secrets)
  if (cause === undefined) return JSON.stringify(withoutSecrets("value", value, secrets))
  return cause.map(({ _tag, defect, error = null }) => {
    if (_tag === "Fail") return JSON.stringify(withoutSecrets("error", error, secrets))
    if (_tag !== "Die") return "interrupted"
    return Predicate.hasProperty(defect, "message") ? nameError(defect) : JSON.stringify(defect)
  }).join("\n")
}

/**
 * Formats the value of an entry. Returns `undefined` if the step has no result, or if the query doesn't request values.
 */
export const showValue = (
  { key: id, secrets, text: stored }: Omit<JournalEntry, "atMs">,
  { showsValues, whole }: TimelineQuery
): ShownValue | undefined => {
  if (!showsValues || stored === "null") return undefined
  if (secrets === undefined) return { id, isCut: false }
  const json = JSON.parse(stored)
  const text = textOf(id === PAYLOAD_KEY ? { value: json } : json, secrets)
  const isCut = text.length > MAX_SHOWN_LENGTH && id !== whole
  return text === "null"
    ? undefined
    : { id, text: (isCut ? text.slice(0, MAX_SHOWN_LENGTH) : text).toWellFormed(), isCut }
}
