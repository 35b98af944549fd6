/**
 * The counter and the history as Durable Objects on `workerd`, with a SQLite file for each on the local disk. An answer waits for the flush
 * of its write. Cloudflare's own service stores differently: it replicates each write to other machines.
 */
import { spawn } from "node:child_process"
import { once } from "node:events"
import { mkdirSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { createInterface } from "node:readline"
import { endAtExit } from "../stored/disk.ts"
import { ENTRY_BYTES, LATEST } from "../stored/load.ts"
import { load } from "./packages.ts"

const worker = `
import { DurableObject } from "cloudflare:workers"
export class Counter extends DurableObject {
  increment() {
    const count = (this.ctx.storage.kv.get("count") ?? 0) + 1
    this.ctx.storage.kv.put("count", count)
    return count
  }
}
export class History extends DurableObject {
  sql = this.ctx.storage.sql
  length = this.sql.exec(
    "CREATE TABLE IF NOT EXISTS texts (n INTEGER PRIMARY KEY, text TEXT); SELECT max(n) AS n FROM texts"
  ).one().n ?? 0
  append(count) {
    while (count-- > 0) this.sql.exec("INSERT INTO texts VALUES (?, ?)", ++this.length, String(this.length).padEnd(${ENTRY_BYTES}))
    return this.length
  }
  latest() {
    return this.sql.exec("SELECT text FROM texts ORDER BY n DESC LIMIT ${LATEST}").toArray().map(({ text }) => text)
  }
}
export default {
  async fetch({ url }, { COUNTERS, HISTORIES }) {
    const [, route, given] = new URL(url).pathname.split("/")
    if (route === "append") return Response.json(await HISTORIES.getByName("history").append(Number(given)))
    if (route === "latest") return Response.json(await HISTORIES.getByName("history").latest())
    return Response.json(await COUNTERS.getByName(given).increment())
  }
}`

/** Objects stay in memory, as Sworm's processes do. The worker can reach no network. */
const config = `
using Workerd = import "/workerd/workerd.capnp";
const config :Workerd.Config = (
  services = [
    (name = "main", worker = (
      compatibilityDate = "2026-01-01",
      modules = [(name = "worker.js", esModule = embed "worker.js")],
      durableObjectNamespaces = [
        (className = "Counter", uniqueKey = "counters", enableSql = true, preventEviction = true),
        (className = "History", uniqueKey = "histories", enableSql = true, preventEviction = true)
      ],
      durableObjectStorage = (localDisk = "disk"),
      bindings = [(name = "COUNTERS", durableObjectNamespace = "Counter"), (name = "HISTORIES", durableObjectNamespace = "History")]
    )),
    (name = "disk", disk = (path = "objects", writable = true)),
    (name = "internet", network = (allow = []))
  ],
  sockets = [(name = "http", address = "127.0.0.1:0", http = (), service = "main")]
);`

/** Starts the server in a folder, until this program ends. Returns its port; `undefined` if it is not installed. */
export const startWorkerd = async (folder: string): Promise<number | undefined> => {
  const binary = load<{ readonly default: string }>("workerd")?.default
  if (binary === undefined) return undefined
  mkdirSync(join(folder, "objects"))
  writeFileSync(join(folder, "worker.js"), worker)
  writeFileSync(join(folder, "config.capnp"), config)
  const child = spawn(binary, ["serve", "config.capnp", "--control-fd=1"], {
    cwd: folder,
    stdio: ["ignore", "pipe", "inherit"]
  })
  endAtExit(() => void child.kill("SIGKILL"))
  const ended = once(child, "exit").then(() => [])
  const [line] = await Promise.race([once(createInterface({ input: child.stdout }), "line"), ended])
  if (line === undefined) throw new Error("workerd has ended before it listened")
  return (JSON.parse(line) as { readonly port: number }).port
}
