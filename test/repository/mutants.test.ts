// The mutants of `npm run sim:mutants` still apply to the sources, and the tests that catch them exist.
import { assert, it } from "@effect/vitest"
import { existsSync, readFileSync } from "node:fs"
import { join } from "node:path"
import { root } from "../../scripts/run.ts"
import { ciPlan } from "../../scripts/test/plans.ts"
import { mutants } from "../mutants/all.ts"
import { whyNot } from "../mutants/copy.ts"
import type { Mutant } from "../mutants/mutant.ts"
import { testFiles } from "../suites.ts"

const textOf = (file: string): string => readFileSync(join(root, file), "utf8")

const rulesOf = ({ rule }: Mutant): ReadonlyArray<string> => rule.match(/\b[RH]\d+\b/g) ?? []

const isSimulated = ({ programs = false, seeds = [] }: Mutant): boolean => programs || seeds.length > 0

const whyStale = (mutant: Mutant): string | undefined => {
  const obstacle = whyNot(root, mutant.edits)
  if (obstacle !== undefined) return obstacle
  for (const { file, replace } of mutant.edits) {
    // A private name that the class doesn't have would break the module, and show nothing.
    const missing = replace.match(/#\w+/g)?.find((name) => !textOf(file).includes(name))
    if (missing !== undefined) return `${file} has no ${missing}`
  }
  if (mutant.test === undefined) return isSimulated(mutant) ? undefined : "it names no test or seed that catches it"
  const [file, title] = mutant.test
  if (!existsSync(join(root, file))) return `there is no ${file}`
  if (/%[sdifj]|\$\{/.test(title)) return `"${title}" has a placeholder, which no title of a running test has`
  return textOf(file).includes(title) ? undefined : `${file} has no title with "${title}"`
}

it("the mutants quote code and titles of tests that exist", () => {
  const stale = mutants.flatMap((mutant) => {
    const reason = whyStale(mutant)
    return reason === undefined ? [] : [`${mutant.id}: ${reason}`]
  })
  if (stale.length > 0) assert.fail(`Update these mutants in test/mutants:\n${stale.join("\n")}`)
})

it("each mutant has a numbered rule, a seed or a program", () => {
  const others = mutants.filter((mutant) => rulesOf(mutant).length === 0 && !isSimulated(mutant))
  assert.deepStrictEqual(others.map(({ id }) => id), [])
})

it("CI runs the seeds that catch mutants", () => {
  assert.include(
    ciPlan(testFiles()).flatMap((stage) => "files" in stage ? stage.files : []),
    "test/simulation/mutants.long.test.ts"
  )
})

it("each mutant has an id of its own, and names only rules and histories that the protocol has", () => {
  assert.strictEqual(new Set(mutants.map(({ id }) => id)).size, mutants.length)
  const page = textOf("docs/internals/protocol.md")
  const named = new Set(mutants.flatMap(rulesOf))
  assert.isAbove(named.size, 30)
  assert.deepStrictEqual([...named].filter((one) => !page.includes(`### ${one} `) && !page.includes(`| ${one} |`)), [])
})
