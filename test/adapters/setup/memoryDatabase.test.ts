// Tests on a database in memory run the same protocol as a program on SQLite or PostgreSQL.
import { expect } from "@effect/vitest"
import { Effect, Layer } from "effect"
import { Memory, Process, SnapshotStore, Sworm } from "@sworm/sworm"
import * as Setup from "@sworm/sworm/setup"
import { isTransactional } from "../../../src/protocol/rules/lives.ts"
import { decodeRow } from "../../../src/protocol/wire/rows.ts"
import { counter, counting } from "../../support/counter.ts"
import { itVirtual } from "../../support/virtualTime.ts"

const Counter = Process.make("Counter", counter)
class Counters extends Sworm.Service<Counters>()("Counters", { processes: [Counter], durable: true }) {}
const Live = Layer.provide(Counters.layer, Counters.toLayer(Counter, counting))

const nodes = {
  'database: ":memory:"': Setup.layer({ database: ":memory:" }),
  "SnapshotStore.layerMemory": Layer.provideMerge(Memory.layer, SnapshotStore.layerMemory)
}

for (const [title, node] of Object.entries(nodes)) {
  itVirtual(`with ${title}, a durable process is registered in a transaction`, () =>
    Effect.gen(function* () {
      yield* (yield* Counters).ensure(Counter, "x", {}).Add()
      const row = yield* (yield* SnapshotStore.SnapshotStore).get("Counters", "x")
      expect(isTransactional(decodeRow(row!).head)).toBe(true)
    }).pipe(Effect.provide(Layer.provideMerge(Live, node))))
}
