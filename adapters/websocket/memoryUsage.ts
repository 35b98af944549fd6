/** Reads memory use and its limits from the runtime, for placement and admission of processes. */
import process from "node:process"
import v8 from "node:v8"
import { residentBytes } from "../../src/util/environment.ts"
import type { MemoryUse, ReadMemory } from "../../src/util/pacing/memory.ts"

const MIB = 2 ** 20

/** V8's spaces for new objects. The heap limit that ends a program applies to the old space only. */
const YOUNG_SPACES = new Set(["new_space", "new_large_object_space"])

/**
 * V8's `heap_size_limit` includes the young spaces: three times the largest semi-space, whose size depends on the
 * version.
 */
const DENO_YOUNG_BYTES = 96 * MIB
/** By default, a semi-space is a 64th of the old space. */
const NODE_OLD_SPACE_FRACTION = 64 / 67

/**
 * Young objects are mostly garbage, so they count only once the old space exceeds this fraction of the limit. By then
 * they may be thousands of newly started processes, which will reach the limit when they are promoted to the old space.
 */
const OLD_SPACE_THRESHOLD = 0.7
/**
 * Young objects also count if young and old objects together exceed this fraction, since they can fill a quarter of a
 * small heap.
 */
const TOTAL_THRESHOLD = 0.9

/** Returns the number of heap bytes that count against the heap's limit. */
export const heapInUse = (oldBytes: number, youngBytes: number, limitBytes: number): number =>
  oldBytes > OLD_SPACE_THRESHOLD * limitBytes || oldBytes + youngBytes > TOTAL_THRESHOLD * limitBytes
    ? oldBytes + youngBytes
    : oldBytes

/** Returns the size limit of the old space, which `--max-old-space-size` sets. */
export const oldSpaceLimit = (
  heapSizeLimit: number,
  { flags, isDeno }: { readonly flags: string; readonly isDeno: boolean }
): number => {
  if (isDeno) return Math.max(heapSizeLimit - DENO_YOUNG_BYTES, heapSizeLimit / 2)
  const configuredMib = [...flags.matchAll(/--max[-_]old[-_]space[-_]size[= ](\d+)/g)].at(-1)?.[1]
  return configuredMib === undefined ? heapSizeLimit * NODE_OLD_SPACE_FRACTION : Number(configuredMib) * MIB
}

const makeHeapReader = (): (() => MemoryUse) | undefined => {
  const { bun, deno } = process.versions as Readonly<Record<string, string | undefined>>
  // Bun's heap has no separate limit.
  if (bun !== undefined) return undefined
  const isDeno = deno !== undefined
  // Deno needs a permission to read environment variables, and doesn't expose its flags.
  const flags = isDeno ? "" : `${process.env["NODE_OPTIONS"] ?? ""} ${process.execArgv.join(" ")}`
  const limitBytes = oldSpaceLimit(v8.getHeapStatistics().heap_size_limit, { flags, isDeno })
  return () => {
    let [oldBytes, youngBytes] = [0, 0]
    for (const { space_name, space_used_size } of v8.getHeapSpaceStatistics()) {
      if (YOUNG_SPACES.has(space_name)) youngBytes += space_used_size
      else oldBytes += space_used_size
    }
    return { of: "heap", usedBytes: heapInUse(oldBytes, youngBytes, limitBytes), limitBytes }
  }
}

interface Permissions {
  readonly querySync: (descriptor: { readonly name: "sys"; readonly kind: string }) => { readonly state: string }
}

/** A reported memory limit above this value means that there is no limit. */
const UNLIMITED_BYTES = 2 ** 50

/**
 * Returns the container's memory limit. On Deno the permission is checked first, because reading the limit without it
 * would open a prompt.
 */
const readContainerLimit = (): number => {
  const { Deno } = globalThis as { readonly Deno?: { readonly permissions: Permissions } }
  const isPermitted = Deno === undefined ||
    Deno.permissions.querySync({ name: "sys", kind: "systemMemoryInfo" }).state === "granted"
  const bytes = isPermitted ? process.constrainedMemory?.() ?? 0 : 0
  return bytes > 0 && bytes < UNLIMITED_BYTES ? bytes : Infinity
}

/**
 * Returns a function that reads the memory use of the whole program, which a container may limit, and of the heap on
 * Node and Deno.
 */
export const makeReadMemory = (): ReadMemory => {
  const readHeapUse = makeHeapReader()
  const limitBytes = readContainerLimit()
  return () => {
    const program: MemoryUse = { of: "program", usedBytes: residentBytes(), limitBytes }
    return readHeapUse === undefined ? [program] : [readHeapUse(), program]
  }
}
