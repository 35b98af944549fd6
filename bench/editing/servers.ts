/** Two servers that store Yjs documents in a SQLite file: Sworm and Hocuspocus. Each has its default options. */
import { Effect, Layer } from "effect"
import { DatabaseSync } from "node:sqlite"
import { Sworm } from "@sworm/sworm"
import * as Room from "@sworm/sworm/room"
import * as Setup from "@sworm/sworm/setup"
import * as Web from "@sworm/sworm/web"
import * as Yjs from "@sworm/sworm/yjs"
import { start } from "../program.ts"
import { type ServerPorts, withMeter } from "../rooms/servers.ts"
import { serve } from "../web.ts"
import { Doc, DocApi, importHocuspocus } from "./clients.ts"

class Docs extends Sworm.Service<Docs>()("Docs", { processes: [Doc], durable: true }) {}

export const serveDocuments = async (file: string): Promise<ServerPorts> => {
  const DocLayer = Layer.provide(Docs.toLayer(Doc, Yjs.implement(Doc)), Room.layer)
  const node = await start(Layer.provide(Docs.layer, [DocLayer, Setup.layer({ database: file })]))
  const routes = Web.layer(Docs, DocApi, { path: "/docs", allow: () => Effect.succeed(true) })
  return await withMeter(await serve(Layer.provide(routes, Layer.succeedContext(node.context))))
}

/** The parts of Hocuspocus that are used. */
interface HocuspocusServer {
  readonly address: { readonly port: number }
  listen(): Promise<unknown>
}

interface HocuspocusStorage {
  fetch(request: { readonly documentName: string }): Promise<unknown>
  store(request: { readonly documentName: string; readonly state: Uint8Array }): Promise<unknown>
}

/** Stores each document in one row. The driver is Sworm's, because the SQLite extension of Hocuspocus needs a native addon. */
export const serveHocuspocus = async (file: string): Promise<ServerPorts> => {
  const { Server } = await importHocuspocus<{ Server: new (options: object) => HocuspocusServer }>("server")
  const { Database } = await importHocuspocus<{ Database: new (storage: HocuspocusStorage) => object }>(
    "extension-database"
  )
  const sqlite = new DatabaseSync(file)
  sqlite.exec("CREATE TABLE documents (name TEXT PRIMARY KEY, data BLOB)")
  const select = sqlite.prepare("SELECT data FROM documents WHERE name = ?")
  const upsert = sqlite.prepare(
    "INSERT INTO documents VALUES (?, ?) ON CONFLICT (name) DO UPDATE SET data = excluded.data"
  )
  const storage = new Database({
    fetch: ({ documentName }) => Promise.resolve(select.get(documentName)?.["data"] ?? null),
    store: ({ documentName, state }) => Promise.resolve(upsert.run(documentName, state))
  })
  const server = new Server({ address: "127.0.0.1", port: 0, quiet: true, extensions: [storage] })
  await server.listen()
  return await withMeter(server.address.port)
}
