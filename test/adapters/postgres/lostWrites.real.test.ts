// The tables of the stores go back under running nodes, as after the failover to a standby that lags.
import { assert, describe } from "@effect/vitest"
import { Context, Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Collection, Process, Sworm } from "@sworm/sworm"
import * as Setup from "@sworm/sworm/setup"
import { waitUntil } from "../../cluster/wait.ts"
import { needing } from "../../support/needs.ts"
import { logging, onOneServer } from "./databases.ts"
import { withPostgres } from "./servers.ts"

const Texts = Schema.Array(Schema.String)
const Cart = Process.make("Cart", {
  state: Texts,
  protocol: [
    Rpc.make("Add", { payload: { text: Schema.String }, primaryKey: ({ text }) => text }),
    Rpc.make("Get", { success: Schema.Struct({ state: Texts, entries: Texts }) })
  ]
})
const items = Collection.of(Cart, "items", Schema.String)
class Shop extends Sworm.Service<Shop>()("Shop", { processes: [Cart], durable: true }) {}

const CartLayer = Shop.toLayer(Cart, {
  init: () => Effect.succeed([]),
  handlers: {
    Add: ({ text }, self) =>
      Effect.andThen(Ref.update(self.state, (texts) => [...texts, text]), items.set(self, text, text)),
    Get: Effect.fnUntraced(function* (_, self) {
      const page = yield* items.list(self, { limit: 10 })
      return { state: yield* Ref.get(self.state), entries: page.entries.map(({ value }) => value) }
    })
  }
})

const TABLES = ["sworm_names", "sworm_keys", "sworm_snapshots"]
const inOneTransaction = (statements: (table: string) => string): string =>
  `do $$ begin ${TABLES.map(statements).join(" ")} end $$`
const BACK_UP = inOneTransaction((table) => `create table old_${table} as table ${table};`)
const RESTORE = inOneTransaction((table) =>
  `delete from ${table}; insert into ${table} table old_${table} on conflict do nothing;`
)

const answerOf = <A, E>(call: Effect.Effect<A, E>) =>
  waitUntil("the cart answers", Effect.orElseSucceed(call, () => undefined))

const cases = (options: Partial<Setup.SetupOptions>): void => {
  const newDatabase = onOneServer()
  for (const row of ["missing", "empty", "older"]) {
    for (const finder of ["read", "commit"]) {
      logging(`a ${finder} detects that the stored row is ${row}`, (logged) =>
        Effect.gen(function* () {
          const { administer, url: database } = yield* newDatabase()
          const node = yield* Layer.build(Layer.provide(Shop.layer, [CartLayer, Setup.layer({ ...options, database })]))
          const shop = Context.get(node, Shop)
          const cart = shop.client(Cart, "ada")
          const add = (text: string) => answerOf(Effect.as(cart.Add({ text }), true))
          const assertHas = (state: ReadonlyArray<string>) =>
            Effect.map(answerOf(cart.Get()), (shown) => assert.deepStrictEqual(shown, { state, entries: state }))
          const kept = row === "older" ? ["kept"] : []
          if (row === "missing") yield* administer(BACK_UP)
          yield* shop.register("ada", Cart, {})
          yield* Effect.forEach(kept, add)
          if (row !== "missing") yield* administer(BACK_UP)
          yield* add("lost")
          yield* administer(RESTORE)
          if (finder === "read") yield* assertHas(kept)
          yield* add("next")
          yield* assertHas([...kept, "next"])
          assert.include(logged.join(), "has lost writes")
        }))
    }
  }
}

needing(withPostgres).describe("if the database loses writes, a state reverts together with its collections", () => {
  describe("on the strict backend", () => cases({}))
  describe("on gossip", () => cases({ peers: [], listen: "127.0.0.1:0" }))
})
