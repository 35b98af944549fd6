// `Setup.layerWithoutDatabase` and `Setup.startWithoutDatabase` make a cluster on gossip or etcd, whose states are only in
// the memory of its nodes.
import { assert, it } from "@effect/vitest"
import { ConfigProvider, Context, Effect, Exit, Layer, Ref, Schedule, Schema, Scope } from "effect"
import { Rpc } from "effect/rpc"
import process from "node:process"
import { expect, onTestFinished, vi } from "vitest"
import { Membership, Process, SnapshotStore, Sworm } from "@sworm/sworm"
import * as Setup from "@sworm/sworm/setup"
import { Live } from "./bank.ts"
import { loggingTo } from "./support.ts"
import { startServers, withEtcd } from "../etcd/servers.ts"
import { needing } from "../support/needs.ts"

const Counter = Process.make("Counter", { state: Schema.Int, protocol: [Rpc.make("Add", { success: Schema.Int })] })
class Visits extends Sworm.Service<Visits>()("Visits", { processes: [Counter] }) {}
const VisitsLive = Layer.provide(
  Visits.layer,
  Visits.toLayer(Counter, {
    init: () => Effect.succeed(0),
    handlers: { Add: (_, { state }) => Ref.updateAndGet(state, (n) => n + 1) }
  })
)
const listen = "127.0.0.1:0"

const start = Effect.fnUntraced(function* (node: Layer.Layer<Setup.SetupServices, unknown>) {
  const scope = yield* Scope.fork(yield* Effect.scope)
  const services = yield* Layer.buildWithScope(Layer.fresh(Layer.provideMerge(VisitsLive, node)), scope)
  const { awaitSynced, members, self } = Context.get(services, Membership.Membership)
  yield* awaitSynced
  const add = Context.get(services, Visits).ensure(Counter, "home", {}).Add()
  return { add, members, self: yield* self, leave: Scope.close(scope, Exit.void) }
})

/** Starts one node by options and one by variables. The state survives the leave of the first. */
const handsOver = Effect.fnUntraced(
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

it.live("a setup without a database runs on gossip", () =>
  handsOver({}, (SWORM_PEERS) => ({ SWORM_PEERS }), "on gossip without a database"))

needing(withEtcd).live("a setup without a database runs on etcd", () =>
  Effect.gen(function* () {
    const { endpoints } = yield* startServers()
    yield* handsOver({ etcd: endpoints }, () => ({ SWORM_ETCD: endpoints.join() }), "on etcd without a database")
  }))

it.live.each(
  [
    [{ database: "app.db" }, "use Setup.layer"],
    [{ database: undefined }, "use Setup.layer"],
    [{ peer: [] }, "peers"],
    [{ peers: "127.0.0.1:4100" }, "give a list"]
  ] as const
)("a setup without a database rejects %j", ([options, text]) =>
  Effect.gen(function* () {
    const error = yield* Effect.flip(Layer.build(Setup.layerWithoutDatabase(options as never)))
    assert.strictEqual(error._tag, "InvalidInput")
    assert.include(error.message, text)
  }))

it.live("a setup without a database doesn't start a durable sworm", () =>
  Effect.gen(function* () {
    const exit = yield* Effect.exit(Layer.build(Layer.provide(Live, Setup.layerWithoutDatabase({ listen }))))
    assert.include(String(exit), "its backend has no store")
  }))

it("the nodes of startWithoutDatabase hand their states over when they close", async () => {
  const listeners = process.listenerCount("SIGINT")
  const first = await Setup.startWithoutDatabase(VisitsLive, { listen, signals: true })
  onTestFinished(first.close)
  expect(process.listenerCount("SIGINT")).toBe(listeners + 1)
  expect(await first.sworm(Visits).ensure(Counter, "home", {}).Add()).toBe(1)

  const { members, self } = await first.run(Effect.service(Membership.Membership))
  const second = await Setup.startWithoutDatabase(VisitsLive, { listen, peers: [(await first.run(self)).address] })
  onTestFinished(second.close)
  await vi.waitUntil(async () => (await first.run(members)).filter(({ synced }) => synced).length === 2, 30_000)
  await first.close()
  expect(await second.sworm(Visits).ensure(Counter, "home", {}).Add()).toBe(2)
  // @ts-expect-error: the node has no store
  await expect(second.run(Effect.service(SnapshotStore.SnapshotStore))).rejects.toThrow("SnapshotStore")
})

it("Setup.start requires a database, and Setup.startWithoutDatabase rejects one", async () => {
  // @ts-expect-error: the option belongs to `Setup.start`
  await expect(Setup.startWithoutDatabase(VisitsLive, { database: "app.db" })).rejects.toThrow("Setup.start")
  // @ts-expect-error: `database` is missing
  await expect(Setup.start(VisitsLive, { listen })).rejects.toThrow("option database of Setup")
})
