// Tests that messages within one node reveal what a cluster would reject or change.
import { assert, describe } from "@effect/vitest"
import { Cause, Effect, Layer, Logger, Ref, Schema, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { Memory, Process, Sworm, SwormError } from "@sworm/sworm"
import { itVirtual } from "../../support/virtualTime.ts"
import { startCluster, steer } from "../support.ts"

class Missing extends Schema.TaggedError<Missing>()("Missing", { at: Schema.Date }) {}

const InShop = Schema.Struct({ id: Schema.Int, shop: Schema.String })
const Online = Schema.Struct({ id: Schema.Int, web: Schema.String })

const Shelf = Process.make("Shelf", {
  args: { items: Schema.Array(Schema.String) },
  state: Schema.Int,
  protocol: [
    Rpc.make("Put", { payload: { item: Schema.Unknown }, success: Schema.Unknown }),
    Rpc.make("Sort", { payload: { items: Schema.Unknown }, success: Schema.Int }),
    // The pattern rejects all samples, so this ambiguous union is not detected at the start.
    Rpc.make("Mark", {
      payload: { at: Schema.Union([Schema.BigInt, Schema.String.check(Schema.isPattern(/^0\d+$/))]) },
      success: Schema.String
    }),
    Rpc.make("Sell", { success: Schema.Union([InShop, Online]) }),
    Rpc.make("Run", { payload: { task: Schema.Any }, success: Schema.String }),
    Rpc.make("Clear"),
    Rpc.make("Reset", { success: Schema.Struct({ done: Schema.Void }) }),
    Rpc.make("Find", { error: Missing }),
    Rpc.make("List", { success: Schema.Struct({ item: Schema.Unknown }), stream: true })
  ]
})

interface Shelves {
  readonly "~shelves": never
}

/** Creates a sworm for each test, because each warning is logged only once per sworm. */
const shelves = () => {
  class Service extends Sworm.Service<Shelves>()("Shelves", { placement: steer, processes: [Shelf] }) {}
  const implementation = Service.toLayer(Shelf, {
    init: () => Effect.succeed(0),
    handlers: {
      Put: ({ item }) => Effect.succeed(item),
      Sort: ({ items }) => Effect.sync(() => (items as Array<number>).sort()[0] ?? 0),
      Mark: ({ at }) => Effect.succeed(String(at)),
      // fits both, and is one of them elsewhere
      Sell: () => Effect.succeed({ id: 1, shop: "corner", web: "example.org" }),
      Run: ({ task }) => Effect.sync(() => typeof task === "function" ? String(task()) : "nothing to run"),
      Clear: (_, { state }) => Ref.set(state, 0),
      Reset: (_, { state }) => Effect.map(Ref.set(state, 0), (done) => ({ done })),
      Find: () => Effect.fail(new Missing({ at: new Date(5) })),
      List: () => Stream.make({ item: 1 }, { item: new Date(0) })
    }
  })
  return { service: Service, layer: Layer.provide(Service.layer, implementation) }
}

const clientOf = (shelves: Sworm.SwormClient<typeof Shelf>, name: string) => shelves.client(Shelf, name)
type Client = ReturnType<typeof clientOf>

/** Calls every message of a shelf, and returns the results. */
const tried = (shelf: Client) =>
  Effect.gen(function* () {
    const outcome = <A, E>(call: Effect.Effect<A, E>) =>
      Effect.map(Effect.exit(call), (exit) => exit._tag === "Success" ? exit.value : String(Cause.squash(exit.cause)))
    const items = [3, 1, 2]
    return {
      plain: yield* outcome(shelf.Put({ item: { a: [-0, "\ud83d"] } })),
      date: yield* outcome(shelf.Put({ item: new Date(0) })),
      map: yield* outcome(shelf.Put({ item: new Map([[1, 2]]) })),
      bigint: yield* outcome(shelf.Put({ item: 5n })),
      sorted: yield* outcome(shelf.Sort({ items })),
      items,
      marked: yield* outcome(shelf.Mark({ at: "007" })),
      ran: yield* outcome(shelf.Run({ task: () => "done" })),
      found: yield* outcome(shelf.Find()),
      isMissing: (yield* Effect.flip(shelf.Find())) instanceof Missing,
      list: yield* outcome(Stream.runCollect(shelf.List())),
      first: yield* outcome(Stream.runCollect(Stream.take(shelf.List(), 1)))
    }
  })

describe("messages within a node", () => {
  itVirtual(
    'respond with nothing if their response is void, in the "direct" mode',
    () =>
      Effect.scoped(Effect.gen(function* () {
        const { a } = yield* startCluster(shelves(), ["a"], { a: { localMessages: "direct" } })
        assert.isUndefined(yield* a.things.ensure(Shelf, "shelf@a", { items: [] }).Clear())
      }))
  )

  itVirtual('are changed or rejected by their schemas as they are between nodes, in the "encoded" mode', () => {
    const test = Effect.gen(function* () {
      const starting = startCluster(shelves(), ["a", "b"], { b: { localMessages: "encoded" } })
      const { a, b } = yield* Effect.provide(starting, Logger.layer([]))
      yield* a.things.register("shelf@b", Shelf, { items: [] })
      const there = yield* tried(a.things.client(Shelf, "shelf@b"))
      const here = yield* tried(b.things.client(Shelf, "shelf@b"))
      assert.deepStrictEqual(here, there)
      assert.deepStrictEqual(here.items, [3, 1, 2])
      assert.strictEqual(here.ran, "nothing to run")
      assert.deepStrictEqual(here.plain, { a: [-0, "\ud83d"] })
      assert.match(String(here.date), /payload of "Put": Expected JSON value, not an instance of Date/)
    })
    return Effect.scoped(test)
  })

  itVirtual(
    'keep the failure reason of a call by an alias, in the "encoded" mode',
    () =>
      Effect.scoped(Effect.gen(function* () {
        const starting = startCluster(shelves(), ["a", "b"], { b: { localMessages: "encoded" } })
        const { a, b } = yield* Effect.provide(starting, Logger.layer([]))
        yield* a.things.register("shelf@b", Shelf, { items: [] })
        yield* b.things.alias("corner", "shelf@b")
        // The handler of `Sort` dies, because a number has no method `sort`.
        for (const { things } of [a, b]) {
          const { name, reason } = yield* Effect.flip(things.client(Shelf, "corner").Sort({ items: 5 }))
          assert.deepStrictEqual([name, reason], ["shelf@b", "Crashed"])
        }
      }))
  )

  const alone = <A, E>(backend: Layer.Layer<Memory.Services>, use: (client: Client) => Effect.Effect<A, E>) => {
    const { layer, service } = shelves()
    const log: Array<string> = []
    const logger = Logger.layer([Logger.make(({ message }) => void log.push(String(message)))])
    const program = Effect.gen(function* () {
      const client = yield* service
      yield* client.register("shelf", Shelf, { items: [] })
      return { log, used: yield* use(client.client(Shelf, "shelf")) }
    })
    return Effect.provide(program, layer.pipe(Layer.provide(backend), Layer.provideMerge(logger)))
  }

  itVirtual(
    "are delivered by default, with one warning for each kind that a cluster would reject or change",
    () =>
      Effect.gen(function* () {
        const map = new Map([[1, 2]])
        const { log, used } = yield* alone(Memory.layer, (shelf) =>
          Effect.gen(function* () {
            for (let i = 0; i < 10; i++) assert.deepStrictEqual(yield* shelf.Put({ item: map }), map)
            // fields that the schema doesn't have
            assert.strictEqual(yield* shelf.Mark({ at: 5n, ...{ more: 1 } }), "5")
            assert.strictEqual(yield* shelf.Mark({ at: "007" }), "007")
            assert.strictEqual(yield* shelf.Mark({ at: "007" }), "007")
            assert.strictEqual(yield* shelf.Sort({ items: [2, 1] }), 1)
            assert.deepStrictEqual(yield* shelf.Sell(), { id: 1, shop: "corner" })
            return yield* tried(shelf)
          }))
        assert.deepStrictEqual([used.items, used.ran], [[3, 1, 2], "done"])
        const warned = log.filter((line) => line.includes("On its way to another node"))
        assert.lengthOf(warned, 3, warned.join("\n"))
        assert.match(
          warned[0]!,
          /"Put" of "Shelf" would be refused: payload of "Put": Expected JSON value, not an instance of Map.*\["item"\]/
        )
        assert.match(
          warned[1]!,
          /"Mark" of "Shelf" would be changed: in its payload, string arrives as bigint.*\["at"\]/
        )
        assert.match(
          warned[2]!,
          /"Run" of "Shelf" would be changed: in its payload, function arrives as undefined.*\["task"\]/
        )
      })
  )

  itVirtual("cause no warning if a handler returns the result of `Ref.set` as `void`", () =>
    Effect.gen(function* () {
      const { log } = yield* alone(Memory.layer, (shelf) => Effect.andThen(shelf.Clear(), shelf.Reset()))
      assert.deepStrictEqual(log.filter((line) => line.includes("On its way to another node")), [])
    }))

  itVirtual("are rejected by Memory.layerTest if a cluster would reject them", () =>
    Effect.gen(function* () {
      const { used } = yield* alone(Memory.layerTest, (shelf) => Effect.flip(shelf.Put({ item: new Map() })))
      assert.instanceOf(used, SwormError.CallError)
      assert.strictEqual(used.reason, "Encoding")
    }))
})
