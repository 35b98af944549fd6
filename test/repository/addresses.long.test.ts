// The paths of pages in errors, log lines and comments lead to pages and headings that exist.
import { readdirSync, readFileSync } from "node:fs"
import { join } from "node:path"
import { describe, expect, it } from "vitest"
import { anchorsOf, readPages } from "../../scripts/links.ts"
import { root } from "../../scripts/run.ts"
import { tablePages } from "../../scripts/tables.ts"

const pages = new Map([...readPages(), ...await tablePages()])

/** Whether the docs have an address like `state#snapshots`. */
const exists = (address: string): boolean => {
  const [name, anchor] = address.split("#")
  const page = pages.get(`docs/${name}.md`)
  return page !== undefined && (anchor === undefined || anchorsOf(page).has(anchor))
}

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
