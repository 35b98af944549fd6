/** Tests a cluster whose strict store loses writes. */
import { expect, it } from "@effect/vitest"
import { Discovery, type Memory, Node } from "@sworm/sworm"
import { Engine } from "@sworm/sworm/backend"
import { Simulation } from "@sworm/sworm/testing"
import { Effect, Latch, Layer, Option, Stream } from "effect"
import type { SharedStore } from "../../../../src/membership/strict/sharedStore.ts"
import * as VirtualNetwork from "../../../../src/VirtualNetwork.ts"
import { makeWorld } from "../../../support/world.ts"
import { Stage, Thing, type Things, thingsOf } from "../../support.ts"

const LEASE_MS = 3000

/** Forms a cluster of two nodes, whose watches reconnect when `reconnect` opens. Their store is replaced when `empty` opens. */
const formCluster = async () => {
  const stage = new Stage()
  const things = thingsOf(stage)
  const [empty, reconnect] = [Latch.makeUnsafe(), Latch.makeUnsafe()]
  let firstStore: SharedStore | undefined
  const storeOf = (before: SharedStore, after: SharedStore): SharedStore => {
    const current = () => empty.isOpen() ? after : before
    firstStore ??= before
    return {
      name: "the store",
      grant: (ttlSeconds) => current().grant(ttlSeconds),
      keepAlive: (lease) => current().keepAlive(lease),
      revoke: (lease) => current().revoke(lease),
      txn: (transaction) => current().txn(transaction),
      range: (keys, options) => current().range(keys, options),
      watch: (keys, options) =>
        Stream.interruptWhen(current().watch(keys, options), reconnect.isOpen() ? Effect.never : reconnect.await)
    }
  }
  const { form, pass, run, world } = makeWorld<Memory.Services | Things, unknown>({
    seed: 1,
    node: (id, seeds, machine, { strict }) =>
      things.layer.pipe(
        Layer.provideMerge(
          Engine.layerOnStore(storeOf(strict, emptyStores.of(machine).strict), { leaseTtl: LEASE_MS })
        ),
        Layer.provide([
          VirtualNetwork.layerTransport,
          Discovery.layer({ addresses: Effect.succeed(seeds.map(VirtualNetwork.addressOf)) })
        ]),
        Layer.provideMerge(Node.layer({ id }))
      )
  })
  const emptyStores: Simulation.Stores = new Simulation.Stores(world.timeline, 1)
  const register = (name: string, start: number) => things.service.use((all) => all.register(name, Thing, { start }))
  const read = (name: string) => things.service.use((all) => all.client(Thing, name).Get())
  await form(["a", "b"])
  const names = Array.from({ length: 20 }, (_, index) => `${index}@b`)
  for (const name of names) await run("a", register(name, 1))
  const logOf = (id: string): string => world.nodes.get(id)!.machine.warnings.join()
  /** Deletes the version key of "b". The store's revision rises, as in a restore with `--bump-revision`. */
  const loseVersionOfB = Effect.gen(function* () {
    const { kvs } = yield* firstStore!.range({ from: "", to: "~" }, { limit: 1000 })
    const { key } = kvs.find(({ key }) => /\/v\/.*\bb\b/.test(key))!
    yield* firstStore!.txn({ then: [{ deleteRange: { key } }] })
  })
  return { empty, emptyStores, logOf, loseVersionOfB, names, pass, read, reconnect, register, run, stage, things }
}

it.each(["a watch reconnects", "a renewal fails"])(
  "if the store is empty when %s, the nodes stop their processes, wait for one lease, and agree again",
  async (occasion) => {
    const { empty, emptyStores, logOf, names, pass, read, reconnect, register, run, stage, things } =
      await formCluster()
    let writeCount = 0
    emptyStores.observe(({ method }) => void (method === "grant" && writeCount++))
    await run("a", occasion === "a watch reconnects" ? Effect.andThen(empty.open, reconnect.open) : empty.open)
    await pass(LEASE_MS - 100)
    expect([stage.count("stopped Shutdown"), writeCount]).toEqual([names.length, 0])
    expect(logOf("a")).toMatch(/the store has lost writes.* revision has gone back .* rejoins in 3 seconds/)

    await pass(LEASE_MS)
    const [lost, renewed] = [names[0]!, names.at(-1)!]
    expect(await run("a", things.service.use((all) => all.running().whereis(lost)))).toEqual(Option.none())
    await run("a", register(renewed, 2))
    expect([await run("a", read(renewed)), await run("b", read(renewed))]).toEqual([2, 2])
  }
)

it.each(["its watch reconnects", "it writes"])(
  "a node whose last write is missing at a higher revision notices that when %s",
  async (occasion) => {
    const { logOf, loseVersionOfB, names, pass, read, reconnect, register, run, stage } = await formCluster()
    await run("a", loseVersionOfB)
    await run("a", occasion === "it writes" ? Effect.as(Effect.forkDetach(register("new@b", 1)), true) : reconnect.open)
    await pass(500)
    expect(logOf("b")).toMatch(/the store has lost writes.* it lacks the write of revision/)
    expect(logOf("a")).not.toMatch(/lost writes/)
    expect(stage.count("stopped Shutdown")).toBeGreaterThanOrEqual(names.length)

    await pass(2 * LEASE_MS)
    await run("a", register("later@b", 2))
    expect(await run("a", read("later@b"))).toBe(2)
  }
)

it("a watch that reconnects to an intact store stops nothing", async () => {
  const { logOf, pass, reconnect, run, stage } = await formCluster()
  await run("a", reconnect.open)
  await pass(LEASE_MS)
  expect([logOf("a"), logOf("b"), stage.count("stopped Shutdown")]).toEqual(["", "", 0])
})
