// The site: `build` writes the pages that are made, builds docs/.vitepress/dist and looks for links that lead nowhere; `dev`
// serves it and follows changes. `SITE_BASE` sets the path under which the site is served.
import { join } from "node:path"
import process from "node:process"
import { badSiteLinks } from "./links.ts"
import { writePages } from "./pages.ts"
import { type Outcome, root, run, toolRuntime } from "./run.ts"
import { largeHeapFlags } from "./runtimes.ts"
import { siteBase } from "./siteBase.ts"

const runTool = (path: string, args: ReadonlyArray<string>): Promise<Outcome> => {
  const { argsFor, command, name } = toolRuntime()
  return run(command, [...largeHeapFlags(name), ...argsFor(join(root, "node_modules", path), args)])
}

const mode = process.argv[2] === "dev" ? "dev" : "build"
const api = await runTool("typedoc/bin/typedoc", ["--options", "docs/typedoc.json", "--logLevel", "Error"])
if (api.code !== 0) process.exit(api.code)
writePages()
const site = await runTool("vitepress/bin/vitepress.js", [mode, "docs", ...process.argv.slice(3)])
process.exitCode = site.code
if (mode === "build" && site.code === 0) {
  const bad = badSiteLinks(join(root, "docs/.vitepress/dist"), siteBase)
  for (const link of bad) console.error(`leads nowhere: ${link}`)
  if (bad.length > 0) process.exitCode = 1
}
