// Builds the package when somebody installs this repository by its Git URL, because Node runs no TypeScript in node_modules.
// Package managers also run this script in checkouts, workspaces and linked folders, where it must change nothing.
import { spawnSync } from "node:child_process"
import { readFileSync, writeFileSync } from "node:fs"
import { dirname, isAbsolute, join, sep } from "node:path"
import process from "node:process"
import { fileURLToPath } from "node:url"
import { exitOnOldNode } from "./nodeVersion.mjs"

const root = dirname(dirname(fileURLToPath(import.meta.url)))

/** npm clones into its cache, which may be anywhere, even inside the user's project. Yarn 1 clones into `HASH.prepare`. */
const isTemporaryClone = root.split(sep).includes("_cacache") || root.endsWith(".prepare")

/** npm sets this variable to the folder's path if it is about to copy the folder, and to a `file:` URL if it links the folder. */
const isCopied = isAbsolute(process.env.npm_package_resolved ?? "")

/** Changes the paths in the manifest of dist/ to paths from the root. */
const moved = (value) => {
  if (typeof value === "string") return value.replace(/^\.\//, "./dist/")
  return Object.fromEntries(Object.entries(value).map(([key, inner]) => [key, moved(inner)]))
}

if (isTemporaryClone) {
  exitOnOldNode()
  const { status } = spawnSync(process.execPath, ["scripts/build.ts"], { cwd: root, stdio: "inherit" })
  if (status !== 0) process.exit(status ?? 1)
  // The new manifest has no scripts, so npm doesn't build again when it packs the clone.
  const { bin, exports, imports, ...manifest } = JSON.parse(readFileSync(join(root, "dist/package.json"), "utf8"))
  const built = {
    ...manifest,
    bin: { sworm: `dist/${bin.sworm}` },
    exports: moved(exports),
    imports: moved(imports),
    files: ["dist"]
  }
  writeFileSync(join(root, "package.json"), `${JSON.stringify(built, null, 2)}\n`)
} else if (isCopied) {
  // A copy of the sources would install without an error, and fail at each import.
  await import("./prepack.mjs")
}
