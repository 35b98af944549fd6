// Old addresses of the docs lead to pages and headings that exist, and so do the paths in errors, log lines and comments.
// test/repository/site.real.test.ts follows them in the built site.
import { readdirSync, readFileSync } from "node:fs"
import { join } from "node:path"
import { describe, expect, it } from "vitest"
import { anchorsOf, readPages } from "../../scripts/links.ts"
import { readMoves, targetsByPage } from "../../scripts/redirects.ts"
import { root } from "../../scripts/run.ts"
import { read, releases } from "../released/version.ts"

const pages = readPages()

/** Whether the docs have an address like `state#snapshots`. */
const exists = (address: string): boolean => {
  const [name, anchor] = address.split("#")
  const page = pages.get(`docs/${name}.md`)
  return page !== undefined && (anchor === undefined || anchorsOf(page).has(anchor))
}

describe("docs/moved.txt", () => {
  const moves = readMoves()

  it("leads to pages and headings that exist", () => {
    expect(moves.length).toBeGreaterThan(100)
    // generated pages exist only in the built site
    expect(moves.filter(([, to]) => !/^(api|project)\//.test(to) && !exists(to))).toEqual([])
  })

  it("lists no address twice, and none that still exists", () => {
    const old = moves.map(([from]) => from)
    expect(old.filter((from, at) => exists(from) || old.indexOf(from) !== at)).toEqual([])
  })

  it("has each page that is gone, also those of the releases", () => {
    const targets = targetsByPage()
    const released = releases.flatMap((release) =>
      read(release).snippets.flatMap(({ where }) => /^docs\/(.+)\.md:/.exec(where)?.[1] ?? [])
    )
    expect(released.length).toBeGreaterThan(30)
    const old = [...new Set([...released, ...targets.keys()])].filter((page) => !/^(api|project)\//.test(page))
    expect(old.filter((page) => !exists(page) && targets.get(page)?.[""] === undefined)).toEqual([])
  })
})

describe("the paths of pages in the source", () => {
  it("exist, in errors, log lines and comments", () => {
    const named = ["src", "adapters", "examples", "bench", "scripts"]
      .flatMap((folder) =>
        readdirSync(join(root, folder), { recursive: true, encoding: "utf8" }).map((path) => join(folder, path))
      )
      .filter((path) => /\.(tsx?|mjs|ya?ml)$/.test(path) && !path.includes("node_modules"))
      .flatMap((path) =>
        [...readFileSync(join(root, path), "utf8").matchAll(/\bdocs\/([\w/-]+)\.md(#[\w-]+)?/g)]
          .map(([, page, anchor = ""]) => ({ path, address: page + anchor }))
      )
    expect(named.filter(({ path }) => path.startsWith("adapters")).length).toBeGreaterThan(0)
    expect(named.filter(({ address }) => !exists(address))).toEqual([])
  })
})
