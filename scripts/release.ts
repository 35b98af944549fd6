// `npm run release -- --repository URL [--dry-run]` publishes the current commit to JSR and npm.
import { execFileSync } from "node:child_process"
import process from "node:process"
import { manifest } from "./package/manifest.ts"
import { type Checkout, isOnNpm, releasePlan, type Step } from "./package/releasePlan.ts"
import { type Outcome, root, run, runScript } from "./run.ts"
import { findRuntime } from "./runtimes.ts"

/** The limit of a step leaves time to log in to a registry. */
const limit = { timeout: 15 * 60_000 } as const

const git = (...args: ReadonlyArray<string>): string =>
  execFileSync("git", args, { cwd: root, encoding: "utf8" }).trim()

const runStep = ([program, ...args]: Step): Promise<Outcome> =>
  program === "build"
    ? runScript("scripts/build.ts", args, limit)
    : run(program === "deno" ? findRuntime("deno")?.command ?? program : program, args, limit)

try {
  const { name, version } = manifest() as { readonly name: string; readonly version: string }
  const checkout: Checkout = {
    version,
    tags: git("tag", "--points-at", "HEAD").split("\n"),
    isClean: git("status", "--porcelain") === "",
    isOnNpm: await isOnNpm(name, version)
  }
  const steps = releasePlan(process.argv.slice(2), process.env, checkout)
  if (checkout.isOnNpm) console.log(`::: npm already has ${name}@${version}, so this release skips npm`)
  for (const step of steps) {
    console.log(`::: ${step.join(" ")}`)
    const { code, output } = await runStep(step)
    if (code !== 0) throw new Error(`"${step.join(" ")}" failed. Fix the cause, and run the release again.\n${output}`)
  }
} catch (error) {
  console.error(`Cannot release: ${error instanceof Error ? error.message : error}`)
  process.exitCode = 1
}
