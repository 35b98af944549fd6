// Nightly only.
/** Tests an offer that reaches a node whose sworm is closing. */
import { expect, it } from "@effect/vitest"
import { Process, Sworm } from "@sworm/sworm"
import { Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { EngineCluster } from "../engineCluster.ts"

const Job = Process.make("Job", { state: Schema.Int, protocol: [Rpc.make("Increment", { success: Schema.Int })] })
class Jobs extends Sworm.Service<Jobs>()("Jobs", { processes: [Job], durable: true }) {}

it.each([false, true])(
  "a move to a leaving node runs no hook after the sworm's services have closed (strict: %s)",
  async (isStrict) => {
    const late: Array<string> = []
    /** The name of one process on each node. */
    const names = new Map<string, string>()
    const jobs = Layer.unwrap(Effect.gen(function* () {
      let isOpen = true
      yield* Effect.addFinalizer(() => Effect.sync(() => (isOpen = false)))
      const use = (hook: string) => Effect.sync(() => void (isOpen || late.push(hook)))
      return Jobs.toLayer(Job, {
        init: () => Effect.succeed(0),
        run: ({ name, state }) =>
          Effect.onInterrupt(
            Effect.andThen(use("run"), Effect.never),
            () => name === names.get("a") ? Effect.delay(Ref.set(state, 100), 300) : Effect.void
          ),
        stop: () => Effect.andThen(use("stop"), Effect.sleep(500)),
        handlers: { Increment: (_, { state }) => Ref.updateAndGet(state, (count) => count + 1) }
      })
    }))
    const cluster = new EngineCluster({ service: Jobs, layer: Layer.provide(Jobs.layer, jobs) }, {
      database: true,
      strict: () => isStrict ? {} : undefined,
      settings: { shutdownTimeout: undefined }
    })
    await cluster.form("a", "b")
    await cluster.pass(5000)
    for (let index = 0; names.size < 2; index++) {
      const { name, node } = await cluster.get("a", (jobs) => jobs.register(`job-${index}`, Job, {}))
      if (names.has(node)) await cluster.get("a", (jobs) => jobs.unregister(name))
      else names.set(node, name)
    }
    const slow = names.get("a")!
    await cluster.get("a", (jobs) => jobs.client(Job, slow).Increment())
    const leaving = cluster.world.leave("a")!
    await cluster.pass(100)
    await cluster.ended(cluster.world.leave("b")!)
    await cluster.ended(leaving)
    await cluster.form("a")
    expect([late, await cluster.get("a", (jobs) => jobs.client(Job, slow).Increment())]).toEqual([[], 101])
  }
)
