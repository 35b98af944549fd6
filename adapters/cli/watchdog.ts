/** Stops the nodes of `sworm run` if the command itself is killed. */
import { Effect, type Scope } from "effect"
import { spawn } from "node:child_process"
import process from "node:process"
import { stderr } from "./stdio.ts"

/**
 * A shell script that reads the process ids of the running nodes, one line per change. When the command exits, the
 * script's input ends. The script then sends SIGTERM to the processes on the last line, and SIGKILL to those that are
 * still running after `$1` seconds.
 */
const SCRIPT = `
trap '' HUP INT TERM
while read -r line; do nodes=$line; done
[ -z "$nodes" ] || kill -TERM $nodes
seconds=$1
while [ -n "$nodes" ] && [ "$seconds" -gt 0 ]; do
  sleep 1
  seconds=$((seconds - 1))
  running=
  for pid in $nodes; do kill -0 "$pid" && running="$running $pid"; done
  nodes=$running
done
[ -z "$nodes" ] || kill -KILL $nodes
`

/**
 * Starts the script, and returns a function that sends it the current process ids. Windows needs no script, since libuv
 * stops the nodes together with the command.
 */
export const startWatchdog = (
  leaveSeconds: number
): Effect.Effect<(pids: ReadonlyArray<number>) => void, never, Scope.Scope> =>
  process.platform === "win32" ? Effect.succeed(() => {}) : Effect.map(
    Effect.acquireRelease(
      Effect.sync(() => {
        const { stdin } = spawn("sh", ["-c", SCRIPT, "sh", `${leaveSeconds}`], { stdio: ["pipe", "ignore", "ignore"] })
          .on(
            "error",
            ({ message }) =>
              stderr.line(
                `Cannot start sh (${message}): the nodes would keep running if this command were killed`
              )
          )
        // Writes fail if the script has exited, and those errors are ignored.
        return stdin.on("error", () => {})
      }),
      (stdin) => Effect.sync(() => void stdin.end())
    ),
    (stdin) => (pids) => void stdin.write(`${pids.join(" ")}\n`)
  )
