/** The search for processes in all sworms: the best matches first, each kind in alphabetical order. */
import { Effect } from "effect"
import type { Entry } from "../../Registry.ts"
import type { Directory } from "../../node/directory/directory.ts"
import { entryOf, type Slot } from "../../node/directory/nameEntries.ts"
import { compareNames } from "../../util/compareNames.ts"
import { inSlices } from "../../util/slices.ts"

export interface FoundNames {
  readonly names: ReadonlyArray<Entry>
  /** Number of names that match, or `MAX_COUNTED` if there are more. */
  readonly matches: number
  /** Whether there were more names than the search may examine. An equal name is found all the same. */
  readonly isPartial: boolean
}

/** Counting more matches would read the entries of very many names. */
const MAX_COUNTED = 1000

/** Maximum number of names returned, and of names examined. */
export interface FindLimits {
  readonly found: number
  readonly looked: number
}

interface Match {
  readonly slot: Slot
  /** 0 if the name is equal to the text, 1 if it begins with it, 2 if it contains it. */
  readonly rank: number
}

const compare = (a: Match, b: Match): number => a.rank - b.rank || compareNames(a.slot.name, b.slot.name)

/** Collects the best matches without sorting all of them. */
class Best {
  readonly #limit: number
  #matches: Array<Match> = []
  #worst: Match | undefined

  constructor(limit: number) {
    this.#limit = limit
  }

  wants(match: Match): boolean {
    return this.#worst === undefined || compare(match, this.#worst) < 0
  }

  add(match: Match): void {
    this.#matches.push(match)
    if (this.#matches.length < 2 * this.#limit) return
    this.#matches = this.sorted()
    this.#worst = this.#matches.at(-1)
  }

  sorted(): Array<Match> {
    return this.#matches.sort(compare).slice(0, this.#limit)
  }
}

/** One search, which is given the names one by one. */
class NameSearch {
  readonly #directory: Directory
  readonly #pattern: RegExp
  readonly #best: Best
  matches = 0

  constructor(directory: Directory, text: string, limit: number) {
    this.#directory = directory
    this.#pattern = new RegExp(text.replace(/[\\^$.*+?()[\]{}|]/g, "\\$&"), "i")
    this.#best = new Best(limit)
  }

  examine(slot: Slot): void {
    const at = slot.name.search(this.#pattern)
    if (at >= 0) this.add(slot, at === 0 ? 1 : 2)
  }

  add(slot: Slot, rank: number): void {
    const match = { slot, rank }
    const isWanted = this.#best.wants(match)
    if (!isWanted && this.matches === MAX_COUNTED) return
    if (slot.top === undefined || this.#directory.isGone(slot.top.section)) return
    this.matches = Math.min(this.matches + 1, MAX_COUNTED)
    if (isWanted) this.#best.add(match)
  }

  names(): ReadonlyArray<Entry> {
    return this.#best.sorted().flatMap(({ slot }) => slot.top === undefined ? [] : [entryOf(slot, slot.top)])
  }
}

/** Finds names that contain a text, in any case. Without `sworm` it looks in all sworms. */
export const findNames = (
  directory: Directory,
  text: string,
  sworm: string | undefined,
  { found, looked }: FindLimits
): Effect.Effect<FoundNames> =>
  Effect.suspend(() => {
    const search = new NameSearch(directory, text, found)
    /** The equal name of each sworm, which an alias may stand for. */
    const equal = new Map<string, string>()
    for (const id of text === "" ? [] : sworm === undefined ? directory.sworms() : [sworm]) {
      const slot = directory.resolve(id, text)
      if (slot === undefined) continue
      equal.set(id, slot.name)
      search.add(slot, 0)
    }
    let isPartial = false
    const slots = function* (): Generator<Slot> {
      let examined = 0
      for (const slot of directory.slots(sworm)) {
        if (examined++ === looked) return void (isPartial = true)
        yield slot
      }
    }
    const examine = (slot: Slot): void => {
      if (equal.get(slot.sworm) !== slot.name) search.examine(slot)
    }
    return Effect.map(inSlices(slots(), examine), () => ({
      names: search.names(),
      matches: search.matches,
      isPartial
    }))
  })
