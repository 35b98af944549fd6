// A process whose device is offline restarts again and again, for hours. Its state must survive what happens meanwhile.
import { Clock, Effect, Fiber, Layer, Option, Ref, Schedule, Schema, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { describe, expect, it } from "vitest"
import { TestCluster } from "../../../adapters/testing/mod.ts"
import { Handoff, Placement, Process, Sworm } from "../../../mod.ts"
import { variants } from "../../support/variants.ts"

const Lamp = Process.make("Lamp", {
  state: Schema.Int,
  snapshot: "eachCall",
  protocol: [Rpc.make("Add", { success: Schema.Int }), Rpc.make("Disconnect")],
  restartLimit: { max: Infinity, within: "1 minute" },
  backoff: Schedule.spaced("2 seconds")
})
class Lamps extends Sworm.Service<Lamps>()("Lamps", {
  processes: [Lamp],
  durable: false,
  placement: Placement.keepMajority()
}) {}

const NAMES = ["1", "2", "3", "4"]
type Cluster = TestCluster.Cluster<Lamps>

/**
 * Runs `incident` while all lamps are offline, and checks that they have kept their states.
 * `whileOffline` is the outcome of an attempt to connect.
 */
const whileLampsAreOffline = (
  backend: "gossip" | "etcd",
  whileOffline: Effect.Effect<never>,
  incident: (cluster: Cluster) => Effect.Effect<unknown, unknown>
): Promise<void> => {
  let isOffline = false
  const acquire = () => Effect.suspend(() => isOffline ? whileOffline : Effect.void)
  const LampLayer = Lamps.toLayer(Lamp, acquire, {
    init: () => Effect.succeed(0),
    handlers: {
      Add: (_, { state }) => Ref.updateAndGet(state, (count) => count + 1),
      Disconnect: () => Effect.die("disconnected")
    }
  })
  return TestCluster.run(Layer.provide(Lamps.layer, LampLayer), { backend, database: false }, function* (cluster) {
    const lamp = (name: string) => cluster.client(Lamps).ensure(Lamp, name, {}, { timeout: "50 seconds" })
    for (const name of NAMES) yield* lamp(name).Add()
    isOffline = true
    for (const name of NAMES) yield* Effect.flip(lamp(name).Disconnect())
    yield* cluster.advance("3 seconds")
    yield* incident(cluster)
    isOffline = false
    expect(yield* Effect.forEach(NAMES, (name) => lamp(name).Add())).toEqual(NAMES.map(() => 2))
    expect(cluster.warnings.filter((line) => /could not be handed over|lost its state/.test(line))).toEqual([])
  })
}

const refused = Effect.die("refused")

const deploy = Effect.fnUntraced(function* (cluster: Cluster) {
  for (const node of cluster.nodes) {
    yield* cluster.add(`${node}2`)
    yield* cluster.advance("1 second")
    const beganMs = yield* Clock.currentTimeMillis
    yield* cluster.stop(node)
    // A node that can't move a process gives up after ten seconds.
    expect((yield* Clock.currentTimeMillis) - beganMs).toBeLessThan(10_000)
  }
})

const holderOf = (cluster: Cluster, name: string): Effect.Effect<string> =>
  Effect.map(cluster.client(Lamps).running().whereis(name), (ref) => Option.getOrThrow(ref).node)

/** Replaces all nodes except that of the first lamp, and then kills that node. */
const replaceOthersAndKill = Effect.fnUntraced(function* (cluster: Cluster) {
  yield* cluster.advance("1 second")
  const holder = yield* holderOf(cluster, "1")
  const others = cluster.nodes.filter((node) => node !== holder)
  for (const node of ["x", "y"]) yield* cluster.add(node)
  for (const node of others) yield* cluster.stop(node)
  yield* cluster.advance("1 second")
  yield* cluster.kill(holder)
})

describe.each(variants(["gossip", "etcd"] as const))("a process that can't restart, on %s", (backend) => {
  /** Cuts the node of the first lamp off until that node has parked its states. */
  const cutOffHolder = Effect.fnUntraced(function* (cluster: Cluster) {
    const holder = yield* holderOf(cluster, "1")
    const others = cluster.nodes.filter((node) => node !== holder)
    yield* cluster.partition([holder], backend === "etcd" ? [...others, "database"] : others)
    yield* cluster.advance("15 seconds")
    yield* cluster.heal
    return { holder, others }
  })

  it("moves with its state during its backoff", () => whileLampsAreOffline(backend, refused, deploy))

  it("moves with its state while `acquire` hangs", () => whileLampsAreOffline(backend, Effect.never, deploy))

  it("is drained", () =>
    whileLampsAreOffline(
      backend,
      refused,
      Effect.fnUntraced(function* (cluster) {
        const drain = Handoff.Handoff.use((handoff) => Stream.runLast(handoff.drain()))
        const progress = yield* cluster.on(yield* holderOf(cluster, "1"), drain)
        expect(Option.getOrThrow(progress).stays).toEqual([])
      })
    ))

  it("keeps its state through a deploy that follows the loss of its node", () =>
    whileLampsAreOffline(
      backend,
      refused,
      Effect.fnUntraced(function* (cluster) {
        yield* cluster.kill(yield* holderOf(cluster, "1"))
        yield* cluster.advance("12 seconds")
        // The new nodes run long enough to get a request for snapshots from the failover.
        const oldNodes = cluster.nodes
        for (const node of ["x", "y"]) yield* cluster.add(node)
        yield* cluster.advance("12 seconds")
        for (const node of oldNodes) yield* cluster.stop(node)
      })
    ))

  it("keeps its state through a deploy that follows a network partition", () =>
    whileLampsAreOffline(
      backend,
      refused,
      Effect.fnUntraced(function* (cluster) {
        const { holder, others } = yield* cutOffHolder(cluster)
        yield* cluster.advance("10 seconds")
        for (const node of ["x", "y"]) yield* cluster.add(node)
        for (const node of [...others, holder]) yield* cluster.stop(node)
      })
    ))

  it("doesn't use up the shutdown of a node that has parked its state", () =>
    whileLampsAreOffline(
      backend,
      refused,
      Effect.fnUntraced(function* (cluster) {
        const { holder } = yield* cutOffHolder(cluster)
        yield* cluster.advance("30 seconds")
        const beganMs = yield* Clock.currentTimeMillis
        yield* cluster.stop(holder)
        // The node waits five seconds for a start that can't succeed, and has ten seconds in all.
        expect((yield* Clock.currentTimeMillis) - beganMs).toBeLessThan(10_000)
      })
    ))

  it("keeps its state if its replica crashes some time after its node", () =>
    whileLampsAreOffline(
      backend,
      refused,
      Effect.fnUntraced(function* (cluster) {
        const { keptBy } = yield* cluster.client(Lamps).explain("1")
        for (const node of [yield* holderOf(cluster, "1"), ...keptBy]) {
          yield* cluster.kill(node)
          yield* cluster.advance("25 seconds")
          yield* cluster.add(node)
        }
      })
    ))

  it("gets replicas after a move", () =>
    whileLampsAreOffline(backend, refused, (cluster) => Effect.andThen(deploy(cluster), replaceOthersAndKill(cluster))))

  it("keeps its state if its node is lost after its replica has left", () =>
    whileLampsAreOffline(backend, refused, replaceOthersAndKill))
})

it("A move waits until a reset has stored the new state, so that the reset succeeds", () => {
  class StoredLamps extends Sworm.Service<StoredLamps>()("StoredLamps", { processes: [Lamp], durable: true }) {}
  let connectMs = 0
  const LampLayer = StoredLamps.toLayer(Lamp, () => Effect.suspend(() => Effect.sleep(connectMs)), {
    init: () => Effect.succeed(0),
    handlers: { Add: (_, { state }) => Ref.updateAndGet(state, (count) => count + 1), Disconnect: () => Effect.void }
  })
  return TestCluster.run(Layer.provide(StoredLamps.layer, LampLayer), { backend: "gossip" }, function* (cluster) {
    const lamps = cluster.client(StoredLamps)
    yield* lamps.ensure(Lamp, "1", {}).Add()
    const holder = yield* cluster.nodeOf(StoredLamps, "1")
    connectMs = 2000
    const reset = yield* Effect.forkChild(lamps.reset("1", { dropState: true }))
    yield* cluster.advance("500 millis")
    yield* cluster.on(holder, Handoff.Handoff.use((handoff) => Stream.runDrain(handoff.drain())))
    yield* Fiber.join(reset)
    expect(yield* lamps.client(Lamp, "1").Add()).toBe(1)
    expect(yield* cluster.nodeOf(StoredLamps, "1")).not.toBe(holder)
  })
})
