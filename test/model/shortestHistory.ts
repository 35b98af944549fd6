/** The exhaustive search of the small models of partitions, such as `quorum.ts`, `voters.ts` and `cutOffStates.ts`. */

export type Step<State> = readonly [label: string, State]

export interface Model<State> {
  readonly first: State
  readonly next: (state: State) => Iterable<Step<State>>
  /** Returns what is wrong in a state, if anything is. */
  readonly violation: (state: State) => string | undefined
  /** Two states with the same key have the same future. */
  readonly keyOf: (state: State) => string
}

export interface Exploration {
  readonly states: number
  /** The shortest history that ends in a violation, with the violation as its last line. Empty if there is none. */
  readonly history: ReadonlyArray<string>
}

interface Path {
  readonly label: string
  readonly before: Path | undefined
}

const labelsOf = (path: Path | undefined): Array<string> =>
  path === undefined ? [] : [...labelsOf(path.before), path.label]

/** Visits every reachable state, in the order of the length of its history. */
export const shortestHistory = <State>({ first, keyOf, next, violation }: Model<State>): Exploration => {
  const seen = new Set([keyOf(first)])
  let front: Array<readonly [State, Path | undefined]> = [[first, undefined]]
  while (front.length > 0) {
    const after: typeof front = []
    for (const [previous, before] of front) {
      for (const [label, state] of next(previous)) {
        const key = keyOf(state)
        if (seen.has(key)) continue
        seen.add(key)
        const what = violation(state)
        if (what !== undefined) return { states: seen.size, history: [...labelsOf(before), label, what] }
        after.push([state, { label, before }])
      }
    }
    front = after
  }
  return { states: seen.size, history: [] }
}
