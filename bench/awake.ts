/**
 * Measures the heap of an awake durable process: `node --expose-gc bench/awake.ts DATABASE [SNAPSHOT]`. DATABASE is a SQLite
 * file or a PostgreSQL URL. The first run creates the processes, and a second run on the same database wakes them. SNAPSHOT is a file
 * for a heap snapshot, which is taken at the end.
 */
import { Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import process from "node:process"
import { writeHeapSnapshot } from "node:v8"
import * as Setup from "../adapters/setup/mod.ts"
import { Process, Sworm } from "../mod.ts"

const [database, snapshot] = process.argv.slice(2)
const { gc } = globalThis
if (database === undefined || gc === undefined) {
  throw new Error("Usage: node --expose-gc bench/awake.ts DATABASE [SNAPSHOT]")
}

/** The first batch compiles the code and fills the bounded caches, so only the second batch is measured. */
const BATCH = 10_000

const Counter = Process.make("Counter", {
  state: Schema.Int,
  protocol: [Rpc.make("Add", { success: Schema.Int })],
  idleTimeout: "1 hour"
})
class Counters extends Sworm.Service<Counters>()("Counters", { processes: [Counter], durable: true }) {}
const CounterLayer = Counters.toLayer(Counter, {
  init: () => Effect.succeed(0),
  handlers: { Add: (_, { state }) => Ref.updateAndGet(state, (count) => count + 1) }
})

/** Starts a batch of processes and calls each once. Returns the bytes in use after the background writes and a garbage collection. */
const heapAfterBatch = Effect.fnUntraced(function* (batch: number) {
  const counters = yield* Counters
  yield* Effect.forEach(
    Array.from({ length: BATCH }, (_, index) => index),
    (index) => counters.ensure(Counter, `counter-${batch}-${index}`, {}).Add(),
    { concurrency: 100, discard: true }
  )
  yield* Effect.sleep("5 seconds")
  gc()
  gc()
  const { arrayBuffers, heapUsed } = process.memoryUsage()
  return heapUsed + arrayBuffers
})

const measure = Effect.gen(function* () {
  const before = yield* heapAfterBatch(0)
  const after = yield* heapAfterBatch(1)
  process.stdout.write(`${Math.round((after - before) / BATCH)} bytes for each awake durable process\n`)
  if (snapshot !== undefined) writeHeapSnapshot(snapshot)
})

const App = Counters.layer.pipe(Layer.provide(CounterLayer), Layer.provide(Setup.layer({ database })))
await Effect.runPromise(Effect.provide(Effect.andThen(measure, Effect.sync(() => process.exit(0))), App))
