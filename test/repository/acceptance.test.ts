// Checks the tables in test/acceptance. Each requirement is shown by a test, or left out for a reason, and each guarantee
// names a test file that CI runs.
import { assert, describe, it } from "@effect/vitest"
import { existsSync, readdirSync, readFileSync } from "node:fs"
import { fileURLToPath } from "node:url"
import { selectTests } from "../../scripts/test/selection.ts"
import { testFiles } from "../suites.ts"

const root = fileURLToPath(new URL("../../", import.meta.url))

/** By path, from the root. */
const sources = (folder: string): ReadonlyArray<readonly [path: string, text: string]> =>
  readdirSync(`${root}${folder}`, { withFileTypes: true, recursive: true })
    .filter((entry) => entry.isFile() && entry.name.endsWith(".ts"))
    .map(({ name, parentPath }) => `${parentPath}/${name}`)
    .map((path) => [path.slice(root.length).replaceAll("\\", "/"), readFileSync(path, "utf8")])

const texts = new Map([...sources("test"), ...sources("src/testing")])

/** Tags in the names of tests. */
const tags = new Set([...texts.values()].flatMap((text) => text.match(/\[[PDHTU]\d+\]/g) ?? []))

/** The cells of each row of a table, without comments. */
const tableOf = (name: string): ReadonlyArray<ReadonlyArray<string>> =>
  readFileSync(`${root}test/acceptance/${name}.tsv`, "utf8").split("\n").filter((row) => /^[^#]/.test(row))
    .map((row) => row.split("\t"))

/** The tag, the requirement, and its tests or the reason why it has none. */
const rows = new Map(
  tableOf("requirements").map(([line, what, where]) => [line!, { what: what!, where: where! }] as const)
)

const range = (from: number, to: number): Array<number> => Array.from({ length: to - from + 1 }, (_, i) => from + i)

const lines = [
  ...range(1, 127).map((line) => `P${line}`),
  ...[1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20, 21, 22, 23, 24, 26, 27, 28, 30]
    .map((line) => `D${line}`),
  ...range(1, 30).map((line) => `H${line}`),
  ...range(1, 11).map((line) => `T${line}`),
  ...range(1, 9).map((line) => `U${line}`)
]

const whereOf = (line: string): string => rows.get(line)?.where ?? ""

const pathsIn = (tests: string): ReadonlyArray<string> => tests.match(/test\/[\w./-]*\w/g) ?? []

/** The files that `.ci/run` runs with all their variants. */
const filesOfCi = new Set(
  [...readFileSync(`${root}.ci/run`, "utf8").matchAll(/^step .* run_tests (\w+)$/gm)]
    .flatMap(([, suite]) => selectTests(["--suite", suite!], testFiles()).stages)
    .flatMap((stage) => "files" in stage && !stage.hasOneVariant ? stage.files : [])
)

/** Needs that CI meets through `.ci/servers` and `ci.yml`. A test with another need might be skipped there. */
const NEEDS_OF_CI = ["onNode", "onLinux", "withEtcd", "withPostgres", "withOldestRuntime"]

const mayBeSkipped = (file: string): boolean =>
  [...texts.get(file)!.matchAll(/\bneeding\(([^)]*)\)/g)]
    .some(([, needs]) => needs!.split(",").some((need) => !NEEDS_OF_CI.includes(need.trim())))

/** A folder or a checker doesn't count, because the test that shows the guarantee might be among its nightly files. */
const isTestedInCi = (tests: string): boolean =>
  pathsIn(tests).some((path) => filesOfCi.has(path) && !mayBeSkipped(path))

describe("the guarantees", () => {
  const guarantees = tableOf("guarantees")

  it("each name a test file that CI runs and doesn't skip", () => {
    assert.isAbove(guarantees.length, 70)
    const untested = guarantees.filter(([, , tests = ""]) => !isTestedInCi(tests)).map(([guarantee]) => guarantee)
    assert.deepStrictEqual(untested, [], "Test each guarantee in a file that isn't marked as nightly only")
  })

  it.each([
    ["a quick test", "test/engine/messaging/casts.test.ts", true],
    ["a long test", "checker calls; test/conformance/memory.long.test.ts", true],
    ["a test on PostgreSQL", "test/adapters/projection/wrongTables.real.test.ts", true],
    ["a nightly test", "test/conformance/etcd.long.test.ts", false],
    ["a test with a need that CI may lack", "test/package/packed.real.test.ts", false],
    ["a folder", "test/conformance", false],
    ["a checker", "checker calls, test/cluster/checkers.ts", false]
  ])("count %s (%s) as tested in CI: %s", (_, tests, expected) => assert.strictEqual(isTestedInCi(tests), expected))

  it("name only tests that exist", () => {
    const named = guarantees.flatMap(([, , tests = ""]) => pathsIn(tests))
    assert.isAbove(named.length, 100)
    assert.deepStrictEqual(named.filter((path) => !existsSync(`${root}${path}`)), [])
  })
})

describe("the requirements", () => {
  it("each have a description, which for failure histories is in protocol.md", () => {
    const protocol = readFileSync(`${root}docs/internals/protocol.md`, "utf8")
    const isDescribed = (line: string): boolean =>
      line.startsWith("H") ? protocol.includes(`\n| ${line} | `) : rows.get(line)?.what !== ""
    assert.deepStrictEqual(lines.filter((line) => !isDescribed(line)), [])
  })

  it("are all listed, with no unknown tag", () => {
    assert.deepStrictEqual([...rows.keys()].sort(), [...lines].sort())
  })

  it.each(lines)("%s has a test with that tag, or a reason why it has none", (line) => {
    const where = whereOf(line)
    if (where.startsWith("left out: ")) return assert.isAbove(where.length, 30, "a reason")
    assert.isTrue(tags.has(`[${line}]`), `no test is named [${line}]`)
    const paths = where.match(/[\w./-]+\.ts\b/g) ?? []
    assert.isNotEmpty(paths)
    for (const path of paths) {
      assert.include(texts.get(path) ?? "", `[${line}]`, `${path} has no test named [${line}]`)
    }
  })

  it("[D30] have no skipped or focused test, and include network partitions", () => {
    const isOff = /\b(?:it|test|describe)(?:\.\w+)*\.(?:skip|only|todo|fails)\b|\b(?:xit|xdescribe|fit|fdescribe)\(/
    // two files mention such tests
    const tests = [...texts].filter(([path]) => !/^test\/repository\/(acceptance|architecture)\./.test(path))
    assert.deepStrictEqual(tests.filter(([, text]) => isOff.test(text)).map(([path]) => path), [])
    assert.isAtLeast(tests.filter(([, text]) => /\bpartition\(/.test(text)).length, 5, "files with splits in them")
  })
})
