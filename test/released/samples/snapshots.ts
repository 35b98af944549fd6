/** Snapshots of a sworm that wasn't durable. These are rows without a record, until the sworm has to be durable. */
import { Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import assert from "node:assert/strict"
import { Process, Sworm } from "@sworm/sworm"
import { WITH_STORED_SNAPSHOTS } from "../kinds.ts"
import { defineSample, NAMES } from "../sample.ts"

const State = Schema.Struct({
  notes: Schema.Array(Schema.Struct({ text: Schema.String, at: Schema.Date })),
  bytes: Schema.Uint8Array,
  large: Schema.BigInt
})
const Book = Process.make("Book", {
  state: State,
  snapshot: "eachCall",
  protocol: [
    Rpc.make("Note", { payload: { text: Schema.String }, success: Schema.String, primaryKey: ({ text }) => text }),
    Rpc.make("Read", { success: State })
  ]
})
class Books extends Sworm.Service<Books>()("Books", { processes: [Book], ...WITH_STORED_SNAPSHOTS }) {}

const textsOf = (at: number): ReadonlyArray<string> => Array.from({ length: at + 1 }, (_, note) => `${at}.${note}`)
const dateOf = (note: number): Date => new Date(Date.UTC(2026, 0, note + 1))

export const sample = defineSample({
  layer: ({ node }) =>
    Layer.provide(
      Books.layer,
      Books.toLayer(Book, {
        init: () => Effect.succeed({ notes: [], bytes: new Uint8Array(), large: 0n }),
        handlers: {
          Note: ({ text }, { state }) =>
            Ref.modify(state, ({ notes }) => [node, {
              notes: [...notes, { text, at: dateOf(notes.length) }],
              bytes: new Uint8Array([0, 255]),
              large: 2n ** 70n
            }]),
          Read: (_, { state }) => Ref.get(state)
        }
      })
    ),
  *write() {
    const books = yield* Books
    for (const [at, name] of NAMES.entries()) {
      yield* books.register(name, Book, {})
      for (const text of textsOf(at)) yield* books.client(Book, name).Note({ text })
    }
  },
  *read(scene) {
    const books = yield* Books
    for (const [at, name] of NAMES.entries()) {
      if (!scene.isStrict && !scene.isSince("b011ba010")) yield* books.register(name, Book, {})
      const book = books.client(Book, name)
      if (scene.isSince("7371b6d")) assert.equal(yield* book.Note({ text: `${at}.0` }), "old")
      const { bytes, large, notes } = yield* book.Read()
      assert.deepEqual(notes, textsOf(at).map((text, note) => ({ text, at: dateOf(note) })))
      assert.deepEqual([[...bytes], large], [[0, 255], 2n ** 70n])
      assert.equal(yield* book.Note({ text: "last" }), "new")
    }
  }
})
