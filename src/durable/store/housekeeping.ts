/**
 * Defines two kinds of auxiliary items in the snapshot store: the cleanup tasks that commits queue for the sweeper, and
 * the directory that preserves a process's collections if its row is lost or damaged.
 */
import type { RowBase } from "../../model/rows/rowCursor.ts"
import type { ItemWrite, RangeEntry } from "../../model/rows/transactions.ts"
import { DELETION_RETENTION_MS } from "../../protocol/rules/durableNames.ts"
import type { RowHead } from "../../protocol/rules/rows.ts"
import type { Snapshot } from "../../protocol/rules/snapshots.ts"
import { keyOf } from "../../protocol/table/keyOf.ts"
import { msgpack } from "../../protocol/wire/codec.ts"
import type { NamedProcess } from "./storedResponses.ts"

/** The name of the queue for cleanup tasks that any node can run. */
export const SWEEP_QUEUE = "sweep"

/** Each sworm has its own queue for expiring responses, since only its hosts know its `rememberKeys`. */
export const answerQueue = (sworm: string): string => `expiry ${JSON.stringify(sworm)}`

/** The latest time that fits into the 15 digits of a cleanup task's key. */
const MAX_KEY_TIME_MS = 10 ** 15 - 1

/** Returns the store key of a cleanup task. The keys of a queue sort by their due time. */
export const sweepKey = (atMs: number, id = "", queue: string = SWEEP_QUEUE): string =>
  `${queue} ${String(Math.floor(atMs)).padStart(15, "0")} ${id}`

/** Expired responses stay for at least this long, since the sweeper's clock may be ahead. */
export const ANSWER_MARGIN_MS = 60 * 60_000

const encodeFields = (fields: ReadonlyArray<unknown>): Uint8Array => new Uint8Array(msgpack.encode(fields))

/**
 * Returns the cleanup task that removes the empty row of a deleted process from the store after the retention time, or
 * after `neededUntilMs` if that is later.
 */
export const sweepRow = ({ name, sworm }: NamedProcess, id: string, wallMs: number, neededUntilMs = 0): ItemWrite => [
  sweepKey(Math.min(Math.max(wallMs + DELETION_RETENTION_MS, neededUntilMs), MAX_KEY_TIME_MS), id),
  encodeFields(["row", id, sworm, name])
]

/**
 * Returns the cleanup task that drops the remembered responses from a process's row once all have expired. Commits that
 * are close in time get the same key, and so share a task.
 */
export const sweepResponses = ({ name, sworm }: NamedProcess, takenMs: number, rememberMs: number): ItemWrite => {
  const periodMs = Math.max(ANSWER_MARGIN_MS, rememberMs / 4)
  const atMs = Math.ceil(Math.ceil((takenMs + rememberMs + ANSWER_MARGIN_MS) / periodMs) * periodMs)
  return [
    sweepKey(Math.min(atMs, MAX_KEY_TIME_MS), name, answerQueue(sworm)),
    encodeFields(["answers", "", sworm, name])
  ]
}

/** How long a probe stays in the store if its node is lost before it has removed the probe. */
const PROBE_LIFETIME_MS = 60 * 60_000

/** Returns a probe (`names/storeProbes.ts`). A probe is a cleanup task without work, so that the sweeper removes it. */
export const probeItem = (id: string, wallMs: number): ItemWrite => [
  sweepKey(wallMs + PROBE_LIFETIME_MS, id),
  encodeFields(["probe"])
]

/** Returns the cleanup task that deletes the entries of a generation, by default as soon as possible. */
export const entryCleanupTask = (generation: string, atMs = 0): RangeEntry => [
  sweepKey(Math.min(atMs, MAX_KEY_TIME_MS), generation),
  encodeFields(["entries", generation])
]

/**
 * Returns the store key of a process's directory: an item that lists its collections, with the `continuity` of the
 * state to which they belong.
 */
export const directoryKey = ({ name, sworm }: NamedProcess): string => `collections ${keyOf(sworm, name)}`

export const collectionItems = (
  process: NamedProcess,
  base: RowBase,
  { head: { collections }, snapshot: { continuity } }: { readonly head: RowHead; readonly snapshot: Snapshot }
): { readonly directory: ReadonlyArray<ItemWrite>; readonly sweepTasks: ReadonlyArray<RangeEntry> } => {
  if (collections === base.head.collections && continuity === base.continuity) return { directory: [], sweepTasks: [] }
  const currentGenerations = new Set(collections.values())
  return {
    directory: [[
      directoryKey(process),
      collections.size === 0 ? undefined : encodeFields([continuity, [...collections]])
    ]],
    sweepTasks: [...new Set(base.head.collections.values())].filter((generation) => !currentGenerations.has(generation))
      .map((generation) => entryCleanupTask(generation))
  }
}
