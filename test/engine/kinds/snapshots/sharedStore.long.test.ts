// Two clusters with the same snapshot store by mistake: one uses it, and the other learns at once why it can't.
import { assert, describe, it } from "@effect/vitest"
import { Context, Duration, Effect, Exit, Layer, Scope } from "effect"
import { TestClock } from "effect/testing"
import { Memory, Process, SnapshotStore, Sworm } from "@sworm/sworm"
import { VirtualNetwork } from "@sworm/sworm/testing"
import { lastWarnings } from "../../../../src/util/log.ts"
import { counter, counting } from "../../../support/counter.ts"

const Cart = Process.make("Cart", counter)
class Carts extends Sworm.Service<Carts>()("Carts", { processes: [Cart], durable: true }) {}
const CartLayer = Carts.toLayer(Cart, counting)

/** Lets time pass until it is done. */
const passing = <A, E>(effect: Effect.Effect<A, E>): Effect.Effect<Exit.Exit<A, E>> =>
  Effect.gen(function* () {
    let exit: Exit.Exit<A, E> | undefined
    yield* Effect.forkChild(Effect.map(Effect.exit(effect), (done) => exit = done), { startImmediately: true })
    for (let at = 0; exit === undefined && at < 3000; at++) yield* TestClock.adjust(10)
    return exit ?? assert.fail("it takes longer than 30 seconds")
  })

/** A cluster of one node, and its end: in order, or as when its power fails. */
const start = (cluster: string, store: SnapshotStore.SnapshotStore, id = `${cluster}-1`) =>
  Effect.gen(function* () {
    const scope = yield* Scope.make()
    let isCut = false
    const cut = <A, E>(effect: Effect.Effect<A, E>): Effect.Effect<A, E> =>
      Effect.suspend(() => isCut ? Effect.never : effect)
    const app = Carts.layer.pipe(
      Layer.provide(CartLayer),
      Layer.provide(Memory.layerNode({ id, cluster })),
      Layer.provide([
        VirtualNetwork.layer(),
        Layer.succeed(SnapshotStore.SnapshotStore)({
          ...store,
          commit: (...of) => cut(store.commit(...of)),
          put: (...of) => cut(store.put(...of)),
          get: (...of) => cut(store.get(...of)),
          remove: (...of) => cut(store.remove(...of))
        })
      ])
    )
    const built = yield* passing(Layer.buildWithScope(Layer.fresh(app), scope))
    const carts = Context.get(yield* built, Carts)
    const cart = carts.ensure(Cart, "ada", {})
    return {
      add: Effect.map(passing(cart.Add()), said),
      get: Effect.map(passing(cart.Get()), said),
      stop: passing(Scope.close(scope, Exit.void)),
      suspend: Effect.sync(() => void (isCut = true)),
      resume: Effect.sync(() => void (isCut = false))
    }
  })

const said = (exit: Exit.Exit<number, unknown>): string =>
  Exit.isSuccess(exit) ? String(exit.value) : String(exit.cause)

describe("a store that two clusters are configured to use", () => {
  it.effect("belongs to the first cluster: the second reports the owner, and can use the store once the first has stopped", () =>
    Effect.gen(function* () {
      yield* TestClock.setTime(Date.UTC(2026, 0, 1))
      const store = SnapshotStore.makeMemory()
      const blue = yield* start("blue", store)
      assert.strictEqual(yield* blue.add, "1")
      const green = yield* start("green", store)
      const refused = yield* green.add
      assert.match(refused, /"blue".*Give "green" a store of its own/)
      assert.strictEqual(yield* blue.add, "2")
      yield* TestClock.adjust("1 minute")
      assert.match(yield* green.add, /"blue"/)
      yield* blue.stop
      yield* TestClock.adjust("1 second")
      assert.strictEqual(yield* green.add, "3")
      yield* green.stop
      const next = yield* start("blue", store)
      assert.strictEqual(yield* next.add, "4")
      yield* next.stop
    }).pipe(Effect.scoped))

  it.effect("can be taken over after its cluster has crashed, and a cluster that was only suspended can then no longer write", () =>
    Effect.gen(function* () {
      yield* TestClock.setTime(Date.UTC(2026, 0, 1))
      const store = SnapshotStore.makeMemory()
      const blue = yield* start("blue", store)
      assert.strictEqual(yield* blue.add, "1")
      yield* blue.suspend
      yield* TestClock.adjust("20 seconds")
      const green = yield* start("green", store)
      assert.strictEqual(yield* green.add, "2")
      yield* blue.resume
      const before = yield* TestClock.testClockWith((clock) => clock.currentTimeMillis)
      assert.match(yield* blue.add, /OutcomeUnknown.*"green".*Give "blue" a store of its own/)
      const tookMs = (yield* TestClock.testClockWith((clock) => clock.currentTimeMillis)) - before
      assert.isBelow(tookMs, Duration.toMillis("3 seconds"))
      // The process waits for the store as in an outage, and its callers get the reason.
      assert.match(yield* blue.get, /"green"/)
      assert.strictEqual(yield* green.add, "3")
    }).pipe(Effect.scoped))
})

it.effect("if two clusters with the same name share a store, a call in the first one fails, and a warning names the likely cause", () =>
  Effect.gen(function* () {
    yield* TestClock.setTime(Date.UTC(2026, 0, 1))
    const store = SnapshotStore.makeMemory()
    const one = yield* start("shop", store, "one")
    assert.strictEqual(yield* one.add, "1")
    const other = yield* start("shop", store, "other")
    assert.strictEqual(yield* other.add, "2")
    assert.match(yield* one.add, /OutcomeUnknown/)
    const told = lastWarnings().filter(({ text }) => text.includes(`from "other", which is no node of this cluster`))
    assert.isAbove(told.length, 0)
  }).pipe(Effect.scoped))
