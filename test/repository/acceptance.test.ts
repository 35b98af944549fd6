// Checks the tables in test/acceptance. Each requirement is shown by a test, or left out for a reason, and each guarantee
// names tests that exist.
import { assert, describe, it } from "@effect/vitest"
import { existsSync, readdirSync, readFileSync } from "node:fs"
import { fileURLToPath } from "node:url"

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

describe("the guarantees", () => {
  const guarantees = tableOf("guarantees")

  it("each name a test or a checker", () => {
    assert.isAbove(guarantees.length, 70)
    assert.deepStrictEqual(guarantees.filter(([, , tests = ""]) => !/test\/|checker/.test(tests)), [])
  })

  it("name only tests that exist", () => {
    const named = guarantees.flatMap(([, , tests = ""]) => tests.match(/test\/[\w./-]*\w/g) ?? [])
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
