/**
 * This script writes the site's generated pages, builds docs/.vitepress/dist and looks for broken links. `--serve` then
 * serves the result. `--dev` serves the sources instead, and follows changes.
 *
 * Type hovers are the most expensive part of the build, so only the home page and the pages of `mainPath` in
 * `scripts/manual.ts` have them. The build doesn't report type errors. `npm run check` does, for the examples of all
 * pages.
 *
 * To serve the site under a sub-path, set `SITE_BASE`, as in `SITE_BASE=/sworm/ npm run docs`. VitePress adds that path
 * to Markdown links. Code that writes its own addresses must add `siteBase` from `scripts/siteBase.ts`.
 * `npm test -- repository/site` builds the site under a sub-path, and tests it in Chromium.
 */
import { join } from "node:path"
import process from "node:process"
import { badSiteLinks } from "./links.ts"
import { writePages } from "./pages.ts"
import { type Outcome, root, run, toolRuntime } from "./run.ts"
import { largeHeapFlags } from "./runtimes.ts"
import { addressOf, serveSite } from "./serveSite.ts"
import { siteBase } from "./siteBase.ts"
import { writeTables } from "./tables.ts"

const runTool = (path: string, args: ReadonlyArray<string>): Promise<Outcome> => {
  const { argsFor, command, name } = toolRuntime()
  return run(command, [...largeHeapFlags(name), ...argsFor(join(root, "node_modules", path), args)])
}

const args = process.argv.slice(2)
const command = args.includes("--dev") ? "dev" : args.includes("--serve") ? "serve" : "build"
const options = args.filter((arg) => arg !== `--${command}`)
const folder = join(root, "docs/.vitepress/dist")
if (command === "serve") console.log("Building the site, which takes a minute or two.")
const api = await runTool("typedoc/bin/typedoc", ["--options", "docs/typedoc.json", "--logLevel", "Error"])
if (api.code !== 0) process.exit(api.code)
await writeTables(root)
writePages()
const site = await runTool("vitepress/bin/vitepress.js", [command === "dev" ? "dev" : "build", "docs", ...options])
if (command === "dev" || site.code !== 0) process.exit(site.code)

const bad = badSiteLinks(folder, siteBase)
for (const link of bad) console.error(`leads nowhere: ${link}`)
if (bad.length > 0) process.exitCode = 1
else if (command === "serve") {
  console.log(`Read the manual at ${addressOf(await serveSite(folder, siteBase))} (press Ctrl+C to stop the server).`)
} else {
  console.log("The site is in docs/.vitepress/dist, and needs a web server. To read it, add the option --serve.")
}
