/** `sworm run` as a process. */
import { Effect, type Scope } from "effect"
import { spawn } from "node:child_process"
import { join } from "node:path"
import process from "node:process"
import { root } from "../../../scripts/run.ts"
import { findRuntime, type RuntimeName } from "../../../scripts/runtimes.ts"
import { isAlive } from "../../cluster/harness.ts"

interface SpawnOptions {
  readonly cwd?: string
  /** Flags for the runtime. */
  readonly flags?: ReadonlyArray<string>
  readonly env?: Readonly<Record<string, string>>
}

/** Starts `sworm run`, and collects its output and that of its nodes. */
export const swormRun = (
  args: ReadonlyArray<string>,
  on: RuntimeName = "node",
  options: SpawnOptions = {}
): Effect.Effect<
  { readonly pid: number; readonly said: () => string; readonly ended: Effect.Effect<number | null> },
  never,
  Scope.Scope
> =>
  Effect.map(
    Effect.acquireRelease(
      Effect.sync(() => {
        const runtime = findRuntime(on)!
        const script = join(root, "adapters/cli/main.ts")
        const all = runtime.argsFor(script, ["run", ...args])
        all.splice(all.indexOf(script), 0, ...options.flags ?? [])
        const child = spawn(runtime.command, all, {
          cwd: options.cwd,
          env: { ...process.env, NO_COLOR: "1", ...options.env }
        })
        let said = ""
        for (const output of [child.stdout, child.stderr]) output.on("data", (data) => said += String(data))
        const ended = new Promise<number | null>((resolve) => child.once("close", resolve))
        return { child, said: () => said, ended }
      }),
      ({ child, ended, said }) =>
        Effect.promise(async () => {
          child.kill("SIGTERM")
          const last = setTimeout(() => {
            for (const [, pid] of said().matchAll(/starts as process (\d+)/g)) {
              if (isAlive(Number(pid))) process.kill(Number(pid), "SIGKILL")
            }
            child.kill("SIGKILL")
          }, 60_000)
          await ended
          clearTimeout(last)
        })
    ),
    ({ child, ended, said }) => ({ pid: child.pid!, said, ended: Effect.promise(() => ended) })
  )

export const pidsIn = (said: string): ReadonlyArray<number> =>
  Array.from(said.matchAll(/starts as process (\d+)/g), ([, pid]) => Number(pid))
