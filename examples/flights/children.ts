/** The operating-system processes of the demo: each starts on its own runtime, and none survives the demo. */
import { Deferred, Effect, type Scope } from "effect"
import { type ChildProcess, spawn } from "node:child_process"
import process from "node:process"
import { createInterface } from "node:readline"
import { fileURLToPath } from "node:url"
import type { Runtime } from "../../scripts/runtimes.ts"

export interface Child {
  readonly id: string
  readonly runtime: Runtime
  readonly address: string
  /** Number of processes that the node has handed off, and how many of them with their state. */
  readonly moved: () => { readonly all: number; readonly withState: number }
  /** Number and size of the snapshots that the node has sent to others. */
  readonly snapshots: () => { readonly count: number; readonly bytes: number }
  /** Kills the node, and waits for its end. */
  readonly kill: Effect.Effect<void>
}

export class ChildFailed extends Error {
  readonly _tag = "ChildFailed"
}

const program = fileURLToPath(new URL("./node.ts", import.meta.url))
const READY_TIMEOUT = "60 seconds"

export const start = (
  runtime: Runtime,
  options: {
    readonly id: string
    readonly secret: string
    readonly join?: string | undefined
  }
): Effect.Effect<Child, ChildFailed, Scope.Scope> =>
  Effect.acquireRelease(
    Effect.sync(() => {
      const { id, join, secret } = options
      const args = [
        "--id",
        id,
        "--listen",
        "127.0.0.1:0",
        "--lifeline",
        ...(join === undefined ? [] : ["--join", join])
      ]
      const child = spawn(runtime.command, runtime.argsFor(program, args), {
        stdio: ["pipe", "pipe", "inherit"],
        env: { ...process.env, SWORM_SECRET: secret }
      })
      return { child, ended: ended(child) }
    }),
    // the demo is over: no processes have to be handed off
    ({ child, ended }) => kill(child, ended)
  ).pipe(Effect.flatMap(({ child, ended }) => {
    let all = 0
    let withState = 0
    let snapshots = { count: 0, bytes: 0 }
    const ready = Deferred.makeUnsafe<string, ChildFailed>()
    createInterface({ input: child.stdout! }).on("line", (line) => {
      const said = parse(line)
      if (said["moved"] !== undefined) {
        all++
        if (said["withState"] === true) withState++
      }
      if (said["snapshots"] !== undefined) {
        snapshots = { count: Number(said["snapshots"]), bytes: Number(said["snapshotBytes"]) }
      }
      if (said["ready"] === true) Deferred.doneUnsafe(ready, Effect.succeed(String(said["address"])))
    })
    const gone = Effect.andThen(
      ended,
      Effect.fail(new ChildFailed(`The node "${options.id}" on ${runtime.name} ended before it was ready`))
    )
    return Effect.raceFirst(Deferred.await(ready), gone).pipe(
      Effect.timeoutOrElse({
        duration: READY_TIMEOUT,
        orElse: () => Effect.fail(new ChildFailed(`The node "${options.id}" was not ready within ${READY_TIMEOUT}`))
      }),
      Effect.map((address): Child => ({
        id: options.id,
        runtime,
        address,
        moved: () => ({ all, withState }),
        snapshots: () => snapshots,
        kill: kill(child, ended)
      }))
    )
  }))

const ended = (child: ChildProcess): Effect.Effect<void> => {
  const done = Deferred.makeUnsafe<void>()
  // "close" instead of "exit": by then all output has been read
  child.once("close", () => Deferred.doneUnsafe(done, Effect.void))
  child.once("error", () => Deferred.doneUnsafe(done, Effect.void))
  child.stdin!.on("error", () => {})
  return Deferred.await(done)
}

const kill = (child: ChildProcess, ended: Effect.Effect<void>): Effect.Effect<void> =>
  Effect.andThen(Effect.sync(() => child.kill("SIGKILL")), ended)

const parse = (line: string): Record<string, unknown> => {
  try {
    return JSON.parse(line)
  } catch {
    return {}
  }
}
