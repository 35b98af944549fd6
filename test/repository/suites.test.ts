// The arrangement of the tests: every test is reachable by a command, and those that claim virtual time have it.
import { readFileSync } from "node:fs"
import { assert, describe, expect, it } from "vitest"
import { runtimeNames } from "../../scripts/runtimes.ts"
import { allPlan, ciPlan, leftOutBy, quickPlan, SHARES, type Stage, withoutNode } from "../../scripts/test/plans.ts"
import { isInShare, parseShare } from "../support/share.ts"
import { dependsOnRuntime, isInMemory, suiteOf, testFiles } from "../suites.ts"
import { touchedBy } from "../../scripts/test/touched.ts"

const files = testFiles()
const textOf = (file: string): string => readFileSync(new URL(`../../${file}`, import.meta.url), "utf8")

/** Each file of a plan with its runtime. */
const runsOf = (plan: ReadonlyArray<Stage>): ReadonlyArray<string> =>
  plan.flatMap((stage) => "files" in stage ? stage.files.map((file) => `${stage.runtime} ${file}`) : [])

const shares = Array.from({ length: SHARES }, (_, index) => ({ index, of: SHARES }))

describe("the suites", () => {
  it.each([
    ["long.test.ts", "quick", true, false],
    ["codec.portable.test.ts", "quick", true, true],
    ["readme.live.test.ts", "quick", false, false],
    ["model.long.test.ts", "long", true, false],
    ["tls.shared.portable.test.ts", "shared", false, true]
  ])("are read from names: %s is %s", (name, ...expected) => {
    const file = `test/folder/${name}`
    expect([suiteOf(file), isInMemory(file), dependsOnRuntime(file)]).toEqual(expected)
  })

  it("have no file with an unknown mark, which would count as quick", () => {
    const wellNamed = /\/[\w-]+(\.(live|long|always|cases|shared|whole))?(\.portable)?\.test\.ts$/
    expect(files.filter((file) => !wellNamed.test(file))).toEqual([])
  })

  it("have no test in real time among those in memory", () => {
    expect(
      files.filter((file) => isInMemory(file) && file !== "test/repository/suites.test.ts").filter((file) =>
        /\bit\.live[(.]|\)\.live\(|excludeTestServices: true/.test(textOf(file))
      )
    ).toEqual([])
    expect(files.filter((file) => file.startsWith("test/engine/") && !isInMemory(file))).toEqual([])
  })

  it("have no test in `npm test` that needs a server or a browser", () => {
    const quick = files.filter((file) => suiteOf(file) === "quick")
    expect(quick.filter((file) => /\bneeding\(/.test(textOf(file)))).toEqual([])
  })
})

describe("the commands", () => {
  it("`npm run test:all` runs every file on every runtime, except the builds of the whole project", () => {
    const wanted = files.flatMap((file) =>
      (suiteOf(file) === "whole" ? ["node"] : runtimeNames).map((runtime) => `${runtime} ${file}`)
    )
    expect(runsOf(allPlan(files)).toSorted()).toEqual(wanted.toSorted())
  })

  it("the shares of CI together run all other files, on Deno and Bun if they depend on the runtime", () => {
    const wanted = files.filter((file) => suiteOf(file) !== "whole").flatMap((file) =>
      (dependsOnRuntime(file) ? runtimeNames : ["node"]).map((runtime) => `${runtime} ${file}`)
    )
    const runs = runsOf([...quickPlan(files), ...shares.flatMap((share) => ciPlan(files, share, 1))])
    expect([...new Set(runs)].sort()).toEqual(wanted.toSorted())
  })

  it("each share of CI has all tests in memory, and stored data and a cluster of the latest release", () => {
    const wanted = files.filter((file) => isInMemory(file) || file.startsWith("test/released/latest/"))
    for (const share of shares) {
      const runs = new Set(runsOf([...quickPlan(files), ...ciPlan(files, share, 1)]))
      expect(wanted.filter((file) => !runs.has(`node ${file}`))).toEqual([])
    }
  })

  it("give a reason for each file that they leave out", () => {
    expect(leftOutBy(quickPlan(files), files)).toHaveLength(files.length)
    expect(leftOutBy(allPlan(files), files)).toHaveLength(files.filter((file) => suiteOf(file) === "whole").length)
  })
})

describe("a share", () => {
  it("has each item, if no other has it", () => {
    for (let at = 0; at < 3 * SHARES; at++) expect(shares.filter((share) => isInShare(share, at))).toHaveLength(1)
  })

  it("is written like 3/8", () => {
    expect(parseShare("3/8")).toEqual({ index: 2, of: 8 })
    for (const text of ["0/8", "9/8", "3", "", "a/b"]) expect(() => parseShare(text)).toThrow("like 3/8")
  })
})

describe("a change", () => {
  const shared = (name: string): string => `test/${name}.shared.test.ts`
  const some = [
    ...["sql/backup", "sql/copy", "sql/rights", "observe/cli", "web/calls"].map(shared),
    "test/sql/groupCommit.test.ts"
  ]

  it.each([
    ["docs/state.md", []],
    ["adapters/sql/rights.ts", ["sql/rights", "sql/copy", "sql/backup"]],
    ["adapters/cli/main.ts", ["observe/cli"]],
    ["test/sql/copy.shared.test.ts", ["sql/copy"]],
    ["test/web/support.ts", ["web/calls"]]
  ])("of %s selects the tests in real time that concern it", (path, names) => {
    const touched = touchedBy([path], some, 1)
    assert.deepStrictEqual(touched, names.map(shared))
    const plan = ciPlan(some, { index: 31, of: 32 }, 1, touched)
    assert.includeMembers(plan.flatMap((stage) => "files" in stage ? stage.files : []), [...touched])
  })
})

describe("a machine without a current Node", () => {
  it("runs each file of Node once on the substitute, except for those that start Node", () => {
    const [quick] = quickPlan(files)
    expect(withoutNode([quick!], "deno")).toEqual([{ ...quick, runtime: "deno" }])
    const others = allPlan(files).filter((stage) => "files" in stage && stage.runtime !== "node")
    expect(runsOf(withoutNode(allPlan(files), "deno"))).toEqual(runsOf(others))
  })
})
