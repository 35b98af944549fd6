/**
 * Lets the programs that measure one family on several runtimes take turns, so that a change of the machine's speed affects
 * all runtimes alike. Only the program whose turn it is works. It ends its turn with a line on stdout, and gets the next
 * turn by a line on stdin.
 */
import { type ChildProcessByStdio, spawn } from "node:child_process"
import process from "node:process"
import { createInterface } from "node:readline"
import type { Readable, Writable } from "node:stream"

const END_OF_TURN = "end of turn"

/** The time that a program gets to end its servers. */
const CLEAN_UP_MS = 5000

/** The program's side: returns a function that ends the turn and waits for the next one. */
export const followTurns = (): () => Promise<void> => {
  // the input closes if the program that gives the turns has been killed
  const input = createInterface({ input: process.stdin }).once("close", () => process.exit(130))
  return () =>
    new Promise((resolve) => {
      input.once("line", () => resolve())
      process.stdout.write(`${END_OF_TURN}\n`)
    })
}

export interface Program {
  readonly command: string
  readonly args: ReadonlyArray<string>
  /** The limit of all its turns together. Waiting for other programs doesn't count. */
  readonly limitMs: number
  /** Receives each line of stdout and stderr. */
  readonly onLine: (text: string) => void
  readonly onFailure: (reason: string) => void
}

type Child = ChildProcessByStdio<Writable, Readable, Readable>

const end = (child: Child): void => {
  child.kill("SIGTERM")
  setTimeout(() => child.kill("SIGKILL"), CLEAN_UP_MS).unref()
}

/** Resolves when the child has exited and its output has been read, with the reason if it has failed. */
const exitOf = (child: Child, outputRead: Promise<unknown>): Promise<string | undefined> =>
  new Promise((resolve) => {
    child.once("error", (error) => resolve(error.message))
    child.once("exit", async (code, signal) => {
      await outputRead
      resolve(code === 0 ? undefined : `ended with ${signal ?? `code ${code}`}`)
    })
  })

/** Runs a program, and yields after each turn. Its start is part of its first turn, so that no setup disturbs a round. */
async function* turnsOf(program: Program, deadline: number): AsyncGenerator<void> {
  // the program's own children end when their stdin closes, so killing the program ends them as well
  const child = spawn(program.command, program.args, { stdio: ["pipe", "pipe", "pipe"] })
  // a write fails if the program has died while it waited, which its exit reports
  child.stdin.on("error", () => {})
  const endChild = (): void => end(child)
  process.once("exit", endChild)
  let onEndOfTurn = (): void => {}
  const output = createInterface({ input: child.stdout })
    .on("line", (text) => text === END_OF_TURN ? onEndOfTurn() : program.onLine(text))
  const errors = createInterface({ input: child.stderr }).on("line", program.onLine)
  // a server that outlives the program would keep the inherited stderr open
  child.once("exit", () => setTimeout(() => errors.close(), CLEAN_UP_MS).unref())
  const closings = [output, errors].map((lines) => new Promise((resolve) => lines.once("close", resolve)))
  const exit = exitOf(child, Promise.all(closings))

  for (let usedMs = 0;;) {
    const since = performance.now()
    const turn = new Promise<"paused" | "late" | "exited">((resolve) => {
      const limit = setTimeout(() => resolve("late"), Math.max(0, Math.min(program.limitMs - usedMs, deadline - since)))
      const finish = (outcome: "paused" | "exited"): void => {
        clearTimeout(limit)
        resolve(outcome)
      }
      onEndOfTurn = () => finish("paused")
      void exit.then(() => finish("exited"))
    })
    const outcome = await turn
    usedMs += performance.now() - since
    if (outcome !== "paused") {
      if (outcome === "late") end(child)
      const reason = await exit
      process.off("exit", endChild)
      if (outcome === "late") program.onFailure(`was ended at its time limit, after ${Math.round(usedMs / 1000)} s`)
      else if (reason !== undefined) program.onFailure(reason)
      return
    }
    yield
    child.stdin.write("\n")
  }
}

/**
 * Gives the programs turns in their order until all have exited. If one fails, the others continue. At the `deadline`, a
 * time of `performance.now()`, all are ended.
 */
export const runInTurns = async (programs: ReadonlyArray<Program>, deadline: number = Infinity): Promise<void> => {
  const running = new Set(programs.map((program) => turnsOf(program, deadline)))
  while (running.size > 0) for (const turns of running) if ((await turns.next()).done) running.delete(turns)
}
