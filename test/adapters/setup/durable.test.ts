import { Clock, Effect, Layer, Schema } from "effect"
import { expect } from "vitest"
import * as Setup from "../../../adapters/setup/mod.ts"
import { Memory, Process, SnapshotStore, Sworm } from "../../../mod.ts"
import { itVirtual } from "../../support/virtualTime.ts"
import { Account, Bank, bankNoting, Live } from "./bank.ts"

const database = ":memory:"

itVirtual("a durable process sleeps after an idle minute, and a call to its alias wakes it with its state", () => {
  const events: Array<string> = []
  return Effect.gen(function* () {
    const bank = yield* Bank
    yield* bank.ensure(Account, "ada", {}).Deposit({ cents: 5 })
    yield* bank.alias("countess", "ada")
    yield* Effect.sleep("55 seconds")
    expect(events).toEqual(["opened"])
    yield* Effect.sleep("30 seconds")
    expect(events).toEqual(["opened", "closed"])
    expect(yield* bank.client(Account, "countess").Balance()).toBe(5)
  }).pipe(Effect.provide(Layer.provide(bankNoting((event) => events.push(event)), Setup.layer({ database }))))
})

itVirtual("a process with a `run` hook stays awake", () => {
  const Pump = Process.make("Pump", { state: Schema.Int, protocol: [] })
  class Pumps extends Sworm.Service<Pumps>()("Pumps", { processes: [Pump], durable: true }) {}
  let minutes = 0
  const run = () => Effect.forever(Effect.delay(Effect.sync(() => minutes++), "1 minute"))
  const PumpLayer = Pumps.toLayer(Pump, { init: () => Effect.succeed(0), handlers: {}, run })
  return Effect.gen(function* () {
    yield* (yield* Pumps).register("one", Pump, {})
    yield* Effect.sleep("330 seconds")
    expect(minutes).toBe(5)
  }).pipe(Effect.provide(Layer.provide(Pumps.layer, [PumpLayer, Setup.layer({ database })])))
})

for (
  const [what, node, words] of [
    ["no store", Memory.layer, /has no store.*Setup\.layer/],
    ["a store beside the backend", Layer.merge(Memory.layer, SnapshotStore.layerMemory), /store to the backend/]
  ] as const
) {
  itVirtual(
    `durable: true rejects ${what}`,
    () => Effect.map(Effect.exit(Layer.build(Layer.provide(Live, node))), (exit) => expect(String(exit)).toMatch(words))
  )
}

for (
  const [callTimeout, timeout, ms] of [[undefined, undefined, 20_000], [2000, undefined, 2000], [
    2000,
    9000,
    9000
  ]] as const
) {
  itVirtual(
    `a call waits ${ms} ms with callTimeout ${callTimeout} and timeout ${timeout}`,
    () =>
      Effect.gen(function* () {
        const sinceMs = yield* Clock.currentTimeMillis
        const error = yield* Effect.flip((yield* Bank).ensure(Account, "ada", {}, { timeout }).Wait({ ms: 60_000 }))
        expect(error).toMatchObject({ reason: "Timeout" })
        expect((yield* Clock.currentTimeMillis) - sinceMs).toBeCloseTo(ms, -3)
      }).pipe(Effect.provide(Layer.provide(Live, Setup.layer({ database, callTimeout }))))
  )
}
