// Nightly only.
// A process that can't start after the loss of its node has no instance to replace its replicas, possibly for hours.
import { Effect, Layer, Ref, Schedule, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { describe, expect, it } from "vitest"
import { Placement, Process, Registry, Sworm } from "@sworm/sworm"
import { TestCluster } from "@sworm/sworm/testing"
import { Method } from "../../../../src/messaging/requests/table.ts"
import { msgpack } from "../../../../src/protocol/wire/codec.ts"
import { Channel } from "../../../../src/protocol/wire/wire.ts"
import { forget } from "../../../support/operator.ts"

const Lamp = Process.make("Lamp", {
  state: Schema.Int,
  snapshot: "eachCall",
  protocol: [Rpc.make("Add", { success: Schema.Int })],
  restartLimit: { max: Infinity, within: "1 minute" },
  backoff: Schedule.spaced("2 seconds")
})

interface StreetOptions {
  readonly backend?: "gossip" | "etcd"
  readonly size: number
  readonly placement?: Placement.Placement
}

/** A cluster whose lamps have each counted to two. */
interface Street {
  readonly cluster: TestCluster.Cluster<never>
  /** Adds one to each lamp, and returns the distinct results. */
  readonly addToAll: Effect.Effect<ReadonlyArray<number>, unknown>
  /** The number of snapshots that these nodes hold as replicas. */
  readonly copiesOn: (nodes: ReadonlyArray<string>) => Effect.Effect<number>
  readonly setOffline: (isOffline: boolean) => void
  /** The number of spare copies that nodes have sent. */
  readonly sentCount: () => number
  /** The number of lamps on the node "a". */
  readonly lampsOnA: number
  /** The replica of one of those lamps. */
  readonly replicaOfA: string
}

const onStreet = (
  { backend = "gossip", placement = Placement.keepMajority(), size }: StreetOptions,
  test: (street: Street) => Generator<Effect.Effect<unknown, unknown>, void, never>
): Promise<void> => {
  class Lamps extends Sworm.Service<Lamps>()("Lamps", { processes: [Lamp], durable: false, placement }) {}
  let isOffline = false
  const LampLayer = Lamps.toLayer(Lamp, () => Effect.suspend(() => isOffline ? Effect.die("refused") : Effect.void), {
    init: () => Effect.succeed(0),
    handlers: { Add: (_, { state }) => Ref.updateAndGet(state, (count) => count + 1) }
  })
  const options = { backend, database: false, nodes: [..."abcde"] }
  return TestCluster.run(Layer.provide(Lamps.layer, LampLayer), options, function* (cluster) {
    const names = Array.from({ length: size }, (_, at) => `lamp-${at}`)
    const add = (name: string) => cluster.client(Lamps).ensure(Lamp, name, {}, { timeout: "50 seconds" }).Add()
    const addToAll = Effect.map(Effect.forEach(names, add, { concurrency: "unbounded" }), (all) => [...new Set(all)])
    yield* Effect.andThen(addToAll, addToAll)
    const holders = yield* Effect.forEach(names, (name) => cluster.nodeOf(Lamps, name))
    const { keptBy } = yield* cluster.client(Lamps).explain(names[holders.indexOf("a")]!)
    let sentCount = 0
    cluster.world.network.trace(({ body, channel }) => {
      // The channels of a strict backend begin at 16.
      if (channel % 16 !== Channel.request) return
      const messages = (msgpack.decode(body) as ReadonlyArray<ReadonlyArray<unknown>>).slice(1)
      sentCount += messages.filter(([kind, , method]) => kind === 0 && method === Method.spare.number).length
    })
    const tablesOf = (node: string) => cluster.on(node, Registry.Registry.use(({ tables }) => tables))
    const street: Street = {
      cluster,
      addToAll,
      copiesOn: (nodes) =>
        Effect.map(Effect.forEach(nodes, tablesOf), (all) => all.reduce((sum, { snapshots }) => sum + snapshots, 0)),
      setOffline: (value) => void (isOffline = value),
      sentCount: () => sentCount,
      lampsOnA: holders.filter((node) => node === "a").length,
      replicaOfA: keptBy[0]!
    }
    yield* Effect.gen(() => test(street))
  })
}

describe.each(["gossip", "etcd"] as const)("the snapshot of a process that can't start, on %s", (backend) => {
  it("survives the loss of all nodes, one after the other, and has one replica again afterwards", () =>
    onStreet({ backend, size: 10 }, function* ({ addToAll, cluster, copiesOn, setOffline }) {
      setOffline(true)
      for (const node of "abcde") {
        yield* cluster.kill(node)
        yield* cluster.advance("30 seconds")
        if (backend === "gossip") yield* cluster.on(cluster.nodes[0]!, forget(node))
        yield* cluster.add(`${node}2`)
      }
      setOffline(false)
      expect(yield* addToAll).toEqual([3])
      yield* cluster.eventually(copiesOn(cluster.nodes), (count) => count === 10)
    }))

  it.each([20, 200])(
    "is sent twice, however long the device is offline (%i lamps)",
    (size) =>
      onStreet({ backend, size }, function* ({ cluster, lampsOnA, sentCount, setOffline }) {
        setOffline(true)
        yield* cluster.kill("a")
        yield* cluster.advance("90 seconds")
        expect(sentCount()).toBe(2 * lampsOnA)
      })
  )
})

it("A spare copy that has become the last copy survives a deploy", () =>
  onStreet({ size: 20 }, function* ({ addToAll, cluster, replicaOfA, setOffline }) {
    setOffline(true)
    yield* cluster.kill("a")
    yield* cluster.advance("15 seconds")
    yield* cluster.kill(replicaOfA)
    const oldNodes = cluster.nodes
    for (const node of "wxyz") yield* cluster.add(node)
    for (const node of oldNodes) yield* cluster.stop(node)
    setOffline(false)
    expect(yield* addToAll).toEqual([3])
  }))

it("The spare copies stay when a node returns that has lost its replica, and can't start its processes", () =>
  onStreet({ size: 20 }, function* ({ addToAll, cluster, replicaOfA, setOffline }) {
    setOffline(true)
    yield* cluster.partition(["a"], [..."bcde"])
    yield* cluster.advance("25 seconds")
    yield* cluster.kill(replicaOfA)
    yield* cluster.advance("20 seconds")
    yield* cluster.heal
    yield* cluster.advance("20 seconds")
    yield* cluster.kill("a")
    setOffline(false)
    expect(yield* addToAll).toEqual([3])
  }))

it("An ordinary failover sends no spare copies", () =>
  onStreet({ size: 20 }, function* ({ cluster, sentCount }) {
    yield* cluster.kill("a")
    yield* cluster.advance("40 seconds")
    expect(sentCount()).toBe(0)
  }))

it("The spare copies are dropped when a suspended node continues with its processes", () =>
  onStreet({ size: 20, placement: Placement.keepAll() }, function* (street) {
    const { addToAll, cluster, copiesOn, lampsOnA, setOffline } = street
    setOffline(true)
    cluster.world.hold("a", true)
    yield* cluster.eventually(copiesOn([..."bcde"]), (count) => count === 20 + lampsOnA)
    cluster.world.hold("a", false)
    yield* cluster.eventually(copiesOn(cluster.nodes), (count) => count === 20)
    expect(yield* addToAll).toEqual([3])
  }))
