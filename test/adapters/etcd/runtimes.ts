/** Two nodes over WebSockets on a strict store, and a separate program that uses the store, with the public layers. */
import { assert } from "@effect/vitest"
import { Context, Effect, Exit, Layer, Option, Scope, Stream } from "effect"
import { Membership, Process, Sworm } from "@sworm/sworm"
import type * as Etcd from "@sworm/sworm/etcd"
import * as WebSocketTransport from "@sworm/sworm/websocket"
import { waitUntil } from "../../cluster/wait.ts"
import { counter, counting } from "../../support/counter.ts"

const Counter = Process.make("Counter", counter)
class Counters extends Sworm.Service<Counters>()("Counters", { processes: [Counter] }) {}
const CounterLayer = Counters.toLayer(Counter, counting)

type Backend = Layer.Layer<Etcd.Services, unknown, WebSocketTransport.Services>

const NAMES = ["ant", "bee", "cat", "dog", "eel", "fox"]

const startNode = Effect.fnUntraced(function* (
  id: string,
  backend: Backend
) {
  const scope = yield* Scope.fork(yield* Effect.scope)
  const services = yield* Counters.layer.pipe(
    Layer.provide(CounterLayer),
    Layer.provideMerge(backend),
    Layer.provide(WebSocketTransport.layer({ id, cluster: "runtimes", listen: "127.0.0.1:0" })),
    Layer.fresh,
    Layer.buildWithScope(scope)
  )
  yield* Context.get(services, Membership.Membership).awaitSynced
  return { counters: Context.get(services, Counters), leave: Scope.close(scope, Exit.void) }
})

/** Registers, finds, calls and moves processes on two nodes. `etcd` is a client of their store. */
export const useNodes = (
  backends: readonly [a: Backend, b: Backend],
  etcd: Etcd.EtcdClient
): Effect.Effect<void, unknown, Scope.Scope> =>
  Effect.gen(function* () {
    const a = yield* startNode("a", backends[0])
    const b = yield* startNode("b", backends[1])
    yield* waitUntil(
      "both run some",
      Effect.gen(function* () {
        const refs = yield* Effect.forEach(NAMES, (name) => a.counters.whereisOrRegister(name, Counter, {}))
        return new Set(refs.map(({ node }) => node)).size === 2
      })
    )
    for (const { counters } of [a, b]) {
      for (const name of NAMES) yield* counters.client(Counter, name).Add()
    }
    const before = yield* b.counters.whereis("ant", "linearizable")
    assert.strictEqual(before.guarantee, "linearizable")
    const taken = yield* Effect.flip(b.counters.register("ant", Counter, {}))
    assert.strictEqual(taken._tag, "NameTaken")

    const names = yield* etcd.range({ prefix: "sworm/runtimes/n/" })
    assert.strictEqual(names.count, NAMES.length)
    const from = names.revision + 1
    const isGone = etcd.watch({ prefix: "sworm/runtimes/m/" }, { from }).pipe(
      Stream.filter(({ events }) => events.some(({ type }) => type === "delete")),
      Stream.runHead
    )
    yield* a.leave
    assert.isTrue(Option.isSome(yield* isGone), "its key as a member has gone with it")
    for (const name of NAMES) assert.strictEqual(yield* b.counters.client(Counter, name).Add(), 3)
  })
