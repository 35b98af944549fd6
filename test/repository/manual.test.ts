// The manual stays short, its main path teaches one setup, and its code fits the page.
import { readdirSync, readFileSync } from "node:fs"
import { join } from "node:path"
import { describe, expect, it } from "vitest"
import { contents, COURSE, mainPath, textOf } from "../../scripts/manual.ts"
import { root } from "../../scripts/run.ts"
import { findSnippets } from "../../scripts/snippets.ts"

const pages = readdirSync(join(root, "docs")).filter((file) => file.endsWith(".md")).map((file) => file.slice(0, -3))

const linesWith = (pattern: RegExp, where: string, text: string): ReadonlyArray<string> =>
  text.split("\n").filter((line) => pattern.test(line)).map((line) => `${where}: ${line}`)

/** A page as its readers see it: without the targets of links. */
const shownOf = (page: string): string => textOf(page).replace(/\]\([^)]*\)/g, "]")

const TOO_WIDE = /^.{81}/u

describe("the manual", () => {
  it("has each page once in its table of contents", () => {
    expect(["index", ...Object.values(contents).flat()].sort()).toEqual(pages.toSorted())
  })

  it("begins with the ten pages that the README lists", () => {
    const [, documentation = ""] = readFileSync(join(root, "README.md"), "utf8").split("## Documentation")
    const listed = [...documentation.matchAll(/^\| \[.*?\]\(docs\/(.+?)\.md\)/gm)].map(([, page]) => page)
    expect([Object.keys(contents)[0], listed.length, listed]).toEqual([COURSE, 10, contents[COURSE]])
  })

  it("has at most 80 columns in its code blocks", () => {
    const blocks = pages.flatMap((page) =>
      [...textOf(page).matchAll(/^( *)```.*?\n(.*?)^\1```/gms)].map(([, , code]) => [page, code!] as const)
    )
    expect(blocks.length).toBeGreaterThan(100)
    expect(blocks.flatMap(([page, code]) => linesWith(TOO_WIDE, page, code))).toEqual([])
  })
})

describe("the introductory pages of the manual", () => {
  it.each([
    // `replicas:` at the start of a line is Kubernetes' number of pods, and the first program explains its snapshot
    [
      "the terms of other setups",
      /\b(?!(?<=^ +)replicas: \d+$)(replica|epoch|eachCall(?!" \/\/ copies each change))|(?<!Layer\.)\bmerg(e|ing)/i
    ],
    ["a second way to store data", /`Log`|\bLog\.(of|schema)|Memory\.layerTest/],
    ["the rare methods of a client", /[.`](terminate|(?<=\.)changes|call|putMeta|meta|deleteMeta)[(`]/],
    ["the rare placements", /Placement\.(label|ring|random)\b/]
  ])("don't mention %s", (_, pattern) => {
    // coming-from.md has to name the equivalent of each Elixir function, and the glossary has the terms of all setups.
    const lessons = mainPath.filter((page) => page !== "coming-from")
    expect(lessons.flatMap((page) => linesWith(pattern, page, shownOf(page).split("## Glossary")[0]!))).toEqual([])
  })
})

describe("the examples", () => {
  const snippets = findSnippets()

  it("of the API reference have at most 80 columns", () => {
    const ofApi = snippets.filter(({ where }) => where.includes(".ts:"))
    expect(ofApi.length).toBeGreaterThan(30)
    expect(ofApi.flatMap(({ code, where }) => linesWith(TOO_WIDE, where, code))).toEqual([])
  })

  it("of the README are the first ones of the tutorial", () => {
    const codeOf = (page: string): Array<string> =>
      snippets.filter(({ where }) => where.startsWith(`${page}:`)).map(({ code }) => code)
    expect(codeOf("README.md")).toEqual(codeOf("docs/start.md").slice(0, 3))
  })
})
