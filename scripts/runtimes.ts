// Finds the three JavaScript runtimes on this machine, and the arguments with which each runs a TypeScript file. Runs on
// Node, Deno and Bun; used by the demo, the test runner and tests that start OS processes.
import { spawnSync } from "node:child_process"
import { existsSync, readdirSync, realpathSync } from "node:fs"
import { createRequire } from "node:module"
import { delimiter, dirname, join } from "node:path"
import process from "node:process"
import { fileURLToPath } from "node:url"

/** The name of a JavaScript runtime. */
export type RuntimeName = "node" | "deno" | "bun"

/** A runtime that was found on this machine and answered when asked for its version. */
export interface Runtime {
  /** Which runtime it is. */
  readonly name: RuntimeName
  /** The version, as `26.10.0`. */
  readonly version: string
  /** Absolute path of the executable: give it to `spawn` with {@link Runtime.argsFor}. */
  readonly command: string
  /** The arguments that run `script`, a `.ts` or `.mjs` file, with `args` and every permission. */
  readonly argsFor: (script: string, args?: ReadonlyArray<string>) => Array<string>
}

/** The runtimes of this machine: a runtime that is missing, does not start or is too old has no entry. */
export interface Runtimes {
  readonly node?: Runtime
  readonly deno?: Runtime
  readonly bun?: Runtime
}

/** The three names, in the order in which the project mentions them. */
export const runtimeNames: ReadonlyArray<RuntimeName> = ["node", "deno", "bun"]

const root = dirname(dirname(fileURLToPath(import.meta.url)))
const exe = process.platform === "win32" ? ".exe" : ""

/** The runtime this code runs on. */
export const currentRuntimeName: RuntimeName = "Deno" in globalThis ? "deno" : "Bun" in globalThis ? "bun" : "node"

/** Runtimes that were found. Missing ones are searched again at each call. */
const found = new Map<RuntimeName, Runtime>()

/** Finds a working executable for each runtime: this process's own, then the npm packages', then `PATH`'s. */
export const findRuntimes = (): Runtimes => {
  const runtimes: { -readonly [Name in RuntimeName]?: Runtime } = {}
  for (const name of runtimeNames) {
    const runtime = findRuntime(name)
    if (runtime !== undefined) runtimes[name] = runtime
  }
  return runtimes
}

/** Returns a runtime of {@link findRuntimes} by its name. */
export const findRuntime = (name: RuntimeName): Runtime | undefined => {
  const known = found.get(name)
  if (known !== undefined) return known
  for (const command of candidates(name)) {
    const version = versionOf(name, command)
    if (version === undefined) continue
    const runtime: Runtime = {
      name,
      version,
      command,
      argsFor: (script, args = []) => [...flags[name], script, ...args]
    }
    found.set(name, runtime)
    return runtime
  }
  return undefined
}

const flags: { readonly [Name in RuntimeName]: ReadonlyArray<string> } = {
  node: [],
  deno: ["run", "-A", "--quiet"],
  bun: []
}

/**
 * Returns the flags for a program that allocates gigabytes, such as a simulation. With Node's default heap, such a
 * program spends a fifth of its time on garbage collection.
 */
export const largeHeapFlags = (name: RuntimeName): ReadonlyArray<string> =>
  name === "node" ? ["--min-semi-space-size=64", "--max-semi-space-size=128", "--initial-old-space-size=1024"] : []

function* candidates(name: RuntimeName): Generator<string> {
  const paths = [
    ...(currentRuntimeName === name ? [process.execPath] : []),
    ...packaged[name](),
    ...(process.env["PATH"] ?? "").split(delimiter).map((folder) => join(folder, name + exe))
  ]
  const seen = new Set<string>()
  for (const path of paths) {
    if (!existsSync(path)) continue
    const real = realpathSync(path)
    // npm's launchers are scripts that need Node, and they are slow
    if (seen.has(real) || /\.[cm]?js$/.test(real)) continue
    seen.add(real)
    yield real
  }
}

/** The real binaries in node_modules, whether npm, Deno or Bun installed it (only npm runs install scripts). */
const packaged: { readonly [Name in RuntimeName]: () => Array<string> } = {
  // Node's makers publish no package
  node: () => [],
  deno: () => [join(root, "node_modules/deno", `deno${exe}`), ...platformPackages("deno", "@deno", `deno${exe}`)],
  bun: () => [...platformPackages("bun", "@oven", `bin/bun${exe}`), join(root, "node_modules/bun/bin/bun.exe")]
}

/** The binary of the package made for this platform, as an optional dependency of `packageName`. */
const platformPackages = (packageName: string, scope: string, binary: string): Array<string> => {
  const manifest = join(root, "node_modules", packageName, "package.json")
  if (!existsSync(manifest)) return []
  const real = realpathSync(manifest)
  const { optionalDependencies = {} } = createRequire(real)(real) as { optionalDependencies?: Record<string, string> }
  const siblings = join(dirname(dirname(real)), scope)
  const installed = existsSync(siblings) ? readdirSync(siblings).map((name) => `${scope}/${name}`) : []
  return installed.filter((name) => name in optionalDependencies).map((name) => join(siblings, "..", name, binary))
}

/** Reads the version. On Node also checks that it is Node, since Deno and Bun may install themselves as `node`. */
const nodeVersion = "process.versions.deno || process.versions.bun ? '' : process.version"

const printedVersionOf = (name: RuntimeName, command: string): string => {
  // The running Node needs no probe, which could time out if this process has a low priority.
  if (name === "node" && currentRuntimeName === name && command === process.execPath) return process.version
  const answer = spawnSync(command, name === "node" ? ["-p", nodeVersion] : ["--version"], {
    encoding: "utf8",
    timeout: 10_000
  })
  return answer.status === 0 ? answer.stdout : ""
}

const versionOf = (name: RuntimeName, command: string): string | undefined => {
  const [version] = /\d+\.\d+\.\d+\S*/.exec(printedVersionOf(name, command)) ?? []
  // A user of Deno or Bun may have an unsupported Node on PATH.
  return name === "node" && parseInt(version ?? "") < 26 ? undefined : version
}
