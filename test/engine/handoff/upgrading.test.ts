// A process type that changes during a rollout, with nodes of both versions.
import { assert, describe } from "@effect/vitest"
import { Context, Effect, Exit, Layer, Ref, Schema, Scope } from "effect"
import { Rpc } from "effect/rpc"
import { Handoff, Membership, Memory, Process, Sworm } from "@sworm/sworm"
import { VirtualNetwork } from "@sworm/sworm/testing"
import { itVirtual } from "../../support/virtualTime.ts"
import { steer, until } from "../support.ts"

const Read = Rpc.make("Read", { success: Schema.String })
const Rename = Rpc.make("Rename", { payload: { name: Schema.String } })

/** The earlier program: a shop with a name. */
const earlier = (() => {
  const Shop = Process.make("Shop", {
    args: { name: Schema.String },
    state: Schema.Struct({ name: Schema.String }),
    protocol: [Read]
  })
  class Shops extends Sworm.Service<Shops>()("Shops", { processes: [Shop], placement: steer }) {}
  const layer = Shops.layer.pipe(Layer.provide(Shops.toLayer(Shop, {
    init: ({ args }) => Effect.succeed({ name: args.name }),
    handlers: { Read: (_, { state }) => Effect.map(Ref.get(state), ({ name }) => name) }
  })))
  return { Shop, Shops, layer }
})()

/** The later one: fields more in args and state, each optional or with a default; a message more; a type more. */
const later = (() => {
  const city = Schema.optionalKey(Schema.String)
  const Shop = Process.make("Shop", {
    args: { name: Schema.String, city },
    state: Schema.Struct({
      name: Schema.String,
      city,
      isOpen: Schema.Boolean.pipe(Schema.withDecodingDefaultKey(Effect.succeed(true)))
    }),
    protocol: [Read, Rename]
  })
  const Till = Process.make("Till", { protocol: [Read] })
  class Shops extends Sworm.Service<Shops>()("Shops", { processes: [Shop, Till], placement: steer }) {}
  const layer = Shops.layer.pipe(
    Layer.provide(Shops.toLayer(Shop, {
      init: ({ args }) => Effect.succeed({ ...args, isOpen: true }),
      handlers: {
        Read: (_, { state }) =>
          Effect.map(Ref.get(state), ({ city, name }) => city === undefined ? name : `${name}, ${city}`),
        Rename: ({ name }, { state }) => Ref.update(state, (before) => ({ ...before, name }))
      }
    })),
    Layer.provide(Shops.toLayer(Till, { init: () => Effect.void, handlers: { Read: () => Effect.succeed("till") } }))
  )
  return { Shop, Till, Shops, layer }
})()

const cluster = Effect.gen(function* () {
  const network = Layer.succeed(VirtualNetwork.VirtualNetwork)(yield* VirtualNetwork.make())
  const start = Effect.fnUntraced(
    function* <Shops>(id: string, app: Layer.Layer<Shops, never, Sworm.Backend>, seeds: Array<string>) {
      const scope = yield* Scope.fork(yield* Effect.scope)
      const services = yield* app.pipe(
        Layer.provideMerge(Memory.layerNode({ id, seeds })),
        Layer.provide(network),
        Layer.fresh,
        Layer.buildWithScope(scope)
      )
      yield* Context.get(services, Membership.Membership).awaitSynced
      return { services, leave: Scope.close(scope, Exit.void) }
    }
  )
  const a = yield* start("old", earlier.layer, [])
  const b = yield* start("new", later.layer, ["old"])
  const [shops, newShops] = [Context.get(a.services, earlier.Shops), Context.get(b.services, later.Shops)]
  yield* until(
    "both host the sworm for each other",
    Effect.map(
      Effect.all([shops.explain("x"), newShops.explain("x")]),
      (seen) => seen.every(({ candidates }) => candidates.length === 2)
    )
  )
  const move = (name: string, to: string) => Context.get(b.services, Handoff.Handoff).move("Shops", name, to)
  return { a, b, shops, newShops, move }
})

describe("[U5] a process type that changes while its cluster runs", () => {
  itVirtual(
    "sends args and states with new fields in both directions if these are optional or have a default",
    () =>
      Effect.gen(function* () {
        const { a, move, newShops, shops } = yield* cluster
        // each starts on the other's node
        yield* shops.register("one@new", earlier.Shop, { name: "one" })
        yield* newShops.register("two@old", later.Shop, { name: "two", city: "Bern" })
        assert.strictEqual(yield* newShops.client(later.Shop, "one@new").Read(), "one")
        assert.strictEqual(yield* newShops.client(later.Shop, "two@old").Read(), "two")
        yield* move("one@new", "old")
        yield* move("two@old", "new")
        assert.strictEqual(yield* shops.client(earlier.Shop, "one@new").Read(), "one")
        // the earlier node ignores fields that it doesn't know
        assert.strictEqual(yield* shops.client(earlier.Shop, "two@old").Read(), "two")
        yield* a.leave
        assert.strictEqual(yield* newShops.client(later.Shop, "one@new").Read(), "one")
      })
  )

  itVirtual(
    "rejects a new message, without executing it, while its process is on a node that doesn't know it",
    () =>
      Effect.gen(function* () {
        const { move, newShops } = yield* cluster
        yield* newShops.register("one@old", later.Shop, { name: "one" })
        const one = newShops.client(later.Shop, "one@old")
        const { reason } = yield* Effect.flip(one.Rename({ name: "first" }))
        assert.strictEqual(reason, "UnknownMessage")
        yield* move("one@old", "new")
        yield* one.Rename({ name: "first" })
        assert.strictEqual(yield* one.Read(), "first")
      })
  )

  itVirtual("runs a new type only on nodes that know it", () =>
    Effect.gen(function* () {
      const { newShops } = yield* cluster
      const ref = yield* newShops.register("till@old", later.Till, {})
      assert.strictEqual(ref.node, "new")
      assert.strictEqual(yield* newShops.client(later.Till, "till@old").Read(), "till")
    }))
})
