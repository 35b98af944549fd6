// The parts of `npm run mutate` that need neither Stryker nor another process.
import { describe, expect, it } from "vitest"
import { optionsOf } from "../../scripts/mutate/arguments.ts"
import { covers, offsetIn, type SourceRecord, spansOf } from "../../scripts/mutate/coverage.ts"
import { Judge, type Runner, type Verdict } from "../../scripts/mutate/judge.ts"
import { diffOf, groupsOf, type Mutant, mutated, sampleOf } from "../../scripts/mutate/mutant.ts"
import { rankTests, withinBudget } from "../../scripts/mutate/related.ts"
import { mutantOf } from "../../scripts/mutate/stryker.ts"
import { linesOfDiff, linesToMutate } from "../../scripts/mutate/targets.ts"
import { isCurrent, judgingTests, type MappedTest } from "../../scripts/mutate/testMap.ts"

const PATH = "src/handoff/mover.ts"
const SOURCE = "const f = () => {\n  if (a) stop()\n  return b\n}\n"

const replacing = (code: string, replacement: string, source = SOURCE): Mutant => {
  const start = source.indexOf(code)
  const line = source.slice(0, start).split("\n").length
  return { path: PATH, source, line, start, end: start + code.length, replacement }
}

const testOf = (path: string, record?: Partial<SourceRecord>, rest?: Partial<MappedTest>): MappedTest => ({
  path,
  key: path,
  durationMs: 100,
  isChanged: false,
  sources: record === undefined ? {} : { [PATH]: { version: "1", tested: [], imported: [], ...record } },
  ...rest
})

describe("the lines to mutate", () => {
  const files = ["src/a/x.ts", "src/a/y.d.ts", "src/ab/z.ts", "scripts/s.ts", "test/t.ts"]
  const changed = files.map((path) => ({ path, from: 5, to: 9 }))
  const linesOf = (args: string): ReadonlyArray<string> =>
    linesToMutate(optionsOf(args.split(" ").filter(Boolean)), files, changed)
      .map(({ from, path, to }) => `${path}:${from}-${to}`)

  it.each([
    ["", ["src/a/x.ts:5-9", "src/ab/z.ts:5-9"]],
    ["./src/a/", ["src/a/x.ts:1-Infinity"]],
    ["src/a/x.ts:3 scripts/s.ts:7-20", ["scripts/s.ts:7-20", "src/a/x.ts:3-3"]],
    ["src/a/x.ts:7-20 --since main", ["src/a/x.ts:7-9"]],
    ["src/a/x.ts:10-20 --since main", []]
  ])("for the arguments %j", (args, lines) => expect(linesOf(args).toSorted()).toEqual(lines))

  it.each([
    ["src/missing.ts", `"src/missing.ts" doesn't exist`],
    ["test", `"test" has no TypeScript source`],
    ["src/a/x.ts:9-3", "invalid range"],
    ["--sample many", "--sample takes a whole number"],
    ["--jobs 0", "--jobs takes a whole number of at least 1"],
    ["--unknown", "--help lists the options"]
  ])("rejects %j", (args, message) => expect(() => linesOf(args)).toThrow(message))

  it("are the added and changed lines of a diff", () => {
    const diff = [
      "diff --git a/old.ts b/new.ts\n--- a/old.ts\n+++ b/new.ts",
      "@@ -1 +1 @@\n-a\n+b\n@@ -5,2 +4,0 @@\n-c\n-d\n@@ -9,0 +8,2 @@ f\n+e\n+f",
      "diff --git a/gone.ts b/gone.ts\n--- a/gone.ts\n+++ /dev/null\n@@ -1 +0,0 @@\n-a"
    ].join("\n")
    expect(linesOfDiff(diff)).toEqual([{ path: "new.ts", from: 1, to: 1 }, { path: "new.ts", from: 8, to: 9 }])
  })
})

