// Nightly only.
/** Tests a prepared copy that has outlasted its quorum, when a fault follows. */
import { expect, it } from "@effect/vitest"
import { Placement, Process, Sworm } from "@sworm/sworm"
import { Effect, Layer, Schema } from "effect"
import { EngineCluster } from "../engineCluster.ts"

const NODES = ["a", "b", "c", "d"]

const Job = Process.make("Job", { state: Schema.Int, protocol: [] })

/** Forms a cluster with one process, whose `stop` hook holds up a move for four seconds. */
const open = async (isStrict: boolean, quorum: number) => {
  const options = { durable: true, placement: Placement.quorum(quorum), redistribution: "passive" } as const
  class Jobs extends Sworm.Service<Jobs>()("Jobs", { processes: [Job], ...options }) {}
  const runs = { active: 0 }
  const layer = Jobs.toLayer(Job, {
    init: () => Effect.succeed(0),
    run: () => {
      runs.active++
      return Effect.ensuring(Effect.never, Effect.sync(() => runs.active--))
    },
    stop: (reason) => Effect.sleep(reason === "Moved" ? 4000 : 0),
    handlers: {}
  })
  const cluster = new EngineCluster({ service: Jobs, layer: Layer.provide(Jobs.layer, layer) }, {
    database: true,
    strict: () => isStrict ? {} : undefined,
    settings: { shutdownTimeout: undefined }
  })
  await cluster.form(...NODES)
  await cluster.pass(5000)
  const { node: source } = await cluster.get("a", (jobs) => jobs.register("x", Job, {}))
  const [target, third, fourth] = NODES.filter((id) => id !== source) as [string, string, string]
  const endQuorumInMove = async (): Promise<void> => {
    cluster.moving("x", target, source)
    await cluster.pass(100)
    await cluster.ended(cluster.world.leave(third)!)
  }
  return { cluster, endQuorumInMove, fourth, runs, source, target }
}

it.each([false, true])(
  "a process stops if the quorum is lost during its move, even if another node has died earlier (strict: %s)",
  async (isStrict) => {
    const { cluster, endQuorumInMove, fourth, runs } = await open(isStrict, 3)
    cluster.world.crash(fourth)
    await cluster.pass(30_000)
    await endQuorumInMove()
    await cluster.pass(10_000)
    expect(runs.active).toBe(0)
  }
)

it("a process stops if the quorum is lost during its move, even if another node is suspected when the move ends", async () => {
  const { cluster, endQuorumInMove, fourth, runs, target } = await open(false, 4)
  await endQuorumInMove()
  await cluster.pass(1500)
  cluster.world.hold(fourth, true)
  await cluster.pass(2500)
  expect(cluster.status(target, fourth)).toBe("suspect")
  cluster.world.hold(fourth, false)
  await cluster.pass(10_000)
  expect(runs.active).toBe(0)
})

it.each([false, true])(
  "if the quorum is lost during a move and the old node restarts, the target node can leave promptly (strict: %s)",
  async (isStrict) => {
    const { cluster, endQuorumInMove, source, target } = await open(isStrict, 4)
    await endQuorumInMove()
    await cluster.pass(200)
    cluster.world.crash(source)
    cluster.start(source)
    await cluster.pass(25_000)
    const sinceMs = cluster.nowMs
    await cluster.ended(cluster.world.leave(target)!)
    expect(cluster.nowMs - sinceMs).toBeLessThan(1000)
  }
)
