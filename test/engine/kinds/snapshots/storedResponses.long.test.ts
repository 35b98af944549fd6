// A snapshot store gets answers to messages with a key once, and always has those that belong to the stored state.
import { assert, describe } from "@effect/vitest"
import { Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Memory, Process, SnapshotStore, Sworm } from "@sworm/sworm"
import { itVirtual } from "../../../support/virtualTime.ts"
import { until } from "../../support.ts"

describe("remembered responses in a snapshot store", () => {
  itVirtual("are written once to records of their own, survive a restart, and are deleted with their process", () => {
    const Account = Process.make("Account", {
      state: Schema.Int,
      protocol: [
        Rpc.make("Pay", { payload: { id: Schema.Int }, primaryKey: ({ id }) => `order ${id}`, success: Schema.Int })
      ]
    })
    class Accounts extends Sworm.Service<Accounts>()("Accounts", { processes: [Account], durable: true }) {}
    const AccountLayer = Accounts.toLayer(Account, {
      init: () => Effect.succeed(0),
      handlers: { Pay: (_, { state }) => Ref.updateAndGet(state, (n) => n + 1) }
    })
    const memory = SnapshotStore.makeMemory()
    const records = new Set<string>()
    const rewritten = new Set<string>()
    let written = 0
    const note = (name: string, data: Uint8Array | undefined): void => {
      if (data === undefined) return void records.delete(name)
      written += data.byteLength
      if (records.has(name)) rewritten.add(name)
      records.add(name)
    }
    const commit: typeof memory.commit = (commit) => {
      for (const [name, data] of [[commit.name, commit.data] as const, ...commit.items]) note(name, data)
      return memory.commit(commit)
    }
    const Store = Layer.succeed(SnapshotStore.SnapshotStore)({ ...memory, commit })
    const cluster = <A, E>(program: Effect.Effect<A, E, Accounts>) =>
      Effect.provide(
        program,
        Layer.fresh(Accounts.layer.pipe(Layer.provide(AccountLayer), Layer.provide(Memory.layer), Layer.provide(Store)))
      )
    const CALLS = 3000
    return Effect.gen(function* () {
      yield* cluster(Effect.gen(function* () {
        const accounts = yield* Accounts
        yield* accounts.register("ada", Account, {})
        const ada = accounts.client(Account, "ada")
        for (let id = 1; id <= CALLS; id++) assert.strictEqual(yield* ada.Pay({ id }), id)
      }))
      assert.isBelow(written / CALLS, 10_000)
      assert.isAtLeast([...records].filter((record) => record.startsWith("answers")).length, 10)
      // Only the process's row is replaced.
      assert.deepStrictEqual([...rewritten].filter((name) => name.includes("ada")), ["ada"])
      yield* cluster(Effect.gen(function* () {
        const accounts = yield* Accounts
        const ada = accounts.client(Account, "ada")
        for (let id = CALLS; id > 0; id -= 7) assert.strictEqual(yield* ada.Pay({ id }), id)
        assert.strictEqual(yield* ada.Pay({ id: 0 }), CALLS + 1)
        yield* accounts.unregister("ada")
        yield* until("nothing is left", Effect.sync(() => ![...records].some((record) => record.startsWith("answers"))))
      }))
    })
  })
})
