// Bundles the page's script and style sheet, adapters/observe/page/browser, into js.ts and css.ts beside it, which nodes
// serve: `node scripts/page.ts`. The result is checked in, so that programs need no build; test/adapters/observe/script.real.test.ts
// compares it.
import { buildSync } from "esbuild"
import { readFileSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { pathToFileURL } from "node:url"
import process from "node:process"
import { root } from "./run.ts"

const folder = join(root, "adapters/observe/page")

/** Packages that the bundle contains: their licences must be in every copy. */
const BUNDLED = ["preact", "uplot"]

const licences = (): string => {
  const texts = BUNDLED.map((name) => `${name}\n\n${readFileSync(join(root, "node_modules", name, "LICENSE"), "utf8")}`)
  return `/*! This page contains:\n\n${texts.join("\n").trim()}\n*/`
}

const bundle = (entry: string): string => {
  const { outputFiles } = buildSync({
    entryPoints: [join(folder, "browser", entry)],
    tsconfig: join(folder, "browser/tsconfig.json"),
    bundle: true,
    write: false,
    minify: true,
    lineLimit: 120,
    charset: "utf8",
    format: "iife",
    target: "es2025",
    legalComments: "none",
    banner: { js: licences(), css: licences() }
  })
  return outputFiles[0]!.text
}

const moduleOf = (name: string, what: string, entry: string): string => {
  const text = bundle(entry).replace(/[\\`]|\$\{/g, "\\$&")
  return `/** ${what} of the page. Bundled from \`browser/\` by \`node scripts/page.ts\`: change it there. */\n` +
    `export const ${name}: string = \`${text}\`\n`
}

/** The texts of the modules that nodes serve, by their paths. */
export const pageModules = (): ReadonlyMap<string, string> =>
  new Map([
    [join(folder, "js.ts"), moduleOf("js", "The script", "main.tsx")],
    [join(folder, "css.ts"), moduleOf("css", "The style sheet", "page.css")]
  ])

if (import.meta.url === pathToFileURL(process.argv[1] ?? "").href) {
  for (const [path, text] of pageModules()) writeFileSync(path, text)
}
