/** Memory use of this program, as reported by its runtime. */
import { Context } from "effect"

/** Used memory and its limit in bytes: beyond the limit, the runtime or the system ends the program. */
export interface MemoryUse {
  readonly of: "heap" | "program"
  readonly usedBytes: number
  /** The limit is `Infinity` if the program has no limit. */
  readonly limitBytes: number
}

/** Reads the current use. The function is called often, so it should take microseconds. */
export type ReadMemory = () => ReadonlyArray<MemoryUse>

/**
 * The service that reads the memory use. By default it reports nothing, so no work is rejected for a lack of memory.
 */
export const ProgramMemory: Context.Reference<ReadMemory> = Context.Reference<ReadMemory>("sworm/ProgramMemory", {
  defaultValue: () => () => []
})
