// Finds broken links: in the pages of the repository, and in the built site.
import { existsSync, readdirSync, readFileSync, statSync } from "node:fs"
import { join } from "node:path"
import { dirname, join as joinPath, normalize } from "node:path/posix"
import process from "node:process"
import { anchorOf } from "./anchors.ts"
import { apiModules, apiTables } from "./apiModules.ts"
import { root } from "./run.ts"

const withoutCode = (page: string): string => page.replace(/^([ \t]*)(`{3,})[^\n]*\n.*?^\1\2[ \t]*$/gms, "")

/** The anchors of a page. Repeated ones have a number. */
export const anchorsOf = (page: string): ReadonlySet<string> => {
  const anchors = new Set<string>()
  for (const [, heading = ""] of withoutCode(page).matchAll(/^#{1,6} +(.+)$/gm)) {
    const anchor = anchorOf(heading.replace(/\[([^\]]*)\]\([^)]*\)/g, "$1"))
    let name = anchor
    for (let count = 1; anchors.has(name); count++) name = `${anchor}-${count}`
    anchors.add(name)
  }
  return anchors
}

/** Broken links of the pages, as `path: link`. `exists` checks files that aren't pages. */
export const badLinks = (
  pages: ReadonlyMap<string, string>,
  exists: (path: string) => boolean
): Array<string> =>
  [...pages].flatMap(([path, page]) =>
    [...withoutCode(page).matchAll(/\]\((?!\w+:)([^)#\s]*)(?:#([^)\s]*))?\)/g)].flatMap(
      ([link, target = "", anchor]) => {
        const file = target === "" ? path : normalize(joinPath(dirname(path), target))
        const text = pages.get(file)
        const isThere = text === undefined ? exists(file) : anchor === undefined || anchorsOf(text).has(anchor)
        return isThere ? [] : [`${path}: ${link.slice(1)}`]
      }
    )
  )

/** A build of the site may be changing these folders while a test reads the checkout. */
export const BUILD_FOLDERS: ReadonlyArray<string> = ["docs/api", "docs/project", "docs/.vitepress"]

/** The paths of the pages in a folder and its subfolders, except for generated pages. */
export const pagesIn = (folder: string): Array<string> =>
  readdirSync(join(root, folder), { withFileTypes: true }).flatMap((entry) => {
    const path = `${folder}/${entry.name}`
    if (entry.isDirectory()) return BUILD_FOLDERS.includes(path) ? [] : pagesIn(path)
    return path.endsWith(".md") ? [path] : []
  }).sort()

/** The paths of the READMEs of the single examples. */
export const exampleReadmes = (): Array<string> =>
  readdirSync(join(root, "examples")).map((name) => `examples/${name}/README.md`)
    .filter((path) => existsSync(join(root, path))).sort()

/** All pages except generated ones. */
export const readPages = (): ReadonlyMap<string, string> => {
  const others = ["README.md", "CHANGELOG.md", "CONTRIBUTING.md", "examples/README.md", "bench/README.md"]
  const paths = [...others, ...exampleReadmes(), ...pagesIn("docs")]
  return new Map(paths.map((path) => [path, readFileSync(join(root, path), "utf8")]))
}

const apiPaths: ReadonlySet<string> = new Set(
  ["index", ...Object.keys(apiTables), ...apiModules.map(({ page }) => page)].map((page) => `docs/api/${page}.md`)
)

/** Whether the repository has this file, or a build of the site generates it. */
export const isFile = (path: string): boolean =>
  path.startsWith("docs/api/") ? apiPaths.has(path) : existsSync(join(root, path))

/** The addresses in a file of the built site: links, scripts, styles and images. */
const addressesIn = (path: string, text: string): ReadonlySet<string> => {
  const found = path.endsWith(".html")
    ? text.matchAll(/<(?:a|img|link|script) (?:[^>]* )?(?:href|src)="([^"]*)"/g)
    : withoutCode(text).matchAll(/\]\(([^)\s]*)\)/g)
  return new Set([...found].map(([, address = ""]) => address).filter((address) => !/^\w+:/.test(address)))
}

/** Broken links of the site in `folder`, which is served under `base`: missing files and anchors, and paths outside `base`. */
export const badSiteLinks = (folder: string, base: string): Array<string> => {
  const files = new Set(
    readdirSync(folder, { recursive: true, encoding: "utf8" }).filter((path) => statSync(join(folder, path)).isFile())
      .map((path) => path.replaceAll("\\", "/"))
  )
  const pages = new Map(
    [...files].filter((path) => /\.(html|md|txt)$/.test(path))
      .map((path) => [path, readFileSync(join(folder, path), "utf8")])
  )
  const anchorsIn = (path: string, text: string): ReadonlySet<string | undefined> =>
    path.endsWith(".html") ? new Set([...text.matchAll(/ id="([^"]+)"/g)].map(([, id]) => id)) : anchorsOf(text)
  const anchors = new Map([...pages].map(([path, text]) => [path, anchorsIn(path, text)]))
  const fileOf = (from: string, target: string): string | undefined => {
    const address = target.startsWith("/") ? target : joinPath(base, dirname(from), target)
    if (!address.startsWith(base)) return undefined
    const path = address.slice(base.length)
    return [path, `${path}.html`, joinPath(path, "index.html")].find((one) => files.has(one))
  }
  return [...pages].flatMap(([path, text]) =>
    [...addressesIn(path, text)].filter((address) => {
      const [target = "", anchor] = decodeURI(address).split("#")
      const file = target === "" ? path : fileOf(path, target)
      return file === undefined || (anchor !== undefined && !anchors.get(file)?.has(anchor))
    }).map((address) => `${path}: ${address}`)
  )
}

// `node scripts/links.ts` lists the broken links without a build. Only a build checks anchors in the pages of modules.
if (import.meta.main) {
  const { tablePages } = await import("./tables.ts")
  const bad = badLinks(new Map([...readPages(), ...await tablePages()]), isFile)
  for (const link of bad) console.log(link)
  if (bad.length > 0) process.exitCode = 1
}
