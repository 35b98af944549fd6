/** Runs the rounds of a figure and of its yardsticks, and prints the results. */
import process from "node:process"
import { currentRuntimeName, type RuntimeName } from "../scripts/runtimes.ts"
import { reportFailure } from "./logs.ts"

/** Units of figures. With `ops/s` more is better, with all others less. */
export type Unit = "ops/s" | "us" | "ms" | "s" | "bytes" | "GB" | "bytes/s" | "ms/s" | "%" | "names"

export type Params = Readonly<Record<string, number | string>>

/** The printed result of a figure: one JSON object per line. */
export interface Line {
  readonly id: string
  readonly runtime: RuntimeName
  /** The median of all rounds. */
  readonly value: number
  readonly unit: Unit
  readonly yardstick?: string
  readonly yardstickValue?: number
  /** The figure by its yardstick, for rates and for times. */
  readonly ratio?: number
  /** The lowest and the highest ratio of a round to the yardstick's round that followed it. */
  readonly range?: readonly [number, number]
  readonly rounds: number
  /** (max − min) / median */
  readonly spread: number
  readonly params: Params
}

/** How much is done. `quick` is for a look, in a fraction of the time: fewer rounds of less. */
export interface Options {
  readonly quick: boolean
  /** The length of rounds that end by time, in place of their default. */
  readonly roundMs?: number | undefined
  readonly rounds?: number | undefined
  /** Lets the other runtimes measure a round each, and resolves when they have done so. */
  readonly nextTurn?: (() => Promise<void>) | undefined
}

/** Measures those of a family's figures that are wanted, and prints a line each. */
export type Figures = (wanted: (id: string) => boolean, options: Options) => Promise<void>

/** Another library or program that does the same, measured in the same rounds. */
export interface Yardstick {
  readonly name: string
  /** The first of a figure is on its own line; each further one gets a line, whose id ends in this. */
  readonly suffix?: string
  readonly round: () => Promise<number>
}

export interface Figure {
  readonly id: string
  readonly unit: Unit
  readonly params: Params
  readonly round: () => Promise<number>
  readonly yardsticks?: ReadonlyArray<Yardstick>
  /** Limit of its rounds, where they take long. */
  readonly rounds?: number
  /** Further observations of the rounds, read after the last one. */
  readonly seen?: () => Params
}

/**
 * The least that a published ratio is measured in. Shorter rounds differ by half or more. A round that removes a node has no
 * fixed length and needs a new node, so `removals` is the number of such rounds.
 */
export const PUBLISHED = { rounds: 5, roundMs: 2000, removals: 3 } as const

export const roundsOf = ({ quick, rounds }: Options): number => rounds ?? (quick ? 3 : 7)

/** The length of rounds that end by time. */
export const roundMsOf = ({ quick, roundMs }: Options): number => roundMs ?? (quick ? 100 : 200)

/**
 * Makes rounds of about `ms` of a workload that takes a number of calls and returns their rate. The first round has
 * `firstCalls`, and each further one as many as fit at the last rate, in hundreds.
 */
export const lasting = (
  ms: number,
  firstCalls: number,
  round: (calls: number) => Promise<number>
): () => Promise<number> => {
  let calls = firstCalls
  return async () => {
    const perSecond = await round(calls)
    calls = 100 * Math.ceil(perSecond * ms / 1000 / 100)
    return perSecond
  }
}

export const median = (values: ReadonlyArray<number>): number => {
  const sorted = [...values].sort((a, b) => a - b)
  const middle = sorted.length >> 1
  const upper = sorted[middle] ?? 0
  return sorted.length % 2 === 1 ? upper : ((sorted[middle - 1] ?? 0) + upper) / 2
}

/** Three digits, or an integer. */
export const rounded = (n: number): number => Math.abs(n) >= 1000 ? Math.round(n) : Number(n.toPrecision(3))

export const spreadOf = (values: ReadonlyArray<number>): number => {
  const middle = median(values)
  return middle === 0 ? 0 : (Math.max(...values) - Math.min(...values)) / Math.abs(middle)
}

const rangeOf = (values: ReadonlyArray<number>, others: ReadonlyArray<number>): readonly [number, number] => {
  const ratios = values.map((value, round) => value / (others[round] ?? median(others)))
  return [rounded(Math.min(...ratios)), rounded(Math.max(...ratios))]
}

/** The line of a figure whose rounds came to `values`, those of its yardstick to `others`. */
export const lineOf = (
  figure: Pick<Figure, "id" | "unit" | "params">,
  values: ReadonlyArray<number>,
  yardstick?: { readonly name: string; readonly values: ReadonlyArray<number> }
): Line => {
  const value = median(values)
  const beside = yardstick === undefined ? undefined : median(yardstick.values)
  return {
    id: figure.id,
    runtime: currentRuntimeName,
    value: rounded(value),
    unit: figure.unit,
    ...yardstick !== undefined && beside !== undefined && {
      yardstick: yardstick.name,
      yardstickValue: rounded(beside),
      ...beside !== 0 && { ratio: rounded(value / beside), range: rangeOf(values, yardstick.values) }
    },
    rounds: values.length,
    spread: rounded(spreadOf(values)),
    params: figure.params
  }
}

