/** Yjs documents with small, large and compacted updates, the key of a server's edit, and a pending call of `onChange`. */
import { Effect, Layer, Schema, Stream } from "effect"
import { HttpRouter, HttpServer } from "effect/http"
import assert from "node:assert/strict"
import * as Y from "yjs"
import { Collection, States, Sworm } from "@sworm/sworm"
import * as Remote from "@sworm/sworm/remote"
import * as Room from "@sworm/sworm/room"
import * as Web from "@sworm/sworm/web"
import * as Yjs from "@sworm/sworm/yjs"
import { becomes, waitUntil } from "../../cluster/wait.ts"
import { defineSample, type Scene } from "../sample.ts"

const Doc = Yjs.room("Doc")
const DocApi = Yjs.expose(Doc, { create: true })
class Docs extends Sworm.Service<Docs>()("Docs", { processes: [Doc], durable: true }) {}

/** The period of this text divides no size of a part, so that swapped parts change the text. */
const textOf = (length: number): string => "".padEnd(length, "The quick brown fox jumps. ")
/** This paste is stored in parts, and starts no compaction. */
const PASTE = textOf(70_000)
/** This paste starts a compaction, whose result has four pieces. */
const COMPACTED_PASTE = textOf(200_000)

const TEXTS = { "typed 🔑": `ünïcödé 🔑 ${PASTE}`, compacted: `${COMPACTED_PASTE.slice(10)} later ${PASTE}` }

const layer = (scene: Scene) => {
  const onChange = (doc: Y.Doc) =>
    doc.getText().toString() === "imported" ? Effect.asVoid(scene.step("onChange")) : Effect.void
  const hooks = scene.isSince("57b42866") && { onChange, debounce: 1 }
  const access = () => Effect.succeed("write" as const)
  return Layer.provide(Docs.layer, Docs.toLayer(Doc, Yjs.implement(Doc, { access, ...hooks })))
    .pipe(Layer.provide(Room.layer))
}

const Server = HttpRouter.serve(Web.layer(Docs, DocApi, { path: "/docs", allow: () => Effect.succeed(true) }), {
  disableLogger: true,
  disableListenLog: true
}).pipe(Layer.provideMerge(Web.layerServer({ listen: "127.0.0.1:0" })))

/** Opens a document as a page does, and returns a function that makes an edit and waits until it is saved. */
const openPage = Effect.fnUntraced(function* (name: string) {
  const url = yield* HttpServer.addressFormattedWith((origin) => Effect.succeed(`${origin}/docs`))
  const client = Remote.client(DocApi, { url, protocol: "websocket" })
  yield* Effect.promise(() => client.create(name))
  const doc = new Y.Doc()
  const { getSnapshot } = Yjs.bind(client, name, doc)
  yield* waitUntil("the page has loaded the document", () => getSnapshot().connection === "live")
  return (edit: (text: Y.Text) => void) =>
    Effect.andThen(
      Effect.sync(() => edit(doc.getText())),
      waitUntil("the edit is saved", () => !getSnapshot().value.hasUnsavedEdits)
    )
})

const append = (string: string) => (text: Y.Text): void => text.insert(text.length, string)

const hasEntries = (name: string, expected: Readonly<Record<"pieces" | "updates" | "largeUpdates", number>>) =>
  Effect.forEach(Object.entries(expected), ([collection, count]) => {
    const declared = Collection.of(Yjs.room("Doc"), collection, Schema.Unknown, { keys: "integer" })
    return becomes(`"${name}" has its ${collection}`, Stream.runCount(States.entries(Docs, declared, name)), count)
  })

const hasText = Effect.fnUntraced(function* (name: string, expected: string) {
  const doc = yield* Yjs.read((yield* Docs).client(Doc, name))
  assert.ok(doc.getText().toString() === expected, `"${name}" has a wrong text.`)
})

const editOnServer = (name: string, string: string, key: string) =>
  Docs.use((docs) => Yjs.edit(docs.ensure(Doc, name, {}), (doc) => append(string)(doc.getText()), { key }))

export const sample = defineSample({
  layer,
  *write(scene) {
    const server = yield* Layer.build(Server)
    const typed = yield* Effect.provide(openPage("typed 🔑"), server)
    yield* Effect.all([typed(append("cut ünïcödé 🔑 ")), typed(append(PASTE)), typed((text) => text.delete(0, 4))])
    yield* hasEntries("typed 🔑", { pieces: 0, updates: 2, largeUpdates: 1 })

    const compacted = yield* Effect.provide(openPage("compacted"), server)
    yield* compacted(append(COMPACTED_PASTE))
    yield* hasEntries("compacted", { pieces: 4, updates: 0, largeUpdates: 0 })
    yield* Effect.all([compacted((text) => text.delete(0, 10)), compacted(append(" later ")), compacted(append(PASTE))])
    yield* hasEntries("compacted", { pieces: 4, updates: 2, largeUpdates: 1 })

    if (!scene.isSince("57b42866")) return
    scene.hold("onChange")
    yield* editOnServer("notes", "imported", "import")
    yield* scene.haveBegun("onChange")
  },
  *read(scene) {
    for (const [name, text] of Object.entries(TEXTS)) {
      yield* hasText(name, text)
      // The next compaction replaces all entries of the release.
      yield* editOnServer(name, COMPACTED_PASTE, "paste")
      yield* hasEntries(name, { pieces: name === "compacted" ? 8 : 5, updates: 0, largeUpdates: 0 })
      yield* hasText(name, text + COMPACTED_PASTE)
    }
    if (!scene.isSince("57b42866")) return
    yield* scene.haveBegun("onChange")
    yield* editOnServer("notes", "imported", "import")
    yield* hasText("notes", "imported")
  }
})
