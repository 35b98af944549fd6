/** Creates empty stores, saves a store as a dump, and restores a dump. No code of Sworm touches the data on the way. */
import { Effect, type Scope } from "effect"
import { Buffer } from "node:buffer"
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, realpathSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { dirname, join } from "node:path"
import { fileURLToPath } from "node:url"
import { gunzipSync, gzipSync } from "node:zlib"
import { startServers } from "../adapters/etcd/servers.ts"
import { dumpOf, psql, restore, startServer, withSearchPath } from "../adapters/postgres/servers.ts"
import { freePort } from "../cluster/proxy.ts"
import type { Dump } from "./catalog.ts"
import { dumpEtcd, restoreEtcd } from "./etcdDumps.ts"
import { type Place, reportFileOf, type StoreKind } from "./nodes.ts"
import { dumpSqlite, restoreSqlite } from "./sqliteDumps.ts"

export type Server = "postgres" | "etcd"

export const SERVERS: Readonly<Partial<Record<StoreKind, Server>>> = {
  postgres: "postgres",
  postgresWithSchema: "postgres",
  etcdWithFolder: "etcd",
  etcdWithSqlite: "etcd"
}

export const makePlace = Effect.fnUntraced(function* (store: StoreKind): Effect.fn.Return<Place, unknown, Scope.Scope> {
  const folder = yield* Effect.acquireRelease(
    Effect.sync(() => realpathSync(mkdtempSync(join(tmpdir(), "sworm-dump-")))),
    (path) => Effect.sync(() => rmSync(path, { recursive: true, force: true }))
  )
  if (SERVERS[store] === undefined) return { store, folder, url: "" }
  if (SERVERS[store] === "etcd") return { store, folder, url: (yield* startServers()).endpoints[0]! }
  const { url } = yield* startServer()
  if (store === "postgres") return { store, folder, url }
  psql(url, "CREATE SCHEMA shop")
  return { store, folder, url: withSearchPath(url, "shop") }
})

const dumpFolder = (folder: string): string => {
  const files = readdirSync(folder, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile())
  const entries = files.map(({ name, parentPath }) => {
    const path = join(parentPath, name)
    return [path.slice(folder.length + 1), readFileSync(path, "base64")]
  })
  return JSON.stringify(Object.fromEntries(entries), null, 1)
}

const restoreFolder = (folder: string, json: string): void => {
  for (const [path, base64] of Object.entries(JSON.parse(json) as Record<string, string>)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true })
    writeFileSync(join(folder, path), base64, "base64")
  }
}

const toHex = (text: string): string => Buffer.from(text).toString("hex")

/**
 * A projection stores where its table is, and rebuilds a table that has moved. This function replaces that file or
 * server in a dump with the restored one, as if the data had never moved.
 */
const withTableAt = (location: string, sql: string): string => {
  const [before, after] = [toHex(`"place":"[\\"`), toHex(`\\",`)]
  const escaped = JSON.stringify(JSON.stringify(location).slice(1, -1)).slice(1, -1)
  return sql.replaceAll(new RegExp(`${before}(..)+?${after}`, "gi"), before + toHex(escaped) + after)
}

/**
 * PostgreSQL keeps the lease of a killed node until another node has watched it expire. This function shortens that
 * wait, and replaces the killed node's port, which may belong to another program today.
 */
const restorePostgres = Effect.fnUntraced(function* (url: string, sql: string) {
  const address = new RegExp(`${toHex("127.0.0.1:")}(3\\d){5}`, "g")
  const unusedAddress = toHex(`127.0.0.1:${yield* freePort}`)
  const moved = withTableAt(psql(url, "SELECT system_identifier FROM pg_control_system()")!, sql)
  restore(url, `DROP SCHEMA IF EXISTS shop;\n${moved.replaceAll(address, unusedAddress)}`)
  restore(url, "SET search_path = public, shop; UPDATE sworm_leases SET seconds = 1;")
})

const folderOf = ({ path }: Dump): string => fileURLToPath(new URL(`dumps/${path}`, import.meta.url))

/** Writes each part of the store to a compressed text file in the dump's folder. */
export const saveDump = Effect.fnUntraced(function* (dump: Dump, { folder, store, url }: Place) {
  const parts: Record<string, string> = {}
  for (const name of readdirSync(folder)) {
    const path = join(folder, name)
    if (name.endsWith(".db")) parts[`${name}.sql`] = dumpSqlite(path)
    else if (name === "snapshots") parts["snapshots.json"] = dumpFolder(path)
    else if (name.endsWith(".json")) parts[name] = readFileSync(path, "utf8")
  }
  // Only recent versions of psql know the commands `\restrict` and `\unrestrict`.
  if (SERVERS[store] === "postgres") parts["postgres.sql"] = dumpOf(url).replaceAll(/^\\(un)?restrict .*\n/gm, "")
  if (SERVERS[store] === "etcd") parts["etcd.json"] = yield* Effect.promise(() => dumpEtcd(url))
  rmSync(folderOf(dump), { recursive: true, force: true })
  mkdirSync(folderOf(dump), { recursive: true })
  for (const [name, text] of Object.entries(parts)) {
    writeFileSync(join(folderOf(dump), `${name}.gz`), gzipSync(text, { level: 9 }))
  }
})

/** Creates a store with the content of a dump. */
export const restoreDump = Effect.fnUntraced(function* (dump: Dump) {
  const place = yield* makePlace(dump.store)
  for (const file of readdirSync(folderOf(dump))) {
    const name = file.slice(0, -".gz".length)
    const text = gunzipSync(readFileSync(join(folderOf(dump), file))).toString("utf8")
    if (name === "postgres.sql") yield* restorePostgres(place.url, text)
    else if (name === "etcd.json") yield* Effect.promise(() => restoreEtcd(place.url, text))
    else if (name === "snapshots.json") restoreFolder(join(place.folder, "snapshots"), text)
    else if (name.endsWith(".json")) writeFileSync(join(place.folder, name), text)
    else restoreSqlite(join(place.folder, name.slice(0, -".sql".length)), withTableAt(reportFileOf(place), text))
  }
  return place
})
