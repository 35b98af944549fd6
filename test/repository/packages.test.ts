// What `npm ci` installs: all that the examples import, and no program from a third party's package.
import { readdirSync, readFileSync } from "node:fs"
import { join } from "node:path"
import { expect, it } from "vitest"
import { root } from "../../scripts/run.ts"

const read = (...path: ReadonlyArray<string>): string => readFileSync(join(root, ...path), "utf8")

it("the root declares every package that an example imports, since `npm ci` leaves out the tools", () => {
  const { dependencies, devDependencies, name } = JSON.parse(read("package.json"))
  const declared = [name, ...Object.keys({ ...dependencies, ...devDependencies })]
  const imported = readdirSync(join(root, "examples"), { recursive: true, encoding: "utf8" })
    .filter((path) => /\.tsx?$/.test(path))
    .flatMap((path) => [...read("examples", path).matchAll(/(?: from |import\()"((?:@[\w-]+\/)?[\w-]+)["/]/g)])
    .map(([, name]) => name)
  expect(imported).toContain("react-dom")
  expect(imported.filter((one) => !declared.includes(one))).toEqual([])
})

it("the lock file has no copy of Node, whose makers publish none on npm", () => {
  const paths = Object.keys(JSON.parse(read("package-lock.json")).packages)
  expect(paths).toContain("node_modules/deno")
  expect(paths.filter((path) => /node_modules\/node(-(bin|linux|darwin|win)-.*)?$/.test(path))).toEqual([])
})

it("the docs name the versions of Effect that the tests install", () => {
  const { devDependencies, peerDependencies } = JSON.parse(read("package.json"))
  const rows = read("docs/internals/testing.md").matchAll(/^\| (\d+\.\d+\.\d+) \|/gm)
  const named = [...rows].map(([, version]) => version)
  expect(read("docs/install.md")).toContain(`runs with \`effect\` ${devDependencies.effect},`)
  const [, forWorkflows] = /needs `effect`\s+([\d.]+) or later/.exec(read("docs/workflows.md"))!
  expect(named).toEqual([devDependencies.effect, forWorkflows, peerDependencies.effect.replace("^", "")])
})
