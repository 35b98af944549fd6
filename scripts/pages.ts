// Generates pages of the site from other files: the changelog, the guide for contributors, the examples with their code,
// and the first page of the API. They are written into folders that git ignores.
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { dirname, extname, join } from "node:path"
import { join as joinPath, normalize } from "node:path/posix"
import { type ApiModule, apiSections, routeOf } from "./apiModules.ts"
import { anchorsOf } from "./links.ts"
import { root } from "./run.ts"

const read = (path: string): string => readFileSync(join(root, path), "utf8")

const write = (path: string, text: string): void => {
  mkdirSync(dirname(join(root, "docs", path)), { recursive: true })
  writeFileSync(join(root, "docs", path), text)
}

const exampleFolders = (): Array<string> =>
  readdirSync(join(root, "examples"), { withFileTypes: true }).filter((one) => one.isDirectory())
    .map(({ name }) => name).sort()

/** The site's path of each file of the repository. */
const routes = (): ReadonlyMap<string, string> =>
  new Map([
    ["README.md", "/"],
    ["CHANGELOG.md", "/project/changelog"],
    ["CHANGELOG-ARCHIVE.md", "/project/changelog-archive"],
    ["CONTRIBUTING.md", "/project/contributing"],
    ["bench/README.md", "/project/bench"],
    ["examples/README.md", "/project/examples/"],
    ...exampleFolders().map((name) => [`examples/${name}`, `/project/examples/${name}`] as const)
  ])

const LINK = /\[([^\]]+)\]\((?!https?:|#)([^)#\s]+)(#[^)\s]*)?\)/g

/** Converts a page of the repository for the site: links lead to the site's pages, and others become plain text. */
export const asSitePage = (path: string, text: string, pages: ReadonlyMap<string, string>): string =>
  text.replace(LINK, (_, words: string, target: string, anchor = "") => {
    const file = normalize(joinPath(dirname(path), target)).replace(/\/$/, "")
    const route = pages.get(file) ?? /^docs(\/.+)\.md$/.exec(file)?.[1]?.replace(/\/index$/, "/")
    return route === undefined ? words : `[${words}](${route}${anchor})`
  })

/** Leads the links of a page in `docs` to the site's copies of files outside that folder, such as the changelog. */
export const withProjectLinks = (path: string, text: string): string => {
  const pages = routes()
  return text.replace(LINK, (link, words: string, target: string, anchor = "") => {
    const route = pages.get(normalize(joinPath(dirname(path), target)))
    return route === undefined ? link : `[${words}](${route}${anchor})`
  })
}

/** The code of an example, `main.ts` first. */
const exampleOf = (name: string): string => {
  const files = readdirSync(join(root, "examples", name)).filter((file) => /\.(ts|html)$/.test(file))
    .sort((a, b) => Number(b === "main.ts") - Number(a === "main.ts") || a.localeCompare(b))
  const blocks = files.map((file) =>
    `## ${file}\n\n\`\`\`\`${extname(file).slice(1)}\n${read(`examples/${name}/${file}`)}\`\`\`\``
  )
  return [`# Example: ${name}`, "How to run it is said [with the others](./).", ...blocks].join("\n\n") + "\n"
}

/** A row of the API's first page. The purpose is the first paragraph of prose on the page that typedoc has written. */
const rowOf = (module: ApiModule): string => {
  const purpose = read(`docs/api/${module.page}.md`).split(/\n\n+/)[1] ?? ""
  if (!/^[^#]/.test(purpose)) throw new Error(`The module ${module.name} needs a comment with the tag @module`)
  return `| [\`${module.name}\`](${routeOf(module)}) | ${purpose.replaceAll("\n", " ").replaceAll("|", "\\|")} |`
}

/** The first page of the API: the purpose of each module, in the sections of the manual. */
const apiIndex = (): string =>
  [
    "# API",
    "Most programs need four pages: [`Process`](./sworm/namespaces/Process) to define a process, " +
    "[`Sworm`](./sworm/namespaces/Sworm) to implement and host it, [`SwormClient`](./sworm/namespaces/SwormClient) to " +
    "register and call it, and [`Setup`](./setup) to start a node. [Options and limits](/options) has all defaults.",
    ...Object.entries(apiSections).map(([title, modules]) =>
      [`## ${title}\n`, "| module | for |", "| --- | --- |", ...modules.map(rowOf)].join("\n")
    )
  ].join("\n\n") + "\n"

/** Removes numbers that typedoc adds to links of unique headings. */
const mendLinks = (page: string): string => {
  const anchors = anchorsOf(page)
  return page.replace(
    /\(#([\w-]+)-\d+\)/g,
    (link, name: string) => anchors.has(link.slice(2, -1)) || !anchors.has(name) ? link : `(#${name})`
  )
}

export const writePages = (): void => {
  rmSync(join(root, "docs/project"), { recursive: true, force: true })
  const pages = routes()
  for (const [path, route] of pages) {
    if (!path.endsWith(".md") || route === "/") continue
    write(`${route.replace(/\/$/, "/index")}.md`, asSitePage(path, read(path), pages))
  }
  for (const name of exampleFolders()) write(`project/examples/${name}.md`, exampleOf(name))
  write("api/index.md", apiIndex())
  for (const path of readdirSync(join(root, "docs/api"), { recursive: true, encoding: "utf8" })) {
    if (path.endsWith(".md")) write(`api/${path}`, mendLinks(read(`docs/api/${path}`)))
  }
}
