// Nightly only.
/** Tests a quorum that ends while the `stop` hook of a move runs, so that the target has a copy which has never served. */
import { describe, expect, it } from "@effect/vitest"
import { Handoff, Placement, Process, Sworm } from "@sworm/sworm"
import { Effect, Layer, Ref, Schema, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { EngineCluster } from "../engineCluster.ts"

const NODES = ["a", "b", "c"]

const Job = Process.make("Job", {
  state: Schema.Int,
  protocol: [Rpc.make("Increment", { success: Schema.Int })]
})

interface Setup {
  readonly durable: boolean
}

/** Forms a cluster with one process, whose `run` makes a last change when it is interrupted. */
const open = async (isStrict: boolean, options: Setup, quorum = 2) => {
  const placement = Placement.quorum(quorum)
  class Jobs extends Sworm.Service<Jobs>()("Jobs", { processes: [Job], placement, ...options }) {}
  const stops: Array<string> = []
  const layer = Jobs.toLayer(Job, {
    init: () => Effect.succeed(0),
    run: ({ state }) => Effect.onInterrupt(Effect.never, () => Ref.update(state, (count) => count === 1 ? 100 : count)),
    stop: (reason) => Effect.andThen(Effect.sync(() => stops.push(reason)), Effect.sleep(300)),
    handlers: { Increment: (_, { state }) => Ref.updateAndGet(state, (count) => count + 1) }
  })
  const cluster = new EngineCluster({ service: Jobs, layer: Layer.provide(Jobs.layer, layer) }, {
    database: true,
    strict: () => isStrict ? {} : undefined,
    settings: { shutdownTimeout: undefined }
  })
  await cluster.form(...NODES)
  await cluster.pass(5000)
  const { node: source } = await cluster.get("a", (jobs) => jobs.register("x", Job, {}))
  const increment = () => cluster.get("a", (jobs) => jobs.client(Job, "x").Increment())
  await increment()
  /** Stops the node of the process, and a second node soon after. Returns their ids. */
  const stopTwo = async (second: 0 | 1): Promise<ReadonlyArray<string>> => {
    const ids = [source, NODES.filter((id) => id !== source)[second]!]
    const first = cluster.world.leave(source)!
    await cluster.pass(100)
    await cluster.ended(cluster.world.leave(ids[1]!)!)
    await cluster.ended(first)
    return ids
  }
  return { cluster, increment, source, stops, stopTwo }
}

describe.each([[false, 0], [false, 1], [true, 0], [true, 1]] as const)(
  "if the quorum is lost during a move (strict: %s, second node: %i)",
  (isStrict, second) => {
    it("a durable process keeps its last state change", async () => {
      const { cluster, increment, stopTwo } = await open(isStrict, { durable: true })
      await cluster.form(...await stopTwo(second))
      expect(await increment()).toBe(101)
    })

    it("a state in memory is kept, or reported as lost", async () => {
      const { cluster, increment, stopTwo } = await open(isStrict, { durable: false })
      const events: Array<string> = []
      for (const id of NODES) {
        await cluster.get(
          id,
          (jobs) =>
            Effect.forkDetach(Stream.runForEach(jobs.events, ({ _tag }) => Effect.sync(() => events.push(_tag))))
        )
      }
      await cluster.form(...await stopTwo(second))
      expect([await increment(), events.includes("StateLost")]).toSatisfy(([count, isReported]) =>
        count === 101 || isReported
      )
    })
  }
)

it.each([false, true])(
  "a process that has just moved stops soon if a third node has left during the move, which ended the quorum (strict: %s)",
  async (isStrict) => {
    const { cluster, increment, source, stops } = await open(isStrict, { durable: true }, 3)
    const [target, third] = NODES.filter((id) => id !== source)
    cluster.world.run(source, Handoff.Handoff.use((handoff) => handoff.move("Jobs", "x", target!)))
    await cluster.pass(100)
    await cluster.ended(cluster.world.leave(third!)!)
    await cluster.pass(400)
    expect(stops).toEqual(["Moved", "Shutdown"])
    await cluster.form(third!)
    expect(await increment()).toBe(101)
  }
)
