// Nightly only.
// Programs with a heap of 130 MiB, as in a small container: without a limit they would crash.
import { assert, describe, it } from "@effect/vitest"
import { join } from "node:path"
import { root, run } from "../../scripts/run.ts"
import { currentRuntimeName, findRuntime } from "../../scripts/runtimes.ts"
import { needing } from "../support/needs.ts"

const HEAP = "--max-old-space-size=130"
const MIB = 2 ** 20

const fill = (max?: number) => {
  const { argsFor, command } = findRuntime(currentRuntimeName)!
  const args = argsFor(join(root, "test/cluster/fill.ts"), max === undefined ? [] : [String(max)])
  const heap = { node: [HEAP, ...args], deno: [args[0]!, `--v8-flags=${HEAP}`, ...args.slice(1)], bun: args }
  return run(command, heap[currentRuntimeName], { capture: true, timeout: 60_000 })
}

describe("a program that needs more and more memory", () => {
  it("rejects new processes before it runs out of memory, and keeps serving the existing ones", async () => {
    // Bun sets no limit
    const { code, output, stdout = "" } = await fill(currentRuntimeName === "bun" ? 400 * MIB : undefined)
    assert.strictEqual(code, 0, output)
    const { answers, count, error } = JSON.parse(stdout.trim().split("\n").at(-1)!)
    assert.include(error, "has little memory left")
    assert.strictEqual(answers, 5000)
    assert.isAbove(count, 100)
  }, 70_000)

  const withHeapLimit = { isMet: currentRuntimeName !== "bun", otherwise: "Bun has no limit of its heap" }

  needing(withHeapLimit).it("crashes if Sworm's memory limit is disabled", async () => {
    const { code, output } = await fill(Infinity)
    assert.notStrictEqual(code, 0, output)
    assert.match(output, /out of memory/)
  }, 70_000)
})
