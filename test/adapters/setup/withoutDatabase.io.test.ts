// `Setup.layerWithoutDatabase` and `Setup.startWithoutDatabase` make a cluster on gossip or etcd, whose states are only in
// the memory of its nodes.
import { assert, it } from "@effect/vitest"
import { Effect, Layer } from "effect"
import process from "node:process"
import { expect, onTestFinished, vi } from "vitest"
import { Membership, SnapshotStore } from "@sworm/sworm"
import * as Setup from "@sworm/sworm/setup"
import { Live } from "./bank.ts"
import { Counter, handsOver, listen, Visits, VisitsLive } from "./visits.ts"

it.live("a setup without a database runs on gossip", () =>
  handsOver({}, (SWORM_PEERS) => ({ SWORM_PEERS }), "on gossip without a database"))

it.live.each(
  [
    [{ database: "app.db" }, "use Setup.layer"],
    [{ database: undefined }, "use Setup.layer"],
    [{ peer: [] }, "peers"],
    [{ signals: true }, "run the program with Setup.runMain"],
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
