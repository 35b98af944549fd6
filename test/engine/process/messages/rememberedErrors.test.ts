// A keyed handler that fails with the `CallError` of another process runs again only if that can't double anything.
import { expect, it } from "@effect/vitest"
import { Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sworm, SwormError } from "@sworm/sworm"
import { TestCluster } from "@sworm/sworm/testing"
import { outcomeOf } from "./tills.ts"

const keyed = { payload: { key: Schema.String }, primaryKey: ({ key }: { readonly key: string }) => key }
const Quota = Process.make("Quota", {
  protocol: [
    Rpc.make("Use"),
    Rpc.make("UseOnce", keyed),
    Rpc.make("Crash"),
    Rpc.make("Peek").annotate(Process.Reads, true),
    Rpc.make("Hang").annotate(Process.Reads, true)
  ],
  restartLimit: { max: Infinity, within: "1 minute" }
})
const Chat = Process.make("Chat", {
  state: Schema.mutable(Schema.Array(Schema.Int)),
  protocol: [Rpc.make("Ask", { ...keyed, error: SwormError.CallError })]
})
class Quotas extends Sworm.Service<Quotas>()("Quotas", { processes: [Quota], durable: false }) {}
class Chats extends Sworm.Service<Chats>()("Chats", { processes: [Chat], durable: true }) {}

type Step = (quotas: Quotas["Service"], state: Ref.Ref<Array<number>>) => Effect.Effect<unknown, unknown>

const steps: Record<string, readonly [Step, runs: number]> = {
  "has done nothing": [() => Effect.void, 2],
  "has read": [(quotas) => quotas.client(Quota, "quota").Peek(), 2],
  "has called with a key": [(quotas) => quotas.client(Quota, "quota").UseOnce({ key: "1" }), 2],
  "has called nobody": [(quotas) => quotas.client(Quota, "nobody").Use(), 2],
  "has crashed its callee": [(quotas) => quotas.client(Quota, "quota").Crash(), 2],
  "has crashed its callee through an alias": [(quotas) => quotas.client(Quota, "alias").Crash(), 2],
  "has called": [(quotas) => quotas.client(Quota, "quota").Use(), 1],
  "has cast": [(quotas) => quotas.cast(Quota, "quota", "Use"), 1],
  "has changed the state": [(_, state) => Ref.set(state, [1]), 1],
  "has changed the state in place": [(_, state) => Effect.map(Ref.get(state), (list) => list.push(1)), 1]
}

it("A timeout is remembered, and never called retryable, exactly if its turn has had an effect", () => {
  const runs: Array<string> = []
  const QuotaLayer = Quotas.toLayer(Quota, {
    init: () => Effect.void,
    handlers: {
      Use: () => Effect.void,
      UseOnce: () => Effect.void,
      Peek: () => Effect.void,
      Crash: () => Effect.die("broken"),
      Hang: () => Effect.never
    }
  })
  const ChatLayer = Chats.toLayer(Chat, {
    init: () => Effect.succeed([]),
    handlers: {
      Ask: ({ key }, { state }) =>
        Effect.gen(function* () {
          const quotas = yield* Quotas
          runs.push(key)
          yield* Effect.ignore(steps[key]![0](quotas, state))
          yield* quotas.client(Quota, "quota", { timeout: "1 second" }).Hang()
        })
    }
  })
  const Live = Layer.provideMerge(Layer.provide(Chats.layer, ChatLayer), Layer.provide(Quotas.layer, QuotaLayer))
  return TestCluster.run(Live, { nodes: ["a", "b"] }, function* (cluster) {
    yield* cluster.client(Quotas).register("quota", Quota, {})
    yield* cluster.client(Quotas).alias("alias", "quota")
    for (const [key, [, expectedRuns]] of Object.entries(steps)) {
      const ask = (node: string) => outcomeOf(cluster.client(Chats, node).ensure(Chat, "chat", {}).Ask({ key }))
      const outcome = `Timeout, may have run${expectedRuns === 1 ? "" : ", retryable"}`
      expect([key, yield* Effect.forEach(cluster.nodes, ask), runs.splice(0).length])
        .toEqual([key, [outcome, outcome], expectedRuns])
    }
  })
})
