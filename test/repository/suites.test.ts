// The arrangement of the tests: every test is reachable by a command, and those that claim virtual time have it.
import { readFileSync } from "node:fs"
import { describe, expect, it } from "vitest"
import { runtimeNames } from "../../scripts/runtimes.ts"
import { allPlan, ciList, ciPlan, type Stage, withoutNode } from "../../scripts/test/plans.ts"
import { dependsOnRuntime, suiteOf, testFiles } from "../suites.ts"

const files = testFiles()
const textOf = (file: string): string => readFileSync(new URL(`../../${file}`, import.meta.url), "utf8")

/** Each file of a plan with its runtime. */
const runsOf = (plan: ReadonlyArray<Stage>): ReadonlyArray<string> =>
  plan.flatMap((stage) => "files" in stage ? stage.files.map((file) => `${stage.runtime} ${file}`) : [])

describe("the suites", () => {
  it.each([
    ["long.test.ts", "quick", false],
    ["codec.portable.test.ts", "quick", true],
    ["model.long.test.ts", "long", false],
    ["tls.real.portable.test.ts", "real", true]
  ])("are derived from file names: %s is %s", (name, ...expected) => {
    const file = `test/folder/${name}`
    expect([suiteOf(file), dependsOnRuntime(file)]).toEqual(expected)
  })

  it("have no file with an unknown suffix, which would count as quick", () => {
    const wellNamed = /\/[\w-]+(\.(long|real))?(\.portable)?\.test\.ts$/
    expect(files.filter((file) => !wellNamed.test(file))).toEqual([])
  })

  it("have tests in real time only in the real suite", () => {
    const others = files.filter((file) => suiteOf(file) !== "real" && file !== "test/repository/suites.test.ts")
    expect(others.filter((file) => /\bit\.live[(.]|\)\.live\(|excludeTestServices: true/.test(textOf(file)))).toEqual(
      []
    )
    expect(files.filter((file) => file.startsWith("test/engine/") && suiteOf(file) === "real")).toEqual([])
  })

  it("have no test in `npm test` that needs a server or a browser", () => {
    const quick = files.filter((file) => suiteOf(file) === "quick")
    expect(quick.filter((file) => /\bneeding\(/.test(textOf(file)))).toEqual([])
  })
})

describe("the commands", () => {
  it("`npm run test:all` runs every file, and also on Deno and Bun if the file depends on the runtime", () => {
    const wanted = files.flatMap((file) =>
      (dependsOnRuntime(file) ? runtimeNames : ["node"]).map((runtime) => `${runtime} ${file}`)
    )
    expect(runsOf(allPlan(files)).toSorted()).toEqual(wanted.toSorted())
  })

  it("CI runs a file for each entry of its list", () => {
    const runs = runsOf(ciPlan(files))
    expect(ciList.filter((prefix) => !runs.some((run) => run.startsWith(`node ${prefix}`)))).toEqual([])
  })

  it("run each file once on another runtime if the machine has no current Node", () => {
    const runs = runsOf(withoutNode(allPlan(files), "deno")).filter((run) => !run.startsWith("bun "))
    expect(runs.toSorted()).toEqual(files.map((file) => `deno ${file}`))
  })
})
