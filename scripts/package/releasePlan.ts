// Validates the arguments of `npm run release`, and decides which commands it runs.
import { parseArgs } from "node:util"

/** A command of a release. The program `build` is scripts/build.ts. */
export type Step = readonly [program: "build" | "deno" | "npm", ...args: ReadonlyArray<string>]

/** The state of the checkout that is released. */
export interface Checkout {
  readonly version: string
  /** The git tags of the current commit. */
  readonly tags: ReadonlyArray<string>
  readonly isClean: boolean
}

/** Returns the steps of a release in their order, or throws if the release must not begin. */
export const releasePlan = (
  args: ReadonlyArray<string>,
  env: Readonly<Record<string, string | undefined>>,
  { isClean, tags, version }: Checkout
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
  const toNpm: Step = ["npm", "publish", "./dist", ...version.includes("-") ? ["--tag", "next"] : []]
  const dryRun: ReadonlyArray<Step> = [
    ["build", "--repository", repository],
    [...toJsr, "--dry-run", "--allow-dirty"],
    [...toNpm, "--dry-run"]
  ]
  if (isDryRun) return dryRun
  if (!isClean) throw new Error("the checkout has uncommitted changes")
  if (!tags.includes(`v${version}`)) throw new Error(`the current commit does not have the tag v${version}`)
  // Deno skips a version that is already published, while npm rejects it. This order lets a failed release be retried.
  return [...dryRun, toJsr, toNpm]
}
