// `node scripts/released.ts COMMIT [DUMP...]` writes the dumps of a release to test/released/dumps. It needs git with the
// full history, npm, etcd and PostgreSQL. docs/internals/dumps.md describes the dumps.
import { Effect } from "effect"
import { execFileSync, spawnSync } from "node:child_process"
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { createRequire } from "node:module"
import { tmpdir } from "node:os"
import { basename, dirname, join } from "node:path"
import process from "node:process"
import { brotliCompressSync, constants } from "node:zlib"
import { type Dump, dumps } from "../test/released/catalog.ts"
import type { Place } from "../test/released/nodes.ts"
import { install, type Packed, sourcesOf } from "../test/released/packages.ts"
import type { Release } from "../test/released/releases.ts"
import { makePlace, saveDump } from "../test/released/stores.ts"
import { root } from "./run.ts"

/** The used part of esbuild, which comes with tsup. */
interface Esbuild {
  readonly transformSync: (code: string, options: Record<string, unknown>) => { readonly code: string }
}

const esbuild = createRequire(import.meta.url)("esbuild") as Esbuild

/** Identifiers are not minified, because errors and services are identified by their names. */
const shrink = (code: string): string =>
  esbuild.transformSync(code, { minifyWhitespace: true, minifySyntax: true, format: "esm", legalComments: "none" }).code

const textsIn = (folder: string, ending: string): ReadonlyArray<readonly [path: string, text: string]> =>
  readdirSync(folder, { recursive: true, encoding: "utf8" }).filter((path) => path.endsWith(ending)).sort()
    .map((path) => [path.replaceAll("\\", "/"), readFileSync(join(folder, path), "utf8")])

const build = (commit: string): Packed => {
  const checkout = mkdtempSync(join(tmpdir(), "sworm-released-"))
  execFileSync("git", ["worktree", "add", "--detach", checkout, commit], { cwd: root, stdio: "inherit" })
  try {
    const at = { cwd: checkout, stdio: "inherit" } as const
    execFileSync("npm", ["ci", "--no-audit", "--no-fund"], at)
    execFileSync("npm", ["run", "build"], at)
    const dist = join(checkout, "dist")
    const modules = textsIn(dist, ".js").map(([path, code]) => [path, shrink(code)] as const)
    const manifest = readFileSync(join(dist, "package.json"), "utf8")
    return { commit, package: { "package.json": manifest, ...Object.fromEntries(modules) } }
  } finally {
    execFileSync("git", ["worktree", "remove", "--force", checkout], { cwd: root, stdio: "inherit" })
    rmSync(checkout, { recursive: true, force: true })
  }
}

/** Returns the file with the package of a release, and builds the package if that file is missing. */
const packageOf = (release: Release): string => {
  const file = join(root, ".reports", "packages", `${release}.json.br`)
  if (existsSync(file)) return file
  const params = { [constants.BROTLI_PARAM_QUALITY]: 11, [constants.BROTLI_PARAM_LGWIN]: 24 }
  mkdirSync(dirname(file), { recursive: true })
  writeFileSync(file, brotliCompressSync(JSON.stringify(build(release)), { params }))
  return file
}

/** The writer, and the helpers that its samples import. */
const programs = sourcesOf(
  ...textsIn(join(root, "test/released"), ".ts").map(([path]) => `test/released/${path}`),
  "test/cluster/wait.ts",
  "test/adapters/sql/clients.ts"
)

const runWriter = (node: "older" | "old", release: Release, dump: Dump, place: Place): void => {
  const writer = join(install(programs, packageOf(release)), "test/released/writer.ts")
  const args = [node, dump, place].map((value) => JSON.stringify(value))
  const { signal, status } = spawnSync(process.execPath, [writer, ...args], { stdio: "inherit" })
  if (node === "old" ? signal === "SIGKILL" : status === 0) return
  throw new Error(`The node "${node}" has failed to write ${dump.path}. Its log is above.`)
}

const writeDump = Effect.fnUntraced(function* (dump: Dump) {
  const place = yield* makePlace(dump.store)
  runWriter("older", dump.preparedBy, dump, place)
  runWriter("old", dump.release, dump, place)
  yield* saveDump(dump, place)
  process.stdout.write(`Wrote test/released/dumps/${dump.path}\n`)
}, Effect.scoped)

const [commit, ...names] = process.argv.slice(2)
const selected = dumps.filter(({ path, release }) =>
  release === commit && (names.length === 0 || names.includes(basename(path)))
)
if (selected.length === 0) {
  throw new Error("Name a commit that test/released/releases.ts lists: node scripts/released.ts COMMIT [DUMP...]")
}
await Effect.runPromise(Effect.forEach(selected, writeDump))
