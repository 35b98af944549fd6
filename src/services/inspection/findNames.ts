/** Searches the names of all sworms. Better matches come first, and equally good matches are in alphabetical order. */
import { Effect } from "effect"
import type { Directory } from "../../node/directory/directory.ts"
import type { NameSlot } from "../../node/directory/nameSlot.ts"
import { nodeOf } from "../../protocol/rules/ids.ts"
import { compareNames } from "../../util/compareNames.ts"
import { inSlices } from "../../util/pacing/timeSlicing.ts"

/** The place of a match in the order of the results. */
export type MatchPosition = readonly [rank: number, name: string, sworm: string]

export interface FindQuery {
  readonly text: string
  /** By default, the processes of all sworms and nodes match. */
  readonly sworm?: string | undefined
  readonly node?: string | undefined
  readonly after?: MatchPosition | undefined
}

export interface MatchedName {
  readonly sworm: string
  readonly name: string
  /** Missing while the process waits for a node to run it. */
  readonly node: string | undefined
  readonly type: string | undefined
}

export interface FoundNames {
  readonly names: ReadonlyArray<MatchedName>
  /** The number of matching names, capped at `MAX_COUNTED`. */
  readonly matches: number
  /** Whether the search has stopped before examining all names. An exact match is found in any case. */
  readonly isPartial: boolean
  /** The position after which the next page begins. Missing on the last page. */
  readonly next: MatchPosition | undefined
}

/** Matches are counted only up to this number, because each counted match requires reading an entry. */
const MAX_COUNTED = 1000

/** The maximum numbers of names that a search returns and examines. */
export interface FindLimits {
  readonly maxResults: number
  readonly maxExamined: number
}

interface Match<Slot = NameSlot> {
  readonly slot: Slot
  /** 0 if the name equals the search string, 1 if the name begins with it, and 2 if the name only contains it. */
  readonly rank: number
}

type OrderedMatch = Match<Pick<NameSlot, "name" | "sworm">>

const compare = (a: OrderedMatch, b: OrderedMatch): number =>
  a.rank - b.rank || compareNames(a.slot.name, b.slot.name) || compareNames(a.slot.sworm, b.slot.sworm)

/** Collects the best matches without sorting all of them. */
class BestMatches {
  readonly #limit: number
  #matches: Array<Match> = []
  #worstMatch: Match | undefined

  constructor(limit: number) {
    this.#limit = limit
  }

  accepts(match: Match): boolean {
    return this.#worstMatch === undefined || compare(match, this.#worstMatch) < 0
  }

  add(match: Match): void {
    this.#matches.push(match)
    if (this.#matches.length < 2 * this.#limit) return
    this.#matches = this.sorted()
    this.#worstMatch = this.#matches.at(-1)
  }

  sorted(): Array<Match> {
    return this.#matches.sort(compare).slice(0, this.#limit)
  }
}

/** The state of one search, which examines the names one by one. */
class NameSearch {
  readonly #directory: Directory
  readonly #pattern: RegExp
  readonly #node: string | undefined
  readonly #lastOfPreviousPage: OrderedMatch | undefined
  readonly #limit: number
  readonly #bestMatches: BestMatches
  matches = 0

  constructor(directory: Directory, { after, node, text }: FindQuery, limit: number) {
    this.#directory = directory
    this.#pattern = new RegExp(RegExp.escape(text), "i")
    this.#node = node
    this.#lastOfPreviousPage = after && { rank: after[0], slot: { name: after[1], sworm: after[2] } }
    this.#limit = limit
    // The search keeps one match beyond the limit, which shows whether there is a next page.
    this.#bestMatches = new BestMatches(limit + 1)
  }

  examine(slot: NameSlot): void {
    const position = slot.name.search(this.#pattern)
    if (position >= 0) this.add(slot, position === 0 ? 1 : 2)
  }

  add(slot: NameSlot, rank: number): void {
    const match = { slot, rank }
    const isWanted = this.#bestMatches.accepts(match) &&
      (this.#lastOfPreviousPage === undefined || compare(match, this.#lastOfPreviousPage) > 0)
    if (!isWanted && this.matches === MAX_COUNTED) return
    if (slot.first === undefined || (this.#node !== undefined && this.#nodeOf(slot) !== this.#node)) return
    this.matches = Math.min(this.matches + 1, MAX_COUNTED)
    if (isWanted) this.#bestMatches.add(match)
  }

  #nodeOf({ top }: NameSlot): string | undefined {
    return top === undefined || this.#directory.isGone(top.section) ? undefined : nodeOf(top.section)
  }

  page(): Pick<FoundNames, "names" | "next"> {
    const matches = this.#bestMatches.sorted()
    const last = matches.length > this.#limit ? matches[this.#limit - 1] : undefined
    return {
      names: matches.slice(0, this.#limit).flatMap(({ slot, slot: { first, name, sworm } }) =>
        first === undefined ? [] : [{ sworm, name, node: this.#nodeOf(slot), type: first.spec?.type }]
      ),
      next: last && [last.rank, last.slot.name, last.slot.sworm]
    }
  }
}

/** Finds the names that contain `text`, ignoring case. Registered processes that no node runs are found, too. */
export const findNames = (
  directory: Directory,
  query: FindQuery,
  { maxExamined, maxResults }: FindLimits
): Effect.Effect<FoundNames> =>
  Effect.suspend(() => {
    const { sworm, text } = query
    const search = new NameSearch(directory, query, maxResults)
    /**
     * The name that matches `text` exactly in each sworm, by sworm id. If `text` is an alias, the value is the name of
     * the aliased process.
     */
    const exactMatches = new Map<string, string>()
    for (const id of text === "" ? [] : sworm === undefined ? directory.sworms() : [sworm]) {
      const slot = directory.resolve(id, text)
      if (slot === undefined) continue
      exactMatches.set(id, slot.name)
      search.add(slot, 0)
    }
    let isPartial = false
    const slots = function* (): Generator<NameSlot> {
      let examinedCount = 0
      for (const slot of directory.slots(sworm)) {
        if (examinedCount++ === maxExamined) return void (isPartial = true)
        yield slot
      }
    }
    const examine = (slot: NameSlot): void => {
      if (exactMatches.get(slot.sworm) !== slot.name) search.examine(slot)
    }
    return Effect.map(inSlices(slots(), examine), () => ({
      ...search.page(),
      matches: search.matches,
      isPartial
    }))
  })
