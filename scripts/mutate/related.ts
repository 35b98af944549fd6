/** Decides which test files may notice a mutant, and in which order to try them. */
import { basename, dirname } from "node:path/posix"
import { covers, offsetIn, sizeOf, type TestRecord } from "./coverage.ts"
import type { Mutant } from "./mutant.ts"

export interface Test extends TestRecord {
  readonly path: string
  /** Whether the file differs from the commit that the run compares with. */
  readonly isChanged: boolean
}

/** The weights of the evidence that a test executes a mutant. */
const REACH = { certain: 1, probable: 0.2, possible: 0.002 } as const

/** The time that vitest adds to each file. It also keeps trivial files from filling the first places. */
const OVERHEAD_MS = 30

const wordsOf = (path: string): ReadonlyArray<string> =>
  basename(path).split(".")[0]!.split(/(?=[A-Z])/).map((word) => word.toLowerCase().replace(/s$/, ""))

/** Returns a factor for the similarity of two paths. */
const affinityOf = (source: string, test: string): number => {
  const [words, testWords] = [wordsOf(source), wordsOf(test)]
  const name = words.join() === testWords.join() ? 30 : words.some((word) => testWords.includes(word)) ? 3 : 1
  return name * (dirname(source).split("/").slice(1).some((folder) => test.includes(`/${folder}/`)) ? 3 : 1)
}

/**
 * Returns all tests that can reach a mutant, with the most promising first. A test is promising if it has changed, is
 * named like the source, executes much of that source, and is fast. `textOf` returns a recorded version of a source.
 */
export const rankTests = (
  { path, source, start }: Mutant,
  tests: ReadonlyArray<Test>,
  textOf: (version: string) => string
): ReadonlyArray<Test> => {
  const records = tests.flatMap(({ sources }) => sources[path] ?? [])
  const versions = new Set(records.map(({ version }) => version))
  const offsets = new Map([...versions].map((version) => [version, offsetIn(textOf(version), source, start)]))
  const runsAtImport = records.some(({ imported, version }) => covers(imported, offsets.get(version) ?? -1))
  const maxSize = Math.max(1, ...records.map(({ tested }) => sizeOf(tested)))

  const reachOf = ({ sources }: Test): number => {
    const record = sources[path]
    if (record === undefined) return runsAtImport || records.length === 0 ? REACH.possible : 0
    const offset = offsets.get(record.version)
    if (offset !== undefined && covers(record.tested, offset)) return REACH.certain
    // In a changed file, a test may reach a line that it didn't reach when it was recorded.
    if (offset === undefined || runsAtImport) return REACH.probable
    return textOf(record.version) === source ? 0 : REACH.possible
  }
  const scoreOf = (test: Test): number => {
    const share = sizeOf(test.sources[path]?.tested ?? []) / maxSize
    const relevance = reachOf(test) * affinityOf(path, test.path) * (test.isChanged ? 30 : 1) * (0.02 + share ** 4)
    return relevance / Math.sqrt(test.durationMs + OVERHEAD_MS)
  }
  return tests.map((test) => ({ test, score: scoreOf(test) })).filter(({ score }) => score > 0)
    .sort((a, b) => b.score - a.score).map(({ test }) => test)
}

/** Returns the first test, and each further one that still fits into the budget. */
export const withinBudget = (ranked: ReadonlyArray<Test>, budgetMs: number): ReadonlyArray<Test> => {
  let spentMs = 0
  return ranked.filter(({ durationMs }, at) => {
    const fits = at === 0 || spentMs + durationMs + OVERHEAD_MS <= budgetMs
    if (fits) spentMs += Math.min(durationMs + OVERHEAD_MS, budgetMs / 2)
    return fits
  })
}
