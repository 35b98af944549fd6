// Generates pages of the site from other files: the changelog, the guide for contributors, the examples with their code,
// and the first page of the API. They are written into folders that git ignores.
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { dirname, extname, join } from "node:path"
import { join as joinPath, normalize } from "node:path/posix"
import { anchorOf } from "./anchors.ts"
import { type ApiModule, apiSections, apiTables, routeOf } from "./apiModules.ts"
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

/** The files of an example that its page shows, `main.ts` first. */
const filesOf = (name: string): Array<string> =>
  readdirSync(join(root, "examples", name)).filter((file) => /\.(ts|html)$|^compose\.yaml$/.test(file))
    .sort((a, b) => Number(b === "main.ts") - Number(a === "main.ts") || a.localeCompare(b))

/** The pages outside `docs` that the site copies, with their paths on the site. */
const copies: ReadonlyMap<string, string> = new Map([
  ["CHANGELOG.md", "/project/changelog"],
  ["CONTRIBUTING.md", "/project/contributing"],
  ["bench/README.md", "/project/bench"],
  ["examples/README.md", "/project/examples/"]
])

/** The site's path of each file of the repository. */
const routes = (): ReadonlyMap<string, string> =>
  new Map([
    ["README.md", "/"],
    ["examples", "/project/examples/"],
    ...copies,
    ...exampleFolders().flatMap((name) => {
      const route = `/project/examples/${name}`
      return [
        [`examples/${name}`, route],
        [`examples/${name}/README.md`, route],
        ...filesOf(name).map((file) => [`examples/${name}/${file}`, `${route}#${anchorOf(file)}`] as const)
      ] as const
    })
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
    const route = pages.get(normalize(joinPath(dirname(path), target)).replace(/\/$/, ""))
    return route === undefined ? link : `[${words}](${route}${anchor})`
  })
}

/** The page of an example: its README, if it has one, and its code. */
const exampleOf = (name: string, pages: ReadonlyMap<string, string>): string => {
  const readme = `examples/${name}/README.md`
  const introduction = existsSync(join(root, readme))
    ? asSitePage(readme, read(readme), pages).trimEnd()
    : `# Example: ${name}\n\nThe [list of examples](./) says how to run this one.`
  const blocks = filesOf(name).map((file) =>
    `## ${file}\n\n\`\`\`\`${extname(file).slice(1)}\n${read(`examples/${name}/${file}`)}\`\`\`\``
  )
  return [introduction, ...blocks].join("\n\n") + "\n"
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
    "register and call it, and [`Setup`](./setup) to start a node.",
    "## Tables",
    Object.entries(apiTables).map(([name, title]) => `- [${title}](/api/${name})`).join("\n"),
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

/** Finds code blocks, which stay as they are, and the addresses that docstrings write as `docs/state.md`. */
const ADDRESS = /^(`{3,})[^]*?^\1|(?<![\w/`]|\]\()(`?)docs\/([\w/-]+)\.md(?:#([\w-]+))?\2/gm

/** Turns the addresses in a page of the API into links, which are named after their page or their heading. */
export const withGuideLinks = (page: string): string =>
  page.replace(ADDRESS, (text, _fence, _quote, name?: string, anchor?: string) => {
    if (name === undefined || !existsSync(join(root, "docs", `${name}.md`))) return text
    const headings = [...read(`docs/${name}.md`).matchAll(/^#+ (.+)$/gm)].map(([, heading]) => heading!)
    const title = headings.find((heading) => anchor === undefined || anchorOf(heading) === anchor)
    return title === undefined ? text : `[${title}](/${name}${anchor === undefined ? "" : `#${anchor}`})`
  })

export const writePages = (): void => {
  rmSync(join(root, "docs/project"), { recursive: true, force: true })
  const pages = routes()
  for (const [path, route] of copies) write(`${route.replace(/\/$/, "/index")}.md`, asSitePage(path, read(path), pages))
  for (const name of exampleFolders()) write(`project/examples/${name}.md`, exampleOf(name, pages))
  write("api/index.md", apiIndex())
  for (const path of readdirSync(join(root, "docs/api"), { recursive: true, encoding: "utf8" })) {
    if (path.endsWith(".md")) write(`api/${path}`, withGuideLinks(mendLinks(read(`docs/api/${path}`))))
  }
}
