// The arrangement of the tests: every test is reachable by a command, and those that claim virtual time have it.
import { readFileSync } from "node:fs"
import { describe, expect, it } from "vitest"
import { runtimeNames } from "../../scripts/runtimes.ts"
import { allPlan, ciPlan, type Stage, withoutNode } from "../../scripts/test/plans.ts"
import { selectTests } from "../../scripts/test/selection.ts"
import { dependsOnRuntime, isNightlyOnly, suiteOf, testFiles } from "../suites.ts"

const files = testFiles()
const textOf = (file: string): string => readFileSync(new URL(`../../${file}`, import.meta.url), "utf8")

/** Each file of a plan with its runtime. */
const runsOf = (plan: ReadonlyArray<Stage>): ReadonlyArray<string> =>
  plan.flatMap((stage) => "files" in stage ? stage.files.map((file) => `${stage.runtime} ${file}`) : [])

describe("the suites", () => {
  it.each([
    ["long.test.ts", "quick", false],
    ["codec.portable.test.ts", "quick", true],
    ["dns.io.portable.test.ts", "quick", true],
    ["model.long.test.ts", "long", false],
    ["tls.real.portable.test.ts", "real", true]
  ])("are derived from file names: %s is %s", (name, ...expected) => {
    const file = `test/folder/${name}`
    expect([suiteOf(file), dependsOnRuntime(file)]).toEqual(expected)
  })

  it("have no file with an unknown suffix, which would count as quick", () => {
    const wellNamed = /\/[\w-]+(\.(io|long|real))?(\.portable)?\.test\.ts$/
    expect(files.filter((file) => !wellNamed.test(file))).toEqual([])
  })

  it("have tests in real time only in the real suite and in files with the suffix `io`", () => {
    const others = files.filter((file) =>
      suiteOf(file) !== "real" && !file.includes(".io.") && file !== "test/repository/suites.test.ts"
    )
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

describe("the arguments of `npm test`", () => {
  const some = ["test/a/one.test.ts", "test/a/two.long.test.ts", "test/b/three.real.test.ts"]
  const select = (args: string) => selectTests(args.split(" ").filter(Boolean), some)

  it.each([
    ["", "node one"],
    ["test/a", "node one, node two"],
    ["--suite real", "node three"],
    ["test/a --suite=long", "node two"],
    ["--runtime bun", "bun one"],
    ["--runtime deno --suite all", "deno one, deno two, deno three"],
    ["--runtime all test/b", "node three, deno three, bun three"],
    ["--suite all test/b", "node three, deno three, bun three"]
  ])("'%s' selects: %s", (args, expected) => {
    const runs = runsOf(select(args).stages).map((run) => run.replace(/test\/\w\/(\w+).*/, "$1"))
    expect(runs.toSorted()).toEqual(expected.split(", ").toSorted())
  })

  it.each([
    ["", true],
    ["--runtime bun", true],
    ["test/a", false],
    ["--suite quick", false],
    ["--suite all", false]
  ])("'%s' runs only one variant of each scenario: %s", (args, expected) => {
    const stages = select(args).stages.filter((stage) => "files" in stage)
    expect(new Set(stages.map((stage) => stage.hasOneVariant === true))).toEqual(new Set([expected]))
  })

  it("go to vitest unless they are its own", () => {
    expect(select("test/a -t title --suite long --bail=1").options).toEqual(["-t", "title", "--bail=1"])
  })

  it.each([
    ["--suite slow", "--suite must be one of: quick, long, real, ci, all"],
    ["--runtime", "--runtime must be one of"],
    ["--suite ci --runtime bun", "chooses its own runtimes"],
    ["test/c", 'no test file has "test/c"']
  ])("'%s' is rejected", (args, message) => expect(() => select(args)).toThrow(message))
})

describe("the commands", () => {
  it("`npm test -- --suite all` runs every file, and also on Deno and Bun if the file depends on the runtime", () => {
    const wanted = files.flatMap((file) =>
      (dependsOnRuntime(file) ? runtimeNames : ["node"]).map((runtime) => `${runtime} ${file}`)
    )
    expect(runsOf(allPlan(files)).toSorted()).toEqual(wanted.toSorted())
  })

  it("CI runs everything that `--suite all` runs, except for the files that are marked as nightly only", () => {
    const runs = runsOf([...selectTests([], files).stages, ...ciPlan(files)])
    const unmarked = files.filter((file) => !/^\/\/ nightly only/im.test(textOf(file)))
    expect(runs.toSorted()).toEqual(runsOf(allPlan(unmarked)).toSorted())
  })

  it("CI runs the main conformance cases on WebSockets, etcd and PostgreSQL", () => {
    const main = files.filter((file) => /\/(mainConformance|websocketMain)\./.test(file))
    expect(main.map(isNightlyOnly)).toEqual([false, false, false])
  })

  it("run each file once on another runtime if the machine has no current Node", () => {
    const runs = runsOf(withoutNode(allPlan(files), "deno")).filter((run) => !run.startsWith("bun "))
    expect(runs.toSorted()).toEqual(files.map((file) => `deno ${file}`))
  })
})
