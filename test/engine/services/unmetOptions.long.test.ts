// An option that a setup can't meet gives one warning, and a setup that meets its options gives none.
import { assert, describe } from "@effect/vitest"
import { Effect, Exit, Layer, Logger, Schema, Scope } from "effect"
import { Rpc } from "effect/rpc"
import { Discovery, Memory, Node, Process, SnapshotStore, Sworm } from "@sworm/sworm"
import * as Etcd from "@sworm/sworm/etcd"
import * as Gossip from "@sworm/sworm/gossip"
import * as VirtualNetwork from "../../../src/VirtualNetwork.ts"
import { itVirtual } from "../../support/virtualTime.ts"

type Backend = Layer.Layer<Sworm.Backend, unknown>

const hosting = (ofType: object, ofSworm: object = {}, implementation: object = {}) => {
  const Room = Process.make("Room", { protocol: [], ...ofType })
  class Rooms extends Sworm.Service<Rooms>()("Rooms", { processes: [Room], ...ofSworm }) {}
  return Layer.provide(Rooms.layer, Rooms.toLayer(Room, { init: () => Effect.void, handlers: {}, ...implementation }))
}

const kept = { state: Schema.Int, snapshot: "eachCall" }
const durable = { durable: true }
const store = SnapshotStore.makeMemory()

const onNetwork = (id: string) =>
  VirtualNetwork.layerTransport.pipe(
    Layer.provideMerge(Node.layer({ id })),
    Layer.merge(Discovery.layer(Discovery.seeds([VirtualNetwork.addressOf("a")])))
  )
const alone = Layer.provide(onNetwork("a"), VirtualNetwork.layer())
const gossip = (options: object = {}): Backend => Layer.provide(Gossip.layer(options), alone)
const strict = (options: object = {}): Backend =>
  Etcd.layerClient(options).pipe(
    Layer.provide([Layer.provide(Etcd.EtcdMemory.layerClient(), Etcd.EtcdMemory.layer), alone])
  )

const logTo = (lines: Array<string>) =>
  Logger.layer([Logger.make(({ logLevel, message }) => logLevel === "Warn" && lines.push(String(message)))])

/** Runs a node, and compares all its warnings with the expected ones. */
const warns = Effect.fnUntraced(function* (
  app: ReturnType<typeof hosting>,
  backend: Backend,
  expected: ReadonlyArray<RegExp>,
  forMs = 0
) {
  const lines: Array<string> = []
  yield* Effect.provide(Effect.sleep(forMs), Layer.fresh(app.pipe(Layer.provide(backend), Layer.provide(logTo(lines)))))
  assert.lengthOf(lines, expected.length, lines.join("\n"))
  for (const [at, text] of expected.entries()) assert.match(lines[at]!, text)
})

describe("options of a process type", () => {
  itVirtual("cause a warning if they have no effect on that type", () =>
    Effect.gen(function* () {
      const backend = Memory.layerTest
      yield* warns(
        hosting({ snapshot: "eachCall", rememberKeys: "1 hour" }, {}, { resolveConflict: () => 0 }),
        backend,
        [
          /snapshot of process type "Room" has no effect/,
          /rememberKeys of process type "Room" has no effect/,
          /resolveConflict of process type "Room" has no effect/
        ]
      )
      yield* warns(hosting({}, { snapshot: "eachCall" }), backend, [/snapshot of sworm "Rooms" has no effect/])
      yield* warns(hosting({ state: Schema.Int }, { snapshot: "eachCall" }, { resolveConflict: () => 0 }), backend, [])
      const protocol = [Rpc.make("Pay", { payload: { id: Schema.String }, primaryKey: ({ id }) => id })]
      const handlers = { Pay: () => Effect.void }
      yield* warns(hosting({ protocol, snapshot: "eachCall", rememberKeys: "1 hour" }, {}, { handlers }), backend, [])
    }))
})

describe("options of a backend", () => {
  itVirtual("cause a warning if they belong to another backend, or can't be met", () =>
    Effect.gen(function* () {
      const app = hosting({})
      const both = { expect: 1, onReturn: "stop", leaseTtl: "5 seconds", preset: undefined, tombAge: "1 hour" }
      yield* warns(app, strict(both), [/expect has no effect on a strict backend/, /onReturn has no effect/])
      yield* warns(app, gossip(both), [/leaseTtl has no effect on gossip/])
      yield* warns(app, strict({ maxStateBytes: 2 ** 21 }), [/maxStateBytes .* is not met: .* maxKeptBytes/])
      yield* warns(app, strict({ maxStateBytes: 2 ** 21, maxKeptBytes: 2 ** 21 }), [])
      yield* warns(app, gossip({ maxMemoryBytes: 2 ** 30 }), [/maxMemoryBytes has no effect/])
    }))
})

describe("checks of the cluster", () => {
  /** Returns a function that starts a node, which returns its warnings of options, and its end. */
  const makeCluster = Effect.map(
    VirtualNetwork.make(),
    (network) =>
      Effect.fnUntraced(function* (id: string, app: ReturnType<typeof hosting>) {
        const lines: Array<string> = []
        const scope = yield* Scope.fork(yield* Effect.scope)
        const node = app.pipe(
          Layer.provide(Gossip.layer({ preset: "wan" })),
          Layer.provide([onNetwork(id), Layer.succeed(SnapshotStore.SnapshotStore)(store)]),
          Layer.provide([Layer.succeed(VirtualNetwork.VirtualNetwork)(network), logTo(lines)])
        )
        yield* Layer.buildWithScope(Layer.fresh(node), scope)
        return {
          warnings: () => lines.filter((line) => /^(Snapshots|Sworm)/.test(line)),
          end: Scope.close(scope, Exit.void)
        }
      })
  )

  itVirtual("warn once when too few nodes have hosted a process type for a minute", () =>
    Effect.gen(function* () {
      const start = yield* makeCluster
      const app = hosting({ state: Schema.Int, snapshot: { every: "call", replicas: 2 } }, { durable: false })
      const [a] = [yield* start("a", app), yield* start("b", app)]
      yield* Effect.sleep("40 seconds")
      const c = yield* start("c", app)
      yield* Effect.andThen(Effect.sleep("5 seconds"), c.end)
      yield* Effect.sleep("50 seconds")
      assert.deepStrictEqual(a.warnings(), [])
      yield* Effect.sleep("80 seconds")
      assert.lengthOf(a.warnings(), 1)
      assert.match(a.warnings()[0]!, /"Room" of "Rooms" have 1 of 2 replicas, .* Run 3 such nodes/)
    }))

  itVirtual("warn of a lone gossip node only if its sworm is in memory", () =>
    Effect.gen(function* () {
      yield* warns(hosting(kept), gossip(), [/0 of 1 replicas, .* the loss of this node loses their states/], 61_000)
      yield* warns(hosting(kept, durable), Layer.provide(gossip(), SnapshotStore.layerMemory), [], 61_000)
      yield* warns(hosting(kept), Memory.layerTest, [], 61_000)
    }))

  itVirtual("warn of a host that keeps a durable sworm in memory", () =>
    Effect.gen(function* () {
      const start = yield* makeCluster
      const [a] = [yield* start("a", hosting({}, durable)), yield* start("b", hosting({}, durable))]
      yield* start("c", hosting({}, { durable: false }))
      yield* Effect.sleep("70 seconds")
      assert.lengthOf(a.warnings(), 1)
      assert.match(a.warnings()[0]!, /"Rooms" is durable here, but "c" keeps it in memory/)
    }))
})
