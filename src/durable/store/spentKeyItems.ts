/**
 * Stores the spent keys of durable names (`protocol/rules/spentKeys.ts`). Each key is an item of a generation, which the
 * row's head lists through all later lives of the name. The stops of one period of `rememberKeys` share a generation, so a
 * name has few of them. The sweeper deletes a generation when its last key has expired, or when the name is unregistered.
 */
import { Effect } from "effect"
import { ITEMS, type ItemWrite, type RangeEntry, type RowRange } from "../../model/rows/transactions.ts"
import { decodeSpilled } from "../../process/image/formats.ts"
import type { LocalProcess } from "../../process/localProcess.ts"
import { currentMoment, type ResponseCache } from "../../protocol/rules/responseCache.ts"
import type { RowHead } from "../../protocol/rules/rows.ts"
import { NO_SPENT_GENERATIONS, type SpentGeneration, unexpiredGenerations } from "../../protocol/rules/spentKeys.ts"
import { msgpack } from "../../protocol/wire/codec.ts"
import { endOfPrefix, entryPrefix, isExpiring, keyAfter, MAX_PAGE_ENTRIES } from "../collections/rules.ts"
import { ANSWER_MARGIN_MS, entryCleanupTask } from "./housekeeping.ts"
import type { RowStore } from "./rowStore.ts"
import type { NamedProcess } from "./storedResponses.ts"
import type { StoreRequestFailure } from "./storeRequests.ts"

/** The change that a commit makes to the spent keys of a name. */
export interface SpentKeysChange {
  readonly generations: ReadonlyArray<SpentGeneration>
  readonly items: ReadonlyArray<ItemWrite>
}

export const keepingSpentKeys = ({ spent }: RowHead, wallMs: number): SpentKeysChange => ({
  generations: unexpiredGenerations(spent, wallMs),
  items: []
})

export const erasingSpentKeys = ({ spent }: RowHead): SpentKeysChange => ({
  generations: NO_SPENT_GENERATIONS,
  items: spent.map(([generation]) => entryCleanupTask(generation))
})

/**
 * Returns the change by which a process that stops spends its keys. The keys that have overflowed into the store may be too
 * many for one transaction, so this function writes them itself, page by page.
 */
export const spendKeys = Effect.fnUntraced(function* (
  rows: RowStore,
  process: LocalProcess,
  head: RowHead
): Effect.fn.Return<SpentKeysChange, StoreRequestFailure> {
  const now = currentMoment(process)
  const { rememberKeysMs } = process.type.options
  const kept = keepingSpentKeys(head, now.wallMs)
  const untilMs = Math.min(
    Number.MAX_SAFE_INTEGER,
    Math.ceil((Math.floor(now.wallMs / rememberKeysMs) + 2) * rememberKeysMs)
  )
  const existing = kept.generations.find(([, ms]) => ms === untilMs)
  const [generation] = existing ?? [rows.newId()]
  const itemsOf = (responses: ResponseCache | undefined): ReadonlyArray<ItemWrite> =>
    (responses?.spentKeys(now.nowMs) ?? []).map((key) => [
      entryPrefix(generation) + key.hash,
      new Uint8Array(msgpack.encode(Math.ceil(now.wallMs + key.untilMs - now.nowMs)))
    ])
  const cleanup = entryCleanupTask(generation, untilMs + ANSWER_MARGIN_MS)
  const overflows = [...head.collections].flatMap(([collection, id]) => isExpiring(collection) ? entryPrefix(id) : [])
  const items = itemsOf(process.image.parts.answers)
  if (items.length + overflows.length === 0) return kept
  if (overflows.length > 0) yield* rows.writeItems([cleanup])
  for (const prefix of overflows) {
    for (let from: string | undefined = prefix; from !== undefined;) {
      const range: RowRange = { sworm: ITEMS, from, to: endOfPrefix(prefix), limit: MAX_PAGE_ENTRIES }
      const page: ReadonlyArray<RangeEntry> = yield* rows.requests.run(
        `read the keys of "${process.name}"`,
        (store) => store.range(range)
      )
      const spilled = page.flatMap(([, bytes]) => itemsOf(decodeSpilled([bytes], now, rememberKeysMs)))
      yield* rows.writeItems([...new Map(spilled)], MAX_PAGE_ENTRIES)
      from = page.length === 0 ? undefined : keyAfter(page.at(-1)![0])
    }
  }
  return {
    generations: existing === undefined ? [...kept.generations, [generation, untilMs]] : kept.generations,
    items: [...new Map([...items, cleanup])]
  }
})

/** Returns whether one of the hashes is that of an unexpired spent key. */
export const isSpent = (
  rows: RowStore,
  { name, sworm }: NamedProcess,
  generations: ReadonlyArray<SpentGeneration>,
  hashes: ReadonlyArray<string>,
  wallMs: number
): Effect.Effect<boolean, StoreRequestFailure> => {
  const keys = generations.flatMap(([generation]) => hashes.map((hash) => entryPrefix(generation) + hash))
  return Effect.map(
    rows.requests.run(`read the keys of "${name}"`, (store) => store.items(sworm, name, { keys })),
    ({ items }) => items.some(([, value]) => Number(msgpack.decode(value)) > wallMs)
  )
}
