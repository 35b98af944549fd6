/** The items by which commits queue work for the sweeper, and by which collections outlast a node of an earlier release. */
import type { RowBase } from "../../model/rows/rowCursor.ts"
import { KEEP_ENDS_MS } from "../../protocol/rules/durableNames.ts"
import type { ProcessRow, RowHead } from "../../protocol/rules/rows.ts"
import type { Snapshot } from "../../protocol/rules/snapshots.ts"
import { msgpack } from "../../protocol/wire/codec.ts"
import { asArray } from "../../protocol/wire/reading.ts"
import { decodeGenerations } from "../../protocol/wire/rows.ts"
import type { ItemWrite, RangeEntry } from "../../model/rows/transactions.ts"
import { keyOf } from "../../util/keyOf.ts"
import type { NamedProcess } from "./storedAnswers.ts"

/** The key of a task of the sweeper begins with its time. */
export const sweepKey = (atMs: number, id = ""): string => `sweep ${String(Math.floor(atMs)).padStart(15, "0")} ${id}`

const encoded = (fields: ReadonlyArray<unknown>): Uint8Array => new Uint8Array(msgpack.encode(fields))

/** Queues the deletion of an ended row. */
export const sweepRow = ({ name, sworm }: NamedProcess, id: string, wallMs: number): ItemWrite => [
  sweepKey(wallMs + KEEP_ENDS_MS, id),
  encoded(["row", id, sworm, name])
]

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
  const kept = new Set(collections.values())
  return {
    directory: [[directoryKey(process), collections.size === 0 ? undefined : encoded([continuity, [...collections]])]],
    trash: [...new Set(base.head.collections.values())].filter((generation) => !kept.has(generation)).map(sweepEntries)
  }
}
