/** The stored format of journal entries: a line with a key, a time and notes, followed by a value as JSON. */
import type { SecretPaths } from "./secrets.ts"

/** The optional details of a journal entry. All but `parent` serve only the dashboard's timeline. */
export interface EntryNotes {
  readonly secrets?: SecretPaths | undefined
  readonly startMs?: number | undefined
  readonly isCompensation?: boolean | undefined
  /** The key of the activity or race in which the step has run. */
  readonly parent?: string | undefined
}

/** A decoded entry of a workflow's journal. `text` is the entry's value as JSON. */
export interface JournalEntry extends EntryNotes {
  readonly key: string
  readonly atMs: number
  readonly text: string
}

/** The maximum size of a value, which ensures that every value fits into a frame and into a turn. */
export const MAX_VALUE_BYTES = 512 * 1024
/** The maximum number of entries in a journal. A running execution holds its whole journal in memory. */
export const MAX_ENTRIES = 100_000
/** The maximum total size of a journal's entries, which limits the memory of a running execution. */
export const MAX_JOURNAL_SIZE = 64 * 1024 * 1024

export const JOURNAL_FULL: string = `its journal is full, with ${MAX_ENTRIES} steps or ${
  MAX_JOURNAL_SIZE / 2 ** 20
} MiB. Split the work among child workflows`

export const PAYLOAD_KEY = "p"
export const activityKey = (name: string, attempt: number): string => `a/${attempt}/${name}`
export const deferredKey = (name: string): string => `d/${name}`
export const childKey = (workflow: string, id: string): string => `c/${workflow}/${id}`
/**
 * Returns the journal key that records the start of a child workflow whose result is not awaited. The entry prevents a
 * replay from starting the child again after the child has expired.
 */
export const discardedKey = (workflow: string, id: string): string => `s/${workflow}/${id}`

/**
 * Returns the key of the journal entry that records that a clock, job or child workflow has started, so that a replay
 * waits for the result instead of starting the step again.
 *
 * For a clock, the entry's value is the time at which the clock fires. For a child, the value is the child's workflow
 * and id if interrupts propagate to the child, and `null` otherwise. An entry with a `discardedKey` has the same value.
 */
export const stepStartKey = (key: string): string => `b/${key}`

/** Inverts `stepStartKey`. Returns `undefined` for any other key. */
export const startedStepKeyOf = (key: string): string | undefined => key.startsWith("b/") ? key.slice(2) : undefined

/**
 * Returns the child workflows whose start these journal entries record, except the children to which interrupts don't
 * propagate.
 */
export const startedChildrenInEntries = (
  entries: Iterable<readonly [key: string, text: string]>
): ReadonlyArray<{ readonly workflow: string; readonly id: string }> =>
  Array.from(entries).flatMap(([key, text]) =>
    key.startsWith("s/") || key.startsWith("b/c/") ? JSON.parse(text) ?? [] : []
  )

/**
 * Returns the key of the journal entry that records that this execution has completed a deferred of another execution.
 */
export const signalledKey = (target: string): string => `m/${target}`

/**
 * Returns the key of the journal entry that records that a timeout has interrupted a call of a step (see
 * `timeouts.ts`).
 */
export const timedOutKey = (call: string): string => `m//${call}`

/**
 * Returns the key of the journal entry that cancels a recorded timeout (see `timedOutKey`), so that a replay tries the
 * step again.
 */
export const retriedKey = (call: string): string => `m//r/${call}`

/** Returns the key that identifies an `Effect.sleep` by the key of the step that precedes the sleep. */
export const pauseKey = (key: string): string => `z/${key}`

/**
 * Whether a journal entry is a mark: an entry that records an event, such as the start of a step or a timeout, and
 * holds no result.
 */
export const isMark = (key: string): boolean => key.startsWith("b/") || key.startsWith("m/")

/**
 * Whether a journal entry holds the result of a deferred or of a child workflow. Such results arrive in messages, at
 * any time.
 */
export const isReceived = (key: string): boolean => key.startsWith("d/") || key.startsWith("c/")

export const deferredNameOf = (key: string): string | undefined => key.startsWith("d/") ? key.slice(2) : undefined

type EntryHead = [
  key: string,
  atMs: number,
  secrets?: SecretPaths | null,
  tookMs?: number | null,
  compensates?: 1 | null,
  parent?: string | null
]

export const encodeEntry = ({ atMs, isCompensation, key, parent, secrets, startMs, text }: JournalEntry): string => {
  const tookMs = startMs === undefined ? null : Math.max(0, Math.round(atMs - startMs))
  const head: EntryHead = [key, atMs, secrets ?? null, tookMs, isCompensation === true ? 1 : null, parent ?? null]
  while (head.at(-1) === null) head.pop()
  return `${JSON.stringify(head)}\n${text}`
}

export const decodeEntry = (entry: string): JournalEntry => {
  const end = entry.indexOf("\n")
  const [key, atMs, secrets, tookMs, compensates, parent] = JSON.parse(entry.slice(0, end)) as EntryHead
  return {
    key,
    atMs,
    text: entry.slice(end + 1),
    secrets: secrets ?? undefined,
    startMs: typeof tookMs === "number" ? atMs - tookMs : undefined,
    isCompensation: compensates === 1,
    ...typeof parent === "string" && { parent }
  }
}

/** The name prefix of the steps with which `Activity.retry` reads the time and pauses. */
export const RETRY_PREFIX = "Activity.retry/"

/** The name prefix of Effect's durable clocks, which are either deferreds or activities. */
export const CLOCK_PREFIX = "DurableClock/"

/** The name prefix of the deferreds in which races store their winners. */
export const RACE_PREFIX = "raceAll/"

export interface StepName {
  readonly kind: "activity" | "clock" | "deferred" | "child"
  readonly name: string
  readonly attempt?: number
}

export const stepOf = (key: string): StepName => {
  const [, attempt, name = key.slice(2)] = /^a\/(\d+)\/(.*)$/s.exec(key) ?? []
  if (key.startsWith("c/") || key.startsWith("s/")) return { kind: "child", name }
  if (name.startsWith(CLOCK_PREFIX)) return { kind: "clock", name: name.slice(CLOCK_PREFIX.length) }
  return attempt === undefined ? { kind: "deferred", name } : { kind: "activity", name, attempt: Number(attempt) }
}

/** Describes the value with this key, for use in an error message. */
export const describeKey = (key: string): string => {
  const { kind, name } = stepOf(key)
  return key === PAYLOAD_KEY ? "the payload" : `the result of the ${kind} "${name}"`
}

export const hasFailed = ({ key, text }: JournalEntry): boolean => {
  const value = JSON.parse(text) as { readonly _tag?: string; readonly exit?: { readonly _tag: string } } | null
  return (key.startsWith("c/") ? value?.exit : value)?._tag === "Failure"
}
