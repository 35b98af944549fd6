/** A sworm that isn't durable, for setups without a database. */
import { assert } from "@effect/vitest"
import { ConfigProvider, Context, Effect, Exit, Layer, Ref, Schedule, Schema, Scope } from "effect"
import { Rpc } from "effect/rpc"
import { Membership, Process, Sworm } from "@sworm/sworm"
import * as Setup from "@sworm/sworm/setup"
import { loggingTo } from "./support.ts"

export const Counter = Process.make("Counter", {
  state: Schema.Int,
  protocol: [Rpc.make("Add", { success: Schema.Int })]
})
export class Visits extends Sworm.Service<Visits>()("Visits", { processes: [Counter] }) {}
export const VisitsLive = Layer.provide(
  Visits.layer,
  Visits.toLayer(Counter, {
    init: () => Effect.succeed(0),
    handlers: { Add: (_, { state }) => Ref.updateAndGet(state, (n) => n + 1) }
  })
)
export const listen = "127.0.0.1:0"

const start = Effect.fnUntraced(function* (node: Layer.Layer<Setup.SetupServices, unknown>) {
  const scope = yield* Scope.fork(yield* Effect.scope)
  const services = yield* Layer.buildWithScope(Layer.fresh(Layer.provideMerge(VisitsLive, node)), scope)
  const { awaitSynced, members, self } = Context.get(services, Membership.Membership)
  yield* awaitSynced
  const add = Context.get(services, Visits).ensure(Counter, "home", {}).Add()
  return { add, members, self: yield* self, leave: Scope.close(scope, Exit.void) }
})

/** Starts one node by options and one by variables. The state survives the leave of the first. */
export const handsOver = Effect.fnUntraced(
  function* (options: Setup.ClusterOptions, variables: (address: string) => Record<string, string>, line: string) {
    const lines: Array<string> = []
    const first = yield* start(Layer.provide(Setup.layerWithoutDatabase({ ...options, listen }), loggingTo(lines)))
    assert.strictEqual(yield* first.add, 1)
    assert.include(lines.join(), line)
    assert.deepStrictEqual(lines.filter((one) => /^(Warn|Error)/.test(one) && !/Etcd 3\.\d/.test(one)), [])
    const env = { ...variables(first.self.address), SWORM_LISTEN: listen, SWORM_ID: "second" }
    const second = yield* start(
      Layer.provide(Setup.layerConfigWithoutDatabase, ConfigProvider.layer(ConfigProvider.fromEnv({ env })))
    )
    yield* Effect.repeat(first.members, {
      until: (all) => all.some(({ id }) => id === "second"),
      schedule: Schedule.spaced(20)
    })
    yield* first.leave
    assert.strictEqual(yield* second.add, 2)
  }
)
