// A failover begins above the epochs of a cut-off instance, but doesn't outrun the clock.
import { describe, expect, it } from "@effect/vitest"
import { Effect, Layer, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Handoff, Placement, Process, Sworm } from "@sworm/sworm"
import { TestCluster } from "@sworm/sworm/testing"
import { steer, TIMEOUT_MS } from "../support.ts"

const Writer = Process.make("Writer", {
  restartLimit: { max: 100_000, within: "1 minute" },
  protocol: [Rpc.make("Epoch", { success: Schema.Finite }), Rpc.make("Crash")]
})
class Writers extends Sworm.Service<Writers>()("Writers", {
  processes: [Writer],
  durable: false,
  placement: Placement.keepMajority(steer),
  redistribution: "passive"
}) {}

const NAME = "one@a"
const options = { database: false } as const

/** Returns a program that records the epoch of each crash. */
const makeWriters = () => {
  const crashedEpochs: Array<number> = []
  const implementation = Writers.toLayer(Writer, {
    init: () => Effect.void,
    handlers: {
      Epoch: (_, { token }) => Effect.succeed(token.epoch),
      Crash: (_, { token }) => Effect.suspend(() => (crashedEpochs.push(token.epoch), Effect.die("a bug")))
    }
  })
  return { crashedEpochs, program: Layer.provide(Writers.layer, implementation) }
}

const writerOn = (cluster: TestCluster.Cluster<Writers>, node: string) =>
  cluster.client(Writers, node).ensure(Writer, NAME, {})

describe("with a majority, the epoch of a process", { timeout: TIMEOUT_MS }, () => {
  it.each([
    { how: "waits for a silence", restartsNode: false },
    { how: "follows the restart of its node immediately", restartsNode: true }
  ])(
    "rises when a young cluster restarts after a failover that $how",
    ({ restartsNode }) =>
      TestCluster.run(makeWriters().program, options, function* (cluster) {
        const epoch = () => cluster.eventually(writerOn(cluster, "b").Epoch())
        yield* epoch()
        yield* cluster.kill("a")
        if (restartsNode) yield* cluster.add("a")
        const before = yield* epoch()
        for (const node of [...cluster.nodes]) yield* cluster.kill(node)
        for (const node of "abc") yield* cluster.add(node)
        expect(yield* epoch()).toBeGreaterThan(before)
      })
  )

  it("rises above a crash loop on a cut-off node, which a healthy node doesn't hold up", () => {
    const { crashedEpochs, program } = makeWriters()
    return TestCluster.run(program, options, function* (cluster) {
      const crash = Effect.ignore(writerOn(cluster, "a").Crash())
      yield* Effect.replicateEffect(crash, 250)
      expect(new Set(crashedEpochs).size).toBe(250)
      yield* cluster.partition(["a"], ["b", "c"])
      yield* Effect.timeoutOption(Effect.replicateEffect(crash, 500), "10 seconds")
      expect(crashedEpochs.length).toBeGreaterThan(250)
      expect(yield* cluster.eventually(writerOn(cluster, "b").Epoch())).toBeGreaterThan(crashedEpochs.at(-1)!)
    })
  })

  it("rises above the moves between two cut-off nodes", () =>
    TestCluster.run(makeWriters().program, { ...options, nodes: [..."abcde"] }, function* (cluster) {
      const epochs = [yield* writerOn(cluster, "a").Epoch()]
      const moveTo = (node: string) =>
        Effect.map(
          cluster.on("a", Handoff.Handoff.use((handoff) => handoff.move("Writers", NAME, node))),
          ({ epoch }) => epochs.push(epoch)
        )
      yield* cluster.partition(["a", "b"], ["c", "d", "e"])
      yield* Effect.ignore(Effect.replicateEffect(Effect.forEach("ba", moveTo), 200))
      expect(epochs.length).toBeGreaterThan(1)
      expect(yield* cluster.eventually(writerOn(cluster, "c").Epoch())).toBeGreaterThan(epochs.at(-1)!)
    }))
})
