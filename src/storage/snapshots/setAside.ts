/**
 * Copies a stored state that no node can decode to an item, before `reset` lets its process overwrite it. The copy is for an
 * operator who finds that the reset was a mistake, and stays until the name ends.
 */
import { Effect } from "effect"
import { isEmptyRow } from "../../protocol/rules/rows.ts"
import { keyedHash } from "../../protocol/table/keyedHash.ts"
import { encodeRow } from "../../protocol/wire/rows.ts"
import { ITEMS } from "../../model/rows/transactions.ts"
import type { LoadedRow, RowStore } from "./rowStore.ts"
import { orMissing, type Unstored } from "./storeRequests.ts"
import type { NamedProcess } from "./storedAnswers.ts"

/** With the hash, a repeated attempt makes no second copy, and replaces no other. */
const keyOfCopy = ({ name, sworm }: NamedProcess, bytes: Uint8Array): string =>
  `unreadable ${(keyedHash([0, 0], 0, bytes, 0, bytes.length) >>> 0).toString(16)} ${sworm}/${name}`

/** Returns the key of the copy, or `undefined` if there is nothing to copy. `row` is `undefined` if it is missing or damaged. */
export const setAside = (
  { requests }: RowStore,
  process: NamedProcess,
  row: LoadedRow | undefined
): Effect.Effect<string | undefined, Unstored> =>
  Effect.gen(function* () {
    const what = `keep a copy of "${process.name}" for its reset`
    // a store returns no bytes of a record whose checksum is wrong
    const bytes = row === undefined
      ? yield* orMissing(requests.run(what, (store) => store.get(process.sworm, process.name)))
      : isEmptyRow(row)
      ? undefined
      : encodeRow(row, row.head).slice()
    if (bytes === undefined) return undefined
    const key = keyOfCopy(process, bytes)
    yield* requests.run(what, (store) => store.put(ITEMS, key, bytes))
    return key
  })
