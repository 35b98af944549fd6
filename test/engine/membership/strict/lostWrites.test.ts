/** Tests a cluster whose strict store loses all its data, and counts its revisions from the beginning again. */
import { expect, it } from "@effect/vitest"
import { Discovery, type Memory, Node } from "@sworm/sworm"
import { Engine } from "@sworm/sworm/backend"
import { Simulation } from "@sworm/sworm/testing"
import { Effect, Latch, Layer, Option } from "effect"
import type { SharedStore } from "../../../../src/membership/strict/sharedStore.ts"
import * as VirtualNetwork from "../../../../src/VirtualNetwork.ts"
import { makeWorld } from "../../../support/world.ts"
import { Stage, Thing, type Things, thingsOf } from "../../support.ts"

const LEASE_MS = 3000

it("after the store has lost its data, the nodes stop their processes, wait for one lease, and agree again", async () => {
  const stage = new Stage()
  const things = thingsOf(stage)
  const loss = Latch.makeUnsafe()
  const storeOf = (before: SharedStore, after: SharedStore): SharedStore => {
    const current = () => loss.isOpen() ? after : before
    return {
      name: "the store",
      nextLoss: Effect.suspend(() => loss.isOpen() ? Effect.never : Effect.as(loss.await, "the store is empty")),
      grant: (ttlSeconds) => current().grant(ttlSeconds),
      keepAlive: (lease) => current().keepAlive(lease),
      revoke: (lease) => current().revoke(lease),
      txn: (transaction) => current().txn(transaction),
      range: (keys, options) => current().range(keys, options),
      watch: (keys, options) => current().watch(keys, options)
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

  let writeCount = 0
  emptyStores.observe(({ method }) => void (method === "txn" && writeCount++))
  await run("a", loss.open)
  await pass(LEASE_MS - 100)
  expect([stage.count("stopped Shutdown"), writeCount]).toEqual([names.length, 0])
  expect(world.nodes.get("a")!.machine.warnings.join()).toMatch(/the store is empty\. .* rejoins in 3 seconds/)

  await pass(LEASE_MS)
  const [lost, renewed] = [names[0]!, names.at(-1)!]
  expect(await run("a", things.service.use((all) => all.running().whereis(lost)))).toEqual(Option.none())
  await run("a", register(renewed, 2))
  expect([await run("a", read(renewed)), await run("b", read(renewed))]).toEqual([2, 2])
})
