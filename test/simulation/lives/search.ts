/**
 * Searches for an order of actions that fits the model and their times, depth first and with a cache (Wing and Gong, "Testing
 * and Verifying Concurrent Objects", 1993; Lowe, "Testing for Linearizability", 2017).
 */
import type { Demand, Possible } from "./demands.ts"
import { type State, step } from "./model.ts"

/** A `Demand` is the first one that no order reaches. */
export type Verdict = "explained" | "undecided" | Demand

export interface SearchOptions {
  /** Whether a life or its last value may vanish at any time. This tells a loss from other violations. */
  readonly mayLose?: boolean
  /** The number of positions after which the search gives up. */
  readonly budget?: number
}

/** A prefix of an order. `met` and `spent` have a bit for each demand and each possible action. */
interface Position {
  readonly state: State
  readonly met: bigint
  readonly spent: bigint
  readonly nowMs: number
}

const byEnd = (a: Possible, b: Possible): number => a.toMs === b.toMs ? 0 : a.toMs - b.toMs
const withBits = <A extends Possible>(all: ReadonlyArray<A>) =>
  all.toSorted(byEnd).map((one, at) => ({ ...one, bit: 1n << BigInt(at) }))
const isSubset = (some: bigint, all: bigint): boolean => (some & all) === some

/** The texts of all states that lead to one that somebody has seen. */
const shownBy = (all: ReadonlyArray<Possible>): ReadonlySet<string> =>
  new Set(all.flatMap(({ action }) => {
    const saw = "saw" in action ? action.saw ?? "" : ""
    return [...saw.matchAll(/[:,]/g)].map(({ index }) => saw.slice(0, index + 1))
  }))

export const search = (
  allDemands: ReadonlyArray<Demand>,
  allPossibles: ReadonlyArray<Possible>,
  { budget = 300_000, mayLose = false }: SearchOptions = {}
): Verdict => {
  const [demands, possibles] = [withBits(allDemands), withBits(allPossibles)]
  const shown = shownBy([...demands, ...possibles])
  const visited = new Map<string, ReadonlyArray<bigint>>()
  let furthest = 0
  let visits = 0

  /** Lives that nobody has seen differ only by their times. */
  const keyOf = (state: State): string =>
    state === "free" ? state : `${shown.has(state.text) ? state.text : ""} ${state.bornMs} ${state.expiresMs}`

  /** Notes a position. It is not new if the search was there before with at least the same actions left. */
  const isNew = ({ met, spent, state }: Position): boolean => {
    const key = `${met.toString(32)} ${keyOf(state)}`
    const before = visited.get(key) ?? []
    if (before.some((one) => isSubset(one, spent))) return false
    visited.set(key, [...before.filter((one) => !isSubset(spent, one)), spent])
    return true
  }

  const advance = (position: Position, toMs: number): Position => {
    const nowMs = Math.max(position.nowMs, toMs)
    const over = possibles.findLast((one) => one.toMs < nowMs)
    return { ...position, nowMs, spent: over === undefined ? position.spent : position.spent | (2n * over.bit - 1n) }
  }

  function* byPossibles(position: Position, limitMs: number): Generator<Position> {
    const tried = new Set([keyOf(position.state)])
    for (const { action, bit, fromMs } of possibles) {
      const state = fromMs > limitMs || position.spent & bit ? undefined : step(position.state, action)
      if (state === undefined) continue
      // a value that nobody has seen explains nothing
      if (action._tag === "Append" && state !== "free" && !shown.has(state.text)) continue
      // of actions with the same effect, the one that ends first leaves the most choices
      const effect = action._tag === "Stop" ? action._tag : keyOf(state)
      if (!tried.has(effect)) yield { ...position, state, spent: position.spent | bit }
      tried.add(effect)
    }
  }

  /** The positions after each action that can begin by `limitMs`, when the next demand ends. */
  function* successors(position: Position, limitMs: number): Generator<Position> {
    const { met, nowMs, state } = position
    for (const { action, bit, fromMs } of demands) {
      const next = fromMs > limitMs || met & bit ? undefined : step(state, action)
      if (next === undefined) continue
      yield advance({ ...position, state: next, met: met | bit }, fromMs)
      // a read that fits now gains nothing by waiting
      if (fromMs <= nowMs && (action._tag === "Present" || action._tag === "Absent")) return
    }
    if (state !== "free") {
      if (mayLose || state.expiresMs <= limitMs) yield { ...position, state: "free" }
      if (mayLose) yield { ...position, state: { ...state, text: state.text.replace(/\d+,$/, "") } }
    }
    yield* byPossibles(position, limitMs)
  }

  const completes = (position: Position): boolean => {
    const first = demands.findIndex(({ bit }) => !(position.met & bit))
    if (first < 0) return true
    furthest = Math.max(furthest, first)
    if (++visits > budget || !isNew(position)) return false
    for (const next of successors(position, demands[first]!.toMs)) if (completes(next)) return true
    return false
  }

  if (completes({ state: "free", met: 0n, spent: 0n, nowMs: 0 })) return "explained"
  return visits > budget ? "undecided" : demands[furthest]!
}
