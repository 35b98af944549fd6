/** The only place that says how a node opens each kind of store, with the package of a release or with today's code. */
import { PgClient } from "@effect/sql-pg"
import { Effect, Layer, Redacted } from "effect"
import { KeyValueStore } from "effect/persistence"
import { existsSync, readFileSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { Fenced, Memory, SnapshotStore } from "@sworm/sworm"
import * as Etcd from "@sworm/sworm/etcd"
import * as Gossip from "@sworm/sworm/gossip"
import * as Snapshots from "@sworm/sworm/snapshots"
import type { OldSnapshotStore } from "@sworm/sworm/sql"
import * as WebSocketTransport from "@sworm/sworm/websocket"
import { HAS_KINDS } from "./kinds.ts"
import type { NodeServices } from "./sample.ts"

export type StoreKind =
  | "folder"
  | "keyValue"
  | "etcdWithFolder"
  | "sqlite"
  | "postgres"
  | "postgresWithSchema"
  | "etcdWithSqlite"

/** Where a store is. */
export interface Place {
  readonly store: StoreKind
  /** The folder with all files of the store. */
  readonly folder: string
  /** The URL of the store's PostgreSQL or etcd, if it has a server. */
  readonly url: string
}

type NodeLayer = Layer.Layer<NodeServices, unknown>

const listen = "127.0.0.1:0"
export const sqliteFileOf = ({ folder }: Place): string => join(folder, "sworm.db")
/** The database with the table of a projection, unless the store is in PostgreSQL. */
export const reportFileOf = ({ folder }: Place): string => join(folder, "report.db")
const directoryOf = ({ folder }: Place): string => join(folder, "snapshots")
const layerFolder = (place: Place) => Snapshots.layerFileSystem({ directory: directoryOf(place) })

export const layerPgClient = ({ url }: Place) => PgClient.layer({ url: Redacted.make(url) })

/** A user's own `KeyValueStore`, which keeps its values in one JSON file. */
const layerValuesFile = ({ folder }: Place, name: string) =>
  Layer.sync(KeyValueStore.KeyValueStore)(() => {
    const file = join(folder, name)
    const values = new Map<string, string>(existsSync(file) ? JSON.parse(readFileSync(file, "utf8")) : [])
    const write = (change: () => void) =>
      Effect.sync(() => {
        change()
        writeFileSync(file, JSON.stringify([...values], null, 1))
      })
    return KeyValueStore.makeStringOnly({
      get: (key) => Effect.sync(() => values.get(key)),
      set: (key, value) => write(() => void values.set(key, value)),
      remove: (key) => write(() => void values.delete(key)),
      clear: write(() => values.clear()),
      size: Effect.sync(() => values.size),
      keys: Effect.sync(() => [...values.keys()])
    })
  })

/** Opens the old store of a place for the option `importFrom`. The result is `undefined` for a SQL store. */
export const oldStoreOf = (place: Place): Effect.Effect<OldSnapshotStore | undefined> =>
  place.store === "keyValue"
    ? Effect.provide(
      KeyValueStore.KeyValueStore.useSync(Snapshots.fromKeyValueStore),
      layerValuesFile(place, "values.json")
    )
    : Effect.sync(() => /folder/i.test(place.store) ? Snapshots.fromDirectory(directoryOf(place)) : undefined)

const layerWithSetup = async (id: string, place: Place, importFrom?: OldSnapshotStore): Promise<NodeLayer> => {
  const Setup = await import("@sworm/sworm/setup")
  if (place.store === "postgres" || place.store === "postgresWithSchema") {
    return Setup.layer({ id, listen, database: place.url })
  }
  const options = { id, database: sqliteFileOf(place), ...importFrom && { importFrom } }
  return Setup.layer(place.url === "" ? options : { ...options, listen, etcd: [place.url] })
}

/** Composes a node on a SQL store as the users of the releases without `Setup` did. */
const layerWithoutSetup = async (id: string, place: Place): Promise<NodeLayer> => {
  const [Sql, Postgres] = [await import("@sworm/sworm/sql"), await import("@sworm/sworm/postgres")]
  const transport = WebSocketTransport.layer({ id, listen })
  if (place.store === "postgres") {
    const store = Layer.provide(Sql.layer(), layerPgClient(place))
    // The first of these releases lacks sleeping names, and keeps all its names in the backend.
    const backend = Postgres.layer({ url: place.url, ..."layerSqlClient" in Postgres && { sleepingNames: true } })
    return Layer.provideMerge(backend, [store, transport])
  }
  const backend = place.store === "sqlite"
    ? Gossip.layer()
    : Etcd.layer({ endpoints: [place.url], ...{ sleepingNames: true } })
  return Layer.provideMerge(backend, [Sql.layerSqlite({ file: sqliteFileOf(place) }), transport])
}

export interface NodeOptions {
  readonly hasSetup?: boolean
  /** Replaces the result of `oldStoreOf`. */
  readonly importFrom?: OldSnapshotStore | undefined
}

export const layerNode = (id: string, place: Place, { hasSetup = true, importFrom }: NodeOptions = {}): NodeLayer => {
  if (HAS_KINDS) {
    return Layer.unwrap(
      Effect.flatMap(oldStoreOf(place), (old) => Effect.promise(() => layerWithSetup(id, place, importFrom ?? old)))
    )
  }
  switch (place.store) {
    case "folder":
      return Layer.provideMerge(Memory.layer, layerFolder(place))
    case "keyValue":
      return Layer.provideMerge(
        Memory.layer,
        Layer.provide(SnapshotStore.layerKeyValueStore(), layerValuesFile(place, "values.json"))
      )
    case "etcdWithFolder":
      return Layer.provideMerge(Etcd.layer({ endpoints: [place.url], leaseTtl: "10 seconds" }), [
        layerFolder(place),
        WebSocketTransport.layer({ id, listen })
      ])
    default:
      return Layer.unwrap(Effect.promise(() => (hasSetup ? layerWithSetup : layerWithoutSetup)(id, place)))
  }
}

export const layerFencedStore = (place: Place): Layer.Layer<Fenced.FencedStore, unknown> =>
  place.store === "keyValue"
    ? Layer.provide(Fenced.layerKeyValueStore, layerValuesFile(place, "fenced.json"))
    : Layer.unwrap(Effect.promise(async () => {
      const Postgres = await import("@sworm/sworm/postgres")
      return Layer.provide(Postgres.layerFencedStore(), layerPgClient(place))
    }))
