/** Invoices are numbered without gaps, by one process in the whole cluster. Its last number is in the same database. */
import { Effect, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Fenced, Process, Sworm } from "@sworm/sworm"

export const Numbers = Process.make("Numbers", {
  protocol: [
    Rpc.make("Next", {
      success: Schema.Struct({ number: Schema.Int, node: Schema.String }),
      error: Schema.Union([Fenced.StaleToken, Fenced.FencedStoreError])
    })
  ]
})

export class Invoices extends Sworm.Service<Invoices>()("Invoices", { processes: [Numbers], durable: false }) {}

export const NumbersLayer = Invoices.toLayer(Numbers, {
  init: () => Effect.void,
  handlers: {
    Next: (_, self) =>
      Effect.gen(function* () {
        const last = yield* Fenced.make(self, Schema.Int)
        return { number: yield* last.update((before = 0) => before + 1), node: self.node }
      })
  }
})
