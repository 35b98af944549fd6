// Sets up a project that uses the built package, without a registry.
import { cpSync, mkdirSync, rmSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { root } from "../run.ts"

/** Creates `.reports/NAME` with a copy of dist/ as `@sworm/sworm`, and returns its path. Other packages are the checkout's. */
export const makeConsumer = (name: string): string => {
  const folder = join(root, ".reports", name)
  rmSync(folder, { recursive: true, force: true })
  mkdirSync(folder, { recursive: true })
  cpSync(join(root, "dist"), join(folder, "node_modules/@sworm/sworm"), { recursive: true })
  // Without these manifests, "@sworm/sworm" would resolve to the sources of the surrounding checkout.
  writeFileSync(join(folder, "package.json"), JSON.stringify({ type: "module" }))
  writeFileSync(join(folder, "deno.json"), JSON.stringify({ nodeModulesDir: "manual" }))
  return folder
}
