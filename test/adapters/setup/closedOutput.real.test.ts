// Nightly only.
// A node whose output loses its reader, as when Ctrl+C ends both programs of `node main.ts | tee log`.
import { describe, expect } from "@effect/vitest"
import { Effect } from "effect"
import { spawn } from "node:child_process"
import { readFileSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import process from "node:process"
import { root } from "../../../scripts/run.ts"
import { findRuntime, type RuntimeName, runtimeNames } from "../../../scripts/runtimes.ts"
import { orUndefined } from "../../../src/util/orUndefined.ts"
import { isAlive } from "../../cluster/harness.ts"
import { until } from "../../examples/server.ts"
import { pidsIn, swormRun } from "../observe/running.ts"
import { needing, onLinux, onNode } from "../../support/needs.ts"
import { newFile } from "./support.ts"

const PROGRAM = join(root, "test/adapters/setup/talkative.ts")
const COMMAND = join(root, "adapters/cli/main.ts")

const newProgress = Effect.tap(newFile, (file) => Effect.sync(() => writeFileSync(file, "")))
const eventsIn = (file: string) => readFileSync(file, "utf8").trim().split("\n")
const awaitEvent = (file: string, event: string) =>
  Effect.promise(() => until(event, () => eventsIn(file).some((line) => line.startsWith(event))))

/** Runs a pipeline in its own process group, as a terminal does, and records the exit code of its first program. */
const startPipeline = Effect.fnUntraced(
  function* (runtime: RuntimeName, [script, ...args]: ReadonlyArray<string>, pipe: string) {
    const file = yield* newProgress
    const { argsFor, command } = findRuntime(runtime)!
    const line = `(trap : INT; "$@"; echo "exit $?" >> "$0") ${pipe}`
    const shell = spawn("sh", ["-c", line, file, command, ...argsFor(script!, [...args, file])], { detached: true })
    yield* Effect.addFinalizer(() => Effect.sync(() => orUndefined(() => process.kill(-shell.pid!, "SIGKILL"))))
    let errors = ""
    shell.stdout.resume()
    shell.stderr.on("data", (data) => errors += data)
    yield* awaitEvent(file, "ready")
    return {
      errors: () => errors,
      pressCtrlC: () => process.kill(-shell.pid!, "SIGINT"),
      events: Effect.map(awaitEvent(file, "exit"), () => eventsIn(file))
    }
  }
)

describe.for(runtimeNames)("a program on %s whose log is piped", (runtime) => {
  const { live } = needing(onLinux, onNode, { isMet: !!findRuntime(runtime), otherwise: `needs ${runtime}` })

  const cases = [
    ["signals: true", [PROGRAM, "signals"], 0],
    ["runMain", [PROGRAM, "runMain"], 130],
    ["its own listener", [PROGRAM, "listener"], 0],
    ["sworm run", [COMMAND, "run", PROGRAM, "--nodes", "1", "--", "signals"], 0]
  ] as const
  for (const [handling, args, code] of cases) {
    live(`finishes its shutdown after Ctrl+C, with ${handling}`, () =>
      Effect.gen(function* () {
        const { events, pressCtrlC } = yield* startPipeline(runtime, args, "2>&1 | cat")
        pressCtrlC()
        expect(yield* events).toEqual(["ready", "stopped", `exit ${code}`])
      }))
  }

  live("finishes its shutdown after sworm run is killed", () =>
    Effect.gen(function* () {
      const file = yield* newProgress
      const { pid, said } = yield* swormRun([PROGRAM, "--nodes", "1", "--", "signals", file], runtime)
      yield* awaitEvent(file, "ready")
      process.kill(pid, "SIGKILL")
      yield* Effect.promise(() => until("the node exits", () => !pidsIn(said()).some(isAlive)))
      expect(eventsIn(file)).toEqual(["ready", "stopped"])
    }))

  live("keeps running after the reader has exited, and says so once", () =>
    Effect.gen(function* () {
      const { errors, events, pressCtrlC } = yield* startPipeline(runtime, [PROGRAM, "signals"], "| head -n 5")
      yield* Effect.promise(() => until("the notice", () => /stdout was closed|EPIPE/.test(errors()), errors))
      pressCtrlC()
      expect(yield* events).toEqual(["ready", "stopped", "exit 0"])
      expect(errors().match(/stdout was closed/g)).toHaveLength(1)
    }))

  live("exits with the reader if it handles no signals", () =>
    Effect.gen(function* () {
      const { events } = yield* startPipeline(runtime, [PROGRAM, "none"], "| head -n 5")
      expect(yield* events).toEqual(["ready", "exit 1"])
    }))
})
