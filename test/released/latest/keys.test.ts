// A process with keys for each caller moves to a node of 7371b6d, which knows neither callers nor fingerprints, and back. Both
// run in one program, on one virtual network.
import { assert, describe, it } from "@effect/vitest"
import { Context, Effect, Layer, Ref, Schema } from "effect"
import { Rpc, RpcClient, RpcMiddleware } from "effect/rpc"
import * as today from "@sworm/sworm"
import { VirtualNetwork } from "@sworm/sworm/testing"
import { allAre, type App, startNode, TIMEOUT_MS, until } from "../../engine/support.ts"
import { importReleased } from "../version.ts"

type Library = typeof today

class User extends Context.Service<User, string>()("User") {}
class Auth extends RpcMiddleware.Service<Auth, { provides: User }>()("Auth") {}
const AuthLayer = Layer.succeed(Auth)((handler, { headers }) => Effect.provideService(handler, User, headers["user"]!))

const Pay = Rpc.make("Pay", {
  payload: { order: Schema.String, cents: Schema.Int },
  success: Schema.Int,
  primaryKey: ({ order }) => order
}).middleware(Auth)

const appOf = (library: Library) => {
  const { Process, Sworm } = library
  const Account = Process.make("Account", {
    state: Schema.Int,
    protocol: [library === today ? Pay.annotate(Process.KeyPerCaller, User).annotate(Process.SamePayload, true) : Pay],
    snapshot: "eachCall"
  })
  class Accounts extends Sworm.Service<Accounts>()("Accounts", { processes: [Account], redistribution: "passive" }) {}
  const AccountLayer = Accounts.toLayer(Account, {
    init: () => Effect.succeed(0),
    handlers: { Pay: ({ cents }, { state }) => Ref.updateAndGet(state, (sum) => sum + cents) }
  })
  const app: App<Accounts, Context.Service.Shape<typeof Accounts>> = {
    service: Accounts,
    layer: Accounts.layer.pipe(Layer.provide(Layer.provide(AccountLayer, AuthLayer)))
  }
  return { Account, app }
}

describe("answers with callers and fingerprints", () => {
  it.live("are read by 7371b6d, and come back whole with those that it adds", () =>
    Effect.gen(function* () {
      const network = yield* VirtualNetwork.make()
      const old = yield* Effect.promise(() => importReleased<Library>("7371b6d", "mod.js"))
      const start = (library: Library, id: string, seeds: ReadonlyArray<string>) =>
        Effect.gen(function* () {
          const { Account, app } = appOf(library)
          const node = yield* startNode(network, app, id, seeds, {}, library.Memory.layerNode)
          const account = node.things.client(Account, "one", { timeout: "20 seconds" })
          const pay = (user: string, order: string, cents: number) =>
            RpcClient.withHeaders(account.Pay({ order, cents }), { user })
          return { ...node, pay, Account }
        })
      const a = yield* start(today, "a", [])
      yield* a.things.register("one", a.Account, {})
      const b = yield* start(old, "b", ["a"])
      yield* until("they see each other", allAre([a, b], "alive"))
      assert.deepStrictEqual([yield* a.pay("ada", "1", 1), yield* a.pay("bob", "1", 2)], [1, 3])
      const refused = yield* Effect.flip(b.pay("ada", "1", 5))
      assert.match(refused.message, /failed \(Encoding\): its key was used before with another payload/)

      yield* until("it has moved", Effect.isSuccess(a.handoff.move("Accounts", "one", "b")))
      assert.deepStrictEqual([yield* a.pay("bob", "1", 2), yield* a.pay("ada", "2", 4)], [3, 7])

      yield* until("it is back", Effect.isSuccess(b.handoff.move("Accounts", "one", "a")))
      const again = [yield* b.pay("ada", "1", 1), yield* b.pay("bob", "1", 2), yield* b.pay("ada", "2", 4)]
      assert.deepStrictEqual(again, [1, 3, 7])
      assert.instanceOf(yield* Effect.flip(a.pay("ada", "1", 5)), today.SwormError.KeyReused)
      assert.strictEqual(yield* a.pay("eve", "1", 8), 15)
    }).pipe(Effect.scoped), TIMEOUT_MS)
})
