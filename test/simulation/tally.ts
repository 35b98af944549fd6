/** Counts what the checkers have judged and what they have excused, so that an excuse that is too wide shows. */

/** A checker's result about one unit: a call, a name, an acknowledged change. */
export interface Verdict {
  /** The kind of the unit, in the plural. */
  readonly unit: string
  /** Identifies the unit within its kind. A later verdict replaces an earlier one, so polling counts nothing twice. */
  readonly id: unknown
  readonly violations: ReadonlyArray<string>
  /** The reason why the promise doesn't cover this unit, if it doesn't. */
  readonly excuse?: string | undefined
}

/** Records a verdict, and returns its violations unless they are excused. */
export type Judge = (verdict: Verdict) => ReadonlyArray<string>

/** The number of units of one kind that a checker has judged, or has excused for one reason. */
export interface Count {
  readonly checker: string
  readonly unit: string
  readonly excuse?: string | undefined
  readonly units: number
  /** Those of them that broke the promise. */
  readonly broken: number
}

/** The verdicts of one history. */
export class Tally {
  readonly #verdicts = new Map<string, Map<unknown, Count>>()

  judgeOf(checker: string): Judge {
    return ({ excuse, id, unit, violations }) => {
      const key = `${checker}/${unit}`
      const verdicts = this.#verdicts.get(key) ?? new Map<unknown, Count>()
      verdicts.set(id, { checker, unit, excuse, units: 1, broken: Math.min(1, violations.length) })
      this.#verdicts.set(key, verdicts)
      return excuse === undefined ? violations : []
    }
  }

  get counts(): ReadonlyArray<Count> {
    return sum([...this.#verdicts.values()].flatMap((verdicts) => [...verdicts.values()]))
  }
}

/** Adds up the counts that have the same checker, unit and excuse. */
export const sum = (counts: ReadonlyArray<Count>): ReadonlyArray<Count> => {
  const sums = new Map<string, Count>()
  for (const count of counts) {
    const key = JSON.stringify([count.checker, count.unit, count.excuse])
    const { broken, units } = sums.get(key) ?? { units: 0, broken: 0 }
    sums.set(key, { ...count, units: units + count.units, broken: broken + count.broken })
  }
  return [...sums.values()]
}

/** Formats a line for each kind of unit of each checker, and one for each further excuse. */
export const tableOf = (checkers: ReadonlyArray<string>, counts: ReadonlyArray<Count>): string => {
  const width = Math.max(13, ...checkers.map(({ length }) => length))
  const line = (checker: string, judged: string, unit: string, excused = "", needed = "", reason = ""): string =>
    [checker.padEnd(width), judged.padStart(7), unit.padEnd(21), excused.padStart(7), needed.padStart(6), reason]
      .join("  ").trimEnd()
  const sums = sum(counts)
  const lines = checkers.flatMap((checker) => {
    const own = sums.filter((count) => count.checker === checker)
    if (own.length === 0) return [line(checker, "0", "", "0")]
    return [...new Set(own.map(({ unit }) => unit))].sort().flatMap((unit) => {
      const all = own.filter((count) => count.unit === unit)
      const head = [checker, `${all.find(({ excuse }) => excuse === undefined)?.units ?? 0}`, unit] as const
      const excused = all.filter(({ excuse }) => excuse !== undefined).sort((a, b) => a.excuse! < b.excuse! ? -1 : 1)
      if (excused.length === 0) return [line(...head, "0")]
      return excused.map(({ broken, excuse, units }, index) =>
        index === 0 ? line(...head, `${units}`, `${broken}`, excuse) : line("", "", "", `${units}`, `${broken}`, excuse)
      )
    })
  })
  return [line("checker", "judged", "", "excused", "needed", "because"), ...lines].join("\n")
}
