// Messages that only read run beside the others, on the last finished state.
import { assert, describe } from "@effect/vitest"
import { Effect, Fiber, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Memory, Process, SnapshotStore, Sworm } from "@sworm/sworm"
import { itVirtual } from "../../support/virtualTime.ts"
import { Stage, startCluster, steer, until } from "../support.ts"

const Counter = Process.make("Counter", {
  state: Schema.Int,
  protocol: [
    Rpc.make("Add", { payload: { door: Schema.String }, success: Schema.Int }),
    Rpc.make("Get", { success: Schema.Int }).annotate(Process.Reads, true),
    /** Waits at a door on node a. */
    Rpc.make("Look", { success: Schema.String }).annotate(Process.Reads, true),
    Rpc.make("Spoil").annotate(Process.Reads, true),
    Rpc.make("Crash")
  ]
})
class Counters extends Sworm.Service<Counters>()("Counters", {
  processes: [Counter],
  placement: steer,
  redistribution: "passive"
}) {}

const app = (stage: Stage) => {
  const CounterLayer = Counters.toLayer(Counter, {
    init: () => Effect.succeed(0),
    handlers: {
      Add: ({ door }, { state }) =>
        Ref.updateAndGet(state, (n) => n + 1).pipe(Effect.tap(() => door === "" ? Effect.void : stage.pass(door))),
      Get: (_, { state }) => Ref.get(state),
      Look: (_, { node, state }) =>
        Effect.andThen(
          node === "a" ? stage.pass("look") : Effect.void,
          Effect.map(Ref.get(state), (n) => `${n} on ${node}`)
        ),
      Spoil: (_, { state }) => Ref.set(state, 1000),
      Crash: () => Effect.die("a crash")
    }
  })
  return { service: Counters, layer: Layer.provide(Counters.layer, CounterLayer) }
}

describe("a read-only message", () => {
  itVirtual("does not wait for a slow handler, and sees the state from before it", () =>
    Effect.gen(function* () {
      const stage = new Stage()
      const { a, b } = yield* startCluster(app(stage), ["a", "b"])
      yield* a.things.register("one@a", Counter, {})
      const counter = a.things.client(Counter, "one@a")
      assert.strictEqual(yield* counter.Add({ door: "" }), 1)
      const slow = yield* Effect.forkScoped(counter.Add({ door: "slow" }))
      yield* stage.happened("at slow")
      for (const { things } of [a, b]) {
        assert.strictEqual(yield* things.client(Counter, "one@a").Get(), 1)
      }
      yield* stage.open("slow")
      assert.strictEqual(yield* Fiber.join(slow), 2)
      assert.strictEqual(yield* counter.Get(), 2)
    }).pipe(Effect.scoped))

  itVirtual("fails if it changes the state, since that change would be lost", () =>
    Effect.gen(function* () {
      const { a, b } = yield* startCluster(app(new Stage()), ["a", "b"])
      yield* a.things.register("one@a", Counter, {})
      for (const { things } of [a, b]) {
        const counter = things.client(Counter, "one@a")
        const count = yield* counter.Add({ door: "" })
        const outcome = yield* Effect.match(counter.Spoil(), { onSuccess: () => "success", onFailure: String })
        assert.match(outcome, /"Spoil" of "Counter" changes the state.*remove Process\.Reads/)
        assert.strictEqual(yield* counter.Get(), count)
      }
    }).pipe(Effect.scoped))

  itVirtual("does not delay others, and is retried on the new node after a move", () =>
    Effect.gen(function* () {
      const stage = new Stage()
      const { a, b } = yield* startCluster(app(stage), ["a", "b"])
      yield* a.things.register("one@a", Counter, {})
      const looking = yield* Effect.forkScoped(Effect.all(
        [a, b].map(({ things }) => things.client(Counter, "one@a", { timeout: "20 seconds" }).Look()),
        { concurrency: "unbounded" }
      ))
      yield* stage.happened("at look")
      assert.strictEqual(yield* b.things.client(Counter, "one@a").Add({ door: "" }), 1)
      yield* a.handoff.move(Counters.key, "one@a", "b")
      assert.deepStrictEqual(yield* Fiber.join(looking), ["1 on b", "1 on b"])
    }).pipe(Effect.scoped))

  itVirtual("is retried after a crash of its process", () =>
    Effect.gen(function* () {
      const stage = new Stage()
      const { a, b } = yield* startCluster(app(stage), ["a", "b"])
      yield* a.things.register("one@a", Counter, {})
      const look = ({ things }: typeof a) => things.client(Counter, "one@a", { timeout: "20 seconds" }).Look()
      const looking = yield* Effect.forkScoped(Effect.all([look(a), look(b)], { concurrency: "unbounded" }))
      yield* until("both wait", Effect.sync(() => stage.count("at look") === 2))
      assert.strictEqual((yield* Effect.flip(a.things.client(Counter, "one@a").Crash())).reason, "Crashed")
      yield* until("both wait again", Effect.sync(() => stage.count("at look") === 4))
      yield* stage.open("look")
      assert.deepStrictEqual(yield* Fiber.join(looking), ["0 on a", "0 on a"])
    }).pipe(Effect.scoped))

  itVirtual("sees no change that is not stored yet, with a snapshot after each call", () => {
    const stage = new Stage()
    const Stored = Process.make("Stored", {
      ...Counter.options,
      state: Schema.Int,
      protocol: Counter.protocol,
      snapshot: "eachCall"
    })
    class All extends Sworm.Service<All>()("All", { processes: [Stored], durable: true }) {}
    const AllLayer = All.toLayer(Stored, {
      init: () => Effect.succeed(0),
      handlers: {
        Add: (_, { state }) => Ref.updateAndGet(state, (n) => n + 1),
        Get: (_, { state }) => Ref.get(state),
        Look: () => Effect.succeed(""),
        Spoil: () => Effect.void,
        Crash: () => Effect.void
      }
    })
    let isHeld = false
    const memory = SnapshotStore.makeMemory()
    const Store = Layer.succeed(SnapshotStore.SnapshotStore)({
      ...memory,
      commit: (commit) => Effect.andThen(isHeld ? stage.pass("store") : Effect.void, memory.commit(commit))
    })
    return Effect.gen(function* () {
      const all = yield* All
      yield* all.register("one", Stored, {})
      const one = all.client(Stored, "one")
      isHeld = true
      const adding = yield* Effect.forkScoped(one.Add({ door: "" }))
      yield* stage.happened("at store")
      assert.strictEqual(yield* one.Get(), 0)
      yield* stage.open("store")
      assert.strictEqual(yield* Fiber.join(adding), 1)
      assert.strictEqual(yield* one.Get(), 1)
    }).pipe(
      Effect.scoped,
      Effect.provide(All.layer.pipe(Layer.provide(AllLayer), Layer.provide(Memory.layer), Layer.provide(Store)))
    )
  })
})
