// [H18] A superseded copy hands its state over through a third node, or reports that it can't, within a time limit.
import { assert, describe, it } from "@effect/vitest"
import { Context, Effect, Layer, Ref, Schema, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Supervisor, Sworm } from "@sworm/sworm"
import { variants } from "../../support/variants.ts"
import { EngineCluster } from "../engineCluster.ts"
import { TIMEOUT_MS } from "../support.ts"

/** A process with a state of any given size. */
const Blob = Process.make("Blob", {
  args: { text: Schema.String },
  state: Schema.String,
  protocol: [
    Rpc.make("Grow", { payload: { bytes: Schema.Int } }),
    Rpc.make("Get", { success: Schema.String })
  ]
})

class Blobs
  extends Sworm.Service<Blobs>()("Blobs", { processes: [Blob], redistribution: "passive", snapshot: false }) {}

const layer = Layer.provide(
  Blobs.layer,
  Blobs.toLayer(Blob, {
    init: ({ args }) => Effect.succeed(args.text),
    resolveConflict: (mine, theirs) => `${mine}+${theirs}`,
    handlers: {
      Grow: ({ bytes }, { state }) => Ref.set(state, "x".repeat(bytes)),
      Get: (_, { state }) => Ref.get(state)
    }
  })
)

/** Two sides that each have the name, with a state of its own. */
const twice = async (seed: number) => {
  const cluster = new EngineCluster({ service: Blobs, layer }, {
    seed,
    settings: { settleTimeout: "3 seconds", maxStateBytes: 1024 * 1024 }
  })
  await cluster.form("a", "b", "c")
  cluster.world.network.partition(["a"], ["b", "c"])
  await cluster.until(
    "they are apart",
    () => cluster.status("a", "b") === "dead" && cluster.status("b", "a") === "dead"
  )
  await cluster.get("a", (blobs) => blobs.register("one", Blob, { text: "from a" }))
  await cluster.get("b", (blobs) => blobs.register("one", Blob, { text: "from b" }))
  const lost: Array<string> = []
  for (const id of ["a", "b", "c"]) {
    const services = cluster.world.nodes.get(id)!.services!
    cluster.world.run(
      id,
      Stream.runForEach(
        Context.get(services, Supervisor.Supervisor).events,
        (event) =>
          Effect.sync(() => void (event._tag === "StateLost" && lost.push(`${event.ref.name} at ${event.ref.node}`)))
      )
    )
  }
  return { cluster, lost }
}

describe("[H18] the instance that loses a conflict", () => {
  it.each(variants([1, 2, 3]))(
    "hands its state over through a third node if it can't reach the winner's node (seed %i)",
    async (seed) => {
      const { lost, cluster } = await twice(seed)
      // restores the links of c to a and b, but not the one between the two copies
      const at = cluster.whereis("b", "one") === "b" ? "b" : "c"
      const between = at === "b" ? "c" : "b"
      cluster.world.network.heal("a", between)
      // the one that ends is frozen at first
      await cluster.untilLasting("one is left", () => cluster.running().length === 1 && cluster.isAgreed(), 8000)
      const value = await cluster.get(between, (blobs) => blobs.client(Blob, "one").Get())
      assert.sameMembers(value.split("+"), ["from a", "from b"])
      assert.deepStrictEqual(lost, [])
    },
    TIMEOUT_MS
  )

  it("ends unmerged after settleTimeout if its state exceeds maxStateBytes, and an event reports it", async () => {
    const { lost, cluster } = await twice(4)
    for (const id of ["a", "b"]) {
      await cluster.get(id, (blobs) => blobs.client(Blob, "one").Grow({ bytes: 2 * 1024 * 1024 }))
    }
    cluster.world.network.heal()
    // the one that ends is frozen at first
    await cluster.untilLasting("one is left", () => cluster.running().length === 1 && cluster.isAgreed(), 8000)
    assert.strictEqual(lost.length, 1)
    assert.include(["one at a", "one at b", "one at c"], lost[0])
  }, TIMEOUT_MS)
})
