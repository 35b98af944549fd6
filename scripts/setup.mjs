// Installs the dependencies when they are missing or out of date; otherwise does nothing.
// Plain JavaScript, like task.mjs, which imports it. Prints on stderr only, stdout belongs to the task that follows.
import { spawnSync } from "node:child_process"
import { createHash } from "node:crypto"
import { existsSync, readdirSync, readFileSync, realpathSync, symlinkSync, unlinkSync, writeFileSync } from "node:fs"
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

/** The output of each installer that has failed. It is shown only if no later attempt succeeds. */
const failures = []

const run = (command, args) => {
  const shell = process.platform === "win32" && command === "npm"
  const options = { cwd: root, stdio: ["ignore", "pipe", "pipe"], encoding: "utf8", maxBuffer: 2 ** 28, shell }
  const { error, status, stderr, stdout } = spawnSync(command, args, options)
  if (status === 0) return true
  failures.push([`$ ${[command, ...args].join(" ")}\n`, stdout, stderr, error?.message].join(""))
  return false
}

const hasNpm = () => {
  const shell = process.platform === "win32"
  return spawnSync("npm", ["--version"], { cwd: root, stdio: "ignore", shell }).status === 0
}

/**
 * Deno resolves a peer dependency on `typescript` to the alias `ts7`, which lacks the compiler API that TypeDoc and the
 * site's type hovers need. This function points those links to the project's `typescript`, as npm and Bun resolve them.
 */
const relinkTypeScript = () => {
  const [wrong, right] = ["ts7", "typescript"].map((name) => realpathSync(join(modules, name)))
  const store = realpathSync(join(modules, ".deno"))
  for (const name of readdirSync(store)) {
    const link = join(store, name, "node_modules/typescript")
    if (link === wrong || !existsSync(link) || realpathSync(link) !== wrong) continue
    unlinkSync(link)
    symlinkSync(right, link, "junction")
  }
}

/** The runtime of this task can install packages itself, except for Node, which uses npm. */
const installItself = () => {
  const self = realpathSync(process.execPath)
  if ("Deno" in globalThis) return run(self, ["install"])
  if ("Bun" in globalThis) return run(self, ["install", "--ignore-scripts", "--no-save"])
  return false
}

const onNode = !("Deno" in globalThis) && !("Bun" in globalThis)

// .npmrc excludes tools/, for installations from the repository's URL
const installByNpm = () => run("npm", ["ci", "--workspaces", "--include-workspace-root", "--no-audit", "--no-fund"])

/** Returns whether the dependencies are installed. */
export const setup = () => {
  if (npmTreeIsComplete() || (!onNode && otherTreeIsComplete())) return true
  const byNpm = hasNpm()
  console.error("Installing the dependencies into node_modules. This happens once, and can take a minute.")
  // most failures are temporary network problems
  if (byNpm && (installByNpm() || installByNpm())) return true
  if (otherTreeIsComplete()) return true
  if (installItself()) {
    if ("Deno" in globalThis) relinkTypeScript()
    writeFileSync(marker, fingerprint() + "\n")
    return true
  }
  for (const output of failures) console.error(output)
  console.error(
    failures.length > 0
      ? "The installation has failed with the output above. If the registry is unreachable, check the network and .npmrc."
      : "Cannot install the dependencies, because npm is missing. Install npm, or run this command with Deno or Bun."
  )
  return false
}
