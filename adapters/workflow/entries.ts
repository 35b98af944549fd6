/** The stored format of journal entries: a line with a key, a time and notes, followed by a value as JSON. */
import type { SecretPaths } from "./secrets.ts"

/** The details of an entry that only timelines need. Earlier releases neither read nor write them. */
export interface EntryNotes {
  readonly secrets?: SecretPaths | undefined
  readonly startMs?: number | undefined
  readonly isCompensation?: boolean | undefined
}

/** A decoded entry. `text` is its value as JSON. */
export interface JournalEntry extends EntryNotes {
  readonly key: string
  readonly atMs: number
  readonly text: string
}

/** The maximum size of a value, which ensures that every value fits into a frame and into a turn. */
export const MAX_VALUE_BYTES = 512 * 1024
/** The next two constants limit a journal, since a running execution holds its whole journal in memory. */
export const MAX_ENTRIES = 100_000
export const MAX_JOURNAL_SIZE = 64 * 1024 * 1024

export const JOURNAL_FULL: string = `its journal is full, with ${MAX_ENTRIES} steps or ${
  MAX_JOURNAL_SIZE / 2 ** 20
} MiB. Split the work among child workflows`

export const PAYLOAD_KEY = "p"
export const activityKey = (name: string, attempt: number): string => `a/${attempt}/${name}`
export const deferredKey = (name: string): string => `d/${name}`
export const childKey = (workflow: string, id: string): string => `c/${workflow}/${id}`
/** Returns the key of a child that is not awaited. The entry prevents a replay from starting an expired child again. */
export const discardedKey = (workflow: string, id: string): string => `s/${workflow}/${id}`

/**
 * Returns the key of the mark that a clock, job or child has started, so that a replay only waits for the result. The
 * value of a clock's mark is its time. The value of a child's mark, like that of a discarded child's entry, is the
 * child if interrupts propagate to it, and `null` otherwise.
 */
export const begunKey = (key: string): string => `b/${key}`

/** Inverts `begunKey`. Returns `undefined` for any other key. */
export const begunStepKeyOf = (key: string): string | undefined => key.startsWith("b/") ? key.slice(2) : undefined

/** Returns the children to which an interrupt propagates, according to the marks among these entries. */
export const markedChildren = (
  entries: Iterable<readonly [key: string, text: string]>
): ReadonlyArray<{ readonly workflow: string; readonly id: string }> =>
  Array.from(entries).flatMap(([key, text]) =>
    key.startsWith("s/") || key.startsWith("b/c/") ? JSON.parse(text) ?? [] : []
  )

/** Returns the key of the mark that a signal has been sent to another execution. */
export const signalledKey = (target: string): string => `m/${target}`

/** Returns the key of the mark that a timeout has interrupted a call of a step (see `timeouts.ts`). */
export const timedOutKey = (call: string): string => `m//${call}`

/** Returns the key of the mark that revokes the mark with `timedOutKey`, so that the call is retried. */
export const retriedKey = (call: string): string => `m//r/${call}`

/** Returns the name of a sleep that follows the step with this key. */
export const pauseKey = (key: string): string => `z/${key}`

/** Whether an entry is only a mark, rather than the result of a step. */
export const isMark = (key: string): boolean => key.startsWith("b/") || key.startsWith("m/")

/** Whether an entry is a result that arrives from outside the pass: that of a deferred or a child. */
export const isReceived = (key: string): boolean => key.startsWith("d/") || key.startsWith("c/")

export const deferredNameOf = (key: string): string | undefined => key.startsWith("d/") ? key.slice(2) : undefined

type EntryHead = [
  key: string,
  atMs: number,
  secrets?: SecretPaths | null,
  tookMs?: number | null,
  compensates?: 1 | null
]

export const encodeEntry = ({ atMs, isCompensation, key, secrets, startMs, text }: JournalEntry): string => {
  const tookMs = startMs === undefined ? null : Math.max(0, Math.round(atMs - startMs))
  const head: EntryHead = [key, atMs, secrets ?? null, tookMs, isCompensation === true ? 1 : null]
  while (head.at(-1) === null) head.pop()
  return `${JSON.stringify(head)}\n${text}`
}

export const decodeEntry = (entry: string): JournalEntry => {
  const end = entry.indexOf("\n")
  const [key, atMs, secrets, tookMs, compensates] = JSON.parse(entry.slice(0, end)) as EntryHead
  return {
    key,
    atMs,
    text: entry.slice(end + 1),
    secrets: secrets ?? undefined,
    startMs: typeof tookMs === "number" ? atMs - tookMs : undefined,
    isCompensation: compensates === 1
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
