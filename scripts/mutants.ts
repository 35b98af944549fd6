/**
 * `npm run sim:mutants` puts the bugs of test/mutants into temporary copies of the project, one at a time, and shows
 * that each is caught. The last line is `N passed, N failed`, where "passed" means caught.
 *
 *   --list         what there is            --only A,B  these only
 *   --check        only looks for stale identifiers, and runs nothing
 *   --jobs N       at a time (default 2)
 *   --search N     number of seeds that are tried for a mutant that is not caught (default 100)
 *
 * The runner takes these steps for each mutant:
 *
 * 1. It replaces a string that occurs exactly once in one file. If the string is missing, the mutant is broken, and you
 *    have to update the mutant.
 * 2. If the mutant lists seeds, it runs them. With `lives: true` or `rooms: true`, they are seeds of that simulation. A
 *    seed catches the mutant if a guarantee breaks with the mutant and holds without it.
 * 3. If no seed catches the mutant, it runs the test that the mutant names. That test must fail with the mutant and
 *    pass without it.
 * 4. For a missed mutant, it tries a hundred more seeds (`--search`). If one of them exposes the bug, add that seed to
 *    the mutant.
 *
 * A mutant is also _broken_, and fails the run, if it uses an identifier that the code doesn't have. Its test would
 * fail because the code throws, and not because the test detects the bug. `--check` finds such mutants. It ignores
 * ordinary type errors, since a mutant may break a type on purpose (`test/mutants/stale.ts`). Don't hide an identifier
 * from it with a cast: the runner doesn't count a `ReferenceError` or a similar error as a catch, but the engine
 * catches many such errors before the runner sees them.
 */
import process from "node:process"
import { parseArgs } from "node:util"
import { mutants as all } from "../test/mutants/all.ts"
import { removeCopies } from "../test/mutants/copy.ts"
import { endChildren, Judge, type Verdict } from "../test/mutants/judge.ts"
import type { Mutant } from "../test/mutants/mutant.ts"
import { findStale } from "../test/mutants/stale.ts"

const { values } = parseArgs({
  options: {
    list: { type: "boolean", default: false },
    check: { type: "boolean", default: false },
    only: { type: "string" },
    jobs: { type: "string", default: "2" },
    search: { type: "string", default: "100" }
  }
})

const stop = (message: string): never => {
  console.error(`mutants: ${message}`)
  return process.exit(2)
}

const count = (text: string, what: string): number => {
  const number = Number(text)
  return Number.isSafeInteger(number) && number >= 0 ? number : stop(`--${what} takes a whole number, not "${text}"`)
}

const chosen = (): ReadonlyArray<Mutant> => {
  const wanted = values.only?.split(",")
  const unknown = wanted?.find((id) => !all.some((mutant) => mutant.id === id))
  if (unknown !== undefined) return stop(`there is no mutant "${unknown}"; --list says what there is`)
  return all.filter(({ id }) => wanted?.includes(id) ?? true)
}

const width = Math.max(...all.map(({ id }) => id.length))
const ruleWidth = Math.max(...all.map(({ rule }) => rule.length))

interface Judged {
  readonly mutant: Mutant
  readonly verdict: Verdict
}

const caughtBy = (verdict: Verdict): string => {
  switch (verdict._tag) {
    case "Simulation":
      return `simulation, ${verdict.repeat}: ${verdict.violation.split(":")[0]}`
    case "Test":
      return `${verdict.file}: ${verdict.title}`
    case "Missed":
      return `NOT CAUGHT: ${verdict.detail}`
    case "Broken":
      return verdict.detail
  }
}

const SIGNS: Record<Verdict["_tag"], string> = {
  Simulation: "caught",
  Test: "caught",
  Missed: "MISSED",
  Broken: "BROKEN"
}

const judgeAll = async (mutants: ReadonlyArray<Mutant>): Promise<ReadonlyArray<Judged>> => {
  const judge = new Judge({ search: count(values.search, "search"), mutants })
  const judged = new Map<string, Judged>()
  const waiting = [...mutants]
  const work = async (): Promise<void> => {
    for (let mutant = waiting.shift(); mutant !== undefined; mutant = waiting.shift()) {
      const since = performance.now()
      const verdict = await judge.judge(mutant)
      judged.set(mutant.id, { mutant, verdict })
      const seconds = ((performance.now() - since) / 1000).toFixed(1)
      const sign = SIGNS[verdict._tag]
      console.log(`${sign}  ${mutant.id.padEnd(width)}  ${seconds.padStart(5)} s  ${caughtBy(verdict)}`)
    }
  }
  try {
    const jobs = Math.max(1, Math.min(mutants.length, count(values.jobs, "jobs")))
    await Promise.all(Array.from({ length: jobs }, work))
  } finally {
    judge.close()
  }
  return mutants.map(({ id }) => judged.get(id)!)
}

for (const signal of ["SIGINT", "SIGTERM"] as const) {
  process.once(signal, () => {
    endChildren()
    removeCopies()
    process.exit(1)
  })
}

const mutants = chosen()
if (values.list) {
  for (const { id, rule, what } of mutants) console.log(`${id.padEnd(width)}  ${rule.padEnd(ruleWidth)}  ${what}`)
} else if (values.check) {
  const stale = await findStale(mutants)
  for (const [id, reason] of stale) console.log(`BROKEN  ${id.padEnd(width)}  ${reason}`)
  console.log(`${mutants.length - stale.size} passed, ${stale.size} failed`)
  process.exitCode = stale.size > 0 ? 1 : 0
} else {
  const judged = await judgeAll(mutants)
  const passed = judged.filter(({ verdict }) => SIGNS[verdict._tag] === "caught").length
  console.log(`\n${passed} passed, ${judged.length - passed} failed`)
  process.exitCode = passed < judged.length || judged.length === 0 ? 1 : 0
}
