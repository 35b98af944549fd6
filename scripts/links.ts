// Finds broken links: in the pages of the repository, and in the built site.
import { existsSync, readdirSync, readFileSync } from "node:fs"
import { join } from "node:path"
import { dirname, join as joinPath, normalize } from "node:path/posix"
import { anchorOf } from "./anchors.ts"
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

/** A build of the site may be changing these folders while a test lists the pages. */
const BUILD_FOLDERS = ["docs/api", "docs/project", "docs/.vitepress"]

/** The paths of the pages in a folder and its subfolders, except for generated pages. */
export const pagesIn = (folder: string): Array<string> =>
  readdirSync(join(root, folder), { withFileTypes: true }).flatMap((entry) => {
    const path = `${folder}/${entry.name}`
    if (entry.isDirectory()) return BUILD_FOLDERS.includes(path) ? [] : pagesIn(path)
    return path.endsWith(".md") ? [path] : []
  }).sort()

/** All pages except generated ones. */
export const readPages = (): ReadonlyMap<string, string> => {
  const others = ["README.md", "CHANGELOG.md", "CONTRIBUTING.md", "examples/README.md", "bench/README.md"]
  return new Map([...others, ...pagesIn("docs")].map((path) => [path, readFileSync(join(root, path), "utf8")]))
}

const SITE = join(root, "docs/.vitepress/dist")

/** Broken links of the built site: missing pages and missing anchors. */
export const badSiteLinks = (): Array<string> => {
  const files = readdirSync(SITE, { recursive: true, encoding: "utf8" }).map((path) => path.replaceAll("\\", "/"))
  const pages = new Map(
    files.filter((path) => path.endsWith(".html")).map((path) => [path, readFileSync(join(SITE, path), "utf8")])
  )
  const ids = new Map(
    [...pages].map(([path, html]) => [path, new Set([...html.matchAll(/ id="([^"]+)"/g)].map(([, id]) => id))] as const)
  )
  const fileOf = (path: string): string | undefined =>
    [path, `${path}.html`, joinPath(path, "index.html")].map((one) => normalize(one).replace(/^\//, ""))
      .find((one) => existsSync(join(SITE, one)) && !one.endsWith("/") && /\.\w+$/.test(one))
  return [...pages].flatMap(([path, html]) =>
    [...new Set([...html.matchAll(/<a [^>]*href="([^"]*)"/g)].map(([, href = ""]) => href))]
      .filter((href) => !/^\w+:/.test(href))
      .filter((href) => {
        const [target = "", anchor] = decodeURI(href).split("#")
        const file = target === "" ? path : fileOf(target.startsWith("/") ? target : joinPath(dirname(path), target))
        return file === undefined || anchor === "" || (anchor !== undefined && !ids.get(file)?.has(anchor))
      })
      .map((href) => `${path}: ${href}`)
  )
}
