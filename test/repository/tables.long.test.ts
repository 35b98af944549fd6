// The generated tables of the API reference (scripts/tables.ts) list what the source has, and links to them lead somewhere.
import { describe, expect, it } from "vitest"
import { apiTables } from "../../scripts/apiModules.ts"
import { badLinks, isFile, readPages } from "../../scripts/links.ts"
import { tablePages } from "../../scripts/tables.ts"
import { readSources } from "../../scripts/tables/markdown.ts"
import { declaredMetrics } from "../../scripts/tables/metrics.ts"

const tables = await tablePages()

/** The names in the first column of the tables in the text, without labels and query strings. */
const namesIn = (text: string): Array<string> =>
  [...text.matchAll(/^\| (`.*?`) \|/gm)].flatMap(([, cell]) => cell!.match(/(?<=`)(sworm_|\/)[\w-]+/g) ?? []).sort()

describe("the generated tables", () => {
  it("have the titles that the sidebar shows", () => {
    expect([...tables.values()].map((text) => text.split("\n")[0])).toEqual(
      Object.values(apiTables).map((title) => `# ${title}`)
    )
  })

  it("have the headings that the pages link to, and link to pages and headings that exist", () => {
    expect(badLinks(new Map([...readPages(), ...tables]), isFile)).toEqual([])
  })

  it("list each metric that the source declares, and no other", () => {
    const declared = [...declaredMetrics().keys()].sort()
    expect(declared.length).toBeGreaterThan(50)
    expect(namesIn(tables.get("docs/api/metrics.md")!)).toEqual(declared)
  })

  it("list each route of the admin API, and no other", () => {
    const source = readSources("adapters/observe")
    // These two routes are added in a loop.
    const looped = /\[\["(\/resume)", "no"\], \["(\/interrupt)", "safe"\]\]/.exec(source)?.slice(1) ?? []
    const served = (method: string): Array<string> =>
      [...new Set(source.match(new RegExp(`(?<=add\\(\\s*"${method}",\\s*")/[\\w-]+`, "g")))].sort()
    const [reading = "", acting = ""] = tables.get("docs/api/routes.md")!.split("## Perform actions")
    // The guides describe the health checks and the metrics.
    expect([...namesIn(reading), "/live", "/started", "/ready", "/metrics"].sort()).toEqual(served("GET"))
    expect(namesIn(acting)).toEqual([...served("POST"), ...looped].sort())
  })
})
