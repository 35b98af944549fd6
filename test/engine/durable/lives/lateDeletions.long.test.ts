// Nightly only.
// A copy that is cut off neither ends what others have gone on with, nor brings back what they have ended.
import { assert, describe, it } from "@effect/vitest"
import { backends, LEASE_MS, NAME, openCarts } from "./carts.ts"

describe.each(backends)("on the %s backend", (backend) => {
  it.each(["stop", "crash"] as const)(
    "an outdated, temporary instance whose `run` hook ends it (by a %s) deletes no data of the next instance",
    async (task) => {
      const carts = await openCarts({ backend, options: { restart: "temporary" } })
      await carts.register("a", "first")
      const [holder, other] = carts.sides()
      carts.split(holder)
      carts.loseStore(holder)
      await carts.inRun(holder, task)
      assert.strictEqual(await carts.add(other, 1), "first [1]")
      await carts.heal()
      assert.strictEqual(await carts.add(other, 2), "first [1,2]")
      await carts.restart()
      assert.strictEqual(await carts.call("a", "Show"), "first [1,2]")
    }
  )
})

/** The holder of a leased cart is cut off from everything, and another node has added to it. */
const withLoneLease = async () => {
  const carts = await openCarts({ backend: "gossip" })
  await carts.register("a", "first", LEASE_MS)
  await carts.add("a", 1)
  const [holder, other] = carts.sides()
  carts.split(holder)
  carts.loseStore(holder)
  assert.strictEqual(await carts.add(other, 2), "first [1,2]")
  return { carts, holder, other }
}

it("the lease of a deleted process doesn't end the next registration of its name", async () => {
  const { carts, holder, other } = await withLoneLease()
  await carts.unregister(other)
  await carts.register(other, "second")
  await carts.add(other, 3)
  carts.stores.change({ delay: { minMs: 800, maxMs: 800 } }, { node: holder })
  await carts.arrival(({ method, node }) => node === holder && method === "commit")
  await carts.cluster.heal()
  await carts.heal()
  assert.strictEqual(await carts.call(other, "Show"), "second [3]")
})

it("an expired process isn't revived by an instance whose lease has restarted", async () => {
  const { carts, other } = await withLoneLease()
  await carts.cluster.until("it has expired", () => !carts.cluster.isRegistered(other, NAME))
  await carts.cluster.heal()
  carts.stores.heal()
  assert.strictEqual(await carts.add(other, 3), "NotRegistered")
})

it("an instance that starts while another instance clears a collection restarts from the newer stored state", async () => {
  const carts = await openCarts({ backend: "gossip", ids: ["a", "b"], hasRun: false })
  await carts.register("a", "first")
  await carts.add("a", 1)
  const [holder, other] = carts.sides()
  const generation = async () => [...(await carts.stored(other)).row!.head.collections.values()].join()
  const cleared = await generation()
  carts.split(holder)
  carts.stores.change({ delay: { minMs: 30, maxMs: 30 } }, { node: other })
  await carts.arrival(({ args, method, node }) => node === other && method === "get" && args[1] === NAME)
  assert.strictEqual(await carts.call(holder, "Clear"), "ok")
  carts.cluster.world.crash(holder)
  const outcome = await carts.on(other, (all) => all.client(carts.Cart, NAME).Put({ item: 2 }))
  assert.strictEqual(await carts.add(other, 3), outcome === "ok" ? "first [2,3]" : "first [3]")
  // the sweeper deletes a cleared generation, with whatever is written to it
  assert.notStrictEqual(await generation(), cleared)
})

it("a reset doesn't delete a process whose outdated instance has called `stop`", async () => {
  const carts = await openCarts({ backend: "gossip" })
  const { Cart, cluster } = carts
  await carts.register("a", "first")
  await carts.add("a", 1)
  const [holder, other] = carts.sides()
  carts.split(holder)
  carts.loseStore(holder)
  assert.strictEqual(await carts.add(other, 2), "first [1,2]")
  const close = cluster.begin(holder, (all) => all.client(Cart, NAME).Close())
  await cluster.pass(100)
  assert.isTrue(close.exit === undefined)
  const reset = cluster.begin(holder, (all) => all.reset(NAME, { dropState: true }))
  await cluster.pass(100)
  await carts.heal()
  assert.deepStrictEqual([close.exit?._tag, reset.exit?._tag], ["Failure", "Success"])
  assert.strictEqual(await carts.call(other, "Show"), "first []")
})
