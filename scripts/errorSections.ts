// Finds the section of the site that explains each error, for the site's search.
import { CONDITIONS } from "../adapters/observe/conditions.ts"
import { SwormError } from "../mod.ts"
import { anchorOf } from "./anchors.ts"
import { textOf } from "./manual.ts"

/** The sections of the troubleshooting page that have rows for errors, in the order of precedence. */
const HEADINGS = ["A call fails", "A registration fails"]

/** Maps the name of each error, error code and condition to the path of its section. */
export const errorSections = (): ReadonlyMap<string, string> => {
  const sections = new Map<string, string>()
  const parts = textOf("troubleshooting").split(/^##+ /m)
  for (const heading of HEADINGS) {
    const rows = parts.find((part) => part.startsWith(`${heading}\n`))!.matchAll(/^\| `([A-Z]\w+)` \|/gm)
    for (const [, name] of rows) sections.getOrInsert(name!, `/troubleshooting#${anchorOf(heading)}`)
  }
  for (const name of CONDITIONS) sections.getOrInsert(name, "/api/conditions#conditions")
  for (const [name, value] of Object.entries(SwormError)) {
    const isError = typeof value === "function" && value.prototype instanceof Error
    if (isError) sections.getOrInsert(name, `/api/sworm/namespaces/SwormError#${anchorOf(name)}`)
  }
  return sections
}
