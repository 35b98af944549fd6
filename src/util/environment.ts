/** Access to the environment and resource usage of the program, on each runtime. In a browser there is nothing. */
import { orUndefined } from "./orUndefined.ts"

interface DenoPermissions {
  readonly querySync: (of: { readonly name: string; readonly variable?: string }) => { readonly state: string }
}

interface Program {
  readonly env: Readonly<Record<string, string | undefined>>
  readonly cpuUsage: () => { readonly user: number; readonly system: number }
  readonly memoryUsage: { readonly rss: () => number }
}
const { process } = globalThis as { readonly process?: Program }

let lastRss = 0

/** The program's memory, or its last reading: on Linux the runtime opens a file for it, and throws if no descriptor is left. */
export const residentBytes = (): number => lastRss = orUndefined(() => process?.memoryUsage.rss()) ?? lastRss

/** Processor time since the program began, and its current memory. */
export const usage = (): { readonly cpuMs: number; readonly memoryBytes: number } => {
  const { system, user } = process?.cpuUsage() ?? { system: 0, user: 0 }
  return { cpuMs: Math.round((system + user) / 1000), memoryBytes: residentBytes() }
}

/** Whether Deno allows something; without permission it would prompt, and block the program. */
const isGranted = (permission: Parameters<DenoPermissions["querySync"]>[0]): boolean => {
  const { Deno } = globalThis as { readonly Deno?: { readonly permissions: DenoPermissions } }
  return Deno === undefined || Deno.permissions.querySync(permission).state === "granted"
}

const isReadable = (variable: string): boolean => isGranted({ name: "env", variable })

export const hasAllPermissions = (): boolean =>
  ["read", "write", "net", "env", "sys", "run", "ffi"].every((name) => isGranted({ name }))

/** Whether a variable has a value; true if this program may not read it. */
export const mayBeSet = (name: string): boolean => !isReadable(name) || (process?.env[name] ?? "") !== ""

/** Reads a variable that replaces an omitted option: `sworm run` sets them for each of its nodes. */
export const variable = (
  name: "SWORM_LISTEN" | "SWORM_PEERS" | "SWORM_RUN_PEERS" | "SWORM_RUN_PID" | "SWORM_SHOWN_AT" | "SWORM_STRICT"
): string | undefined => {
  const value = isReadable(name) ? process?.env[name] : undefined
  return value === "" ? undefined : value
}

/** The user's peers, and the nodes of `sworm run`. */
export const peersOfEnvironment = (): ReadonlyArray<string> | undefined => {
  const peers = [variable("SWORM_PEERS"), variable("SWORM_RUN_PEERS")].flatMap((list) => list?.split(",") ?? [])
  return peers.length === 0 ? undefined : [...new Set(peers)]
}