describe("a mutant", () => {
  it.each([
    ["if (a && b) c", "if (a || b) c"],
    ["if (a && b && c) d", "if ((a || b) && c) d"],
    ["c || a && b", "c || (a || b)"]
  ])("keeps the structure of %j", (code, expected) => {
    const column = code.indexOf("a && b")
    const location = { start: { line: 1, column }, end: { line: 1, column: column + 6 } }
    const mutant = mutantOf(PATH, `x\n${code}`, { mutatorName: "LogicalOperator", location, replacement: "a || b" })
    expect([mutant.line, mutated(mutant.source, [mutant])]).toEqual([2, `x\n${expected}`])
  })

  it("is printed as a short diff", () => {
    expect(diffOf(replacing("stop()", ";"), "note")).toBe(`${PATH}:2 (note)\n  - if (a) stop()\n  + if (a) ;`)
    const block = `{\n${"  x()\n".repeat(20)}}`
    expect(diffOf(replacing(block, "{}", block))).toMatch(/- … \(18 more lines\)\n {2}\+ \{\}$/)
  })

  it("can be applied with others", () => {
    expect(mutated(SOURCE, [replacing("stop()", ";"), replacing("return b", "b")])).toContain("if (a) ;\n  b\n")
  })

  it("is not grouped with its neighbours", () => {
    const [first, near] = [replacing("stop()", ";"), replacing("return b", "b")]
    const [far, elsewhere] = [{ ...near, start: 9000, end: 9001 }, { ...first, path: "src/other.ts" }]
    expect(groupsOf([first, near, far, elsewhere])).toEqual([[first, far, elsewhere], [near]])
  })

  it("is drawn by the seed", () => {
    const all = Array.from({ length: 100 }, (_, at) => replacing("b", `${at}`))
    expect(new Set(sampleOf(all, 10, 1)).size).toBe(10)
    expect(sampleOf(all, 20, 1)).toEqual(expect.arrayContaining([...sampleOf(all, 10, 1)]))
    expect(sampleOf(all, 10, 2)).not.toEqual(sampleOf(all, 10, 1))
  })
})

describe("the record of a test", () => {
  it("lets an inner range override the outer one", () => {
    const ranges = [[2, 20, 3], [5, 15, 0], [8, 10, 1]] as const
    const spans = spansOf(ranges.map(([startOffset, endOffset, count]) => ({ startOffset, endOffset, count })))
    expect(spans).toEqual([2, 5, 8, 10, 15, 20])
    expect([1, 2, 4, 5, 9, 19, 20].filter((at) => covers(spans, at))).toEqual([2, 4, 9, 19])
  })

  it.each([
    ["a moved line", "a\nbc\n", "new\na\nbc\n", 7, 3],
    ["a repeated line", "a\nx\nb\nx\nc", "b\nx\nc", 2, 6],
    ["no new line", "a\nb\n", "a\nnew\nb\n", 3, undefined]
  ])("finds %s", (_, earlier, source, offset, expected) => expect(offsetIn(earlier, source, offset)).toBe(expected))
})

describe("the related tests", () => {
  const mutant = replacing("stop()", ";")
  const all = { tested: [0, SOURCE.length] }
  const rank = (tests: ReadonlyArray<MappedTest>, of = mutant): ReadonlyArray<string> =>
    rankTests(of, tests, () => SOURCE).map(({ path }) => path)

  it("are quick, and never include the check of quotations", () => {
    const files = [
      "a.test.ts",
      "a.io.test.ts",
      "a.long.test.ts",
      "a.real.test.ts",
      "a.ts",
      "repository/mutants.test.ts"
    ]
    expect(judgingTests(files.map((file) => `test/${file}`))).toEqual(["test/a.test.ts", "test/a.io.test.ts"])
  })

  it.each([
    ["has changed", testOf("test/b.test.ts", all, { isChanged: true })],
    ["is named like the source", testOf("test/mover.test.ts", all)],
    ["is in a folder like the source's", testOf("test/handoff/b.test.ts", all)],
    ["is faster", testOf("test/b.test.ts", all, { durationMs: 10 })]
  ])("begin with the one that %s", (_, better) => {
    expect(rank([testOf("test/a.test.ts", all), better])).toEqual([better.path, "test/a.test.ts"])
  })

  const partial = [testOf("none"), testOf("start", { tested: [0, 5] })]
  it.each([
    ["only those that execute the mutant", [testOf("all", all)], mutant, ["all"]],
    ["all, if it runs during the import", [testOf("i", { imported: all.tested })], mutant, ["start", "i", "none"]],
    ["those that execute the file, if the line is new", [], replacing("new", "", `new\n${SOURCE}`), ["start"]]
  ])("are %s", (_, tests, of, expected) => expect(rank([...partial, ...tests], of)).toEqual(expected))

  it.each([
    [[300, 900, 300, 300, 300], [300, 300, 300]],
    [[5000, 300, 300], [5000, 300]]
  ])("of %j ms fit into a second as %j", (durations, expected) => {
    const tests = durations.map((durationMs) => testOf("a", all, { durationMs }))
    expect(withinBudget(tests, 1000).map(({ durationMs }) => durationMs)).toEqual(expected)
  })
})

