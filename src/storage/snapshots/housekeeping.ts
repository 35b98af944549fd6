/** The items by which commits queue work for the sweeper, and by which collections outlast a node of an earlier release. */
import type { RowBase } from "../../model/rows/rowCursor.ts"
import { END_RETENTION_MS } from "../../protocol/rules/durableNames.ts"
import type { ProcessRow, RowHead } from "../../protocol/rules/rows.ts"
import type { Snapshot } from "../../protocol/rules/snapshots.ts"
import { msgpack } from "../../protocol/wire/codec.ts"
import { asArray } from "../../protocol/wire/reading.ts"
import { decodeGenerations } from "../../protocol/wire/rows.ts"
import type { ItemWrite, RangeEntry } from "../../model/rows/transactions.ts"
import { keyOf } from "../../util/keyOf.ts"
import type { NamedProcess } from "./storedAnswers.ts"

/** The queue of the tasks that any node can do. */
export const SWEEP = "sweep"

/** Each sworm has a queue for its answers, since only its hosts know `rememberKeys`. */
export const answerQueue = (sworm: string): string => `expiry ${JSON.stringify(sworm)}`

/** The latest time that fits into a key. */
const LAST_MS = 10 ** 15 - 1

/** The tasks of a queue are ordered by their time. */
export const sweepKey = (atMs: number, id = "", queue: string = SWEEP): string =>
  `${queue} ${String(Math.floor(atMs)).padStart(15, "0")} ${id}`

/** How long expired answers stay at least, since the sweeper's clock may be ahead. */
export const ANSWER_MARGIN_MS = 60 * 60_000

const encoded = (fields: ReadonlyArray<unknown>): Uint8Array => new Uint8Array(msgpack.encode(fields))

/** Queues the deletion of an ended row. */
export const sweepRow = ({ name, sworm }: NamedProcess, id: string, wallMs: number): ItemWrite => [
  sweepKey(wallMs + END_RETENTION_MS, id),
  encoded(["row", id, sworm, name])
]

/** Queues a look at the answers of a row, for when all have expired. The commits of one period share a task. */
export const sweepAnswers = ({ name, sworm }: NamedProcess, takenMs: number, rememberMs: number): ItemWrite => {
  const periodMs = Math.max(ANSWER_MARGIN_MS, rememberMs / 4)
  const atMs = Math.ceil(Math.ceil((takenMs + rememberMs + ANSWER_MARGIN_MS) / periodMs) * periodMs)
  return [sweepKey(Math.min(atMs, LAST_MS), name, answerQueue(sworm)), encoded(["answers", "", sworm, name])]
}

const sweepEntries = (generation: string): RangeEntry => [sweepKey(0, generation), encoded(["entries", generation])]

/** The directory is a copy of the generations in a head, with the lineage of the state. */
export const directoryKey = ({ name, sworm }: NamedProcess): string => `collections ${keyOf(sworm, name)}`

export const withDirectory = <Row extends Pick<ProcessRow, "continuity" | "head">>(
  row: Row,
  directory: Uint8Array | undefined
): Row => {
  const [continuity, generations] = directory === undefined ? [] : asArray(msgpack.decode(directory))
  return continuity === row.continuity
    ? { ...row, head: { ...row.head, collections: decodeGenerations(generations) } }
    : row
}

export const collectionItems = (
  process: NamedProcess,
  base: RowBase,
  { head: { collections }, snapshot: { continuity } }: { readonly head: RowHead; readonly snapshot: Snapshot }
): { readonly directory: ReadonlyArray<ItemWrite>; readonly trash: ReadonlyArray<RangeEntry> } => {
  if (collections === base.head.collections && continuity === base.continuity) return { directory: [], trash: [] }
  const current = new Set(collections.values())
  return {
    directory: [[directoryKey(process), collections.size === 0 ? undefined : encoded([continuity, [...collections]])]],
    trash: [...new Set(base.head.collections.values())].filter((generation) => !current.has(generation)).map(
      sweepEntries
    )
  }
}
