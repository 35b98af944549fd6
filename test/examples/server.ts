/** Starts examples that serve until they are stopped, as their header says, on the runtime of the test. */
import { type ChildProcess, spawn } from "node:child_process"
import { createServer } from "node:net"
import { resolve } from "node:path"
import process from "node:process"
import { root } from "../../scripts/run.ts"
import { currentRuntimeName, findRuntime, type RuntimeName } from "../../scripts/runtimes.ts"

const LIMIT_MS = 60_000

/** Waits for a condition. */
export const until = async (what: string, isSo: () => boolean, tell: () => string = () => ""): Promise<void> => {
  for (const since = Date.now(); !isSo(); await new Promise((resolve) => setTimeout(resolve, 20))) {
    if (Date.now() - since > LIMIT_MS) throw new Error(`never: ${what}\n${tell()}`)
  }
}

const isFree = (port: number): Promise<boolean> =>
  new Promise((resolve) => {
    const server = createServer().once("error", () => resolve(false))
    server.listen(port, "127.0.0.1", () => server.close(() => resolve(true)))
  })

/** A free port whose given neighbours are free, too. It is below those that operating systems assign to connections. */
export const freePort = async (...above: ReadonlyArray<number>): Promise<number> => {
  while (true) {
    const port = 20_000 + Math.floor(Math.random() * 8_000)
    const free = await Promise.all([0, ...above].map((more) => isFree(port + more)))
    if (free.every(Boolean)) return port
  }
}

type Command = readonly [script: string, ...args: ReadonlyArray<string>]

const isCommand = (command: ReadonlyArray<unknown>): command is Command => typeof command[0] === "string"

export class Server {
  /** A subclass can choose another runtime. */
  static readonly runtime: RuntimeName = currentRuntimeName
  /** A subclass can replace the arguments that precede the script, such as Deno's permissions. */
  static readonly flags: ReadonlyArray<string> | undefined = undefined
  /** A subclass can name a command that replaces itself with the runtime, such as `unshare`. */
  static readonly via: ReadonlyArray<string> = []
  readonly #child: ChildProcess
  /** Output so far. */
  output = ""
  hasEnded = false
  #code: number | null = null

  /** `new Server("room/main.ts", "8081")`, or with variables before that. */
  constructor(...command: readonly [env: Readonly<Record<string, string>>, ...Command] | Command) {
    const [env, script, ...args] = isCommand(command) ? [{}, ...command] as const : command
    const runtime = findRuntime(new.target.runtime)!
    const [path, { flags, via }] = [resolve(root, "examples", script), new.target]
    const words = [...via, runtime.command, ...flags ? [...flags, path, ...args] : runtime.argsFor(path, args)]
    this.#child = spawn(words[0]!, words.slice(1), { cwd: root, env: { ...process.env, ...env } })
    for (const stream of [this.#child.stdout, this.#child.stderr]) {
      stream?.on("data", (data: Uint8Array) => this.output += String(data))
    }
    this.#child.once("exit", (code) => {
      this.hasEnded = true
      this.#code = code
    })
  }

  get pid(): number {
    return this.#child.pid!
  }

  async says(what: RegExp): Promise<RegExpExecArray> {
    await until(String(what), () => what.test(this.output) || this.hasEnded, () => this.output)
    const found = what.exec(this.output)
    if (found === null) throw new Error(`ended without ${what}:\n${this.output}`)
    return found
  }

  /** Sends a signal, as a supervisor does; returns the exit code. */
  async stop(signal: "SIGTERM" | "SIGKILL" = "SIGTERM"): Promise<number | null> {
    // not by `this.#child.kill`: on Deno that also closes the pipes, and takes the child for ended
    if (!this.hasEnded) process.kill(this.#child.pid!, signal)
    await until("it ends", () => this.hasEnded, () => this.output).catch((error) => {
      this.#child.kill("SIGKILL")
      throw error
    })
    return this.#code
  }
}
