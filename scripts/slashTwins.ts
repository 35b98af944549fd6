// Lets a static host show each page also at the address that differs from its own by the last slash.
//
// Such a host responds to `/start/` with the page for unknown addresses, and VitePress then mounts `/start` on the wrong
// HTML. The twins are copies, because a redirect would loop on a host that adds or removes the slash by itself. VitePress
// corrects the address in the browser.
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs"
import { dirname, join } from "node:path"

/** `start.html` and `start/index.html` are each other's twins. */
const twinOf = (path: string): string =>
  path.endsWith("/index.html") ? path.replace(/\/index\.html$/, ".html") : path.replace(/\.html$/, "/index.html")

/** Writes the twin of each page of the site in `folder`, which is served under `base`. */
export const writeSlashTwins = (folder: string, base: string): void => {
  const paths = readdirSync(folder, { recursive: true, encoding: "utf8" }).map((path) => path.replaceAll("\\", "/"))
  for (const path of paths.filter((one) => one.endsWith(".html") && one !== "index.html" && one !== "404.html")) {
    const twin = twinOf(path)
    if (paths.includes(twin)) throw new Error(`The addresses of ${path} and ${twin} differ only by their last slash`)
    // The twin is in another folder, so relative links would lead elsewhere.
    const html = readFileSync(join(folder, path), "utf8").replace(
      /(<a (?:[^>]* )?href=")(\.[^"]*)/g,
      (_, tag, link) => {
        const { hash, pathname } = new URL(link, `file://${base}${path}`)
        return tag + pathname + hash
      }
    )
    mkdirSync(dirname(join(folder, twin)), { recursive: true })
    writeFileSync(join(folder, twin), html)
  }
}
