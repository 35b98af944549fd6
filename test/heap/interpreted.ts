/** Turns a runtime's compilers off, since new machine code looks like a leak, and discarded code hides one. */
import type { Runtime, RuntimeName } from "../../scripts/runtimes.ts"

const V8_FLAGS = ["--no-opt", "--no-maglev", "--no-sparkplug", "--no-flush-bytecode"]
const flags: Record<RuntimeName, ReadonlyArray<string>> = {
  node: V8_FLAGS,
  deno: [`--v8-flags=${V8_FLAGS.join()}`],
  bun: []
}

/**
 * Bun has no such flags, so a program also needs these environment variables. The second variable keeps the bytecode of
 * functions that have not run recently, as `--no-flush-bytecode` does.
 */
export const INTERPRETED_ENV: Readonly<Record<string, string>> = {
  BUN_JSC_useJIT: "0",
  BUN_JSC_forceCodeBlockLiveness: "1"
}

export const interpreted = (runtime: Runtime): Runtime => ({
  ...runtime,
  argsFor: (script, args) =>
    runtime.argsFor(script, args).flatMap((arg) => arg === script ? [...flags[runtime.name], arg] : arg)
})
