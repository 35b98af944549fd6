/**
 * The runtimes that Sworm supports. This module reads only globals, because bundlers for browsers reject an import of
 * `node:process`.
 */
import { Effect } from "effect"
import { InvalidInput } from "../SwormError.ts"

/** The oldest supported versions. `test/package/oldestRuntimes.real.test.ts` follows the README on each of them. */
export const MINIMUM_VERSIONS = {
  // The SQLite of Deno 2.9.0 has the WAL-reset bug, which can corrupt a file that two nodes share.
  Deno: "2.9.1",
  // TLS between nodes fails on the first releases of Bun 1.4.
  Bun: "1.4.4",
  // Node 26.0 is untested.
  Node: "26.1"
} as const

type RuntimeName = keyof typeof MINIMUM_VERSIONS

const REMEDIES: Readonly<Record<RuntimeName, string>> = {
  Deno: 'Run "deno upgrade", or use a newer image',
  Bun: 'Run "bun upgrade", or use a newer image',
  Node: "Install a current release from https://nodejs.org, or use a newer image"
}

/** The parts of the global `process` that identify a runtime and load its modules. */
export interface RuntimeProcess {
  readonly versions?: { readonly deno?: string; readonly bun?: string; readonly node?: string }
  readonly getBuiltinModule?: (id: string) => unknown
}

/** Returns the global `process`, which browsers lack. */
export const currentProcess = (): RuntimeProcess | undefined => (globalThis as { process?: RuntimeProcess }).process

/** Describes the supported versions of a runtime, as in "Deno 2.9.1 or later". */
export const supportedVersionsOf = (name: RuntimeName): string => `${name} ${MINIMUM_VERSIONS[name]} or later`

const numbersOf = (version: string): ReadonlyArray<number> => version.split(".").map((part) => parseInt(part))

const isSupported = (name: RuntimeName, version: string): boolean => {
  const [major = 0, minor = 0, patch = 0] = numbersOf(version)
  const [minMajor = 0, minMinor = 0, minPatch = 0] = numbersOf(MINIMUM_VERSIONS[name])
  return (major - minMajor || minor - minMinor || patch - minPatch) >= 0
}

/** Returns the error for a runtime that Sworm doesn't support, or `undefined` if Sworm supports the runtime. */
export const runtimeErrorOf = (process: RuntimeProcess | undefined): InvalidInput | undefined => {
  // Deno and Bun also report the version of Node that they imitate.
  const { bun, deno, node } = process?.versions ?? {}
  const name = deno !== undefined ? "Deno" : bun !== undefined ? "Bun" : "Node"
  const version = deno ?? bun ?? node
  if (version !== undefined && !isSupported(name, version)) {
    const detail = `${name} ${version} is not supported. Sworm needs ${supportedVersionsOf(name)}. ${REMEDIES[name]}`
    return new InvalidInput({ what: "runtime", detail })
  }
  if (process?.getBuiltinModule !== undefined) return undefined
  const detail = "this runtime has no process.getBuiltinModule, which Sworm needs to keep the contexts of requests " +
    `apart. Run the server on ${(["Deno", "Bun", "Node"] as const).map(supportedVersionsOf).join(", or on ")}`
  return new InvalidInput({ what: "runtime", detail })
}

/** Fails on a runtime that Sworm doesn't support. Web clients don't run this check. */
export const checkRuntime: Effect.Effect<void, InvalidInput> = /* @__PURE__ */ Effect.suspend(() => {
  const error = runtimeErrorOf(currentProcess())
  return error === undefined ? Effect.void : Effect.fail(error)
})

/** Whether `builtinModule` works here. It doesn't in browsers. */
export const hasBuiltinModules = (): boolean => currentProcess()?.getBuiltinModule !== undefined

/** Returns a module of the runtime, such as `node:crypto`, without an import. Throws on a runtime that has none. */
export const builtinModule = <Module>(id: `node:${string}`): Module => {
  const process = currentProcess()
  if (process?.getBuiltinModule === undefined) throw runtimeErrorOf(process)
  return process.getBuiltinModule(id) as Module
}
