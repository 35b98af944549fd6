// A split between a node of 38bb211, which knows no keys, and one of this version: both states are merged, whichever
// copy stays. Both run in one program, on one virtual network.
import { assert, describe, it } from "@effect/vitest"
import { type Context, Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import * as today from "@sworm/sworm"
import { VirtualNetwork } from "@sworm/sworm/testing"
import { allAre, type App, startNode, TIMEOUT_MS, until } from "../engine/support.ts"
import { importReleased } from "./version.ts"

type Library = typeof today

const appOf = ({ Process, Sworm }: Library) => {
  const lines = Schema.Array(Schema.String)
  const Account = Process.make("Account", {
    state: lines,
    protocol: [
      Rpc.make("Pay", { payload: { order: Schema.String }, primaryKey: ({ order }) => order }),
      Rpc.make("Orders", { success: lines })
    ]
  })
  class Accounts extends Sworm.Service<Accounts>()("Accounts", { processes: [Account], redistribution: "passive" }) {}
  const AccountLayer = Accounts.toLayer(Account, {
    init: () => Effect.succeed<ReadonlyArray<string>>([]),
    resolveConflict: (mine, theirs) => [...new Set([...mine, ...theirs])].sort(),
    handlers: {
      Pay: ({ order }, { state }) => Ref.update(state, (orders) => [...orders, order]),
      Orders: (_, { state }) => Ref.get(state)
    }
  })
  const app: App<Accounts, Context.Service.Shape<typeof Accounts>> = {
    service: Accounts,
    layer: Accounts.layer.pipe(Layer.provide(AccountLayer))
  }
  return { Account, app }
}

describe("a split between this version and 38bb211", () => {
  for (const isOldFirst of [true, false]) {
    it.live(
      `keeps what both have done, with the earlier copy on ${isOldFirst ? "38bb211" : "this version"}`,
      () =>
        Effect.gen(function* () {
          const network = yield* VirtualNetwork.make()
          const old = yield* Effect.promise(() => importReleased<Library>("38bb211", "mod.js"))
          const start = (library: Library, id: string, seeds: ReadonlyArray<string>) =>
            Effect.gen(function* () {
              const { Account, app } = appOf(library)
              const node = yield* startNode(network, app, id, seeds, {}, library.Memory.layerNode)
              return { ...node, account: node.things.client(Account, "ada", { timeout: "20 seconds" }), Account }
            })
          const a = yield* start(isOldFirst ? old : today, "a", [])
          const b = yield* start(isOldFirst ? today : old, "b", ["a"])
          yield* until("they see each other", allAre([a, b], "alive"))
          yield* a.things.register("ada", a.Account, {})
          yield* a.account.Pay({ order: "before" })
          network.partition(["a"], ["b"])
          yield* until("they are apart", allAre([a, b], "dead"))
          yield* until("both run it", Effect.isSuccess(b.account.Orders()))
          for (const { account, id } of [a, b]) yield* account.Pay({ order: `on ${id}` })
          network.heal()
          yield* until(
            "both states are merged",
            Effect.map(
              Effect.all([a.account.Orders(), b.account.Orders()]),
              (all) => all.every((orders) => ["before", "on a", "on b"].every((order) => orders.includes(order)))
            )
          )
          assert.lengthOf(yield* a.account.Orders(), 3)
        }).pipe(Effect.scoped),
      TIMEOUT_MS
    )
  }
})
