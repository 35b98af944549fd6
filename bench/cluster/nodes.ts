/**
 * Nodes in operating-system processes of their own, controlled by their parent. Both sides exchange JSON lines: `{ id,
 * command, takes }` one way, `{ id, answer }`, `{ id, error }` or `{ event, value }` the other.
 */
import { type ChildProcess, spawn } from "node:child_process"
import { once } from "node:events"
import process from "node:process"
import { createInterface } from "node:readline"
import { currentRuntimeName, findRuntime } from "../../scripts/runtimes.ts"

/** The input and output of a command. */
export interface Command {
  readonly takes: unknown
  readonly answers: unknown
}

export type Commands<C> = { readonly [Name in keyof C]: Command }

/** Implementations of the commands in a node. An error is returned to the parent. */
export type Performances<C extends Commands<C>> = {
  readonly [Name in keyof C]: (takes: C[Name]["takes"]) => Promise<C[Name]["answers"]>
}

const STEP_LIMIT_MS = 120_000
const END_LIMIT_MS = 2000

// ---- the node's side

const say = (line: unknown): void => void process.stdout.write(`${JSON.stringify(line)}\n`)

/** Sends the parent an event. */
export const tell = (event: string, value: unknown): void => say({ event, value })

/** Runs the commands of the parent, concurrently if they overlap, and ends when the parent has ended. */
export const obey = <C extends Commands<C>>(performances: Performances<C>): void => {
  createInterface({ input: process.stdin })
    .on("line", (line) => {
      const { command, id, takes } = JSON.parse(line) as { id: number; command: keyof C; takes: never }
      void Promise.resolve().then(() => performances[command](takes)).then(
        (answer) => say({ id, answer }),
        (error: unknown) => say({ id, error: String(error) })
      )
    })
    .on("close", () => process.exit(0))
}

// ---- the parent's side

export interface ChildOptions {
  /** The program that is a node. */
  readonly script: string
  readonly args: ReadonlyArray<string>
  /** The program may call for a garbage collection, where its runtime has it. */
  readonly exposesGc?: boolean | undefined
  /** A command that replaces itself with the runtime, like `ip netns exec NAME`. */
  readonly via?: ReadonlyArray<string> | undefined
}

interface Waiter {
  readonly resolve: (value: unknown) => void
  readonly reject: (error: Error) => void
}

const gcFlags = { node: ["--expose-gc"], deno: ["--v8-flags=--expose-gc"], bun: [] } as const

/** The runtime's command line: its own flags stand before the script. */
const commandLine = ({ args, exposesGc, script }: ChildOptions): readonly [string, ReadonlyArray<string>] => {
  const runtime = findRuntime(currentRuntimeName)
  if (runtime === undefined) throw new Error(`Cannot find ${currentRuntimeName}`)
  const all = runtime.argsFor(script, args)
  const flags = exposesGc === true ? gcFlags[currentRuntimeName] : []
  return [runtime.command, [...all.slice(0, all.indexOf(script)), ...flags, ...all.slice(all.indexOf(script))]]
}

/** A node, on the runtime that measures. */
export class Child<C extends Commands<C>> {
  readonly #process: ChildProcess
  readonly #waiters = new Map<number, Waiter>()
  readonly #events = new Map<string, Promise<unknown>>()
  readonly #told = new Map<string, (value: unknown) => void>()
  #lastId = 0
  #isOver = false

  constructor(options: ChildOptions) {
    const [command, ...args] = [...options.via ?? [], ...commandLine(options).flat()]
    this.#process = spawn(command!, args, { stdio: ["pipe", "pipe", "inherit"] })
    this.#process.stdin!.on("error", () => {})
    createInterface({ input: this.#process.stdout! }).on("line", (line) => this.#take(line))
    this.#process.once("exit", () => {
      this.#isOver = true
      for (const { reject } of this.#waiters.values()) reject(new Error("a node ended before it answered"))
      this.#waiters.clear()
    })
  }

  get isOver(): boolean {
    return this.#isOver
  }

  #take(line: string): void {
    // any other line is a log line of the node
    if (!line.startsWith("{")) return void process.stderr.write(`${line}\n`)
    const said = JSON.parse(line) as { id?: number; answer?: unknown; error?: string; event?: string; value?: unknown }
    if (said.event !== undefined) {
      void this.heard(said.event)
      this.#told.get(said.event)!(said.value)
    }
    const waiter = this.#waiters.get(said.id ?? 0)
    this.#waiters.delete(said.id ?? 0)
    if (said.error === undefined) waiter?.resolve(said.answer)
    else waiter?.reject(new Error(said.error))
  }

