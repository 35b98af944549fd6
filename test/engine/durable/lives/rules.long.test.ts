// Nightly only.
// Further cases of the rules of lives (docs/internals/storage.md): outages of the store, kills and splits.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Option } from "effect"
import { backends, type Carts, NAME, openCarts } from "./carts.ts"
import { withEndedCopy } from "./deletedInstance.ts"

/** Loses the answer to the next transaction of a row and a record. */
const loseAnswer = ({ stores }: Carts): void => {
  stores.change({ lostAnswers: 1 }, { store: "snapshots" })
  const unobserve = stores.observe(({ method }) => {
    if (method !== "commit") return
    unobserve()
    stores.heal()
  })
}

describe.each(backends)("on the %s backend", (backend) => {
  it("unregister succeeds although the store's response is lost", async () => {
    const carts = await openCarts({ backend })
    await carts.register("a", "first")
    loseAnswer(carts)
    assert.strictEqual(await carts.unregister("b"), "ok")
    assert.strictEqual(await carts.register("c", "second"), "ok")
  })

  it("a process continues after an unregister that has not reached the store", async () => {
    const carts = await openCarts({ backend })
    await carts.register("a", "first")
    await carts.add("a", 1)
    carts.stores.change({ away: "refusing" }, { store: "snapshots" })
    assert.strictEqual(await carts.unregister("b"), "Unavailable")
    await carts.cluster.pass(1000)
    await carts.heal()
    assert.strictEqual(await carts.add("b", 2), "first [1,2]")
  })

  it("a new process inherits nothing from a deleted one whose node was killed during the deletion", async () => {
    const carts = await openCarts({ backend })
    const { Cart, cluster, on } = carts
    await carts.register("a", "first", 40_000)
    await carts.add("a", 1)
    const equipped = await on(
      "a",
      (all) =>
        Effect.all([
          all.alias("old", NAME),
          all.join("olds", NAME),
          all.client(Cart, NAME).Remind({ item: 9, inMs: 40_000 })
        ])
    )
    assert.strictEqual(equipped, "ok")
    const [holder, other] = carts.sides()
    cluster.begin(holder, (all) => all.unregister(NAME))
    await carts.arrival(({ method }) => method === "commit")
    cluster.world.crash(holder)
    assert.strictEqual(await on(other, (all) => all.whereisOrRegister(NAME, Cart, { owner: "second" })), "ok")
    await cluster.pass(150_000)
    assert.strictEqual(await carts.call(other, "Show"), "second []")
    const { groups, names } = Option.getOrThrow(await cluster.get(other, (all) => all.running().entry(NAME)))
    assert.deepStrictEqual([groups, names], [[], [NAME]])
    assert.strictEqual(await on(other, (all) => all.client(Cart, "old").Show()), "NotRegistered")
  })

  it.each([true, false])("a handler can unregister its own name (durable: %s)", async (isDurable) => {
    const carts = await openCarts({ backend, isDurable: () => isDurable })
    await carts.register("a", "first")
    await carts.call("a", "Unregister")
    await carts.cluster.until("it has ended", () => !carts.cluster.isRegistered("a", NAME))
    assert.strictEqual(await carts.register("a", "second"), "ok")
  })
})

describe("in a partition", () => {
  it("only one of two sides that register a name concurrently creates a process", async () => {
    const carts = await openCarts({ backend: "gossip", ids: ["a", "b"] })
    await carts.cluster.part(["a"], ["b"])
    carts.stores.change({ delay: { minMs: 20, maxMs: 20 } })
    const first = carts.cluster.begin("a", (all) => all.register(NAME, carts.Cart, { owner: "first" }))
    await carts.cluster.pass(10)
    assert.strictEqual(await carts.register("b", "second"), "NameTaken")
    assert.strictEqual(first.exit?._tag, "Success")
    await carts.heal()
    assert.strictEqual(await carts.add("b", 1), "first [1]")
  })

  it("a deleted process stays deleted, however many deletions follow", async () => {
    const { carts, holder, other } = await withEndedCopy()
    for (let count = 0; count < 120; count++) {
      await carts.register(other, "later")
      await carts.unregister(other)
    }
    carts.stores.heal()
    assert.notInclude(await carts.add(holder, 3), "first")
    await carts.restart()
    assert.strictEqual(await carts.call("a", "Show"), "NotRegistered")
  })
})
