/** Starts programs of `callee.ts`, on the runtime of this one. */
import { type ChildProcess, spawn } from "node:child_process"
import { createInterface } from "node:readline"
import { fileURLToPath } from "node:url"
import { currentRuntimeName, findRuntime } from "../scripts/runtimes.ts"

const START_LIMIT_MS = 30_000

/** The processes that are called, each of its own kind, all ended together. */
export class Callees {
  readonly #children: Array<ChildProcess> = []

  /** Starts a callee; returns its address. */
  async start(as: string, args: ReadonlyArray<string> = []): Promise<unknown> {
    const runtime = findRuntime(currentRuntimeName)
    if (runtime === undefined) throw new Error(`${currentRuntimeName} was not found`)
    const script = fileURLToPath(new URL("callee.ts", import.meta.url))
    const child = spawn(runtime.command, runtime.argsFor(script, ["--as", as, ...args]), {
      stdio: ["pipe", "pipe", "inherit"]
    })
    this.#children.push(child)
    const lines = createInterface({ input: child.stdout })
    const line = await new Promise<string>((resolve, reject) => {
      const late = setTimeout(
        () => reject(new Error(`"${as}" did not start within ${START_LIMIT_MS} ms`)),
        START_LIMIT_MS
      )
      const done = (run: () => void) => () => {
        clearTimeout(late)
        run()
      }
      // log lines of the other program come here, too
      lines.on("line", (text) => void (text.startsWith("{") && done(() => resolve(text))()))
      child.once("exit", done(() => reject(new Error(`"${as}" ended before it had started`))))
    })
    return (JSON.parse(line) as { readonly at: unknown }).at
  }

  end(): void {
    for (const child of this.#children) child.kill("SIGKILL")
  }
}
