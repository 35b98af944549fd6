/** Tests that the layers of the backends have the default timings, also without `Setup`. */
import { Effect, Layer } from "effect"
import { describe, expect, it } from "vitest"
import { Discovery, type Memory, Node } from "@sworm/sworm"
import { Engine } from "@sworm/sworm/backend"
import * as Gossip from "@sworm/sworm/gossip"
import type { StoreOptions } from "../../../src/membership/strict/options.ts"
import { TIMINGS } from "../../../src/util/time/defaultTimings.ts"
import * as VirtualNetwork from "../../../src/VirtualNetwork.ts"
import { makeWorld } from "../../support/world.ts"
import { Stage, Thing, type Things, thingsOf } from "../support.ts"

const NAME = "one@b"

/** Starts three nodes, on gossip unless there are options for a strict backend, and a process on "b". */
const open = async (strict?: StoreOptions) => {
  const stage = new Stage()
  const { layer, service } = thingsOf(stage, { redistribution: "passive" })
  const seeds = Discovery.layer(Discovery.seeds([VirtualNetwork.addressOf("a")]))
  const { form, pass, run, world } = makeWorld<Things | Memory.Services, unknown>({
    seed: 1,
    promises: false,
    silenceTimeoutMs: TIMINGS.silenceTimeout,
    node: (id, _seeds, _machine, stores) =>
      layer.pipe(
        Layer.provideMerge(strict === undefined ? Gossip.layer() : Engine.layerOnStore(stores.strict, strict)),
        Layer.provide([VirtualNetwork.layerTransportOn(id), seeds]),
        Layer.provideMerge(Node.layer({ id }))
      )
  })
  await form(["a", "b", "c"])
  await run("a", Effect.flatMap(service, (things) => things.register(NAME, Thing, { start: 7 })))
  return { pass, run, stage, thing: Effect.map(service, (things) => things.client(Thing, NAME)), world }
}

describe.each([["Gossip.layer()", undefined], ["Engine.layerOnStore", {}]])("with the defaults of %s,", (_, strict) => {
  it("a process keeps running if its node stalls for 4 seconds", async () => {
    const { pass, stage, world } = await open(strict)
    world.hold("b", true)
    await pass(4000)
    world.hold("b", false)
    await pass(15_000)
    expect(stage.lines).toEqual([`init ${NAME}`])
  })

  it("a call outlasts the failover of a silent node", async () => {
    const { run, thing, world } = await open(strict)
    world.hold("b", true)
    expect(await run("a", Effect.flatMap(thing, (one) => one.Get()))).toBe(7)
  })
})

it.each<[string, timeoutMs: number, StoreOptions?]>([
  ["gossip", 20_000],
  ["a strict backend", 20_000, {}],
  ["a lease of 30 seconds", 40_000, { leaseTtl: "30 seconds" }],
  ["a long lease and a `callTimeout`", 1000, { leaseTtl: "30 seconds", callTimeout: "1 second" }]
])("with %s, a call times out after %i ms", async (_, timeoutMs, strict) => {
  const { run, thing } = await open(strict)
  const call = Effect.flatMap(thing, (one) => Effect.flip(one.Pass({ door: "never", then: "nothing" })))
  expect((await run("a", call)).message).toContain(`no answer within ${timeoutMs} ms`)
})
