// On Linux, the runtime needs a file descriptor to measure the program's memory.
import { assert, it } from "@effect/vitest"
import process from "node:process"
import { makeReadMemory } from "../../../adapters/websocket/memoryUsage.ts"
import { usage } from "../../../src/util/environment.ts"

it("a program that has run out of file descriptors keeps its last memory reading", () => {
  const read = makeReadMemory()
  const { usedBytes } = read().at(-1)!
  assert.isAbove(usedBytes, 0)
  const { memoryUsage } = process
  const fail = (): never => {
    throw new Error("EMFILE: too many open files, uv_resident_set_memory")
  }
  process.memoryUsage = Object.assign(fail, { rss: fail })
  try {
    assert.deepStrictEqual([read().at(-1)!.usedBytes, usage().memoryBytes], [usedBytes, usedBytes])
  } finally {
    process.memoryUsage = memoryUsage
  }
})
