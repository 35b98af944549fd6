import { Effect } from "effect"
import { spawn } from "node:child_process"
import { once } from "node:events"
import process from "node:process"
import { createInterface } from "node:readline"
import { setTimeout } from "node:timers/promises"
import { fileURLToPath } from "node:url"
import { expect, onTestFinished } from "vitest"
import type { SetupOptions } from "../../../adapters/setup/mod.ts"
import { freePort, until } from "../../examples/server.ts"
import { needing, onLinux, onNode } from "../../support/needs.ts"
import { startServer, withPostgres } from "../postgres/servers.ts"
import { newFile } from "./support.ts"

const startNode = async (options: SetupOptions) => {
  const child = spawn(process.execPath, [fileURLToPath(new URL("node.ts", import.meta.url)), JSON.stringify(options)])
  onTestFinished(() => void child.kill("SIGKILL"))
  const lines: Array<string> = []
  for (const input of [child.stdout, child.stderr]) createInterface({ input }).on("line", (line) => lines.push(line))
  const all = (start: string) => lines.filter((line) => line.startsWith(start))
  const seen = (start: string) => until(start, () => all(start).length > 0, () => lines.join("\n"))
  await seen("ready")
  const round = async (id: number) => {
    child.stdin.write(`${id}\n`)
    await seen(`round ${id}`)
    expect(all(`round ${id}`), lines.join("\n")).toEqual([`round ${id}: ${id}`])
  }
  const end = async (signal: NodeJS.Signals) => {
    child.kill(signal)
    expect(await once(child, "close")).toEqual([0, null])
    expect(all("closed").length).toBe(all("opened").length)
  }
  return { all, child, end, round, seen }
}

const survives = async (first: SetupOptions, second: SetupOptions) => {
  const b = await startNode(second)
  const a = await startNode(first)
  await a.round(1)
  await Promise.all([a.seen("opened"), b.seen("opened")])
  await b.round(2)
  const starts = () => [a, b].map((node) => node.all("opened").length)
  const before = starts()

  b.child.kill("SIGSTOP")
  await Promise.all([a.round(3), setTimeout(4000).then(() => b.child.kill("SIGCONT"))])
  await b.round(4)
  expect(starts()).toEqual(before)

  b.child.kill("SIGSTOP")
  await a.round(5)
  b.child.kill("SIGKILL")
  await a.end("SIGTERM")

  const again = await startNode(first)
  await again.round(6)
  await again.end("SIGINT")
}

/** Three programs start and one failover passes, on a machine that may be busy. */
const TIMEOUT_MS = 300_000
const TITLE = "a stall of 4 seconds restarts no process, calls outlast a failover, and signals close the node"

needing(onNode, onLinux).live(`SQLite: ${TITLE}`, () =>
  Effect.gen(function* () {
    const [database, port] = [yield* newFile, yield* Effect.promise(() => freePort(1))]
    const peers = [`127.0.0.1:${port}`, `127.0.0.1:${port + 1}`]
    yield* Effect.promise(() => survives({ database, peers, listen: peers[0] }, { database, peers, listen: peers[1] }))
  }), TIMEOUT_MS)

needing(onNode, onLinux, withPostgres).live(
  `PostgreSQL: ${TITLE}`,
  () =>
    Effect.flatMap(startServer(), ({ url }) => Effect.promise(() => survives({ database: url }, { database: url }))),
  TIMEOUT_MS
)
