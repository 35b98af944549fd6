/**
 * Saves a copy of a stored state that no node can decode, before `reset` lets the process overwrite that state. The
 * copy lets an operator recover from a mistaken reset, and stays in the snapshot store until the process is deleted.
 */
import { Effect } from "effect"
import { isEmptyRow } from "../../protocol/rules/rows.ts"
import { keyedHash } from "../../protocol/table/keyedHash.ts"
import { encodeRow } from "../../protocol/wire/rows.ts"
import { ITEMS } from "../../model/rows/transactions.ts"
import type { LoadedRow, RowStore } from "./rowStore.ts"
import type { NamedProcess } from "./storedResponses.ts"
import { orMissing, type StoreRequestFailure } from "./storeRequests.ts"

/**
 * Returns the store key for the copy of an undecodable state. The key contains a hash of the bytes, so a retry writes
 * the same key, and a different state never overwrites the copy.
 */
const keyOfCopy = ({ name, sworm }: NamedProcess, bytes: Uint8Array): string =>
  `unreadable ${(keyedHash([0, 0], 0, bytes, 0, bytes.length) >>> 0).toString(16)} ${sworm}/${name}`

/**
 * Copies the stored state, and returns the key of the copy, or `undefined` if there is nothing to copy. `row` is
 * `undefined` if the row is missing or damaged.
 */
export const backUpUndecodable = (
  { requests }: RowStore,
  process: NamedProcess,
  row: LoadedRow | undefined
): Effect.Effect<string | undefined, StoreRequestFailure> =>
  Effect.gen(function* () {
    const description = `keep a copy of "${process.name}" for its reset`
    // A state with a wrong checksum can't be copied, because the store returns no bytes for it.
    const bytes = row === undefined
      ? yield* orMissing(requests.run(description, (store) => store.get(process.sworm, process.name)))
      : isEmptyRow(row)
      ? undefined
      : encodeRow(row, row.head).slice()
    if (bytes === undefined) return undefined
    const key = keyOfCopy(process, bytes)
    yield* requests.run(description, (store) => store.put(ITEMS, key, bytes))
    return key
  })
