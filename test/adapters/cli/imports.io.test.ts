// Which files `sworm run --watch` finds from the imports of a file.
import { expect, it } from "@effect/vitest"
import { mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { dirname, join, relative, sep } from "node:path"
import { afterAll } from "vitest"
import { importsOf } from "../../../adapters/cli/imports.ts"

const root = realpathSync(mkdtempSync(join(tmpdir(), "sworm-imports-")))
afterAll(() => rmSync(root, { recursive: true }))

const manifests = {
  "app": {
    name: "app",
    exports: "./main.ts",
    imports: { "#*": "./src/*.ts", "#db/*": "./db/*.ts", "#db/*.sql": "./sql/*.sql", "#shared": "@own/shared" }
  },
  "shared": {
    exports: { ".": { types: "./mod.d.ts", bun: "./mod.ts", default: "./mod.js" }, "./parts/*": "./src/*.ts" }
  },
  "app/node_modules/installed": { exports: "./index.js" }
}
for (const [folder, manifest] of Object.entries(manifests)) {
  mkdirSync(join(root, folder), { recursive: true })
  writeFileSync(join(root, folder, "package.json"), JSON.stringify(manifest))
}
const link = join(root, "app/node_modules/@own/shared")
mkdirSync(dirname(link))
symlinkSync(join(root, "shared"), link, "junction")

it.each([
  [
    'import a from "./a.ts"; export * from "../b.ts"; await import(`./c.ts`); require("./d.js")',
    "app/a.ts b.ts app/c.ts app/d.js"
  ],
  ['new Worker(new URL("./worker.ts", import.meta.url))', "app/worker.ts"],
  ['import "node:fs"; import "installed"; import "missing"; import(`./${name}.ts`)', ""],
  ['import "app"', "app/main.ts"],
  ['import "#model"; import "#db/users"; import "#db/users.sql"', "app/src/model.ts app/db/users.ts app/sql/users.sql"],
  ['import "#shared"', "shared/mod.ts shared/mod.js"],
  ['import "@own/shared/parts/deep/one"', "shared/src/deep/one.ts"]
])("The code %s depends on the files [%s]", (code, files) => {
  const file = join(root, "app/entry.ts")
  writeFileSync(file, code)
  expect(importsOf(file).map((found) => relative(root, found).replaceAll(sep, "/")).join(" ")).toBe(files)
})
