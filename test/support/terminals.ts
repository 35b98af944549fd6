/** Runs the first program of the README and the tutorial in terminals, as their reader does. */
import { assert, onTestFinished } from "vitest"
import { type ChildProcess, spawn } from "node:child_process"
import process from "node:process"
import { setTimeout as delay } from "node:timers/promises"
import { orUndefined } from "../../src/util/orUndefined.ts"
import { freePort, until } from "../examples/server.ts"

/** The time for which a busy program doesn't respond to a signal. */
const BUSY_MS = 300

/** Returns a function that replaces the pages' two ports, which other programs may use, with free ones. */
export const makePortReplacer = async (): Promise<(text: string) => string> => {
  const first = await freePort(1)
  return (text) => text.replaceAll(/\b410([12])\b/g, (_, digit) => `${first + Number(digit) - 1}`)
}

/** A command line in its own process group. The group is killed when the test ends. */
export class Terminal {
  readonly #child: ChildProcess
  output = ""
  /** The exit code or the signal, once the command has ended. */
  end: number | string | undefined

  constructor(line: string, cwd: string, path: string) {
    const env = { ...process.env, NO_COLOR: "1", PATH: path }
    this.#child = spawn("/bin/sh", ["-c", `exec ${line} 2>&1`], { cwd, env, detached: true })
    this.#child.stdout!.on("data", (data) => this.output += data)
    this.#child.once("close", (code, signal) => this.end = code ?? signal!)
    onTestFinished(() => void orUndefined(() => process.kill(-this.#child.pid!, "SIGKILL")))
  }

  /** The counts that the program has logged. */
  get counts(): ReadonlyArray<number> {
    return [...this.output.matchAll(/\): (\d+)\n/g)].map(([, count]) => Number(count))
  }

  /** The last log line that reports a start of the counter on this node. */
  get lastStart(): { readonly time: string; readonly pid: number } | undefined {
    const [, time, pid] = [...this.output.matchAll(/^\[(\S+)\].* counting in PID (\d+)\n/gm)].at(-1) ?? []
    return time === undefined ? undefined : { time, pid: Number(pid) }
  }

  until(what: string, isSo: () => boolean): Promise<void> {
    return until(what, isSo, () => this.output)
  }

  /** Waits for the next count that the program logs, and returns that count. */
  async nextCount(): Promise<number> {
    const { length } = this.counts
    await this.until("a count", () => this.counts.length > length || this.end !== undefined)
    assert.isUndefined(this.end, this.output)
    return this.counts[length]!
  }

  pressCtrlC(): Promise<void> {
    process.kill(-this.#child.pid!, "SIGINT")
    return this.#ends()
  }

  /** Presses Ctrl+C while the program with the logged PID doesn't respond. A launcher in front of it has to wait. */
  async pressCtrlCWhileBusy(): Promise<void> {
    const { pid } = this.lastStart!
    process.kill(pid, "SIGSTOP")
    const resume = delay(BUSY_MS).then(() => orUndefined(() => process.kill(pid, "SIGCONT")))
    await Promise.all([this.pressCtrlC(), resume])
  }

  /** Runs `kill -9` with the PID that the program has logged. */
  kill(): Promise<void> {
    process.kill(this.lastStart?.pid ?? -this.#child.pid!, "SIGKILL")
    return this.#ends()
  }

  #ends(): Promise<void> {
    return this.until("the program ends", () => this.end !== undefined)
  }
}

/**
 * Starts `main.ts` in two terminals, and ends the counter's node first with `kill -9`, and then with Ctrl+C. `open` gets the
 * port as the pages have it. Returns the terminal in which Ctrl+C was pressed.
 */
export const assertKeepsCounting = async (open: (port: 4101 | 4102) => Terminal): Promise<Terminal> => {
  const opened: Array<Terminal> = []
  const running = new Map<4101 | 4102, Terminal>()
  const start = async (port: 4101 | 4102): Promise<void> => {
    opened.push(open(port))
    running.set(port, opened.at(-1)!)
    await opened.at(-1)!.nextCount()
  }
  const endCountingNode = async (how: "kill" | "pressCtrlCWhileBusy"): Promise<readonly [4101 | 4102, Terminal]> => {
    const timeOf = (terminal: Terminal): string => terminal.lastStart?.time ?? ""
    const [other, counting] = [...running].sort(([, a], [, b]) => timeOf(a).localeCompare(timeOf(b)))
    await counting![1][how]()
    await other![1].nextCount()
    return counting!
  }

  await start(4101)
  await start(4102)
  const [killed] = await endCountingNode("kill")
  await start(killed)
  const [, interrupted] = await endCountingNode("pressCtrlCWhileBusy")
  await Promise.all([...running.values()].filter(({ end }) => end === undefined).map((last) => last.pressCtrlC()))

  const outputs = opened.map(({ output }) => output).join("\n")
  const counts = opened.flatMap((terminal) => terminal.counts)
  // A lost state, or a second cluster, would repeat a count.
  assert.deepStrictEqual(counts, [...new Set(counts)], outputs)
  assert.include(interrupted.output, "has left the cluster", interrupted.output)
  // A state in memory ends with the last node, which says so.
  const complaints = outputs.match(/\] (ERROR|WARN.*(option|two copies of the package|lost)).*/gi) ?? []
  assert.deepStrictEqual(
    complaints.filter((line) => !line.includes("The last node of this cluster leaves")),
    [],
    outputs
  )
  assert.isAtMost(complaints.length, 1, outputs)
  return interrupted
}
