// Nightly only.
// The three nodes of docs/start.md, with its files and commands, and the output of their terminals.
import { assert, it } from "@effect/vitest"
import { type ChildProcess, spawn } from "node:child_process"
import { mkdirSync, readFileSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { root } from "../../scripts/run.ts"
import { findRuntime, type RuntimeName } from "../../scripts/runtimes.ts"
import { needing, onNode } from "../support/needs.ts"

const page = readFileSync(join(root, "docs/start.md"), "utf8")
const folder = join(root, ".reports/tutorial")
/** Replaces the page's ports, which other programs or runs of this test may use. */
const ours = (text: string): string => text.replaceAll(/\b410([0-2])\b/g, `${2800 + process.pid % 100}$1`)

const file = (name: string): string => {
  const [, code] = new RegExp(`// file: ${name}\n([^]*?)\`\`\``).exec(page) ?? []
  assert.isDefined(code, name)
  return ours(code!)
}
/** `deno run -A node.ts 4100` and the others, one for each terminal. */
const commands = /```sh\n(deno run -A node\.ts[^]*?)\n```/.exec(page)?.[1]?.split("\n").map(ours) ?? []

class Terminal {
  readonly child: ChildProcess
  shows = ""

  constructor(command: string) {
    const [name, ...args] = command.split(" ")
    this.child = spawn(findRuntime(name as RuntimeName)!.command, args, { cwd: folder })
    for (const stream of [this.child.stdout, this.child.stderr]) {
      stream?.on("data", (data: Uint8Array) => this.shows += String(data))
    }
  }

  get hasEnded(): boolean {
    return this.child.exitCode !== null || this.child.signalCode !== null
  }

  async until(what: string, isSo: () => boolean): Promise<void> {
    for (const since = Date.now(); !isSo(); await new Promise((resolve) => setTimeout(resolve, 50))) {
      if (Date.now() - since > 60_000) throw new Error(`never: ${what}. The terminal shows:\n${this.shows}`)
    }
  }

  says(text: string): Promise<void> {
    return this.until(text, () => this.shows.includes(text))
  }

  async ends(code: number): Promise<void> {
    await this.until("it ends", () => this.hasEnded)
    assert.strictEqual(this.child.exitCode, code, this.shows)
  }
}

needing(onNode).describe("the nodes of the tutorial", () => {
  it("find each other, keep counting, and hand over their processes", async () => {
    mkdirSync(folder, { recursive: true })
    for (const name of ["counter.ts", "node.ts"]) writeFileSync(join(folder, name), file(name))
    const [first, second, third] = commands as [string, string, string]
    const open: Array<Terminal> = []
    const begin = (command: string): Terminal => {
      const terminal = new Terminal(command)
      open.push(terminal)
      return terminal
    }
    /** Runs the page's third command; returns the node and the value of `hello`. */
    const hello = async (): Promise<readonly [node: string, count: number]> => {
      const terminal = begin(third)
      await terminal.ends(0)
      const [, node, count] = /^hello on node-(\d+): (\d+)$/m.exec(terminal.shows) ?? []
      assert.isDefined(node, terminal.shows)
      return [node!, Number(count)]
    }
    try {
      const a = begin(first)
      await a.says("is ready: the first node of a new cluster")
      const b = begin(second)
      await b.says("is ready: it joined a cluster, now of 2 nodes")
      await a.says("joined: 2 nodes in the cluster now")

      const taken = begin(first)
      await taken.ends(1)
      assert.include(taken.shows, ours("4100"))

      assert.strictEqual((await hello())[1], 1)
      // the process may have moved, if it started before all nodes knew of the second one
      const [node, count] = await hello()
      assert.strictEqual(count, 2)
      const [holder, other] = first.endsWith(node) ? [a, b] : [b, a]
      holder.child.kill("SIGINT")
      await holder.says("has left the cluster")
      await holder.ends(0)
      const [next, third] = await hello()
      assert.notStrictEqual(next, node)
      assert.strictEqual(third, 3)
      other.child.kill("SIGTERM")
      await other.ends(0)
    } finally {
      for (const { child } of open) child.kill("SIGKILL")
    }
  }, 240_000)
})
