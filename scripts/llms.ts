// Writes llms.txt into the built site: the table of contents for language models, with links to the pages as Markdown.
import { cpSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { apiTables } from "./apiModules.ts"
import { contents, textOf, titleOf } from "./manual.ts"
import { withProjectLinks } from "./pages.ts"
import { root } from "./run.ts"
import { siteBase } from "./siteBase.ts"

const INTRODUCTION =
  "Sworm needs Effect 4, whose API differs from that of Effect 3. Declare a sworm with `durable: true`, " +
  "and start its nodes with `Setup`, unless the cluster has no database."

/** A link to a page, with its headings as the description. */
const itemOf = (page: string): string => {
  const headings = [...textOf(page).matchAll(/^## (.+)$/gm)].map(([, heading]) => heading)
  return `- [${titleOf(page)}](/${page}.md)${headings.length === 0 ? "" : `: ${headings.join("; ")}`}`
}

/** Only the manual and the tables are on the site as Markdown, and the files of `public` are at its top. */
const withSiteFiles = (text: string): string =>
  text.replace(
    /(\]\(\.\.?\/(?:internals|api)\/([\w/-]+))\.md/g,
    (link, address: string, name: string) => name in apiTables ? link : address
  ).replaceAll("](./public/", "](./")

const write = (file: string, markdown: string): void => writeFileSync(file, markdown.replaceAll("](/", `](${siteBase}`))

export const writeLlmsText = (folder: string, description: string): void => {
  const sections = Object.entries(contents).flatMap(([title, pages]) => [`## ${title}`, pages.map(itemOf).join("\n")])
  const tables = Object.entries(apiTables).map(([name, title]) => `- [${title}](/api/${name}.md)\n`).join("")
  const optional = ["## Optional", `${tables}- [API reference](/api/)\n- [Examples](/project/examples/)`]
  const blocks = ["# Sworm", `> ${description}`, INTRODUCTION, ...sections, ...optional]
  write(join(folder, "llms.txt"), blocks.join("\n\n") + "\n")
  for (const page of [...Object.values(contents).flat(), ...Object.keys(apiTables).map((name) => `api/${name}`)]) {
    write(join(folder, `${page}.md`), withProjectLinks(`docs/${page}.md`, withSiteFiles(textOf(page))))
  }
  // The site has these charts only under hashed names, or inlined.
  cpSync(join(root, "docs/scale"), join(folder, "scale"), { recursive: true })
}
