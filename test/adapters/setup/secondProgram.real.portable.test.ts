// Nightly only.
// Two programs that run nodes on one SQLite file without forming a cluster.
import { expect } from "@effect/vitest"
import { Effect, Layer } from "effect"
import { spawn } from "node:child_process"
import { once } from "node:events"
import { appendFileSync, readdirSync, symlinkSync } from "node:fs"
import { dirname } from "node:path"
import process from "node:process"
import { fileURLToPath } from "node:url"
import * as Setup from "../../../adapters/setup/mod.ts"
import * as Sql from "../../../adapters/sql/mod.ts"
import { root } from "../../../scripts/run.ts"
import { currentRuntimeName, findRuntime } from "../../../scripts/runtimes.ts"
import { until } from "../../examples/server.ts"
import { needing, onLinux } from "../../support/needs.ts"
import { Account, Bank, Live } from "./bank.ts"
import { loggingTo, newFile } from "./support.ts"

const PROGRAM = new URL("depositor.ts", import.meta.url)
const { live } = needing(onLinux)

/** Starts another program, and waits for its first deposit, or until it waits for the file. */
const startProgram = Effect.fnUntraced(
  function* (file: string, script: string = fileURLToPath(PROGRAM), flags: ReadonlyArray<string> = []) {
    const { argsFor, command } = findRuntime(currentRuntimeName)!
    const child = spawn(command, argsFor(script, [file]).flatMap((arg) => arg === script ? [...flags, arg] : arg))
    const exited = once(child, "close")
    const kill = (signal: string) =>
      Effect.promise(() => {
        if ((child.exitCode ?? child.signalCode) === null) process.kill(child.pid!, signal)
        return exited
      })
    // The watcher of Deno outlives a program that handles SIGTERM, and the watcher of Node must pass the signal on.
    const isDenoWatcher = currentRuntimeName === "deno" && flags.includes("--watch")
    yield* Effect.addFinalizer(() => kill(isDenoWatcher ? "SIGKILL" : "SIGTERM"))
    let output = ""
    for (const stream of [child.stdout, child.stderr]) stream.on("data", (data) => output += data)
    const outputUpTo = (text: RegExp) =>
      Effect.promise(() => until(text.source, () => text.test(output), () => output).then(() => output))
    return { kill, outputUpTo, output: yield* outputUpTo(/balance|waits up to/) }
  }
)

/** Starts a node in this program. */
const startNode = Effect.fnUntraced(function* (database: string, options: Setup.ClusterOptions = {}) {
  const lines: Array<string> = []
  const node = Layer.provide(Live, Setup.layer({ database, ...options }))
  const services = yield* Layer.build(Layer.fresh(Layer.provide(node, loggingTo(lines))))
  const deposit = Bank.use((bank) => bank.ensure(Account, "ada", {}).Deposit({ cents: 1 }))
  return { deposit: Effect.provide(deposit, services), log: () => lines.join("\n") }
})

live(
  "a second program waits until the first one has stopped, and continues from its state",
  () =>
    Effect.gen(function* () {
      const file = yield* newFile
      const server = yield* startProgram(file)
      yield* Sql.backup({ file, copy: `${file}.copy` })
      symlinkSync(file, `${file}.link`)
      const successor = yield* startProgram(`${file}.link`)
      expect(successor.output).not.toContain("balance")
      yield* server.kill("SIGTERM")
      yield* successor.outputUpTo(/balance 2/)
      expect((yield* Effect.flip(startNode(file, { shutdownTimeout: 200 }))).message).toContain(
        "another program runs a node"
      )
    })
)

live("no second program is reported after a kill or close, or beside a store's reader", () =>
  Effect.gen(function* () {
    const database = yield* newFile
    yield* (yield* startProgram(database)).kill("SIGKILL")
    expect(readdirSync(dirname(database)).sort()).toEqual(["bank.db", "bank.db-lock", "bank.db-shm", "bank.db-wal"])
    expect((yield* Effect.scoped(startNode(database))).log()).not.toContain("nother program")
    yield* Layer.build(Setup.layerStore({ database }))
    expect((yield* startNode(database)).log()).not.toContain("nother program")
  }))

live("a restart by --watch gets the file", () =>
  Effect.gen(function* () {
    const file = yield* newFile
    const script = `${yield* newFile}.mjs`
    appendFileSync(script, `import "${PROGRAM}"\n`)
    const config = currentRuntimeName === "deno" ? ["--config", `${root}/deno.json`] : []
    const { outputUpTo } = yield* startProgram(file, script, ["--watch", ...config])
    appendFileSync(script, "// changed\n")
    expect(yield* outputUpTo(/balance 2/)).not.toContain("has not stopped")
  }))
