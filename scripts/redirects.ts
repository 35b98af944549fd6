// Leads old addresses of the site to the new ones, by docs/moved.txt. The site is static, so a script in the page does it.
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs"
import { dirname, join } from "node:path"
import { root } from "./run.ts"
import { siteBase } from "./siteBase.ts"

/** The new addresses of an old page, by its anchors with their `#`; `""` stands for the page itself. */
export type Targets = Readonly<Record<string, string>>

/** The lines of docs/moved.txt: an old address and its new one. */
export const readMoves = (): ReadonlyArray<readonly [from: string, to: string]> =>
  readFileSync(join(root, "docs/moved.txt"), "utf8").split("\n").filter((line) => /^[^#]/.test(line))
    .map((line) => line.split(" ") as [string, string])

export const targetsByPage = (): ReadonlyMap<string, Targets> => {
  const pages = new Map<string, Targets>()
  for (const [from, to] of readMoves()) {
    const page = from.split("#")[0]!
    // the file is named in full: a host may take `/recipes` for the folder of old pages, which would lead back here
    pages.set(page, { ...pages.get(page), [from.slice(page.length)]: siteBase + to.replace(/#|$/, ".html$&") })
  }
  return pages
}

/** A script that leaves an old address. An anchor that isn't listed goes along to the new page, which may have it, too. */
export const scriptOf = (targets: Targets): string =>
  `{ const targets = ${JSON.stringify(targets)}, page = targets[""]
const to = targets[location.hash] ?? (page === undefined || page.includes("#") ? page : page + location.hash)
if (to !== undefined) location.replace(to) }`

const pageOf = (targets: Targets): string =>
  `<!doctype html>
<html lang="en"><meta charset="utf-8"><title>Moved</title><meta name="robots" content="noindex">
<link rel="icon" href="${siteBase}favicon.svg"><script>${scriptOf(targets)}</script>
<noscript><meta http-equiv="refresh" content="0; url=${targets[""]}"></noscript>
<p>This page has <a href="${targets[""]}">moved</a>.</p></html>
`

/** Writes a page for each old one that the built site in `folder` doesn't have any more. */
export const writeRedirects = (folder: string): void => {
  for (const [page, targets] of targetsByPage()) {
    const file = join(folder, `${page}.html`)
    if (existsSync(file)) continue
    mkdirSync(dirname(file), { recursive: true })
    writeFileSync(file, pageOf(targets))
  }
}
