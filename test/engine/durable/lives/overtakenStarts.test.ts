// On gossip, a registration finds out only from the store what other nodes have done to its name meanwhile.
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { failureOf } from "../../engineCluster.ts"
import { Lamp, NAME as LAMP, openLamps } from "../names/lamps.ts"
import { NAME, openCarts } from "./carts.ts"

it("a retried registration doesn't bring back its process after a deletion that only the store knows", async () => {
  const { added, cluster, hooks, record } = await openLamps("gossip")
  let instances = 0
  hooks.start = () => Effect.acquireRelease(Effect.sync(() => instances++), () => Effect.sync(() => instances--))
  const registering = cluster.begin("a", (lamps) => lamps.register(LAMP, Lamp, { start: 0 }))
  const unobserve = cluster.world.stores.observe(({ method }) => {
    if (method === "acquire") cluster.world.network.partition(["a"], ["b"])
  })
  await cluster.until("it has started", () => instances === 1)
  unobserve()
  cluster.begin("b", (lamps) => lamps.client(Lamp, LAMP).Stop())
  await cluster.until("it has stopped", () => instances === 0)
  assert.isFalse((await record()).isRegistered)
  // The tombstone is lost with `b`.
  cluster.world.crash("b")
  cluster.world.network.heal()
  cluster.start("b")
  assert.strictEqual(failureOf(await cluster.ended(registering)), "Unregistered")
  assert.deepStrictEqual([instances, (await record()).isRegistered], [0, false])
  assert.strictEqual(await added("a", LAMP, 10), 11)
})

it("a registration fails if the other side of a partition registers the name before it is stored", async () => {
  const { add, arrival, Cart, cluster, failCommits, register } = await openCarts({ backend: "gossip", ids: ["a", "b"] })
  await cluster.part(["a"], ["b"])
  failCommits("a", () => true)
  const registering = cluster.begin("a", (all) => all.register(NAME, Cart, { owner: "first" }))
  await arrival(({ method }) => method === "acquire")
  assert.strictEqual(await register("b", "second"), "ok")
  failCommits("a", () => false)
  assert.strictEqual(failureOf(await cluster.ended(registering)), "NameTaken")
  await cluster.heal()
  assert.strictEqual(await add("a", 1), "second [1]")
})

it("a retried registration doesn't delete its process if the response to its acquisition is lost", async () => {
  const { added, cluster, starts } = await openLamps("gossip")
  const { network, stores } = cluster.world
  const registering = cluster.begin("a", (lamps) => lamps.register(LAMP, Lamp, { start: 0 }))
  const unobserve = stores.observe(({ method }) => void (method === "acquire" && network.partition(["a"], ["b"])))
  await cluster.until("it has started", () => starts.length === 1)
  unobserve()
  assert.strictEqual(await cluster.get("b", (lamps) => lamps.client(Lamp, LAMP).Add()), 1)
  cluster.world.crash("b")
  network.heal()
  // The first statement finds the ended owner, and the response to the second, which replaces it, is lost.
  let acquisitions = 0
  stores.observe(({ method, node }) => {
    if (method !== "acquire") return
    if (++acquisitions === 1) stores.change({ lostAnswers: 1 }, { store: "names", node })
    else stores.heal()
  })
  cluster.start("b")
  await cluster.ended(registering)
  assert.strictEqual(await added("a", LAMP, 10), 2)
})
