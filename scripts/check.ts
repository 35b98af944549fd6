// All checks except the tests. All steps run, and each failure is shown, with one line per step.
import { copyFileSync, mkdirSync, readdirSync, rmSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import process from "node:process"
import { readTree, violations } from "./architecture.ts"
import { makeConsumer } from "./package/consumer.ts"
import { type Outcome, root, run, runScript, runTool } from "./run.ts"
import { findRuntime } from "./runtimes.ts"
import { checkSnippets } from "./snippets.ts"

const quiet = { capture: true } as const
const packed = join(root, ".reports/package")

const deno = (args: ReadonlyArray<string>): Promise<Outcome> => {
  const runtime = findRuntime("deno")
  if (runtime === undefined) return Promise.resolve({ code: 1, output: "Deno was not found\n" })
  return run(runtime.command, args, { ...quiet, env: { NO_COLOR: "1" } })
}

const architecture = (): Promise<Outcome> => {
  const found = violations(readTree(root))
  return Promise.resolve({ code: found.length, output: found.map((violation) => `${violation}\n`).join("") })
}

/** The package as npm would upload it. */
const pack = async (): Promise<Outcome> => {
  rmSync(packed, { recursive: true, force: true })
  mkdirSync(packed, { recursive: true })
  return await run("npm", ["pack", "./dist", "--pack-destination", packed, "--silent"], quiet)
}

/**
 * A program that uses the package and writes its declarations: all inferred types must have a name that can be imported.
 */
const declarations = (): Promise<Outcome> => {
  const folder = makeConsumer("user")
  copyFileSync(join(root, "test/types/inferred.test-d.ts"), join(folder, "program.ts"))
  const compilerOptions = { noEmit: false, declaration: true, emitDeclarationOnly: true, outDir: "out" }
  writeFileSync(
    join(folder, "tsconfig.json"),
    JSON.stringify({ extends: "../../tsconfig.json", compilerOptions, include: ["program.ts"] })
  )
  return runTool("ts7/bin/tsc", ["--project", folder], quiet)
}

/** Users of Deno and Bun check the sources with their own settings, which are less strict than ours, and infer other types. */
const withDefaultSettings = (): Promise<Outcome> => {
  const project = join(root, ".reports/defaults.json")
  const compilerOptions = { exactOptionalPropertyTypes: false, noUncheckedIndexedAccess: false }
  const include = ["../mod.ts", "../src", "../adapters"]
  mkdirSync(join(root, ".reports"), { recursive: true })
  writeFileSync(project, JSON.stringify({ extends: "../tsconfig.json", compilerOptions, include }))
  return runTool("ts7/bin/tsc", ["--project", project], quiet)
}

const attw = (): Promise<Outcome> => {
  const archive = readdirSync(packed).find((name) => name.endsWith(".tgz")) ?? "missing.tgz"
  return runTool(
    "@arethetypeswrong/cli/dist/index.js",
    [join(packed, archive), "--profile", "esm-only", "--no-color"],
    quiet
  )
}

type Steps = ReadonlyArray<readonly [name: string, step: () => Promise<Outcome>]>

const typeSteps: Steps = [
  ["types", () => runTool("ts7/bin/tsc", ["--noEmit"], quiet)],
  ["types of the sources, with default settings", withDefaultSettings],
  ["types of the page's script", () => runTool("ts7/bin/tsc", ["--project", "adapters/observe/page/browser"], quiet)],
  ["types of the room example's page", () => runTool("ts7/bin/tsc", ["--project", "examples/room/page"], quiet)],
  ["types of the editor example's page", () => runTool("ts7/bin/tsc", ["--project", "examples/editor/page"], quiet)],
  ["types of the cards example's page", () => runTool("ts7/bin/tsc", ["--project", "examples/cards/page"], quiet)],
  ["types of the auction example's page", () => runTool("ts7/bin/tsc", ["--project", "examples/auction/page"], quiet)],
  ["types of the examples in the docs", () => checkSnippets()],
  ["identifiers in the mutants", () => runScript("scripts/mutants.ts", ["--check"], quiet)]
]

/** Linting and packaging run beside `typeSteps`. The linters precede the build, which writes temporary files. */
const otherSteps: Steps = [
  ["deno lint", () => deno(["lint"])],
  ["deno fmt --check", () => deno(["fmt", "--check"])],
  ["architecture", architecture],
  ["JSR package (dry run)", () => deno(["publish", "--dry-run", "--allow-dirty"])],
  ["build", () => runScript("scripts/build.ts", [], quiet)],
  ["publint", () => runTool("publint/src/cli.js", ["run", "dist", "--strict"], quiet)],
  ["npm pack", pack],
  ["types of a program that uses the package", declarations],
  ["are the types wrong?", attw]
]

const failed: Array<string> = []
const runInOrder = async (steps: Steps): Promise<void> => {
  for (const [name, step] of steps) {
    const start = Date.now()
    const { code, output } = await step()
    const seconds = ((Date.now() - start) / 1000).toFixed(1)
    console.log(`${code === 0 ? "ok    " : "FAILED"} ${name} (${seconds} s)`)
    if (code === 0) continue
    console.log(output)
    failed.push(name)
  }
}
await Promise.all([typeSteps, otherSteps].map(runInOrder))
const count = typeSteps.length + otherSteps.length
console.log(
  failed.length === 0 ? "All checks passed" : `${failed.length} of ${count} failed: ${failed.join(", ")}`
)
process.exitCode = failed.length === 0 ? 0 : 1
