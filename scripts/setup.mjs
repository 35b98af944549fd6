// Installs the dependencies when they are missing or out of date; otherwise does nothing.
// Plain JavaScript: runs on Node 20, Deno and Bun. Prints on stderr only, stdout belongs to the task that follows.
import { spawnSync } from "node:child_process"
import { createHash } from "node:crypto"
import { existsSync, readFileSync, realpathSync, writeFileSync } from "node:fs"
import { dirname, join } from "node:path"
import process from "node:process"
import { fileURLToPath } from "node:url"

const root = dirname(dirname(fileURLToPath(import.meta.url)))
const modules = join(root, "node_modules")
const marker = join(modules, ".sworm-setup")

const readJson = (path) => existsSync(path) ? JSON.parse(readFileSync(path, "utf8")) : undefined

/** Whether every required package of the lock file is installed in its version. Other packages may be there, too. */
const npmIsUpToDate = (lock, installed) => {
  if (!lock || !installed) return false
  const present = installed.packages
  for (const [path, entry] of Object.entries(lock.packages)) {
    if (path === "" || ((entry.optional || entry.devOptional || entry.peer) && !present[path])) continue
    if (present[path]?.version !== entry.version) return false
  }
  return true
}

const npmTreeIsComplete = () =>
  npmIsUpToDate(readJson(join(root, "package-lock.json")), readJson(join(modules, ".package-lock.json")))

const fingerprint = () =>
  createHash("sha256")
    .update(readFileSync(join(root, "package.json")))
    .update(readFileSync(join(root, "package-lock.json")))
    .digest("hex")

const otherTreeIsComplete = () => existsSync(marker) && readFileSync(marker, "utf8").trim() === fingerprint()

const run = (command, args) => {
  console.error(`setup: ${[command, ...args].join(" ")}`)
  const shell = process.platform === "win32" && command === "npm"
  return spawnSync(command, args, { cwd: root, stdio: ["ignore", 2, 2], shell }).status === 0
}

const hasNpm = () => {
  const shell = process.platform === "win32"
  return spawnSync("npm", ["--version"], { cwd: root, stdio: "ignore", shell }).status === 0
}

/** The runtime of this task can install packages itself, except for Node, which uses npm. */
const installItself = () => {
  const self = realpathSync(process.execPath)
  if ("Deno" in globalThis) return run(self, ["install", "--quiet"])
  if ("Bun" in globalThis) return run(self, ["install", "--ignore-scripts", "--no-save"])
  return false
}

const onNode = !("Deno" in globalThis) && !("Bun" in globalThis)

// .npmrc excludes tools/, for installations from the repository's URL
const installByNpm = () => run("npm", ["ci", "--workspaces", "--include-workspace-root", "--no-audit", "--no-fund"])

export const setup = () => {
  if (npmTreeIsComplete() || (!onNode && otherTreeIsComplete())) return
  const byNpm = hasNpm()
  // most failures are temporary network problems
  if (byNpm && (installByNpm() || installByNpm())) return
  if (otherTreeIsComplete()) return
  if (!installItself()) {
    console.error(
      byNpm
        ? "setup: `npm ci` has failed twice, as it says above: if it can't reach its registry, look at the network and npm's settings"
        : "setup: cannot install the dependencies: npm, or a working Deno or Bun, is needed"
    )
    process.exit(1)
  }
  writeFileSync(marker, fingerprint() + "\n")
}
