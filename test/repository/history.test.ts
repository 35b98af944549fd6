// Pages and comments describe the present: they have no dates and no commit hashes. The version is the same everywhere.
import { readdirSync, readFileSync } from "node:fs"
import { join } from "node:path"
import { describe, expect, it } from "vitest"
import { readPages } from "../../scripts/links.ts"
import { root } from "../../scripts/run.ts"

const read = (path: string): string => readFileSync(join(root, path), "utf8")

const DATE =
  /\b20\d\d-[01]\d-[0-3]\d\b|\b(?:Jan|Feb|Mar|Apr|May|Jun|Jul|Aug|Sep|Oct|Nov|Dec)[a-z]* (?:\d\d?, )?20\d\d\b/
const HASH = /\b(?=[a-f]*\d)(?=\d*[a-f])[\da-f]{7,40}\b/

const historyIn = (path: string, lines: ReadonlyArray<string>): ReadonlyArray<string> =>
  lines.filter((line) => DATE.test(line) || HASH.test(line)).map((line) => `${path}: ${line.trim()}`)

const commentsOf = (source: string): ReadonlyArray<string> =>
  source.split("\n").flatMap((line) => /^\s*\/?\*.*|(?:^|\s)\/\/ .*/.exec(line) ?? [])

describe("dates and commit hashes", () => {
  it("are found in prose and in comments, and not in numbers, words or code", () => {
    const lines = ["// on 2026-12-26", "x() // as 38bb211 does", " * in May 2026", "// 1000000 effaced", 'f("38bb211")']
    expect(historyIn("a.ts", commentsOf(lines.join("\n")))).toHaveLength(3)
  })

  it("are in no page, except for the date of each release", () => {
    const linesOf = (page: string) => page.replace(/^## \d\S*\n\nReleased on \S+$/gm, "").split("\n")
    const found = [...readPages()].flatMap(([path, page]) => historyIn(path, linesOf(page)))
    expect(found).toEqual([])
  })

  // test/released calls the builds that it runs by their commits
  it("are in no comment of the source", () => {
    const paths = ["src", "adapters", "examples", "bench", "scripts"].flatMap((folder) =>
      readdirSync(join(root, folder), { recursive: true, encoding: "utf8" }).map((path) => join(folder, path))
    ).filter((path) => /\.(tsx?|mjs)$/.test(path) && !path.includes("node_modules"))
    expect(paths.length).toBeGreaterThan(500)
    expect(["mod.ts", ...paths].flatMap((path) => historyIn(path, commentsOf(read(path))))).toEqual([])
  })
})

describe("the version", () => {
  const versionOf = (path: string): string => (JSON.parse(read(path)) as { readonly version: string }).version
  const version = versionOf("package.json")

  it("is the only one in the changelog that may lack a date", () => {
    const changelog = read("CHANGELOG.md")
    const undated = Array.from(changelog.matchAll(/^## (\d\S*)\n\n(?!Released on )/gm), ([, release]) => release)
    expect(undated.filter((release) => release !== version)).toEqual([])
  })

  it("is the same in all manifests, the command and the changelog", () => {
    expect(["deno.json", "package-lock.json"].map(versionOf)).toEqual([version, version])
    expect(read("adapters/cli/mod.ts")).toContain(`version = "${version}"`)
    expect(/^## (\d\S*)/m.exec(read("CHANGELOG.md"))?.[1]).toBe(version)
  })
})