it("a test is recorded again if it has no record, or if one of its sources is gone", () => {
  const record = testOf("a", { tested: [] })
  const verdicts = [[record, PATH], [record, "src/handoff/renamed.ts"], [undefined, PATH]] as const
  expect(verdicts.map(([found, file]) => isCurrent(found, new Set([file])))).toEqual([true, false, false])
})

describe("the judge", () => {
  const [a, b, c] = [replacing("stop()", "a"), replacing("stop()", "b"), replacing("stop()", "c")]
  const tests = ["t1", "t2", "t3"].map((path) => testOf(path))

  /** Judges the mutants together. `fails` receives a test and the applied mutants, as in "t1 ab". */
  const judged = async (
    mutants: ReadonlyArray<Mutant>,
    fails: RegExp,
    { codeVersion = "1", known = tests, stored = new Map<string, Verdict>() } = {}
  ) => {
    const runs: Array<string> = []
    const runner: Runner = {
      run: ({ mutants = [], tests }) => {
        const at = tests.findIndex((test) => {
          runs.push(`${test} ${mutants.map(({ replacement }) => replacement).join("")}`.trim())
          return fails.test(runs.at(-1)!)
        })
        return Promise.resolve({ passed: at < 0 ? tests : tests.slice(0, at), failed: tests[at] })
      }
    }
    const [read, write] = [stored.get.bind(stored), stored.set.bind(stored)]
    const judge = new Judge({ tests: known, codeVersion, read, write, warn: () => {} })
    await judge.judge(runner, new Map(mutants.map((mutant) => [mutant, known.map(({ path }) => path)])))
    return { catchers: mutants.map((mutant) => judge.catcherOf(mutant)), runs }
  }

  it("stops at the first failure, and confirms that the test passes without the mutant", async () => {
    expect(await judged([a], /t2 a/)).toEqual({ catchers: ["t2"], runs: ["t1 a", "t2 a", "t2"] })
  })

  it.each([
    ["a test that always fails catches nothing", /t1|t3 .*b/, [undefined, "t3", undefined]],
    ["each mutant of a group gets its own verdict", /t1 .*c|t3 a/, ["t3", undefined, "t1"]],
    ["a failure that needs two mutants catches neither", /t2 a.*c/, [undefined, undefined, undefined]]
  ])("%s", async (_, fails, catchers) => expect((await judged([a, b, c], fails)).catchers).toEqual(catchers))

  const withNewT2 = tests.map((test) => test.path === "t2" ? { ...test, key: "changed" } : test)
  it.each([
    ["nothing for a survivor", /never/, {}, []],
    ["nothing for a caught mutant, even if other code has changed", /t2 a/, { codeVersion: "2" }, []],
    ["only a changed test", /never/, { known: withNewT2 }, ["t2 a"]],
    ["a changed test that had caught the mutant", /t2 a/, { known: withNewT2 }, ["t2 a", "t2"]],
    ["all tests of a survivor if other code has changed", /never/, { codeVersion: "2" }, ["t1 a", "t2 a", "t3 a"]]
  ])("in a second run, repeats %s", async (_, fails, change, runs) => {
    const stored = new Map<string, Verdict>()
    await judged([a], fails, { stored })
    expect((await judged([a], fails, { stored, ...change })).runs).toEqual(runs)
  })
})
