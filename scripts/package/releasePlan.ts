// Validates the arguments of `npm run release`, and decides which commands it runs.
import { parseArgs } from "node:util"
import { run } from "../run.ts"

/** A command of a release. The program `build` is scripts/build.ts. */
export type Step = readonly [program: "build" | "deno" | "npm", ...args: ReadonlyArray<string>]

/** The state of the checkout that is released. */
export interface Checkout {
  readonly version: string
  /** The git tags of the current commit. */
  readonly tags: ReadonlyArray<string>
  readonly isClean: boolean
  /** Whether npm has this version already. */
  readonly isOnNpm: boolean
}

/** Asks npm's registry for a version. A failed request counts as "no", so that `npm publish` reports the cause. */
export const isOnNpm = async (name: string, version: string, env: Record<string, string> = {}): Promise<boolean> => {
  const options = { capture: true, timeout: 120_000, env }
  const { stdout } = await run("npm", ["view", `${name}@${version}`, "version"], options)
  return stdout?.trim() === version
}

/** Returns the steps of a release in their order, or throws if the release must not begin. */
export const releasePlan = (
  args: ReadonlyArray<string>,
  env: Readonly<Record<string, string | undefined>>,
  { isClean, isOnNpm, tags, version }: Checkout
): ReadonlyArray<Step> => {
  const { values: { "dry-run": isDryRun, repository = "" } } = parseArgs({
    args: [...args],
    options: {
      // npm consumes a `--dry-run` that precedes `--`, and sets this variable instead.
      "dry-run": { type: "boolean", default: env["npm_config_dry_run"] === "true" },
      repository: { type: "string" }
    }
  })
  if (!/^https:\/\/[^\s/@]+\/[^\s?#]+$/.test(repository)) {
    throw new Error("pass the repository's public URL, without credentials, as --repository https://HOST/OWNER/NAME")
  }
  const toJsr: Step = ["deno", "publish"]
  // Deno skips a version that is already published, while npm rejects it, even in a dry run.
  const toNpm = (...flags: ReadonlyArray<string>): ReadonlyArray<Step> =>
    isOnNpm ? [] : [["npm", "publish", "./dist", ...version.includes("-") ? ["--tag", "next"] : [], ...flags]]
  const dryRun: ReadonlyArray<Step> = [
    ["build", "--repository", repository],
    [...toJsr, "--dry-run", "--allow-dirty"],
    ...toNpm("--dry-run")
  ]
  if (isDryRun) return dryRun
  if (!isClean) throw new Error("the checkout has uncommitted changes")
  if (!tags.includes(`v${version}`)) throw new Error(`the current commit does not have the tag v${version}`)
  return [...dryRun, toJsr, ...toNpm()]
}
