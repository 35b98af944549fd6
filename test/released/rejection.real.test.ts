// Nodes of this version and of 0.8.0 never run together, whichever starts first. Each node is a program of its own.
import { expect } from "@effect/vitest"
import { Effect } from "effect"
import { spawn } from "node:child_process"
import { once } from "node:events"
import { join } from "node:path"
import process from "node:process"
import { createInterface } from "node:readline"
import { root } from "../../scripts/run.ts"
import { startServers, withEtcd } from "../adapters/etcd/servers.ts"
import { psql, startServer, withPostgres } from "../adapters/postgres/servers.ts"
import { newFile } from "../adapters/setup/support.ts"
import { SECRET, timeout_ms } from "../cluster/harness.ts"
import { needing, onNode } from "../support/needs.ts"
import { dumps } from "./catalog.ts"
import { install, sourcesOf } from "./packages.ts"
import type { Report } from "./rejectedNode.ts"
import { restoreDump } from "./stores.ts"

const PROGRAM = "test/released/rejectedNode.ts"
const OTHER_RELEASE = /runs a release of Sworm that can't be in one cluster with this one.*stop all nodes/
const listening = { listen: "127.0.0.1:0", secret: SECRET }

/** Starts a node, and returns its report. The node stops gracefully with `stop`, or at the end of the scope. */
const start = Effect.fnUntraced(function* (version: "0.8.0" | "today", options: object) {
  const folder = version === "today" ? root : install(sourcesOf(PROGRAM))
  const child = spawn(process.execPath, [join(folder, PROGRAM), JSON.stringify(options)], {
    stdio: ["ignore", "pipe", "inherit"]
  })
  const exited = once(child, "exit")
  const stop = Effect.promise(() => (child.kill("SIGTERM"), exited))
  yield* Effect.addFinalizer(() => stop)
  const { value } = yield* Effect.promise(() => createInterface(child.stdout)[Symbol.asyncIterator]().next())
  return { ...JSON.parse(`${value}`) as Report, stop }
})

/** A node of this version that starts too early changes nothing. After the full stop, 0.8.0 is locked out. */
const upgradesStore = Effect.fnUntraced(function* (options: object, rejection: RegExp = OTHER_RELEASE) {
  const old = yield* start("0.8.0", options)
  expect((yield* start("today", options)).error).toMatch(rejection)
  yield* old.stop
  const restarted = yield* start("0.8.0", options)
  yield* restarted.stop
  const today = yield* start("today", options)
  yield* today.stop
  expect([old.count, restarted.count, today.count]).toEqual([1, 2, 3])
  expect((yield* start("0.8.0", options)).error).toMatch(/tables are of version 4.*Update Sworm/)
})

/** Without a store, only the backend shows the older node. */
const waitsForFullStop = Effect.fnUntraced(function* (optionsFor: (peers: ReadonlyArray<string>) => object) {
  const old = yield* start("0.8.0", optionsFor([]))
  const { error } = yield* start("today", optionsFor([old.address!]))
  expect(error).toMatch(/^InvalidInput/)
  expect(error).toMatch(OTHER_RELEASE)
  yield* old.stop
  expect([old.count, (yield* start("today", optionsFor([old.address!]))).count]).toEqual([1, 1])
})

needing(onNode).live(
  "[U3] a node on SQLite doesn't start beside 0.8.0, and later locks it out",
  () =>
    Effect.flatMap(
      newFile,
      (database) => upgradesStore({ database, shutdownTimeout: 1000 }, /another program runs a node/)
    ),
  timeout_ms
)

needing(onNode, withPostgres).live(
  "[U3] a node on PostgreSQL doesn't start beside 0.8.0, and later locks it out",
  () => Effect.flatMap(startServer(), ({ url }) => upgradesStore({ database: url, ...listening })),
  timeout_ms
)

/** Starts a node with a role that can't upgrade the tables, and again after their owner has followed the error's advice. */
const upgradesByAdvice = Effect.fnUntraced(function* (url: string) {
  const grants = "CREATE ROLE app LOGIN; GRANT ALL ON ALL TABLES IN SCHEMA public TO app; " +
    "GRANT ALL ON ALL FUNCTIONS IN SCHEMA public TO app; REVOKE INSERT, UPDATE, DELETE ON sworm_about FROM app"
  expect(psql(url, grants)).toBeDefined()
  const asApp = { database: Object.assign(new URL(url), { username: "app" }).href, ...listening }
  const { error } = yield* start("today", asApp)
  const statements = /run as that role: (.*)/.exec(error!)![1]!
  expect(psql(url, statements)).toMatch(/COMMIT$/)
  return { altersTables: statements.includes("ALTER TABLE"), count: (yield* start("today", asApp)).count }
})

needing(onNode, withPostgres).live(
  "a role that doesn't own the tables of 0.8.0 gets the statements that raise their version",
  () =>
    Effect.gen(function* () {
      const { url } = yield* startServer()
      yield* (yield* start("0.8.0", { database: url, ...listening })).stop
      expect(yield* upgradesByAdvice(url)).toEqual({ altersTables: false, count: 2 })
    }),
  timeout_ms
)

needing(onNode, withPostgres).live(
  "a role that doesn't own the tables of 0.7.0 gets the statements that also add the owners of names",
  () =>
    Effect.gen(function* () {
      const { url } = yield* restoreDump(dumps.find(({ path }) => path === "bc96fe1ce/postgres")!)
      expect(yield* upgradesByAdvice(url)).toEqual({ altersTables: true, count: 1 })
    }),
  timeout_ms
)

needing(onNode).live(
  "[U3] a node on gossip doesn't start beside 0.8.0",
  () => waitsForFullStop((peers) => ({ peers, ...listening })),
  timeout_ms
)

needing(onNode, withEtcd).live(
  "[U3] a node on etcd doesn't start beside 0.8.0",
  () => Effect.flatMap(startServers(), ({ endpoints }) => waitsForFullStop(() => ({ etcd: endpoints, ...listening }))),
  timeout_ms
)
