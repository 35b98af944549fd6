// Once `unregister` has returned, the registrar of the name knows of its end, so that any node can register it again.
import { assert, it } from "@effect/vitest"
import { EngineCluster } from "../engineCluster.ts"
import { Stage, Thing, type Things, thingsOf } from "../support.ts"

/** A name that runs on b and has its registrar on c, which is suspended while a unregisters it. */
const ending = async () => {
  const cluster = new EngineCluster<Things>(thingsOf(new Stage()))
  await cluster.form("a", "b", "c")
  const name = cluster.nameAt("c", (n) => `n${n}@b`)
  await cluster.get("a", (things) => things.register(name, Thing, { start: 1 }))
  await cluster.until("all know it", () => cluster.isAgreed())
  cluster.world.hold("c", true)
  const unregistering = cluster.begin("a", (things) => things.unregister(name))
  await cluster.pass(100)
  return { name, cluster, unregistering }
}

it("unregister waits for the node that coordinates the name, although the connection to that node breaks", async () => {
  const { name, cluster, unregistering } = await ending()
  cluster.transports.get("a")!.disconnect("c", "reset")
  await cluster.always("it waits", () => unregistering.exit === undefined, 300)
  cluster.world.hold("c", false)
  assert.strictEqual((await cluster.ended(unregistering))._tag, "Success")
  assert.isFalse(cluster.isRegistered("c", name))
  await cluster.get("c", (things) => things.register(name, Thing, { start: 2 }))
})

it("unregister returns soon if the node that coordinates the name is killed", async () => {
  const { cluster, unregistering } = await ending()
  cluster.world.crash("c")
  assert.strictEqual((await cluster.ended(unregistering))._tag, "Success")
  assert.isBelow(unregistering.endedMs! - unregistering.sinceMs, 1000)
})
