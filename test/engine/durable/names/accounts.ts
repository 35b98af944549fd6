/** Three simulated nodes with a shared store, and one account that has a sum and a log. */
import { Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Log, Memory, Process, Sworm } from "@sworm/sworm"
import { makeWorld } from "../../../support/world.ts"

export const bankOf = ({ sleeps = false } = {}) => {
  const Account = Process.make("Account", {
    state: Schema.Struct({ sum: Schema.Int, notes: Log.schema }),
    ...sleeps ? { idleTimeout: 10_000 } : {},
    protocol: [
      Rpc.make("Deposit", {
        payload: { id: Schema.String, cents: Schema.Int },
        success: Schema.Int,
        primaryKey: ({ id }) => id
      }),
      Rpc.make("Note", { payload: { text: Schema.String } }),
      Rpc.make("Balance", { success: Schema.Int })
    ]
  })
  const notes = Log.of(Account, "notes")
  class Bank extends Sworm.Service<Bank>()("Bank", {
    processes: [Account],
    metadata: Schema.String,
    durable: true
  }) {}
  const AccountLayer = Bank.toLayer(Account, {
    init: () => Effect.succeed({ sum: 0, notes: Log.empty }),
    handlers: {
      Deposit: ({ cents }, { state }) =>
        Ref.modify(state, (old) => [old.sum + cents, { ...old, sum: old.sum + cents }]),
      Note: ({ text }, self) => notes.append(self, [text]),
      Balance: (_, { state }) => Effect.map(Ref.get(state), ({ sum }) => sum)
    }
  })
  return { Account, Bank, layer: Layer.provide(Bank.layer, AccountLayer) }
}

const ids = ["a", "b", "c"]
const without = (id: string) => ids.filter((other) => other !== id)

export const startBank = async (options?: Parameters<typeof bankOf>[0], node: { forgetAfter?: number } = {}) => {
  const { Account, Bank, layer } = bankOf(options)
  const { form, pass, run, world } = makeWorld({
    seed: 1,
    node: (id, seeds, _, stores) =>
      layer.pipe(Layer.provideMerge(Memory.layerNode({ id, seeds, ...node })), Layer.provide(stores.layer))
  })
  const on = <A>(id: string, use: (bank: typeof Bank.Service) => Effect.Effect<A, unknown>): Promise<A> =>
    run(id, Effect.flatMap(Bank, use))
  await form(ids)
  return {
    Account,
    world,
    pass,
    on,
    open: async (at = "a", more: { lease?: number } = {}) => {
      const { node } = await on(at, (bank) => bank.register("ada", Account, {}, { metadata: "open", ...more }))
      return { holder: node, other: without(node)[0]!, others: without(node) }
    },
    deposit: (at: string, cents: number, id = `${cents}`) =>
      on(at, (bank) => bank.client(Account, "ada").Deposit({ id, cents })),
    balance: (at: string) => on(at, (bank) => bank.client(Account, "ada").Balance()),
    metadata: async (at: string) => {
      const entry = await on(at, (bank) => bank.running().entry("ada"))
      return entry._tag === "Some" ? entry.value.metadata : undefined
    },
    keepRenewing: (at: string) =>
      world.run(
        at,
        Effect.flatMap(Bank, (bank) => Effect.forever(Effect.delay(Effect.ignore(bank.renew("ada")), 1000)))
      ),
    /** Cuts a node off for as long as a failover takes. */
    cutOff: (id: string) => (world.network.partition([id], without(id)), pass(6000)),
    heal: () => (world.network.heal(), pass(40_000)),
    restart: (some = ids) => {
      for (const id of some) world.crash(id)
      world.network.heal()
      for (const id of some) world.start(id, without(id))
      return pass(5000)
    }
  }
}
