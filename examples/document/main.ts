/**
 * A collaborative document with Yjs (https://docs.yjs.dev). Ada makes 250 edits, which Ben receives as events. Eve joins
 * afterwards, and gets the edits as a snapshot.
 *
 *     node examples/document/main.ts
 */
import { Effect, Layer } from "effect"
import { HttpRouter, HttpServer } from "effect/http"
import * as Y from "yjs"
import * as Remote from "@sworm/sworm/remote"
import * as Setup from "@sworm/sworm/setup"
import * as Web from "@sworm/sworm/web"
import { bind, DocApi } from "./doc.ts"
import { Routes } from "./server.ts"

const edit = async (server: string): Promise<void> => {
  const docs = Remote.client(DocApi, { url: `${server}/docs` })
  const open = (): Y.Text => {
    const doc = new Y.Doc()
    bind(docs, "notes", doc)
    return doc.getText()
  }
  const lengthOf = (text: Y.Text): Promise<number> =>
    new Promise((resolve) => text.observe(() => text.length >= 100_000 && resolve(text.length)))

  await docs.create("notes")
  const [ada, ben] = [open(), open()]
  for (let n = 0; n < 250; n++) ada.insert(0, `${n}`.padEnd(400))
  console.log(`Ben has received ${await lengthOf(ben)} characters.`)
  const eve = open()
  await lengthOf(eve)
  console.log(`Eve's text ${eve.toString() === ada.toString() ? "equals" : "differs from"} Ada's.`)
  await docs.close()
}

const quiet = { disableLogger: true, disableListenLog: true }
const App = HttpRouter.serve(Routes, quiet).pipe(
  Layer.provideMerge(Web.layerServer({ listen: "127.0.0.1:0" })),
  Layer.provide(Setup.layer({ database: ":memory:" }))
)
const program = HttpServer.addressFormattedWith((server) => Effect.promise(() => edit(server)))
await Effect.runPromise(Effect.provide(program, App))
