/** `node.ts <file>`: runs three orders on a SQLite file, and prints how they end. Kill it at any time, and start it again. */
import { Console, Effect, Layer } from "effect"
import process from "node:process"
import * as Setup from "@sworm/sworm/setup"
import * as Workflows from "@sworm/sworm/workflow"
import { Order, OrderLive } from "./order.ts"

const Backend = Setup.layer({ database: process.argv[2] ?? "orders.db" })
const App = OrderLive.pipe(Layer.provideMerge(Workflows.layer()), Layer.provide(Backend))

const program = Effect.gen(function* () {
  const endOf = (number: number) => Effect.catch(Order.execute({ number }), Effect.succeed)
  const ends = yield* Effect.forEach([1, 2, 3], endOf, { concurrency: "unbounded" })
  yield* Console.log(`The orders have ended: ${ends.join(", ")}.`)
})

await Effect.runPromise(Effect.provide(program, App))
