/**
 * A collaborative editor with CodeMirror and Yjs. It shows the cursors of the other users, and keeps offline edits in IndexedDB.
 *
 *     node examples/editor/main.ts
 *     deno run -A examples/editor/main.ts
 *     DATABASE_URL=editor.db bun examples/editor/main.ts 8081
 *
 * With a file, the document survives a restart. With the URL of a PostgreSQL database, programs on different ports form a cluster.
 */
import { Effect, Layer } from "effect"
import { HttpRouter } from "effect/http"
import process from "node:process"
import { Sworm } from "@sworm/sworm"
import * as Room from "@sworm/sworm/room"
import * as Setup from "@sworm/sworm/setup"
import * as Web from "@sworm/sworm/web"
import * as Yjs from "@sworm/sworm/yjs"
import { pageRoutes } from "../room/bundle.ts"
import { Doc, DocApi, User } from "./api.ts"
import { AuthLayer, LoginRoute } from "./login.ts"

const listen = `127.0.0.1:${process.argv[2] ?? 8081}`
process.env["DATABASE_URL"] ??= ":memory:"

class Docs extends Sworm.Service<Docs>()("Docs", { processes: [Doc], durable: true }) {}

const access = () => Effect.map(User, (user) => user === "guest" ? "read" : "write")
const DocLayer = Docs.toLayer(Doc, Yjs.implement(Doc, { access })).pipe(Layer.provide([AuthLayer, Room.layer]))

const Routes = Layer.mergeAll(
  Web.layer(Docs, DocApi, { path: "/api", allow: () => Effect.succeed(true) }),
  LoginRoute,
  pageRoutes(new URL("page", import.meta.url))
)
const App = HttpRouter.serve(Routes, { disableLogger: true })
  .pipe(Layer.provide(Web.layerServer({ listen })), Layer.provideMerge(Docs.layer), Layer.provide(DocLayer))

const node = await Setup.start(App, { ...await Effect.runPromise(Setup.config), signals: true })
await node.run(Effect.flatMap(Docs, (docs) => docs.whereisOrRegister("notes", Doc, {})))
console.log(`Open http://${listen}/?who=Ada and http://${listen}/?who=Ben in two tabs. The user "guest" can only read.`)
