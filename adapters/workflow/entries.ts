/** The entries of a journal: a line with a key, a time and notes, and then a value as JSON. A stored format. */
import type { SecretPaths } from "./secrets.ts"

/** What only timelines need. Earlier releases ignore these, and write none. */
export interface EntryNotes {
  readonly secrets?: SecretPaths | undefined
  readonly startMs?: number | undefined
  readonly isCompensation?: boolean | undefined
}

export interface JournalEntry extends EntryNotes {
  readonly key: string
  readonly atMs: number
  readonly text: string
}

/** Limit of a value in bytes, so that each fits into a frame and into a turn. */
export const MAX_VALUE_BYTES = 512 * 1024
/** Limits of a journal, which a running execution has in memory. */
export const MAX_ENTRIES = 100_000
export const MAX_SIZE = 64 * 1024 * 1024

export const JOURNAL_FULL: string = `its journal is full, with ${MAX_ENTRIES} steps or ${
  MAX_SIZE / 2 ** 20
} MiB. Split the work among child workflows`

export const PAYLOAD_KEY = "p"
export const activityKey = (name: string, attempt: number): string => `a/${attempt}/${name}`
export const deferredKey = (name: string): string => `d/${name}`
export const childKey = (workflow: string, id: string): string => `c/${workflow}/${id}`
/** A child that is not awaited. The entry keeps a replay from starting it again after it has expired. */
export const discardedKey = (workflow: string, id: string): string => `s/${workflow}/${id}`

/**
 * The mark of a clock, a job or a child that has begun, so that a replay only waits for its result. The value of a clock's mark
 * is its time; that of a child's, as of a discarded child, is the child if an interrupt reaches it, or else `null`.
 */
export const begunKey = (key: string): string => `b/${key}`

export const begunOf = (key: string): string | undefined => key.startsWith("b/") ? key.slice(2) : undefined

/** The children that an interrupt reaches, by the marks among these entries. */
export const markedChildren = (
  entries: Iterable<readonly [key: string, text: string]>
): ReadonlyArray<{ readonly workflow: string; readonly id: string }> =>
  Array.from(entries).flatMap(([key, text]) =>
    key.startsWith("s/") || key.startsWith("b/c/") ? JSON.parse(text) ?? [] : []
  )

/** The mark of a signal to another execution. */
export const signalledKey = (target: string): string => `m/${target}`

/** The mark of a call of a step that a timeout has cut off (`timeouts.ts`). */
export const cutOffKey = (call: string): string => `m//${call}`

/** The mark that revokes that of `cutOffKey`. */
export const retriedKey = (call: string): string => `m//r/${call}`

/** The name of a sleep that follows a step. */
export const pauseKey = (key: string): string => `z/${key}`

/** Whether an entry is no step. */
export const isMark = (key: string): boolean => key.startsWith("b/") || key.startsWith("m/")

export const isReceived = (key: string): boolean => key.startsWith("d/") || key.startsWith("c/")

export const deferredOf = (key: string): string | undefined => key.startsWith("d/") ? key.slice(2) : undefined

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

/** The beginning of the names of the steps by which `Activity.retry` reads the time, and pauses. */
export const RETRY = "Activity.retry/"

/** The beginning of the names of effect's durable clocks, both as deferreds and as activities. */
export const CLOCK = "DurableClock/"

/** The beginning of the names of the deferreds in which races store their winners. */
export const RACE = "raceAll/"

export interface StepName {
  readonly kind: "activity" | "clock" | "deferred" | "child"
  readonly name: string
  readonly attempt?: number
}

export const stepOf = (key: string): StepName => {
  const [, attempt, name = key.slice(2)] = /^a\/(\d+)\/(.*)$/s.exec(key) ?? []
  if (key.startsWith("c/") || key.startsWith("s/")) return { kind: "child", name }
  if (name.startsWith(CLOCK)) return { kind: "clock", name: name.slice(CLOCK.length) }
  return attempt === undefined ? { kind: "deferred", name } : { kind: "activity", name, attempt: Number(attempt) }
}

/** Names a step in a sentence. */
export const wordsFor = (key: string): string => {
  const { kind, name } = stepOf(key)
  return key === PAYLOAD_KEY ? "the payload" : `the result of the ${kind} "${name}"`
}

export const hasFailed = ({ key, text }: JournalEntry): boolean => {
  const value = JSON.parse(text) as { readonly _tag?: string; readonly exit?: { readonly _tag: string } } | null
  return (key.startsWith("c/") ? value?.exit : value)?._tag === "Failure"
}
