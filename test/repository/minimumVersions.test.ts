// The docs and `engines` name the minimum versions of the source, which are also the versions that the tests install.
import { readFileSync } from "node:fs"
import { join } from "node:path"
import { assert, it } from "vitest"
import { root } from "../../scripts/run.ts"
import { MINIMUM_VERSIONS, supportedVersionsOf } from "../../src/util/runtime.ts"

const NAMES = ["Deno", "Bun", "Node"] as const

const read = (file: string): string => readFileSync(join(root, file), "utf8")

it.each(NAMES)("the README and the install page name the supported versions of %s", (name) => {
  const versions = supportedVersionsOf(name)
  assert.include(read("README.md").replaceAll("\n", " "), versions)
  assert.include(read("docs/install.md"), `| ${versions.replace(" ", " | ")} |`)
})

it("the package and its lock file have the supported versions as their engines", () => {
  const engines = Object.fromEntries(NAMES.map((name) => [name.toLowerCase(), `>=${MINIMUM_VERSIONS[name]}`]))
  assert.deepStrictEqual(JSON.parse(read("package.json")).engines, engines)
  assert.deepStrictEqual(JSON.parse(read("package-lock.json")).packages[""].engines, engines)
})
