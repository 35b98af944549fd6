/**
 * A program whose devices all sleep: in a SQLite file, or on the PostgreSQL backend if PLACE is a URL. `make PLACE` stores the
 * first one; `call PLACE NAMES` starts the program, calls some that it finds there, and prints the times as JSON.
 * `bench/cluster/sleeping.ts` runs both.
 */
import { Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import process from "node:process"
import * as Setup from "../adapters/setup/mod.ts"
import { Process, Sworm } from "../mod.ts"
import { nameOf, type SleepingCalls } from "./cluster/sleeping.ts"

const [task, place = "", names = "0"] = process.argv.slice(2)

const Device = Process.make("Device", {
  state: Schema.Int,
  protocol: [Rpc.make("Add", { success: Schema.Int })],
  idleTimeout: task === "make" ? "1 second" : "1 hour"
})
class Devices extends Sworm.Service<Devices>()("Devices", { processes: [Device], durable: true }) {}
const DeviceLayer = Devices.toLayer(Device, {
  init: () => Effect.succeed(0),
  handlers: { Add: (_, { state }) => Ref.updateAndGet(state, (count) => count + 1) }
})

const add = (index: number) =>
  Effect.flatMap(Devices, (devices) => devices.client(Device, nameOf(index), { timeout: "1 minute" }).Add())

const storeFirst = Effect.gen(function* () {
  const devices = yield* Devices
  yield* devices.register(nameOf(0), Device, {})
  yield* add(0)
  while ((yield* devices.running().count()) > 0) yield* Effect.sleep("100 millis")
})

const heapBytes = (): number => {
  globalThis.gc?.()
  return process.memoryUsage().heapUsed
}

const TOGETHER = 1000

const loadedMs = performance.now()

/** Calls one device, ten more one after the other, and a thousand at once. */
const callSome = Effect.fn(function* (names: number) {
  yield* Devices
  const heapBefore = heapBytes()
  yield* add(names >> 1)
  const firstMs = performance.now()
  for (let i = 1; i <= 10; i++) yield* add((names >> 1) + i)
  const tenMs = performance.now()
  yield* Effect.forEach(Array.from({ length: TOGETHER }, (_, i) => i + 1), add, { concurrency: "unbounded" })
  const calls: SleepingCalls = {
    firstMs: firstMs - loadedMs,
    nextMs: (tenMs - firstMs) / 10,
    thousandMs: performance.now() - tenMs,
    heapBefore,
    heapAfter: heapBytes()
  }
  process.stdout.write(`${JSON.stringify(calls)}\n`)
})

const App = Devices.layer.pipe(Layer.provide(DeviceLayer), Layer.provide(Setup.layer({ database: place })))
await Effect.runPromise(Effect.provide(task === "make" ? storeFirst : callSome(Number(names)), App))
process.exit(0)
