// Generates pages of the site from other files: the changelog, the guide for contributors, the examples with their code,
// and the first page of the API. They are written into folders that git ignores.
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { dirname, extname, join } from "node:path"
import { join as joinPath, normalize } from "node:path/posix"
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

/** The purpose of a file: the first paragraph of its first comment. */
export const purposeOf = (source: string): string => {
  const [, comment = ""] = /^\/\*\*(.*?)\*\//s.exec(source) ?? []
  const text = comment.split("\n").map((line) => line.replace(/^\s*\* ?/, "").trim()).join("\n").trim()
  return text.split("\n\n")[0]!.replaceAll("\n", " ").replaceAll("|", "\\|")
}

/** The name of a module's page. Vitepress, and disks that ignore case, take `Index` for the first page of its folder. */
export const pageOfModule = (path: string): string => path.replace(/\bIndex$/, "Indexes")

/** The first page of the API: the purpose of each entry of the package, and of each module of the main one. */
const apiIndex = (): string => {
  const { exports } = JSON.parse(read("package.json")) as { readonly exports: Readonly<Record<string, string>> }
  const entries = Object.entries(exports).filter(([, path]) => path.endsWith(".ts"))
  const [[, main = ""] = [], ...others] = entries
  others.sort(([a], [b]) => Number(b === "./setup") - Number(a === "./setup"))
  const routeOf = (name: string): string => existsSync(join(root, `docs/api/${name}.md`)) ? `./${name}` : `./${name}/`
  const modules = [...read(main).matchAll(/^export \* as (\w+) from "\.\/(.+)"$/gm)]
  return [
    "# API",
    "Most programs need four pages: [`Process`](./sworm/namespaces/Process) to define a process, " +
    "[`Sworm`](./sworm/namespaces/Sworm) to implement and host it, [`SwormClient`](./sworm/namespaces/SwormClient) to " +
    "register and call it, and [`Setup`](./setup) to start a node. [Options and limits](/options) has all defaults.",
    ["| import | for |", "| --- | --- |", `| [\`@sworm/sworm\`](./sworm/) | ${purposeOf(read(main))} |`]
      .concat(
        others.map(([name, path]) =>
          `| [\`@sworm/sworm/${name.slice(2)}\`](${routeOf(name.slice(2))}) | ${purposeOf(read(path))} |`
        )
      ).join("\n"),
    "## What `@sworm/sworm` has",
    ["| module | for |", "| --- | --- |"].concat(
      modules.map(([, name, path]) =>
        `| [\`${name}\`](./sworm/namespaces/${pageOfModule(name!)}) | ${purposeOf(read(path!))} |`
      )
    ).join("\n")
  ].join("\n\n") + "\n"
}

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
