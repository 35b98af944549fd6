// npm calls this in a checkout after `npm ci`, where it does nothing, and in a copy of its own when somebody installs this
// repository by its URL: Node runs no TypeScript in node_modules, so there the package is built, and its manifest names that.
import { spawnSync } from "node:child_process"
import { readFileSync, writeFileSync } from "node:fs"
import { dirname, join, relative } from "node:path"
import process from "node:process"
import { fileURLToPath } from "node:url"

const root = dirname(dirname(fileURLToPath(import.meta.url)))
const isWithin = (folder, path) => !relative(folder, path).startsWith("..")

/** Changes the paths in the manifest of dist/ to paths from the root. */
const moved = (value) => {
  if (typeof value === "string") return value.replace(/^\.\//, "./dist/")
  return Object.fromEntries(Object.entries(value).map(([key, inner]) => [key, moved(inner)]))
}

// of a checkout, and of a workspace that it is part of, the installation is one of its own
const installer = process.env.npm_config_local_prefix ?? process.env.INIT_CWD ?? root
if (!isWithin(root, installer) && !isWithin(installer, root)) {
  // npm has installed what the build needs, except for a runtime that reads TypeScript: the task gets one
  const build = process.features.typescript ? ["scripts/build.ts"] : ["scripts/task.mjs", "build"]
  const { status } = spawnSync(process.execPath, build, { cwd: root, stdio: "inherit" })
  if (status !== 0) process.exit(status ?? 1)
  const { bin, exports, imports, ...manifest } = JSON.parse(readFileSync(join(root, "dist/package.json"), "utf8"))
  const built = {
    ...manifest,
    bin: { sworm: `dist/${bin.sworm}` },
    exports: moved(exports),
    imports: moved(imports),
    files: ["dist"]
  }
  writeFileSync(join(root, "package.json"), `${JSON.stringify(built, null, 2)}\n`)
}
