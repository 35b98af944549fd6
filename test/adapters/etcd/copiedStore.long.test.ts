// A copy of a strict store lists the original's nodes as members. A node on the copy must not take them for its own.
import { describe, expect } from "@effect/vitest"
import { Clock, Context, Effect, Layer } from "effect"
import { Membership, Node, Process, Sworm } from "@sworm/sworm"
import * as Etcd from "@sworm/sworm/etcd"
import * as EtcdMemory from "../../../adapters/etcd/memory.ts"
import { Transport } from "../../../src/Transport.ts"
import * as VirtualNetwork from "../../../src/VirtualNetwork.ts"
import { waitUntil } from "../../cluster/wait.ts"
import { loggingTo } from "../setup/support.ts"
import { counter, counting } from "../../support/counter.ts"
import { itVirtual } from "../../support/virtualTime.ts"

const Counter = Process.make("Counter", counter)
class Counters extends Sworm.Service<Counters>()("Counters", { processes: [Counter] }) {}

const LEASE_SECONDS = 10
type Store = Effect.Success<typeof EtcdMemory.make>

/** Copies a store as a snapshot does: its leases begin anew. */
const copyOf = Effect.fnUntraced(function* (store: Store) {
  const copy = yield* EtcdMemory.make
  const [from, to] = [yield* store.client({ name: "backup" }), yield* copy.client({ name: "backup" })]
  const lease = yield* to.grant(LEASE_SECONDS)
  for (const { key, value } of (yield* from.range({ from: "!", to: "~" })).kvs) {
    yield* to.put(key, value, key.includes("/m/") || key.includes("/p/") ? { lease: lease.id } : {})
  }
  return copy
})

const world = Effect.gen(function* () {
  const [network, store] = [yield* VirtualNetwork.make(), yield* EtcdMemory.make]
  const start = Effect.fnUntraced(function* (id: string, on: Store = store, host: string = id) {
    const lines: Array<string> = []
    const beganMs = yield* Clock.currentTimeMillis
    const services = yield* Layer.build(Counters.layer.pipe(
      Layer.provide(Counters.toLayer(Counter, counting)),
      Layer.provideMerge(Etcd.layerClient({ leaseTtl: 1000 * LEASE_SECONDS })),
      Layer.provideMerge(VirtualNetwork.layerTransportOn(host)),
      Layer.provide(Layer.effect(Etcd.EtcdClient)(on.client({ name: id, requestTimeout: "500 millis" }))),
      Layer.provide([Node.layer({ id }), Layer.succeed(VirtualNetwork.VirtualNetwork)(network)]),
      Layer.provide(loggingTo(lines)),
      Layer.fresh
    ))
    const membership = Context.get(services, Membership.Membership)
    yield* membership.awaitSynced
    return {
      startMs: (yield* Clock.currentTimeMillis) - beganMs,
      counter: Context.get(services, Counters).ensure(Counter, "one", {}),
      peers: () => Context.get(services, Transport).peers().map((peer) => peer.id),
      hasLogged: (text: string) => lines.some((line) => line.includes(text)),
      kill: Effect.andThen(on.fault("unreachable", { client: id }), Effect.sync(() => network.kill(host)))
    }
  })
  return { start, store }
})

describe("nodes on a copy of the store", () => {
  itVirtual("leave the original's processes alone, and form a cluster of their own", () =>
    Effect.gen(function* () {
      const { start, store } = yield* world
      const live = yield* start("live")
      yield* live.counter.Add()
      const copy = yield* copyOf(store)
      const [x, y] = yield* Effect.all([start("x", copy), start("y", copy)], { concurrency: 2 })
      expect([yield* x.counter.Add(), yield* y.counter.Add(), yield* live.counter.Get()]).toEqual([1, 2, 1])
      expect(x.hasLogged("its store may be a copy")).toBe(true)
      expect(live.peers()).toEqual([])
    }))

  itVirtual("keep no connection to a node that has since got a member's address", () =>
    Effect.gen(function* () {
      const { start, store } = yield* world
      const old = yield* start("old")
      const copy = yield* copyOf(store)
      yield* old.kill
      const live = yield* start("live", store, "old")
      yield* start("x", copy)
      expect(live.peers()).toEqual([])
    }))
})

describe("nodes on the same store", () => {
  itVirtual(
    "join without waiting for a lease, also beside a member that can't reach the store",
    () =>
      Effect.gen(function* () {
        const { start, store } = yield* world
        yield* start("a")
        expect((yield* start("b")).startMs).toBeLessThan(500)
        yield* store.fault("unreachable", { client: "a" })
        expect((yield* start("c")).startMs).toBeLessThan(3000)
      })
  )

  itVirtual("don't wait for each other when all restart after a crash", () =>
    Effect.gen(function* () {
      const { start, store } = yield* world
      const hosts = ["a", "b", "c"]
      for (const { kill } of yield* Effect.forEach(hosts, (host) => start(host))) yield* kill
      const again = yield* Effect.forEach(hosts, (host) => start(`${host}2`, store, host), { concurrency: 3 })
      expect(again.filter((node) => node.hasLogged("may be a copy"))).toEqual([])
    }))

  itVirtual("return after a lost lease although no member sees them", () =>
    Effect.gen(function* () {
      const { start, store } = yield* world
      yield* start("a")
      const b = yield* start("b")
      yield* store.fault("unreachable", { client: "b" })
      yield* Effect.sleep(2000 * LEASE_SECONDS)
      yield* store.fault("unreachable", { client: "a" })
      yield* store.fault(undefined, { client: "b" })
      yield* waitUntil("it is back", () => b.hasLogged("has a lease in etcd again"))
      expect(b.hasLogged("may be a copy")).toBe(false)
    }))

  itVirtual(
    "join when the lease of the only member ends, if that can't reach the store",
    () =>
      Effect.gen(function* () {
        const { start, store } = yield* world
        yield* start("a")
        yield* store.fault("unreachable", { client: "a" })
        expect(yield* (yield* start("b")).counter.Add()).toBe(1)
      })
  )
})
