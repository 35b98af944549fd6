// The server of the Yjs room that the manual of Sworm 0.4.0 has listed, which only has more exports here.
import { Effect, Layer, Ref, Schema } from "effect"
import { Buffer } from "node:buffer"
import * as Y from "yjs"
import { Collection, Sworm } from "@sworm/sworm"
import * as Room from "@sworm/sworm/room"
import * as Web from "@sworm/sworm/web"
import { Doc, DocApi } from "./doc.ts"

const MERGE_EVERY = 100
const PIECE_BYTES = 64 * 1024
const keys = "integer"
const pieces = Collection.of(Doc, "pieces", Schema.Uint8Array, { keys })
const updates = Collection.of(Doc, "updates", Schema.Uint8Array, { keys })
type Self = Sworm.SelfOf<typeof Doc>

const readAll = Effect.fnUntraced(function* (self: Self, from: typeof pieces) {
  let page = yield* from.list(self)
  const entries = [...page.entries]
  while (page.next !== undefined) {
    page = yield* from.list(self, page.next)
    entries.push(...page.entries)
  }
  return entries.map(({ value }) => value)
})

/** Returns the whole document as one update. */
const load = Effect.fnUntraced(function* (self: Self) {
  const doc = new Y.Doc()
  const merged = Buffer.concat(yield* readAll(self, pieces))
  if (merged.length > 0) Y.applyUpdate(doc, merged)
  for (const update of yield* readAll(self, updates)) Y.applyUpdate(doc, update)
  return Y.encodeStateAsUpdate(doc)
})

const merge = Effect.fnUntraced(function* (self: Self) {
  const merged = yield* load(self)
  yield* updates.clear(self)
  yield* pieces.clear(self)
  for (let at = 0; at < merged.length; at += PIECE_BYTES) {
    yield* pieces.set(self, at, merged.slice(at, at + PIECE_BYTES))
  }
})

export class Docs extends Sworm.Service<Docs>()("Docs", {
  processes: [Doc],
  durable: true
}) {}
export const DocLayer = Docs.toLayer(Doc, {
  init: () => Effect.succeed(0),
  handlers: {
    ...Room.handlers(Doc, { snapshot: (_, self) => load(self) }),
    Edit: Effect.fnUntraced(function* ({ update }, self) {
      const count = yield* Ref.updateAndGet(self.state, (count) => count + 1)
      yield* updates.set(self, count, update)
      yield* Doc.emit(self, update)
      if (count % MERGE_EVERY === 0) yield* merge(self)
    })
  }
}).pipe(Layer.provide(Room.layer))
export const Routes = Web.layer(Docs, DocApi, {
  path: "/docs",
  allow: () => Effect.succeed(true)
}).pipe(Layer.provide(Docs.layer), Layer.provide(DocLayer))
