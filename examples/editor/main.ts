/**
 * A collaborative editor with CodeMirror and Yjs. It shows the cursors of the other users, and keeps offline edits in IndexedDB.
 *
 *     node examples/editor/main.ts
 *     deno run -A examples/editor/main.ts
 *     DATABASE_URL=editor.db bun examples/editor/main.ts 8081
 *
 * The server adds a line with `curl -H "Idempotency-Key: 1" -d Hello http://127.0.0.1:8081/notes`.
 *
 * With a file, the document survives a restart. With the URL of a PostgreSQL database, programs on different ports form a cluster.
 */
import { Effect, Layer } from "effect"
import { HttpRouter, HttpServerResponse } from "effect/http"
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

const DocLayer = Docs.toLayer(
  Doc,
  Yjs.implement(Doc, {
    access: () => Effect.map(User, (user) => user === "guest" ? "read" : "write"),
    initial: (doc) => doc.getText().insert(0, "Welcome to the shared notes."),
    onChange: (doc, name) => Effect.log(`"${name}" now has ${doc.getText().length} characters`)
  })
).pipe(Layer.provide([AuthLayer, Room.layer]))

/** `Yjs.edit` checks no login, so a real route must do that itself. */
const AppendRoute = HttpRouter.add(
  "POST",
  "/notes",
  Effect.fnUntraced(function* (request) {
    const [notes, line] = [(yield* Docs).client(Doc, "notes"), yield* request.text]
    const key = request.headers["idempotency-key"]
    yield* Yjs.edit(notes, (doc) => doc.getText().insert(doc.getText().length, `\n${line}`), { key })
    return HttpServerResponse.empty()
  })
)

const Routes = Layer.mergeAll(
  Web.layer(Docs, DocApi, { path: "/api", allow: () => Effect.succeed(true) }),
  AppendRoute,
  LoginRoute,
  pageRoutes(new URL("page", import.meta.url))
)
const App = HttpRouter.serve(Routes, { disableLogger: true })
  .pipe(Layer.provide(Web.layerServer({ listen })), Layer.provideMerge(Docs.layer), Layer.provide(DocLayer))

const node = await Setup.start(App, await Effect.runPromise(Setup.config))
await node.run(Effect.flatMap(Docs, (docs) => docs.whereisOrRegister("notes", Doc, {})))
console.log(`Open http://${listen}/?who=Ada and http://${listen}/?who=Ben in two tabs. The user "guest" can only read.`)
