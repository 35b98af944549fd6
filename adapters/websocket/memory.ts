/** Reads memory use and its limits from the runtime, for placement and admission of processes. */
import process from "node:process"
import v8 from "node:v8"
import { residentBytes } from "../../src/util/environment.ts"
import type { MemoryUse, ReadMemory } from "../../src/util/memory.ts"

const MIB = 2 ** 20

/** V8's spaces for new objects. The heap limit that ends a program applies to the old space only. */
const YOUNG = new Set(["new_space", "new_large_object_space"])

/**
 * V8's `heap_size_limit` includes the young spaces: three times the largest semi-space, whose size depends on the
 * version.
 */
const DENO_YOUNG_BYTES = 96 * MIB
/** By default, a semi-space is a 64th of the old space. */
const NODE_OLD_SHARE = 64 / 67

/**
 * New objects are mostly garbage, so they count only above this share of the limit. There they may be thousands of
 * processes that have just started, which will reach the limit once they move to the old space.
 */
const CLOSE = 0.7
/** New objects also count if they would fill this share together with the old ones: they may be a quarter of a small heap. */
const NEARLY_ALL = 0.9

/** The bytes of the heap that count against its limit. */
export const heapInUse = (oldBytes: number, youngBytes: number, limitBytes: number): number =>
  oldBytes > CLOSE * limitBytes || oldBytes + youngBytes > NEARLY_ALL * limitBytes ? oldBytes + youngBytes : oldBytes

/** Size limit of the old space, as set by `--max-old-space-size`. */
export const oldSpaceLimit = (
  heapSizeLimit: number,
  { flags, isDeno }: { readonly flags: string; readonly isDeno: boolean }
): number => {
  if (isDeno) return Math.max(heapSizeLimit - DENO_YOUNG_BYTES, heapSizeLimit / 2)
  const set = [...flags.matchAll(/--max[-_]old[-_]space[-_]size[= ](\d+)/g)].at(-1)?.[1]
  return set === undefined ? heapSizeLimit * NODE_OLD_SHARE : Number(set) * MIB
}

const readHeap = (): (() => MemoryUse) | undefined => {
  const { bun, deno } = process.versions as Readonly<Record<string, string | undefined>>
  // Bun's heap has no limit of its own
  if (bun !== undefined) return undefined
  const isDeno = deno !== undefined
  // Deno needs a permission to read variables, and does not expose its flags
  const flags = isDeno ? "" : `${process.env["NODE_OPTIONS"] ?? ""} ${process.execArgv.join(" ")}`
  const limitBytes = oldSpaceLimit(v8.getHeapStatistics().heap_size_limit, { flags, isDeno })
  const read = (): MemoryUse => {
    let [oldBytes, youngBytes] = [0, 0]
    for (const { space_name, space_used_size } of v8.getHeapSpaceStatistics()) {
      if (YOUNG.has(space_name)) youngBytes += space_used_size
      else oldBytes += space_used_size
    }
    return { of: "heap", usedBytes: heapInUse(oldBytes, youngBytes, limitBytes), limitBytes }
  }
  try {
    read()
    return read
  } catch {
    // early releases of Deno 2 lack these statistics
    return undefined
  }
}

interface Permissions {
  readonly querySync: (of: { readonly name: "sys"; readonly kind: string }) => { readonly state: string }
}

/** A constraint above this means that there is no limit. */
const UNLIMITED = 2 ** 50

/** The memory limit of the container. On Deno, reading it without permission would open a prompt. */
const readConstraint = (): number => {
  const { Deno } = globalThis as { readonly Deno?: { readonly permissions: Permissions } }
  const mayAsk = Deno === undefined ||
    Deno.permissions.querySync({ name: "sys", kind: "systemMemoryInfo" }).state === "granted"
  const bytes = mayAsk ? process.constrainedMemory?.() ?? 0 : 0
  return bytes > 0 && bytes < UNLIMITED ? bytes : Infinity
}

/** Returns a reader for the heap, on Node and Deno, and for the whole program, which a container may limit. */
export const makeReadMemory = (): ReadMemory => {
  const heap = readHeap()
  const limitBytes = readConstraint()
  return () => {
    const program: MemoryUse = { of: "program", usedBytes: residentBytes(), limitBytes }
    return heap === undefined ? [program] : [heap(), program]
  }
}
