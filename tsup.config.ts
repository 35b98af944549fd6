import { readFileSync } from "node:fs"
import { defineConfig } from "tsup"

const common = { format: "esm", target: "es2022", platform: "node", splitting: false } as const

/**
 * `ws` is CommonJS, and asks for Node's modules by `require`, which a bundle of modules doesn't have. Programs that are
 * bundled get this copy of it, which has one; those that are not use the `ws` that is installed.
 */
const banner = `/*\n${readFileSync("node_modules/ws/LICENSE", "utf8")}*/
import { createRequire } from "node:module";
const require = createRequire(import.meta.url);`

export default defineConfig([
  // Each module gets a file, so that bundlers can omit unused modules. scripts/package/chunks.ts joins the files for runtimes.
  {
    ...common,
    // the page's script is in adapters/observe/page/js.ts
    entry: ["mod.ts", "src/**/*.ts", "adapters/**/*.ts", "!adapters/observe/page/browser/**"],
    bundle: false,
    clean: true
  },
  { ...common, entry: { "bundled/ws": "node_modules/ws/wrapper.mjs" }, banner: { js: banner } }
])
