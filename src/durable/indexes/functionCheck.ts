/**
 * Checks a sample of stored index entries against this program's index function, which shows whether the function has
 * changed. A sample of the type's rows finds missing and wrong entries.
 *
 * The store orders its rows by name, so other types may fill many pages. The check searches for the type one page at a
 * time, and stores where it has found the type, so that the next host begins there.
 */
import { Effect, Option, Result } from "effect"
import { endOfPrefix } from "../collections/rules.ts"
import { decodeIndexEntry, encodeIndexEntry } from "./rules.ts"
import type { ProcessRow } from "../../protocol/rules/rows.ts"
import { orMissing, type StoreRequestFailure } from "../store/storeRequests.ts"
import { nextPageKey, scanned, stateIn } from "../store/storeScan.ts"
import { type BuiltIndex, entryOf } from "./builder.ts"
import { readItems } from "./buildProgress.ts"

/** The number of rows in a page, and also the number of entries that are verified. */
const SAMPLE_SIZE = 50
const START_KEY_PREFIX = "sample of "

/** The outcome of one step of a check. */
export type CheckOutcome = "searching" | "matches" | { readonly mismatchedName: string }

/** Returns the shortest beginning of `name` that sorts after `previous`. It is empty rather than the whole name. */
const separatorOf = (previous: string, name: string): string => {
  const [before, characters] = [[...previous], [...name]]
  const length = 1 + characters.findIndex((character, index) => character !== before[index])
  return length < characters.length ? characters.slice(0, length).join("") : ""
}

export class FunctionCheck {
  readonly #index: BuiltIndex
  /** The progress of a search: the next page, the last name before it, and whether the search began at the first row. */
  #search: { readonly from: string; readonly previous: string; readonly isComplete: boolean } | undefined

  constructor(index: BuiltIndex) {
    this.#index = index
  }

  #differs(name: string, row: ProcessRow | undefined): boolean {
    const { prefix, type } = this.#index
    if (row?.type !== type.name || stateIn(row, type)._tag === "Failure") return false
    const expected = Result.getOrElse(entryOf(this.#index, name, row), () => encodeIndexEntry(prefix, "invalid", name))
    return expected !== row.head.indexed.find((entry) => entry.startsWith(prefix))
  }

  /** Reads one page of rows. After the outcome `"searching"`, the next step continues the same check. */
  readonly step: Effect.Effect<CheckOutcome, StoreRequestFailure> = Effect.gen({ self: this }, function* () {
    const { prefix, rows, sworm, type } = this.#index
    const startKey = START_KEY_PREFIX + prefix
    if (this.#search === undefined) {
      const from = new TextDecoder().decode(yield* rows.item(startKey))
      this.#search = { from, previous: "", isComplete: from === "" }
    }
    const { from, isComplete, previous } = this.#search
    const range = { sworm, from, to: undefined, limit: SAMPLE_SIZE }
    const entries = yield* rows.requests.run("verify an index", () => rows.store.range(range))
    const page = entries.map(scanned)
    const firstIndex = page.findIndex(({ row }) => row?.type === type.name)
    const next = nextPageKey(entries, SAMPLE_SIZE)
    // A page in which the type only begins is read again from there, so that the sample has its full size.
    if (Option.isSome(next) && firstIndex !== 0) {
      const [before, nextFrom] = firstIndex < 0
        ? [page.at(-1)!, next.value]
        : [page[firstIndex - 1]!, page[firstIndex]!.name]
      this.#search = { from: nextFrom, previous: before.name, isComplete }
      return "searching"
    }
    this.#search = firstIndex < 0 && !isComplete ? { from: "", previous: "", isComplete: true } : undefined
    if (this.#search !== undefined) return "searching"
    const start = firstIndex < 0 || previous === ""
      ? ""
      : separatorOf(page[firstIndex - 1]?.name ?? previous, page[firstIndex]!.name)
    if (start !== "") yield* rows.writeItems([[startKey, new TextEncoder().encode(start)]])
    const mismatchedName = page.find(({ name, row }) => this.#differs(name, row))?.name ??
      (yield* this.#findMismatchedEntry(new Set(page.map(({ name }) => name))))
    return mismatchedName === undefined ? "matches" : { mismatchedName }
  })

  /** Verifies the first entries of the index, which belong to other processes than the first rows do. */
  readonly #findMismatchedEntry = Effect.fnUntraced(
    { self: this },
    function* (this: FunctionCheck, checkedNames: ReadonlySet<string>) {
      const { prefix, rows, sworm } = this.#index
      for (const [entry] of yield* readItems(rows, prefix, endOfPrefix(prefix), SAMPLE_SIZE)) {
        const { name } = decodeIndexEntry(prefix, entry)
        if (!checkedNames.has(name) && this.#differs(name, yield* orMissing(rows.read({ sworm, name })))) return name
      }
      return undefined
    }
  )
}
