// Nightly only.
// What `whereisOrRegister` and `ensureAll` return exists: they wait for a process whose end has been answered.
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { backends, type Carts, NAME, openCarts } from "./carts.ts"

const ways = {
  whereisOrRegister: ({ Cart, on }: Carts, id: string, owner: string) =>
    on(id, (all) => all.whereisOrRegister(NAME, Cart, { owner })),
  ensureAll: ({ Cart, on }: Carts, id: string, owner: string) =>
    on(id, (all) => Effect.flatMap(all.ensureAll(Cart, [{ name: NAME, args: { owner } }]), ([one]) => one!.exit))
}

describe.each(Object.entries(ways))("getting or creating a process (by %s)", (_, ensure) => {
  describe.each(backends)("on the %s backend", (backend) => {
    it.each(
      [
        ["a stop", "Close", true],
        ["a stop that waits for a send", "Leave", true],
        ["a temporary crash", "Crash", true],
        ["the stop of a name that is not durable", "Close", false]
      ] as const
    )("starts a new process on any node after a temporary one has ended (by %s)", async (_, tag, isDurable) => {
      const carts = await openCarts({ backend, options: { restart: "temporary" }, isDurable: () => isDurable })
      await carts.register("a", "first")
      for (const id of "abc") {
        await carts.call(id, tag)
        assert.strictEqual(await ensure(carts, id, id), "ok")
        assert.strictEqual(await ensure(carts, id, "nobody"), "ok")
        await carts.cluster.pass(2000)
        assert.strictEqual(await carts.call(id, "Show"), `${id} []`)
      }
    })

    it("starts a new process if the previous one was still stopping when all nodes were lost", async () => {
      const carts = await openCarts({ backend })
      await carts.register("a", "first")
      assert.strictEqual(await carts.call("a", "Leave"), "ok")
      await carts.restart()
      assert.strictEqual(await ensure(carts, "a", "second"), "ok")
      assert.strictEqual(await carts.call("b", "Show"), "second []")
    })

    it("returns an existing process that can't start", async () => {
      const carts = await openCarts({ backend })
      await carts.register("a", "first")
      await carts.on("a", () => carts.storeOf("a").put("Carts", NAME, Uint8Array.of(1)))
      await carts.restart()
      assert.strictEqual(await ensure(carts, "a", "second"), "ok")
      assert.isEmpty(carts.cluster.running())
    })

    it("fails at its deadline if the previous process's deletion can't be stored", async () => {
      const carts = await openCarts({ backend })
      await carts.register("a", "first")
      await carts.call("a", "Leave")
      carts.stores.change({ away: "refusing" }, { store: "snapshots" })
      const sinceMs = carts.cluster.nowMs
      assert.strictEqual(await ensure(carts, "b", "second"), "Unavailable")
      assert.closeTo(carts.cluster.nowMs - sinceMs, 30_500, 500)
    })
  })

  it.each(["Close", "Leave"] as const)(
    "doesn't return an instance whose process was deleted on the other side of a partition (by %s)",
    async (tag) => {
      const carts = await openCarts({ backend: "gossip" })
      await carts.register("a", "first")
      await carts.add("a", 1)
      const [holder, other] = carts.sides()
      carts.split(holder)
      await carts.add(other, 2)
      assert.strictEqual(await carts.call(other, tag), "ok")
      assert.strictEqual(await ensure(carts, holder, "second"), "ok")
      await carts.heal()
      assert.strictEqual(await carts.call(other, "Show"), "second []")
    }
  )

  it.each(["Close", "unregister"] as const)(
    "doesn't return an instance whose process was deleted (by %s) on a node that this node never saw",
    async (end) => {
      const carts = await openCarts({ backend: "gossip", ids: ["a", "b"], hasRun: false })
      await carts.register("a", "first")
      for (const id of "ab") carts.cluster.world.crash(id)
      carts.split("a")
      carts.cluster.start("a", "b")
      await carts.cluster.pass(30_000)
      assert.strictEqual(await carts.add("a", 1), "first [1]")
      assert.strictEqual(await (end === "Close" ? carts.call("b", end) : carts.unregister("b")), "ok")
      assert.strictEqual(await ensure(carts, "a", "second"), "ok")
      assert.strictEqual(await carts.add("a", 2), "second [2]")
    }
  )

  it("returns a running process during a store outage, if all nodes are reachable", async () => {
    const carts = await openCarts({ backend: "gossip" })
    await carts.register("a", "first")
    for (const away of ["refusing", "silent"] as const) {
      carts.stores.change({ away })
      for (const id of carts.sides()) assert.strictEqual(await ensure(carts, id, "second"), "ok")
    }
  })
})
