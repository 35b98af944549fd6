/** The load on counters, the same for Sworm and for each yardstick: rounds that end by time, with every answer checked. */
import { type Options, roundMsOf } from "../measure.ts"

/** Adds one to the counter of a name, which is created if it is new, and returns the count. */
export type Increment = (name: string) => Promise<number>

export const CALLERS = 100
export const NAMES = 1000
/** Callers of names that are new. */
export const FIRST_CALLERS = 20
/** An entry of a history is its number, padded to this length. */
export const ENTRY_BYTES = 100
/** Entries that a read of a history returns. */
export const LATEST = 50

export interface Round {
  readonly calls: number
  readonly perSecond: number
}

/**
 * Lets each caller work in sequence until the time is over, or `limit` calls have begun. Calls that are under way then are
 * awaited, and their time counts.
 */
export const timedRound = async (
  callers: number,
  ms: number,
  call: (caller: number) => Promise<unknown>,
  limit: number = Infinity
): Promise<Round> => {
  const since = performance.now()
  let calls = 0
  await Promise.all(Array.from({ length: callers }, async (_, caller) => {
    while (calls < limit && performance.now() - since < ms) {
      calls++
      await call(caller)
    }
  }))
  return { calls, perSecond: 1000 * calls / (performance.now() - since) }
}

/** V8 still compiles the code of a stored call after 10,000 calls. */
export const warmUpMsOf = ({ quick }: Options): number => quick ? 300 : 3000

/** Lengthens the first round, which doesn't count, so that the compiler has finished before the others. */
export const afterWarmUp = <A>(options: Options, round: (ms: number) => Promise<A>): () => Promise<A> => {
  let rounds = 0
  return () => round(rounds++ === 0 ? warmUpMsOf(options) : roundMsOf(options))
}

export const expectAnswer = (name: string, answer: unknown, expected: number): void => {
  if (answer !== expected) throw new Error(`${name} has answered ${answer}, not ${expected}`)
}

/** Checks that the answers are the counts after `before`, in any order. Returns the highest. */
export const expectEachOnce = (name: string, answers: ReadonlyArray<number>, before: number): number => {
  answers.toSorted((a, b) => a - b).forEach((answer, at) => expectAnswer(name, answer, before + at + 1))
  return before + answers.length
}

/** Gives each caller its own share of `NAMES` in turn, so that the order of a name's answers is known. */
export const takingTurns = (): (caller: number) => number => {
  const share = NAMES / CALLERS
  const turns = new Array<number>(CALLERS).fill(0)
  return (caller) => caller * share + turns[caller]!++ % share
}

export class Load {
  readonly #increment: Increment
  readonly #counts = new Map<string, number>()
  readonly #next = takingTurns()
  #newNames = 0

  constructor(increment: Increment) {
    this.#increment = increment
  }

  async #call(name: string): Promise<void> {
    const expected = (this.#counts.get(name) ?? 0) + 1
    this.#counts.set(name, expected)
    expectAnswer(name, await this.#increment(name), expected)
  }

  /** Creates the names of `one` and `many`, so that no round pays for that. */
  async prepare(): Promise<this> {
    let at = 0
    await timedRound(FIRST_CALLERS, Infinity, () => this.#call(`name-${at++}`), NAMES)
    return this
  }

  /** One caller of one name. */
  one(ms: number): Promise<Round> {
    return timedRound(1, ms, () => this.#call("name-0"))
  }

  /** `CALLERS` callers of `NAMES` names. */
  many(ms: number): Promise<Round> {
    return timedRound(CALLERS, ms, (caller) => this.#call(`name-${this.#next(caller)}`))
  }

  /** `CALLERS` callers of one name. */
  async hot(ms: number): Promise<Round> {
    const answers: Array<number> = []
    const round = await timedRound(CALLERS, ms, async () => answers.push(await this.#increment("hot")))
    this.#counts.set("hot", expectEachOnce("hot", answers, this.#counts.get("hot") ?? 0))
    return round
  }

  /** `FIRST_CALLERS` callers of names that don't exist yet. */
  first(ms: number): Promise<Round> {
    return timedRound(FIRST_CALLERS, ms, () => this.#call(`new-${this.#newNames++}`))
  }
}

export const rate = async (round: Promise<Round>): Promise<number> => (await round).perSecond