export const print = (line: Line): void => void process.stdout.write(JSON.stringify(line) + "\n")

/** Seconds of a processor that this program has used so far. */
const cpuSecondsSoFar = (): number => {
  const { system, user } = process.cpuUsage()
  return (system + user) / 1e6
}

/** The value of a round, and the share of a processor that this program used meanwhile. */
const withCpu = async (round: () => Promise<number>): Promise<readonly [value: number, share: number]> => {
  const [since, before] = [performance.now(), cpuSecondsSoFar()]
  const value = await round()
  return [value, (cpuSecondsSoFar() - before) / (performance.now() - since) * 1000]
}

const complain = (what: string, error: unknown): void => {
  process.exitCode = 1
  reportFailure(`${what} failed on ${currentRuntimeName}: ${error instanceof Error ? error.stack : error}`)
}

/**
 * Runs a warm-up round, then the measured rounds, each followed by one of every yardstick in the same turn. Returns the
 * figure's lines.
 */
export const linesOf = async (figure: Figure, options: Options): Promise<Array<Line>> => {
  const values: Array<number> = []
  const shares: Array<number> = []
  let yardsticks = (figure.yardsticks ?? []).map((yardstick) => ({ ...yardstick, values: new Array<number>() }))
  const [first] = yardsticks
  const rounds = Math.min(roundsOf(options), figure.rounds ?? Infinity)
  for (let round = -1; round < rounds; round++) {
    await options.nextTurn?.()
    const [value, share] = await withCpu(figure.round)
    if (round >= 0) {
      values.push(value)
      shares.push(share)
    }
    for (const yardstick of yardsticks) {
      try {
        const other = await yardstick.round()
        if (round >= 0) yardstick.values.push(other)
      } catch (error) {
        complain(`${figure.id}, its yardstick ${yardstick.name},`, error)
        yardsticks = yardsticks.filter((one) => one !== yardstick)
      }
    }
  }
  const main = { ...figure, params: { ...figure.params, ...figure.seen?.(), cpu: rounded(median(shares)) } }
  const others = yardsticks.filter((one) => one !== first)
  return [
    // no other yardstick replaces a first one that has failed, since the figure's goal refers to that
    lineOf(main, values, yardsticks.find((one) => one === first)),
    ...others.map((other) => lineOf({ ...main, id: `${figure.id}.${other.suffix ?? other.name}` }, values, other))
  ]
}

export const measure = async (figure: Figure, options: Options): Promise<void> =>
  (await linesOf(figure, options)).forEach(print)

/** Measures the wanted figures in order. If one fails, the error is printed, and the others are still measured. */
export const eachWanted = async (
  wanted: (id: string) => boolean,
  figures: Readonly<Record<string, () => Promise<void>>>
): Promise<void> => {
  for (const [id, run] of Object.entries(figures)) if (wanted(id)) await run().catch((error) => complain(id, error))
}

/** Seconds that it takes. */
export const seconds = async (run: () => unknown): Promise<number> => {
  const startedAt = performance.now()
  await run()
  return (performance.now() - startedAt) / 1000
}

/** Processor time of a round, in seconds: the load of the machine doesn't affect it. */
export const cpuSeconds = async (run: () => unknown): Promise<number> => {
  const before = cpuSecondsSoFar()
  await run()
  return cpuSecondsSoFar() - before
}

/** Makes `count` calls, split among `callers` promises, each of which works in sequence. */
export const concurrently = async (callers: number, count: number, call: () => Promise<unknown>): Promise<void> => {
  const caller = async (share: number): Promise<void> => {
    for (let i = 0; i < share; i++) await call()
  }
  await Promise.all(Array.from({ length: callers }, () => caller(count / callers)))
}

/** Indexes below `size` in random order with repetition, the same in every run. */
export const randomIndexes = (count: number, size: number): Uint32Array => {
  const indexes = new Uint32Array(count)
  let seed = 0x9e3779b9
  for (let i = 0; i < count; i++) {
    // xorshift
    seed ^= seed << 13
    seed ^= seed >>> 17
    seed ^= seed << 5
    indexes[i] = (seed >>> 0) % size
  }
  return indexes
}

const isRecord = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === "object" && value !== null

/** Parses a printed line; returns `undefined` for anything else. */
export const readLine = (text: string): Line | undefined => {
  let value: unknown
  try {
    value = JSON.parse(text)
  } catch {
    return undefined
  }
  if (!isRecord(value) || typeof value["id"] !== "string" || typeof value["runtime"] !== "string") return undefined
  if (typeof value["value"] !== "number" || typeof value["unit"] !== "string") return undefined
  if (typeof value["spread"] !== "number" || !isRecord(value["params"])) return undefined
  return value as unknown as Line
}
