/** Runs the server of a framework, together with the processes that the server starts. */
import { spawn } from "node:child_process"
import { connect } from "node:net"
import process from "node:process"
import { onTestFailed, onTestFinished, vi } from "vitest"
import { until } from "../../examples/server.ts"

export interface FrameworkServer {
  readonly output: () => string
  /** Signals all processes of the server, as a terminal does, and returns the exit code once all have ended. */
  readonly stop: (signal: NodeJS.Signals) => Promise<number | null>
}

const connectTo = (port: number): Promise<unknown> =>
  new Promise((resolve, reject) => {
    const socket = connect(port, "127.0.0.1", () => resolve(socket.destroy())).once("error", reject)
  })

/** Runs a command line until the test ends. Waits until `port` accepts connections, but sends no request. */
export const startFramework = async (line: string, folder: string, port: number): Promise<FrameworkServer> => {
  const child = spawn("sh", ["-c", `exec ${line}`], { cwd: folder, detached: true })
  let [output, hasEnded] = ["", false]
  for (const stream of [child.stdout, child.stderr]) stream.on("data", (data) => output += data)
  child.once("close", () => hasEnded = true)
  const stop: FrameworkServer["stop"] = async (signal) => {
    if (!hasEnded) process.kill(-child.pid!, signal)
    await until(`the server ends on ${signal}`, () => hasEnded)
    return child.exitCode
  }
  onTestFailed(() => console.log(output))
  onTestFinished(async () => void await stop("SIGKILL"))
  await vi.waitFor(() => connectTo(port), { timeout: 60_000 })
  return { output: () => output, stop }
}
