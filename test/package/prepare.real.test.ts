// Nightly only.
// Checks in which folders scripts/prepare.mjs builds the package. The real package managers install a small repository
// that has Sworm's scripts, and a build that takes no time. The test of Yarn needs npm's registry.
import { assert, beforeAll, it } from "vitest"
import { copyFileSync, mkdirSync, readFileSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { root } from "../../scripts/run.ts"
import { needing, onNode } from "../support/needs.ts"
import { timeout_ms, useProjects } from "./projects.ts"

const { folder, place, sh } = useProjects()

const { engines, name, scripts, version } = JSON.parse(readFileSync(join(root, "package.json"), "utf8"))
const manifest = { name, version, engines, type: "module" }
const built = { ...manifest, bin: { sworm: "mod.js" }, exports: { ".": "./mod.js" }, imports: {} }
const files = {
  "package.json": JSON.stringify({ ...manifest, exports: { ".": "./mod.ts" }, scripts }),
  "mod.ts": 'export const form: string = "source"',
  "scripts/build.ts": `
    import { mkdirSync, writeFileSync } from "node:fs"
    mkdirSync("dist")
    writeFileSync("dist/mod.js", 'export const form = "built"')
    writeFileSync("dist/package.json", '${JSON.stringify(built)}')`
}

const url = `"git+file://${place}/sworm"`
const install = "npm install --no-audit --no-fund"

/** Runs the commands in a new project, and returns the form of the package that Node then imports. */
const formAfter = (project: string, commands: string): string => {
  sh(folder(project), `echo '{ "private": true }' > package.json\n${commands}`)
  return sh(project, `node -e 'import("${name}").then(({ form }) => console.log(form))'`).trim()
}

needing(onNode).describe("the prepare script", () => {
  beforeAll(() => {
    mkdirSync(join(place, "sworm/scripts"), { recursive: true })
    for (const [path, text] of Object.entries(files)) writeFileSync(join(place, "sworm", path), text)
    for (const path of ["scripts/nodeVersion.mjs", "scripts/prepare.mjs", "scripts/prepack.mjs"]) {
      copyFileSync(join(root, path), join(place, "sworm", path))
    }
    sh("sworm", "git init -q && git add . && git -c user.name=a -c user.email=a@example.com commit -qm a")
  })

  it.each([
    ["outside", `${install} --cache ../cache ${url}`],
    ["inside", `${install} --cache .npm ${url}`],
    ["yarn", `npx --yes yarn@1.22.22 add --cache-folder .yarn ${url}`]
  ])("builds a Git dependency wherever the cache is (%s)", (project, commands) => {
    assert.strictEqual(formAfter(project, commands), "built")
  }, timeout_ms)

  it.each([
    ["workspace", `npm pkg set 'workspaces[]=clone' && ${install}`, "clone"],
    ["link", `${install} ../linked`, "../linked"],
    ["checkout", `(cd clone && ${install} --no-package-lock) && ${install} ./clone`, "clone"]
  ])("leaves a user's clone unchanged (%s)", (project, commands, clone) => {
    assert.strictEqual(formAfter(project, `git clone -q ${url.replace("git+", "")} ${clone}\n${commands}`), "source")
    assert.strictEqual(sh(join(project, clone), "git status --porcelain"), "")
  }, timeout_ms)

  it("rejects a copy of the sources, which Node could not import", () => {
    const output = sh(folder("copy"), `echo {} > package.json && ! ${install} --install-links ../sworm 2>&1`)
    assert.include(output, "npm pack ./dist")
  }, timeout_ms)
})
