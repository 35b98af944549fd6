// The mutants of `npm run sim:mutants` still apply to the sources, and the tests that catch them exist.
import { assert, it } from "@effect/vitest"
import { readdirSync, readFileSync } from "node:fs"
import { dirname, join } from "node:path"
import { fileURLToPath } from "node:url"
import { ciPlan } from "../../scripts/test/plans.ts"
import { mutants } from "../mutants/all.ts"
import { testFiles } from "../suites.ts"

it.each(mutants.map((mutant) => [mutant.id, mutant] as const))("%s", (_, { edits, programs, seeds, test }) => {
  for (const { file, find, replace } of edits) {
    const text = textOf(file)
    assert.strictEqual(text.split(find).length - 1, 1, `${file}: ${find}`)
    // a private name that the class does not have would break the module, and show nothing
    for (const name of replace.match(/#\w+/g) ?? []) assert.include(text, name, `${file}: ${replace}`)
  }
  if (programs === true) return
  if (test === undefined) return assert.isNotEmpty(seeds ?? [], "a test or a seed that catches it")
  const [file, title] = test
  assert.include(withCases(file), title, "a title of the file, or a part of one")
  assert.notMatch(title, /%[sdifj]|\$\{/, "a placeholder is not in the title of any test that runs")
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
  const named = new Set(mutants.flatMap(({ rule }) => rule.match(/\b[RH]\d+\b/g) ?? []))
  assert.isAbove(named.size, 30)
  assert.deepStrictEqual([...named].filter((one) => !page.includes(`### ${one} `) && !page.includes(`| ${one} |`)), [])
})

const pathOf = (file: string): string => fileURLToPath(new URL(`../../${file}`, import.meta.url))
const textOf = (file: string): string => readFileSync(pathOf(file), "utf8")

const CONFORMANCE = "src/testing/conformance"

/** The text of a test, with that of the cases which it shares with another backend's test. */
const withCases = (file: string): string => {
  const cases = [...textOf(file).matchAll(/from "(\.\/\w+Cases\.ts)"/g)].map(([, path]) => join(dirname(file), path!))
  if (file.startsWith("test/conformance/")) {
    cases.push(...readdirSync(pathOf(CONFORMANCE)).map((name) => join(CONFORMANCE, name)))
  }
  return [file, ...cases].map(textOf).join("\n")
}
