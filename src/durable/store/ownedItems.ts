/** Finds the items that belong to a row: its blocks of responses, the parts of its logs, and its collections. */
import { Effect } from "effect"
import type { RowBase } from "../../model/rows/rowCursor.ts"
import { unpackState } from "../../process/image/packedState.ts"
import { union } from "../../protocol/rules/claims.ts"
import { logsInState, partKeysOf, storedPartsOf } from "../../protocol/rules/logs.ts"
import { isEmptyRow, type ProcessRow } from "../../protocol/rules/rows.ts"
import { decodeRow } from "../../protocol/wire/rows.ts"
import { orUndefined } from "../../util/orUndefined.ts"
import type { Generations } from "../collections/rules.ts"
import { blockKey, blockRefsInState, type NamedProcess } from "./storedResponses.ts"

const NONE: ReadonlyArray<never> = []

/** The parts of a row that refer to items. */
export type RowReferences = Pick<RowBase, "blocks" | "head" | "logs">

export interface OwnedItems {
  readonly keys: ReadonlyArray<string>
  readonly collections: Generations
}

/** Returns an empty list if `read` throws, since a damaged state refers to no items. */
const orEmpty = <A>(read: () => ReadonlyArray<A>): ReadonlyArray<A> => orUndefined(read) ?? NONE

/** Returns what a row refers to. A row that was loaded with its blocks of responses lists their keys itself. */
export const referencesOf = (
  process: NamedProcess,
  row: ProcessRow & { readonly blocks?: ReadonlyArray<string> }
): RowReferences =>
  isEmptyRow(row) ? { head: row.head, blocks: NONE, logs: NONE } : {
    head: row.head,
    blocks: row.blocks ?? orEmpty(() => blockRefsInState(row.state).map((ref) => blockKey(process, ref))),
    logs: orEmpty(() => storedPartsOf(logsInState(unpackState(row.state))))
  }

/** Returns the items of a row. If `reset` has set undecodable states aside, their items are included. */
export const itemsOf = Effect.fnUntraced(function* <E>(
  readItem: (key: string) => Effect.Effect<Uint8Array | undefined, E>,
  process: NamedProcess,
  row: RowReferences
): Effect.fn.Return<OwnedItems, E> {
  const rows = [row]
  for (const key of row.head.setAside) {
    const bytes = yield* readItem(key)
    const setAsideRow = bytes && orUndefined(() => decodeRow(bytes))
    if (setAsideRow !== undefined) rows.push(referencesOf(process, setAsideRow))
  }
  return {
    keys: union(row.head.setAside, ...rows.map(({ blocks, logs }) => [...blocks, ...logs.flatMap(partKeysOf)])),
    collections: new Map(rows.flatMap(({ head }) => [...head.collections.values()].map((id) => [id, id])))
  }
})
