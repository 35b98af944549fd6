// CONTRIBUTING.md and the pages in docs/internals name the right files for modules, terms and requests.
import { existsSync, readdirSync, readFileSync } from "node:fs"
import { fileURLToPath } from "node:url"
import { describe, expect, it } from "vitest"
import { adapters, layers, modules } from "../../scripts/architecture.ts"
import { REQUESTS_PAGE, withRequestTable } from "../../scripts/requests.ts"

const path = (file: string): string => fileURLToPath(new URL(`../../${file}`, import.meta.url))
const read = (file: string): string => readFileSync(path(file), "utf8")

/** The rows of the table that begins with this line, cell by cell. */
const tableOf = (page: string, head: string): ReadonlyArray<ReadonlyArray<string>> => {
  const [, rest] = page.split(`\n${head}\n`)
  expect(rest, head).toBeDefined()
  const rows = rest!.slice(0, rest!.indexOf("\n\n")).split("\n").slice(1)
  return rows.map((row) => row.split("|").slice(1, -1).map((cell) => cell.trim()))
}

const pathsIn = (text: string): ReadonlyArray<string> =>
  [...text.matchAll(/`([\w./-]+\.ts)`/g)].map(([, file]) => file!)

const contributing = read("CONTRIBUTING.md")
const development = read("docs/internals/development.md")
const code = read("docs/internals/code.md")
const protocol = read("docs/internals/protocol.md")
const requests = read(REQUESTS_PAGE)

describe("the page about development", () => {
  it("draws the layers, the lowest at the bottom", () => {
    const drawn = [...development.matchAll(/^│ [ *] (\w+)/gm)].map(([, layer]) => layer)
    expect(drawn.toReversed()).toEqual(Object.keys(layers))
  })

  it("lists the modules in their order", () => {
    expect(tableOf(development, "| module | responsibility |").map(([name]) => name)).toEqual(
      modules.map((name) => `\`${name}\``)
    )
  })

  it("names files that exist, as do the pages on code and tests", () => {
    const files = [contributing, development, code, read("docs/internals/testing.md")].flatMap(pathsIn)
    expect(files.filter((file) => file.includes("/") && !existsSync(path(file)))).toEqual([])
  })
})

describe("the README of the adapters", () => {
  const folders = readdirSync(path("adapters")).filter((name) => name !== "README.md").sort()

  it("puts each folder into one group", () => {
    const groups = tableOf(`${read("adapters/README.md")}\n`, "| group | folders | job |")
    expect(groups.flatMap(([, names]) => names!.replaceAll("`", "").split(", ")).sort()).toEqual(folders)
  })

  it("has the same folders as the table of allowed imports", () => {
    expect([...new Set(Object.keys(adapters).map((name) => name.split("/")[0]))].sort()).toEqual(folders)
  })
})

describe("the page about the code", () => {
  it("maps each term to files that exist", () => {
    const files = tableOf(code, "| word | file |")
    const onlyInManual = ["backend", "client", "conditional write", "host", "instance", "sleeping", "strict backend"]
    const words = [...files.flatMap(([of]) => of!.split(", ")), ...onlyInManual]
    const terms = [...read("docs/concepts.md").matchAll(/^- \*\*(.+?)\*\*(?: \((.+?)\))?:/gm)]
      .map(([, term, other = ""]) => [term, other])
    expect(terms.length).toBeGreaterThan(20)
    const isFiled = (names: string): boolean => names.split(", ").every((name) => words.includes(name))
    expect(terms.filter(([term, other]) => !isFiled(term!) && !isFiled(other!)).map(([term]) => term)).toEqual([])
    for (const [word, where] of files) expect(pathsIn(where!), word).not.toEqual([])
  })
})

describe("the pages about the protocol", () => {
  it("name files that exist", () => {
    const found = pathsIn(protocol + requests + read("docs/internals/storage.md")).map((file) =>
      /^(adapters|test|scripts)\//.test(file) ? file : `src/${file}`
    )
    expect(found.length).toBeGreaterThan(50)
    expect(found.filter((file) => !existsSync(path(file)))).toEqual([])
  })

  it("have the current table of requests: `node scripts/requests.ts` writes it", () => {
    expect(requests).toBe(withRequestTable(requests))
  })
})
