/** A program for a heap of 192 MiB. It reads pages that would exceed that, then smaller ones and all entries, and prints the outcomes. */
import { Effect, Layer, Schema, Stream } from "effect"
import { Rpc } from "effect/rpc"
import process from "node:process"
import { Collection, Process, States, Sworm } from "@sworm/sworm"
import * as Setup from "@sworm/sworm/setup"

const Shelf = Process.make("Shelf", {
  state: Schema.Int,
  protocol: [
    Rpc.make("Add", { payload: { from: Schema.Int } }),
    Rpc.make("List", { payload: { limit: Schema.Int }, success: Schema.Int }).annotate(Process.Reads, true),
    Rpc.make("Repeat", { payload: { limit: Schema.Int }, success: Schema.Int })
  ]
})
const values = Collection.of(Shelf, "values", Schema.Any, { keys: "integer" })
class Shelves extends Sworm.Service<Shelves>()("Shelves", { processes: [Shelf], durable: true }) {}

// in the heap, the text takes twice its stored bytes, and the objects dozens of times
const text = "€".padEnd(131_000, "x")
const objects = Array.from({ length: 20_000 }, () => ({}))
const upTo = (length: number) => Array.from({ length }, (_, at) => at)

const ShelfLayer = Shelves.toLayer(Shelf, {
  init: () => Effect.succeed(0),
  handlers: {
    Add: ({ from }, self) =>
      Effect.forEach(upTo(25), (at) => values.set(self, from + at, from + at === 0 ? objects : text), {
        discard: true
      }),
    List: ({ limit }, self) => Effect.map(values.list(self, { limit }), ({ entries }) => entries.length),
    Repeat: ({ limit }, self) => Effect.map(values.getAll(self, upTo(limit).fill(0)), ({ length }) => length)
  }
})

const program = Effect.gen(function* () {
  const shelf = (yield* Shelves).ensure(Shelf, "a", {})
  for (const at of upTo(28)) yield* shelf.Add({ from: 25 * at })
  for (const [tag, limit] of [["List", 50], ["List", 1000], ["List", 5], ["Repeat", 1000], ["Repeat", 3]] as const) {
    const read = Effect.retry(shelf[tag]({ limit }), { times: 5, while: (error) => Object(error).reason === "Timeout" })
    console.log(`read ${yield* Effect.catchTag(read, "CallError", ({ reason }) => Effect.succeed(reason))}`)
  }
  console.log(`read ${yield* Stream.runCount(States.entries(Shelves, values, "a"))}`)
})

const node = Setup.layer({ database: process.argv[2], callTimeout: "60 seconds" })
await Effect.runPromise(
  Effect.provide(program, Shelves.layer.pipe(Layer.provide(ShelfLayer), Layer.provideMerge(node)))
)
