/**
 * A program that delays each reply of a database: `delayingProxy.ts URL MS`. It prints its address, and ends when its stdin
 * closes.
 */
import process from "node:process"
import { startProxy } from "./proxy.ts"

const [url, delayMs] = [process.argv[2]!, Number(process.argv[3])]

/** Timers count whole milliseconds, so the proxy sleeps in short steps instead, and serves its sockets between them. */
const STEP_MS = 0.02
const neverNotified = new Int32Array(new SharedArrayBuffer(4))

/** Invariant: ordered by `dueAt`, and `sendDue` is scheduled if and only if it has entries. */
const delayed: Array<{ readonly dueAt: number; readonly send: () => void }> = []

const sendDue = (): void => {
  Atomics.wait(neverNotified, 0, 0, STEP_MS)
  while (delayed[0] !== undefined && delayed[0].dueAt <= performance.now()) delayed.shift()!.send()
  if (delayed.length > 0) setImmediate(sendDue)
}

const address = await startProxy(url, (client, server) =>
  server.on("data", (chunk) => {
    if (delayed.length === 0) setImmediate(sendDue)
    delayed.push({ dueAt: performance.now() + delayMs, send: () => client.write(chunk) })
  }))
process.stdin.on("end", () => process.exit()).resume()
process.stdout.write(`${address}\n`)
