// Nightly only.
// Which files `sworm run --watch` takes for a program's own.
import { assert, describe, it } from "@effect/vitest"
import { mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { dirname, join } from "node:path"
import { afterAll } from "vitest"
import { importsOf } from "../../../adapters/cli/imports.ts"
import { currentRuntimeName } from "../../../scripts/runtimes.ts"
import { needing } from "../../support/needs.ts"

const folder = realpathSync(mkdtempSync(join(tmpdir(), "sworm-imports-")))
afterAll(() => rmSync(folder, { recursive: true }))

const write = (path: string, text = ""): string => {
  const file = join(folder, path)
  mkdirSync(dirname(file), { recursive: true })
  writeFileSync(file, text)
  return file
}

describe("importsOf", () => {
  it("finds the program's own files, and no packages, data or missing packages", () => {
    write("package.json", `{ "name": "app", "type": "module", "imports": { "#lib": "./lib.ts" } }`)
    write("node_modules/installed/package.json", `{ "name": "installed", "main": "index.js" }`)
    write("node_modules/installed/index.js")
    const own = ["a.ts", "b.ts", "c.ts", "d.json", "lib.ts", "worker.ts", "page.html"]
    for (const name of [...own, "data.db"]) write(name)
    const main = write(
      "main.ts",
      `import "./a.ts"
      import type { B } from './b.ts'
      export * from "./missing.ts"
      import data from "./d.json" with { type: "json" }
      import { x } from "#lib"
      import fs from "node:fs"
      import { readFile } from "fs"
      import installed from "installed"
      import nothing from "not-installed"
      const c = await import("./c.ts")
      new Worker(new URL("./worker.ts", import.meta.url))
      fs.readFileSync(new URL("page.html", import.meta.url))
      open(new URL("data.db", import.meta.url))`
    )
    const expected = [...own, "missing.ts"].map((name) => join(folder, name))
    assert.sameMembers([...importsOf(main)], expected)
    assert.deepStrictEqual(importsOf(write("notes.md", `import "./a.ts"`)), [])
  })

  it("finds the files of workspace packages, under any condition", () => {
    const exports = {
      ".": { types: "./index.d.ts", development: "./src/index.ts", import: "./dist/index.js" },
      "./parts/*": { import: "./parts/*.js" },
      "./parts/hidden/*": null
    }
    const link = (name: string, target: string, manifest: object): void => {
      write(`${target}/package.json`, JSON.stringify({ name, type: "module", ...manifest }))
      mkdirSync(dirname(join(folder, "mono/node_modules", name)), { recursive: true })
      symlinkSync(join(folder, target), join(folder, "mono/node_modules", name), "junction")
    }
    link("@shop/rules", "mono/rules", { exports })
    link("plain", "mono/plain", { main: "main.js" })
    link("sugar", "mono/sugar", { exports: { import: "./sugar.js" } })
    // as pnpm installs packages
    link("installed", "mono/node_modules/.pnpm/installed/node_modules/installed", { exports })
    const imports = { "#own/*": { import: "./own/*.ts" }, "#sugar": { import: "sugar" } }
    write("mono/app/package.json", JSON.stringify({ name: "app", imports, exports: { "./x": { import: "./x.ts" } } }))
    write("mono/plain/main.js")
    const found = (specifier: string): ReadonlyArray<string> =>
      importsOf(write("mono/app/src/main.ts", `import "${specifier}"`))
    const expected: Readonly<Record<string, ReadonlyArray<string>>> = {
      "@shop/rules": ["rules/src/index.ts", "rules/dist/index.js"],
      "@shop/rules/parts/a/b": ["rules/parts/a/b.js"],
      "@shop/rules/parts/hidden/a": [],
      "plain": ["plain/main.js"],
      "#sugar": ["sugar/sugar.js"],
      "#own/a": ["app/own/a.ts"],
      "app/x": ["app/x.ts"],
      "installed": []
    }
    for (const [specifier, files] of Object.entries(expected)) {
      assert.deepStrictEqual(found(specifier), files.map((file) => join(folder, "mono", file)), specifier)
    }
  })

  const onDeno = needing({ isMet: currentRuntimeName === "deno", otherwise: "only Deno reads deno.json" })

  onDeno.it("finds the members of a Deno workspace, and follows the import map of its root", () => {
    write("team/deno.jsonc", `{ "workspace": ["./app", "libs/*",], /* all */ "imports": { "shared": "./shared.ts" } }`)
    write("team/libs/rules/deno.json", `{ "name": "@shop/rules", "exports": "./mod.ts" }`)
    write("team/app/deno.json", "{}")
    const own = [write("team/libs/rules/mod.ts"), write("team/shared.ts")]
    assert.sameMembers([...importsOf(write("team/app/main.ts", `import "@shop/rules"; import "shared"`))], own)
  })

  onDeno.it(
    "follows the import map of deno.json",
    () => {
      write(
        "mapped/deno.json",
        `{\n  // own files\n  "imports": { "~/": "./src/", "app": "./src/app.ts", "effect": "npm:effect" }\n}`
      )
      const own = [write("mapped/src/app.ts"), write("mapped/src/x.ts")]
      assert.sameMembers([...importsOf(write("mapped/main.ts", `import "app"; import "~/x.ts"; import "effect"`))], own)
    }
  )
})
