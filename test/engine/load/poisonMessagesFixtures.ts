/** The fixtures that the quick and long tests of poison messages share. */
import { Effect, Layer, Queue, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { expect } from "vitest"
import { Process, Sends, Sworm } from "@sworm/sworm"
import * as Inbox from "@sworm/sworm/inbox"
import { TestCluster } from "@sworm/sworm/testing"
import { steer } from "../support.ts"

const Log = Rpc.make("Log", { success: Schema.Array(Schema.String) })
export const Account = Process.make("Account", {
  state: Schema.Array(Schema.String),
  idleTimeout: "1 second",
  protocol: [Rpc.make("Job", { payload: { id: Schema.String } }), Log]
})
export const Office = Process.make("Office", {
  state: Schema.Array(Schema.String),
  protocol: [Rpc.make("Order", { payload: { ids: Schema.Array(Schema.String) } }), Log]
})
export class Billing
  extends Sworm.Service<Billing>()("Billing", { processes: [Account, Office], durable: true, placement: steer }) {}
export const Jobs = Inbox.of(Billing.receiver(Account))

export const RECEIVER = "acme@b"

/** Runs a test in which the handler of the job "poison" kills its node, and each killed node restarts. */
export const withPoison = (
  backend: TestCluster.BackendName,
  test: (
    cluster: TestCluster.Cluster<Billing | Layer.Success<typeof Jobs.layer>>,
    deaths: ReadonlyArray<string>
  ) => Generator<Effect.Effect<unknown, unknown>, void, never>
) => {
  const dyingNodes = Effect.runSync(Queue.unbounded<string>())
  const handlers = Layer.merge(
    Billing.toLayer(Account, {
      init: () => Effect.succeed([]),
      handlers: {
        Job: ({ id }, { node, state }) =>
          id === "poison"
            ? Effect.andThen(Queue.offer(dyingNodes, node), Effect.never)
            : Ref.update(state, (ids) => [...ids, id]),
        Log: (_, { state }) => Ref.get(state)
      }
    }),
    Billing.toLayer(Sends.from(Office, [Account]), {
      init: () => Effect.succeed([]),
      handlers: {
        Order: ({ ids }, self) =>
          Effect.forEach(ids, (id) => self.send(Account, RECEIVER, "Job", { id }, { start: {} }), { discard: true }),
        Log: (_, { state }) => Ref.get(state)
      },
      returned: ({ payload, reason }, { state }) =>
        Ref.update(state, (lines) => [...lines, `${JSON.stringify(payload)} ${reason}`])
    })
  )
  const Live = Layer.provide(Layer.merge(Billing.layer, Jobs.layer), handlers)
  return TestCluster.run(Live, { backend, nodes: ["a", "b"], timeLimit: "3 minutes" }, function* (cluster) {
    const deaths: Array<string> = []
    yield* Effect.forkScoped(Effect.forever(Effect.gen(function* () {
      const node = yield* Queue.take(dyingNodes)
      deaths.push(node)
      yield* cluster.kill(node)
      yield* Effect.forkScoped(Effect.delay(Effect.exit(cluster.add(node)), "2 seconds"))
    })))
    yield* Effect.gen(() => test(cluster, deaths))
  })
}

export const pausesIn = (
  warnings: ReadonlyArray<string>
) => [...new Set(warnings.flatMap((line) => line.match(/sends to it wait for (\d+ minutes)/)?.[1] ?? []))]

export const awaitQuarantine = (cluster: Pick<TestCluster.Cluster<never>, "eventually" | "nodes" | "warnings">) =>
  cluster.eventually(
    Effect.sync(() => expect([pausesIn(cluster.warnings), cluster.nodes.length]).toEqual([["5 minutes"], 2]))
  )
