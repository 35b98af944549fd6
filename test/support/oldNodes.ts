/** Earlier releases of Node: this machine's own, or those of conda-forge. */
import { execFileSync, spawnSync } from "node:child_process"
import { delimiter, join } from "node:path"
import process from "node:process"
import { root } from "../../scripts/run.ts"
import type { Need } from "./needs.ts"
import { works } from "./programs.ts"

const onPath = (release: string): string | undefined =>
  (process.env["PATH"] ?? "").split(delimiter).find((folder) => {
    const { stdout } = spawnSync(join(folder, "node"), ["--version"], { encoding: "utf8" })
    return `${stdout?.trim()}.`.startsWith(`v${release}.`)
  })

export const withNode = (release: string): Need => ({
  isMet: onPath(release) !== undefined || works("micromamba"),
  otherwise: `no Node ${release}: put it on PATH, or install micromamba, which gets it from conda-forge`
})

/** The folder with the `node` of a release, such as "24" or "26.1". */
export const folderOfNode = (release: string): string =>
  onPath(release) ?? execFileSync(join(root, ".ci/node"), [release], { encoding: "utf8", timeout: 240_000 }).trim()
