/** Measures what the keys of one busy durable process cost on SQLite: `node bench/busyKeys.ts KEYS`. */
import { Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { mkdtempDisposableSync, statSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import process from "node:process"
import * as Setup from "../adapters/setup/mod.ts"
import { Process, Sworm } from "../mod.ts"
import { median } from "./measure.ts"

const KEYS = Number(process.argv[2] ?? 100_000)
const CALLS = 500
const WAKES = 15

const Till = Process.make("Till", {
  state: Schema.Int,
  protocol: [Rpc.make("Pay", { payload: { id: Schema.String }, success: Schema.Int, primaryKey: ({ id }) => id })],
  idleTimeout: "1 second"
})
class Tills extends Sworm.Service<Tills>()("Tills", { processes: [Till], durable: true }) {}
const TillLayer = Tills.toLayer(Till, {
  init: () => Effect.succeed(0),
  handlers: { Pay: (_, { state }) => Ref.updateAndGet(state, (count) => count + 1) }
})

const measure = Effect.gen(function* () {
  const tills = yield* Tills
  const pay = Effect.suspend(() => tills.ensure(Till, "busy", {}).Pay({ id: crypto.randomUUID() }))
  const timePay = Effect.suspend(() => {
    const startMs = performance.now()
    return Effect.map(pay, () => performance.now() - startMs)
  })
  const timeWake = Effect.gen(function* () {
    while ((yield* tills.running().count()) > 0) yield* Effect.sleep("100 millis")
    return yield* timePay
  })
  yield* Effect.replicateEffect(pay, KEYS - CALLS, { concurrency: 100, discard: true })
  const callMs = median(yield* Effect.replicateEffect(timePay, CALLS))
  return { callMs, wakeMs: median(yield* Effect.replicateEffect(timeWake, WAKES)) }
})

using folder = mkdtempDisposableSync(join(tmpdir(), "sworm-keys-"))
const database = join(folder.path, "keys.db")
const Live = Tills.layer.pipe(Layer.provide(TillLayer), Layer.provide(Setup.layer({ database })))
const times = await Effect.runPromise(Effect.provide(measure, Live))
console.log(JSON.stringify({ keys: KEYS, ...times, fileBytes: statSync(database).size }))