  /** Waits for the first event of that name from the node. */
  heard<A>(event: string): Promise<A> {
    let heard = this.#events.get(event)
    if (heard === undefined) {
      heard = new Promise((resolve) => this.#told.set(event, resolve))
      this.#events.set(event, heard)
    }
    return within(STEP_LIMIT_MS, `a node told no "${event}"`, heard) as Promise<A>
  }

  ask<Name extends keyof C & string>(
    command: Name,
    takes: C[Name]["takes"],
    limitMs = STEP_LIMIT_MS
  ): Promise<C[Name]["answers"]> {
    if (this.#isOver) return Promise.reject(new Error(`a node has ended: it cannot "${command}"`))
    const id = ++this.#lastId
    const answer = new Promise<unknown>((resolve, reject) => this.#waiters.set(id, { resolve, reject }))
    this.#process.stdin!.write(`${JSON.stringify({ id, command, takes })}\n`)
    return within(limitMs, `a node did not answer "${command}"`, answer)
  }

  /** SIGTERM: it leaves. */
  terminate(): void {
    // not by `kill` of the child: on Deno that would also close its pipes
    process.kill(this.#process.pid!, "SIGTERM")
  }

  /** SIGSTOP: the node falls silent with its connections open, like a machine that is lost. */
  freeze(): void {
    process.kill(this.#process.pid!, "SIGSTOP")
  }

  /** Freezes the node, and lets it continue later. */
  async stall(millis: number): Promise<void> {
    this.freeze()
    await pause(millis)
    process.kill(this.#process.pid!, "SIGCONT")
  }

  /** SIGKILL: no goodbye. */
  kill(): void {
    this.#process.kill("SIGKILL")
  }

  /** Lets it end by itself, and kills it if it doesn't; done when it has ended. */
  async end(limitMs = END_LIMIT_MS): Promise<void> {
    if (this.#isOver) return
    const ended = once(this.#process, "exit")
    this.#process.stdin!.end()
    const timer = setTimeout(() => this.kill(), limitMs)
    await ended
    clearTimeout(timer)
  }
}

const within = async <A>(millis: number, what: string, done: Promise<A>): Promise<A> => {
  let timer: ReturnType<typeof setTimeout> | undefined
  const late = new Promise<never>((_, reject) => {
    timer = setTimeout(() => reject(new Error(`${what} within ${millis} ms`)), millis)
  })
  try {
    return await Promise.race([done, late])
  } finally {
    clearTimeout(timer)
  }
}

/** Nodes that end when the round is over. */
export class Round<C extends Commands<C>> {
  readonly children: Array<Child<C>> = []
  readonly #script: string

  constructor(script: string) {
    this.#script = script
  }

  spawn(args: ReadonlyArray<string>, exposesGc?: boolean): Child<C> {
    const child = new Child<C>({ script: this.#script, args, exposesGc })
    this.children.push(child)
    return child
  }

  async end(): Promise<void> {
    await Promise.all(this.children.map((child) => child.end()))
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.end()
  }
}

export const pause = (millis: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, millis))

/** Polls until the condition holds; returns the time in ms, or `undefined` after the limit. */
export const until = async (
  holds: () => boolean | Promise<boolean>,
  limitMs: number,
  everyMs = 5
): Promise<number | undefined> => {
  const sinceMs = performance.now()
  while (!await holds()) {
    if (performance.now() - sinceMs > limitMs) return undefined
    await pause(everyMs)
  }
  return performance.now() - sinceMs
}
