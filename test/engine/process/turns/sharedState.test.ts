// A state that was mutated between two turns gets a warning. Code that only looks like that gets none.
import { assert, it } from "@effect/vitest"
import { Effect, Layer, Ref, Schema, SchemaGetter } from "effect"
import { Rpc } from "effect/rpc"
import { Memory, Process, SnapshotStore, Sworm } from "@sworm/sworm"
import { currentMistakes } from "../../../../src/util/options/setupMistakes.ts"

const Items = Schema.mutable(Schema.Array(Schema.String))

type CartState = Schema.Codec<Array<string>, unknown>

const cartOf = (name: string, state: CartState) =>
  Process.make(name, {
    state,
    snapshot: "eachCall",
    protocol: [
      Rpc.make("Push", { payload: { item: Schema.String } }),
      Rpc.make("Set", { payload: { items: Schema.Any } }),
      Rpc.make("Items", { success: Items })
    ]
  })

interface CartClient {
  Push(payload: { readonly item: string }): Effect.Effect<void, unknown>
  Set(payload: { readonly items: Array<string> }): Effect.Effect<void, unknown>
  Items(): Effect.Effect<Array<string>, unknown>
}

/** Runs a program with a process type of this name, and returns the warnings about that type. */
const warningsOf = (
  name: string,
  program: (cart: (key: string) => CartClient) => Effect.Effect<unknown, unknown>,
  { init = (): Array<string> => [], state = Items as CartState } = {}
): Promise<ReadonlyArray<string>> => {
  const Cart = cartOf(name, state)
  class Carts extends Sworm.Service<Carts>()("Carts", { processes: [Cart], durable: true }) {}
  const carts = Carts.toLayer(Cart, {
    init: () => Effect.sync(init),
    handlers: {
      Push: ({ item }, { state }) => Ref.update(state, (items) => (items.push(item), items)),
      Set: ({ items }, { state }) => Ref.set(state, items),
      Items: (_, { state }) => Ref.get(state)
    }
  })
  return Effect.flatMap(Carts, (carts) => program((key) => carts.ensure(Cart, key, {}))).pipe(
    Effect.map(() => currentMistakes().filter((text) => text.includes(`"${name}"`))),
    Effect.provide(Carts.layer.pipe(
      Layer.provide(carts),
      Layer.provide(Memory.layer),
      Layer.provide(SnapshotStore.layerMemory)
    )),
    Effect.runPromise
  )
}

const repeat = (times: number, effect: Effect.Effect<unknown, unknown>) => Effect.repeat(effect, { times: times - 1 })

it("mutating a constant that init returns causes a warning with the type and the usual causes", async () => {
  const empty: Array<string> = []
  const pushes = (cart: (key: string) => CartClient) =>
    Effect.forEach(["ada", "bo", "ada"], (item) => cart(item).Push({ item }))
  const warnings = await warningsOf("Constant", pushes, { init: () => empty })
  assert.lengthOf(warnings, 1)
  assert.match(warnings[0]!, /mutated between two turns.*constant that init returns.*response.*payload/)
})

it("a caller that mutates the state through a reused payload causes a warning", async () => {
  const items: Array<string> = []
  const reuse = (cart: (key: string) => CartClient) =>
    repeat(2, Effect.suspend(() => (items.push("pen"), cart("ada").Set({ items }))))
  assert.lengthOf(await warningsOf("Payload", reuse), 1)
})

it("a caller that mutates the state through a response causes a warning, even after many turns", async () => {
  const change = (cart: (key: string) => CartClient) =>
    Effect.andThen(
      repeat(300, cart("ada").Items()),
      repeat(
        130,
        Effect.andThen(
          Effect.suspend(() => cart("ada").Set({ items: ["pen"] })),
          Effect.map(cart("ada").Items(), (items) => items.pop())
        )
      )
    )
  assert.lengthOf(await warningsOf("Response", change), 1)
})

it("a mutation within a turn gets no warning", async () => {
  assert.isEmpty(await warningsOf("Within", (cart) => repeat(5, cart("ada").Push({ item: "pen" }))))
})

/** Encodes the items together with a stamp. */
const stamped = (stamp: () => number): CartState =>
  Schema.Tuple([Schema.Number, Items]).pipe(Schema.decodeTo(Items, {
    decode: SchemaGetter.transform(([, items]) => items),
    encode: SchemaGetter.transform((items) => [stamp(), items] as const)
  }))

it("a schema that adds a nonce or a time causes no mutation warning", async () => {
  let [nonce, time] = [0, 0]
  const pushes = (cart: (key: string) => CartClient) =>
    repeat(5, Effect.suspend(() => (time++, cart("ada").Push({ item: "pen" }))))
  assert.isEmpty(await warningsOf("Nonce", pushes, { state: stamped(() => nonce++) }))
  assert.isEmpty(await warningsOf("Time", pushes, { state: stamped(() => time) }))
})

it("the mutation check encodes the state again for only a sample of the turns", async () => {
  let encodings = 0
  await warningsOf("Sampled", (cart) => repeat(2000, cart("ada").Items()), { state: stamped(() => (encodings++, 0)) })
  assert.isBelow(encodings, 2000 + 150)
})
