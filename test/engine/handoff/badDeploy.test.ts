// A state in memory that no remaining node can start survives a kill, as it did before the deploy.
import { expect, it } from "@effect/vitest"
import { Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sworm } from "@sworm/sworm"
import { TestCluster } from "@sworm/sworm/testing"

const lockerOptions = { state: Schema.Int, protocol: [Rpc.make("Add", { success: Schema.Int })] } as const
const Locker = Process.make("Locker", lockerOptions)
class Lockers extends Sworm.Service<Lockers>()("Lockers", { processes: [Locker] }) {}
const programWith = (init: Effect.Effect<number>) =>
  Layer.provide(
    Lockers.layer,
    Lockers.toLayer(Locker, {
      init: () => init,
      handlers: { Add: (_, { state }) => Ref.updateAndGet(state, (n) => n + 1) }
    })
  )

const TextLocker = Process.make("Locker", {
  state: Schema.String,
  protocol: [Rpc.make("Add", { success: Schema.Int })]
})
class TextLockers extends Sworm.Service<TextLockers>()("Lockers", { processes: [TextLocker] }) {}
const badPrograms = {
  "can't decode the state": Layer.provide(
    TextLockers.layer,
    TextLockers.toLayer(TextLocker, { init: () => Effect.succeed(""), handlers: { Add: () => Effect.succeed(0) } })
  ),
  "fails in init": programWith(Effect.die("no power"))
}

const good = programWith(Effect.succeed(0))
/** More names than a node entrusts at a time. */
const names = Array.from({ length: 20 }, (_, at) => `locker-${at}`)

it.each(Object.entries(badPrograms))(
  "a kill right after the deploy of a program that %s loses no state",
  (_, bad) =>
    TestCluster.run(good, { timeLimit: "5 minutes" }, function* (cluster) {
      const addToAll = Effect.forEach(names, (name) => cluster.client(Lockers).ensure(Locker, name, {}).Add())
      yield* addToAll
      for (const node of "abc") {
        yield* Effect.all([cluster.stop(node), cluster.add(`${node}2`, { program: bad }), cluster.advance("3 seconds")])
      }
      yield* Effect.all([cluster.kill("a2"), cluster.advance("20 seconds")])
      yield* Effect.all([cluster.add("d", { program: good }), cluster.stop("b2"), cluster.stop("c2")])
      expect(yield* addToAll).toEqual(names.map(() => 2))
    })
)

it("no turn begins while a leaving node saves the states that no other node can start", () => {
  const Relay = Process.make("Locker", { ...lockerOptions, snapshot: false })
  class Relays extends Sworm.Service<Relays>()("Lockers", { processes: [Relay] }) {}
  const many = Array.from({ length: 100 }, (_, at) => `locker-${at}`)
  let own: typeof Relays.Service
  let closed: string | undefined
  // The first process that closes casts to the others, whose turns would then wait for the closed one.
  const relays = Relays.toLayer(Relay, {
    init: () => Relays.useSync((relays) => (own = relays, 0)),
    stop: (_, { name }) => {
      const receivers = closed === undefined ? many.slice(0, 60) : []
      closed ??= name
      return Effect.ignore(Effect.forEach(receivers, (receiver) => own.cast(Relay, receiver, "Add")))
    },
    handlers: {
      Add: (_, { state }) =>
        Effect.andThen(
          closed === undefined ? Effect.void : Effect.ignore(own.client(Relay, closed).Add()),
          Ref.updateAndGet(state, (n) => n + 1)
        )
    }
  })
  return TestCluster.run(Layer.provide(Relays.layer, relays), { nodes: ["a"], database: false }, function* (cluster) {
    const addToAll = (node: string) =>
      Effect.forEach(many, (name) => cluster.client(Lockers, node).ensure(Locker, name, {}).Add(), { concurrency: 100 })
    yield* addToAll("a")
    for (const node of "bc") yield* cluster.add(node, { program: badPrograms["can't decode the state"] })
    yield* Effect.all([cluster.advance("5 seconds"), cluster.stop("a"), cluster.add("d", { program: good })])
    expect(yield* addToAll("d")).toEqual(many.map(() => 2))
  })
})
