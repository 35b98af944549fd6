// Nightly only.
// A program is bundled with a copy of Effect whose internals are altered. Each failed probe chooses its safe behaviour.
import { execFileSync } from "node:child_process"
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { afterAll, beforeAll, expect, it } from "vitest"
import { root } from "../../scripts/run.ts"
import { currentRuntimeName, findRuntime } from "../../scripts/runtimes.ts"
import { needing } from "../support/needs.ts"
import { ALTERATIONS, type Edit } from "./alterations.ts"

const USUAL = {
  passes: 1,
  jobs: 1,
  isPermitFree: true,
  count: 2,
  signed: "sent",
  showsSecret: false,
  keepsCleanup: true,
  takesEffectForExit: false
}

const folder = mkdtempSync(join(tmpdir(), "sworm-internals-"))
const file = join(folder, "program.mjs")
let bundled: string

const bundle = (...flags: ReadonlyArray<string>): string => {
  const args = ["test/internals/program.ts", "--bundle", "--format=esm", "--platform=node", "--log-level=error"]
  // `ws` requires Node's modules.
  const banner = '--banner:js=const require = (await import("node:module")).createRequire(import.meta.url);'
  execFileSync(join(root, "node_modules/.bin/esbuild"), [...args, banner, `--outfile=${file}`, ...flags], { cwd: root })
  return readFileSync(file, "utf8")
}

beforeAll(() => void (bundled = bundle()))
afterAll(() => rmSync(folder, { recursive: true }))

/** Edits only Effect's part of the bundle, in which esbuild heads each module with its path. */
const applyEdit = (code: string, [module, pattern, replacement]: Edit): string => {
  const edited = code.split(/^(?=\/\/ \S+$)/m).map((part) =>
    part.startsWith(`// node_modules/effect/dist/${module}`) ? part.replace(pattern, replacement) : part
  ).join("")
  expect(edited !== code, `Effect contains ${pattern}`).toBe(true)
  return edited
}

const run = (code: string): unknown => {
  const { argsFor, command } = findRuntime(currentRuntimeName)!
  writeFileSync(file, code)
  return JSON.parse(execFileSync(command, argsFor(file), { cwd: folder, encoding: "utf8", timeout: 60_000 }))
}

const failureOf = (probe: string): unknown => expect.stringContaining(`probe "${probe}" has failed`)

it.each<readonly [string, () => string]>([
  ["is bundled", () => bundled],
  ["is minified", () => bundle("--minify")],
  ["has no stack traces", () => `Error.stackTraceLimit = 0;${bundled}`]
])("a program that %s parks its workflows, and logs no warning", (_, code) => {
  expect(run(code())).toEqual({ outcome: USUAL, warnings: [] })
})

for (const { edits, outcome, probes, title } of ALTERATIONS) {
  it(`if Effect ${title}`, () => {
    expect(run(edits.reduce(applyEdit, bundled))).toEqual(
      outcome === "no start"
        ? { outcome: { error: failureOf(probes[0]!) }, warnings: [] }
        : { outcome: { ...USUAL, ...outcome }, warnings: probes.map(failureOf) }
    )
  })
}

needing({ isMet: currentRuntimeName === "deno", otherwise: "only in the run on Deno" }).describe("on Deno", () => {
  it.each([
    ["the async context is hidden", "globalThis.Deno[globalThis.Deno.internal].core = {}"],
    [
      "the async context has another form",
      "globalThis.Deno[globalThis.Deno.internal].core = { getAsyncContext: () => new Map() }"
    ],
    ["resources are frozen", 'Object.freeze(process.getBuiltinModule("node:async_hooks").AsyncResource.prototype)']
  ])("if %s, the node runs and warns of the leak", (_, change) => {
    expect(run(`${change};${bundled}`)).toEqual({ outcome: USUAL, warnings: [failureOf("async context")] })
  })

  it("if Effect renames its async resources, the leak is still repaired", () => {
    expect(run(applyEdit(bundled, ["", /"effect\/Fiber"/g, '"Fiber"']))).toEqual({ outcome: USUAL, warnings: [] })
  })
})
