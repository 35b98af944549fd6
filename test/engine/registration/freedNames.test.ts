// Once `unregister` has returned, the registrar of the name knows of its end, so that any node can register it again.
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import type { Transport } from "@sworm/sworm"
import { Town } from "../testCluster.ts"
import { Stage, Thing, type Things, thingsOf } from "../support.ts"

/** A name that runs on b and has its registrar on c, which is suspended while a unregisters it. */
const ending = async () => {
  const town = new Town<Things>(thingsOf(new Stage()))
  const transports = new Map<string, Transport.Transport>()
  const { attach } = town.world.network
  const noting: typeof attach = (node, host) =>
    Effect.tap(attach(node, host), (transport) => Effect.sync(() => transports.set(node.id, transport)))
  Object.assign(town.world.network, { attach: noting })
  await town.form("a", "b", "c")
  const name = town.nameAt("c", (n) => `n${n}@b`)
  await town.get("a", (things) => things.register(name, Thing, { start: 1 }))
  await town.until("all know it", () => town.isAgreed())
  town.world.hold("c", true)
  const unregistering = town.begin("a", (things) => things.unregister(name))
  await town.pass(100)
  return { name, town, transports, unregistering }
}

it("unregister waits for the registrar although the connection to it breaks", async () => {
  const { name, town, transports, unregistering } = await ending()
  transports.get("a")!.disconnect("c", "reset")
  await town.always("it waits", () => unregistering.exit === undefined, 300)
  town.world.hold("c", false)
  assert.strictEqual((await town.ended(unregistering))._tag, "Success")
  assert.isFalse(town.isRegistered("c", name))
  await town.get("c", (things) => things.register(name, Thing, { start: 2 }))
})

it("unregister doesn't wait long for a registrar that is killed", async () => {
  const { town, unregistering } = await ending()
  town.world.crash("c")
  assert.strictEqual((await town.ended(unregistering))._tag, "Success")
  assert.isBelow(unregistering.endedMs! - unregistering.sinceMs, 1000)
})
