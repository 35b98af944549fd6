/** A server of Yjs documents, and the modules of its pages. This file runs on 0.5.0 and all later versions. */
import { Context, Effect, Layer, Schema, Stream } from "effect"
import { HttpRouter, HttpServer } from "effect/http"
import { RpcMiddleware } from "effect/rpc"
import { Collection, States, Sworm } from "@sworm/sworm"
import * as Remote from "@sworm/sworm/remote"
import * as Room from "@sworm/sworm/room"
import * as Setup from "@sworm/sworm/setup"
import * as Web from "@sworm/sworm/web"
import * as Yjs from "@sworm/sworm/yjs"

export const MAX_DOCUMENT_BYTES = 1_000_000

export class User extends Context.Service<User, string>()("User") {}
export class Auth extends RpcMiddleware.Service<Auth, { provides: User }>()("Auth") {}

export const Doc = Yjs.room("Doc", { middleware: Auth, owner: User })
const DocApi = Yjs.expose(Doc, { create: true })

export class Docs extends Sworm.Service<Docs>()("Docs", { processes: [Doc], durable: true }) {}

/** A token is the name of its user. The user "reader" may only read. */
const AuthLayer = Layer.succeed(Auth)((handler, { headers }) =>
  Effect.provideService(handler, User, headers["authorization"]!)
)
const access = () => Effect.map(User, (user) => user === "reader" ? "read" : "write")
const layerDoc = (options: object) =>
  Docs.toLayer(Doc, Yjs.implement(Doc, { access, maxDocumentBytes: MAX_DOCUMENT_BYTES, ...options }))
const Routes = Web.layer(Docs, DocApi, { path: "/docs", allow: () => Effect.succeed(true), timeout: "100 seconds" })

export const layerServer = (database: string, documentOptions: object = {}, nodeOptions: object = {}) =>
  HttpRouter.serve(Routes, { disableLogger: true, disableListenLog: true }).pipe(
    Layer.provideMerge(Web.layerServer({ listen: "127.0.0.1:0", leaveTimeout: "1 second" })),
    Layer.provideMerge(Layer.provide(Docs.layer, layerDoc(documentOptions))),
    Layer.provide([AuthLayer, Room.layer]),
    Layer.provideMerge(Setup.layer({ database, listen: "127.0.0.1:0", ...nodeOptions }))
  )

export const url = HttpServer.addressFormattedWith((origin) => Effect.succeed(`${origin}/docs`))

export const storedText = (name: string) =>
  Effect.map(Docs.use((docs) => Yjs.read(docs.client(Doc, name))), (doc) => doc.getText().toString())

/** Counts the stored entries of one of a document's collections. */
export const countEntries = (name: string, collection: "pieces" | "updates" | "largeUpdates") => {
  const declared = Collection.of(Yjs.room("Doc"), collection, Schema.Unknown, { keys: "integer" })
  return Stream.runCount(States.entries(Docs, declared, name))
}

export const connect = (options: Remote.PromiseClientOptions) => Remote.client(DocApi, options)

export const { bind } = Yjs
