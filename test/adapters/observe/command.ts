/** Runs the command `sworm` against a node. */
import { Effect } from "effect"
import { spawn } from "node:child_process"
import { join } from "node:path"
import process from "node:process"
import { root } from "../../../scripts/run.ts"
import { currentRuntimeName, findRuntime } from "../../../scripts/runtimes.ts"
import { TOKEN } from "../../support/secrets.ts"

export interface Ran {
  readonly code: number | null
  readonly out: string
  readonly err: string
}

const runtime = findRuntime(currentRuntimeName)!

/** Runs the command until it ends, or until it has printed something. `via` is a command that runs it, such as `ip netns exec`. */
export const sworm = (
  address: string,
  args: ReadonlyArray<string>,
  until?: RegExp,
  env: Readonly<Record<string, string>> = {},
  via: ReadonlyArray<string> = []
): Effect.Effect<Ran> =>
  Effect.callback<Ran>((resume) => {
    const [command, ...rest] = [...via, runtime.command, ...runtime.argsFor(join(root, "adapters/cli/main.ts"), args)]
    const child = spawn(command!, rest, {
      env: { ...process.env, SWORM_URL: `http://${address}`, SWORM_TOKEN: TOKEN, NO_COLOR: "1", ...env }
    })
    let [out, err] = ["", ""]
    child.stdout.on("data", (data) => {
      out += String(data)
      if (until?.test(out) === true) child.kill()
    })
    child.stderr.on("data", (data) => err += String(data))
    child.on("close", (code) => resume(Effect.succeed({ code, out, err })))
    return Effect.sync(() => void child.kill())
  })

/** Runs the command in a shell, with `redirect` after it. `err` ends with the command's exit code. */
export const piped = (address: string, args: ReadonlyArray<string>, redirect: string) =>
  Effect.callback<{ readonly out: string; readonly err: string }>((resume) => {
    const command = [runtime.command, ...runtime.argsFor(join(root, "adapters/cli/main.ts"), args)]
    const child = spawn("sh", ["-c", `{ "$@"; echo "exit $?" >&2; } ${redirect}`, "sh", ...command], {
      env: { ...process.env, SWORM_URL: `http://${address}`, SWORM_TOKEN: TOKEN, NO_COLOR: "1" },
      detached: true
    })
    let [out, err] = ["", ""]
    child.stdout.on("data", (data) => out += String(data))
    child.stderr.on("data", (data) => err += String(data))
    child.on("close", () => resume(Effect.succeed({ out, err })))
    return Effect.sync(() => void process.kill(-child.pid!))
  })
