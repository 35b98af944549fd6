// The manual has a complete table of contents, its main path teaches one setup, and its code fits the page.
import { readdirSync, readFileSync } from "node:fs"
import { join } from "node:path"
import { describe, expect, it } from "vitest"
import { exampleReadmes } from "../../scripts/links.ts"
import { contents, core, mainPath, products, textOf } from "../../scripts/manual.ts"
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

  it("is listed in the README: first the core, and then the pages for each kind of product", () => {
    const [, documentation = ""] = readFileSync(join(root, "README.md"), "utf8").split("## Documentation")
    const listed = new Set([...documentation.matchAll(/\]\(docs\/([\w-]+)\.md/g)].map(([, page]) => page!))
    const [first, then] = [Object.values(core).flat(), Object.values(products).flat()]
    const known = [...listed].filter((page) => first.includes(page) || then.includes(page))
    expect([known.slice(0, first.length).sort(), known.slice(first.length).sort()]).toEqual([first.sort(), then.sort()])
  })

  it("has at most 80 columns in its code blocks, and in the listings of the examples", () => {
    const blocksOf = (path: string, fence: RegExp) =>
      [...readFileSync(join(root, path), "utf8").matchAll(fence)].map(([, , code]) => [path, code!] as const)
    const blocks = [
      ...pages.flatMap((page) => blocksOf(`docs/${page}.md`, /^( *)```.*?\n(.*?)^\1```/gms)),
      ...exampleReadmes().flatMap((path) => blocksOf(path, /^( *)```(?!sh\n)\w.*?\n(.*?)^\1```/gms))
    ]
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
