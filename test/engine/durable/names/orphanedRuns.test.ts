// The run of a process continues after a kill, even if the node that fails it over is killed too.
import { expect, it } from "@effect/vitest"
import { Effect, Layer, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sworm } from "@sworm/sworm"
import { TestCluster } from "@sworm/sworm/testing"
import { steer } from "../../support.ts"

const NAME = "x@b"
const Job = Process.make("Job", { state: Schema.Int, protocol: [Rpc.make("Ping")] })
class Jobs extends Sworm.Service<Jobs>()("Jobs", { processes: [Job], durable: true, placement: steer }) {}

it("a run that a call has just started survives the kills of its node and of the next owner", () => {
  const runs: Array<string> = []
  const code = Jobs.toLayer(Job, {
    init: () => Effect.succeed(0),
    run: ({ name, node }) => Effect.andThen(Effect.sync(() => name === NAME && runs.push(node)), Effect.never),
    handlers: { Ping: () => Effect.void }
  })
  return TestCluster.run(Layer.provide(Jobs.layer, code), { backend: "postgres" }, function* (cluster) {
    const ping = (name: string) => cluster.client(Jobs, "b").ensure(Job, name, {}).Ping()
    yield* Effect.all([ping("first@b"), cluster.advance("1 second"), ping(NAME), cluster.kill("b")])
    let nextOwner: string | undefined
    cluster.world.stores.observe(({ args, method, node }) => {
      const request = JSON.stringify(args)
      if (nextOwner !== undefined || method !== "acquire" || !request.includes(NAME) || !request.includes("replaces")) {
        return
      }
      cluster.world.hold(nextOwner = node, true)
    })
    yield* cluster.advance("20 seconds")
    yield* Effect.andThen(cluster.kill(nextOwner!), cluster.advance("1 minute"))
    expect(runs).toHaveLength(2)
  })
})
