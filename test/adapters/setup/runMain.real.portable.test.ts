// `Setup.runMain` closes the program's node however its effect ends, and chooses the exit code.
import { describe, expect, onTestFinished } from "vitest"
import { spawn } from "node:child_process"
import { once } from "node:events"
import process from "node:process"
import { fileURLToPath } from "node:url"
import { currentRuntimeName, findRuntime } from "../../../scripts/runtimes.ts"
import { until } from "../../examples/server.ts"
import { needing, onLinux } from "../../support/needs.ts"

const PROGRAM = fileURLToPath(new URL("mainProgram.ts", import.meta.url))

describe("Setup.runMain", () => {
  const cases = [
    ["succeeds", undefined, 0],
    ["fails", undefined, 1],
    ["fails after much output", undefined, 1],
    ["waits", "SIGTERM", 0],
    ["fails to close", "SIGINT", 1]
  ] as const
  for (const [ending, signal, code] of cases) {
    needing(onLinux).it(`closes the node, and exits with ${code}, if its effect ${ending}`, async () => {
      const { argsFor, command } = findRuntime(currentRuntimeName)!
      const child = spawn(command, argsFor(PROGRAM, [ending]))
      onTestFinished(() => void child.kill("SIGKILL"))
      let output = ""
      for (const stream of [child.stdout, child.stderr]) stream.on("data", (data) => output += data)
      const closed = once(child, "close")
      if (signal !== undefined) {
        await until("it is ready", () => /^ready$/m.test(output), () => output)
        process.kill(child.pid!, signal)
      }
      expect(await closed, output).toEqual([code, null])
      expect(output).toMatch(/^closed$/m)
      expect(output.includes("out of coffee"), output).toBe(code === 1)
    })
  }
})
