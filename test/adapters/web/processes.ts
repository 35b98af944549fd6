/** Nodes with a web server, and clients of them, as operating-system processes. */
import { Effect, type Scope } from "effect"
import { type ChildProcess, spawn } from "node:child_process"
import { createInterface } from "node:readline"
import process from "node:process"
import { fileURLToPath } from "node:url"
import type { Runtime } from "../../../scripts/runtimes.ts"
import { asOneFile, note, three, waitUntil } from "../../cluster/harness.ts"
import { freePort } from "../../cluster/proxy.ts"
import type { CallerArguments, Reported } from "./callers.ts"
import type { NodeArguments } from "./program.ts"

export interface Running {
  readonly child: ChildProcess
  /** Sends a signal, and returns the exit code. */
  readonly end: (signal: "SIGTERM" | "SIGKILL") => Effect.Effect<number | null>
  readonly ended: Effect.Effect<number | null>
}

/** Runs a program of this folder, until the scope closes at the latest. */
const run = (
  runtime: Runtime,
  file: string,
  marker: string,
  args: object
): Effect.Effect<Running, never, Scope.Scope> =>
  Effect.acquireRelease(
    Effect.sync(() => {
      const program = asOneFile(fileURLToPath(new URL(file, import.meta.url)))
      const child = spawn(runtime.command, runtime.argsFor(program, [marker, JSON.stringify(args)]), {
        stdio: ["pipe", "pipe", "inherit"]
      })
      note(child.pid!)
      let isOver = false
      const exit = new Promise<number | null>((resolve) => child.once("exit", (code) => (isOver = true, resolve(code))))
      const ended = Effect.promise(() => exit)
      // after `child.kill`, Deno reports the signal even if the program has handled it and exited with a code
      const end: Running["end"] = (signal) =>
        Effect.andThen(Effect.ignore(Effect.try(() => isOver || process.kill(child.pid!, signal))), ended)
      return { child, end, ended }
    }),
    ({ end }) => end("SIGKILL")
  )

const isReady = (port: number): Effect.Effect<boolean> =>
  Effect.promise(() => fetch(`http://127.0.0.1:${port}/ready`).then(({ ok }) => ok, () => false))

export interface Cluster {
  readonly nodes: Array<Running>
  /** The port of each node's web server. */
  readonly ports: ReadonlyArray<number>
  /** Starts a node that has ended. */
  readonly restart: (index: number) => Effect.Effect<void, unknown, Scope.Scope>
}

/** Starts a node on each runtime. */
export const startNodes = (
  rooms: ReadonlyArray<string>,
  web: NodeArguments["web"]
): Effect.Effect<Cluster, unknown, Scope.Scope> =>
  Effect.gen(function* () {
    const ports = yield* Effect.all(three.map(() => freePort))
    const seeds = (yield* Effect.all(three.map(() => freePort))).map((port) => `127.0.0.1:${port}`)
    const start = (runtime: Runtime, index: number) =>
      Effect.gen(function* () {
        const listen = `127.0.0.1:${ports[index]}`
        const args: NodeArguments = {
          id: `node-${index}`,
          listen: seeds[index]!,
          seeds,
          rooms,
          web: { ...web, listen }
        }
        const node = yield* run(runtime, "program.ts", "serve", args)
        yield* waitUntil("the node is ready", isReady(ports[index]!))
        return node
      })
    const nodes = [...yield* Effect.all(three.map(start), { concurrency: "unbounded" })]
    const restart = (index: number) =>
      Effect.map(start(three[index]!, index), (node) => {
        nodes[index] = node
      })
    return { nodes, ports, restart }
  })

export interface Callers {
  /** Waits until each process has had so many further calls answered. */
  readonly moreCalls: (count: number) => Effect.Effect<unknown, unknown>
  /** Returns when all calls have been answered. */
  readonly stop: Effect.Effect<void, unknown>
  /** Returns the final reports, once the listeners have heard `END`. */
  readonly reports: Effect.Effect<ReadonlyArray<Reported>>
}

/** Starts callers on each runtime. */
export const startCallers = (options: Omit<CallerArguments, "id">): Effect.Effect<Callers, never, Scope.Scope> =>
  Effect.map(
    Effect.forEach(
      three,
      (runtime) =>
        Effect.map(run(runtime, "callers.ts", "call", { ...options, id: runtime.name }), ({ child, ended }) => {
          const caller = { child, ended, reported: { calls: 0, isStopped: false } as Reported }
          createInterface({ input: child.stdout! }).on("line", (line) => caller.reported = JSON.parse(line) as Reported)
          return caller
        })
    ),
    (callers): Callers => ({
      moreCalls: (count) =>
        Effect.suspend(() => {
          const enough = callers.map(({ reported }) => reported.calls + count)
          return waitUntil("calls are answered", () =>
            callers.every(({ reported }, index) => reported.calls >= enough[index]!))
        }),
      stop: Effect.suspend(() => {
        for (const { child } of callers) child.stdin!.write("stop\n")
        return Effect.asVoid(
          waitUntil("the callers have stopped", () => callers.every(({ reported }) => reported.isStopped))
        )
      }),
      reports: Effect.forEach(callers, (caller) => Effect.map(caller.ended, () => caller.reported))
    })
  )
