// Nightly only.
// Stores that are changed by hand, wrapped or not shared, and the processes that still need replicas or memory.
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { Membership, SnapshotStore, SwormError } from "@sworm/sworm"
import { nodeInternalsOf } from "../../../../src/services/inspection/nodeInternals.ts"
import { eitherWay, NAME, type Opened } from "./wallets.ts"

const keptBy = async ({ holder, on }: Opened) => (await on(holder, (all) => all.explain(NAME))).keptBy
const warnings = ({ world }: Opened) => world.running.flatMap(({ machine }) => machine.warnings).join("\n")
const inside = Effect.map(Membership.Membership, (membership) => nodeInternalsOf(membership)!)

eitherWay((start, transactions) => {
  it.each([["put", false], ["restore", false], ["put", true], ["restore", true]])(
    "a process keeps working after its stored row is replaced by a backup (by %s, while it runs: %s)",
    async (how, isRunning) => {
      const { add, bytes, coins, inStore, pay, restart, row, until } = await start({ nodes: ["a"] })
      await add("a", 1)
      const [backup, { head }] = [(await bytes())!, await row()]
      // `put` leaves the store's version as it is, further ahead than the first guess of a fence
      for (let turn = 0; turn < 20; turn++) await add("a", 2)
      const goBack = () =>
        inStore<unknown>(({ fenced, put, remove }) =>
          how === "put" ? put("Wallets", NAME, backup) : Effect.andThen(
            remove("Wallets", NAME),
            fenced!.put("Wallets", NAME, backup, { epoch: head.version, copy: head.id })
          )
        )
      await (isRunning ? goBack() : restart(goBack))
      await until(() => pay("a", 3), 5)
      await restart()
      assert.deepStrictEqual(await coins("a"), [1, ...Array(isRunning ? 20 : 0).fill(2), 3])
    }
  )

  it("a store-backed process has no replicas, and fails over from its stored row", async () => {
    const wallet = await start()
    await wallet.add("a", 1)
    assert.deepStrictEqual([await keptBy(wallet), warnings(wallet)], [[], ""])
    wallet.world.crash(wallet.holder)
    await wallet.until(async () => (await wallet.coins(wallet.other)).join() === "1")
  })

  it("a node that can't read the store's id still restores the stored metadata in a failover", async () => {
    const away = Effect.fail(new SwormError.SnapshotStoreError({ detail: "away" }))
    const { add, entry, holder, on, other, pass, until, world } = await start({
      names: "memory",
      store: (store) => ({ ...store, get: (sworm, name) => name === "store id" ? away : store.get(sworm, name) })
    })
    await add(holder, 1)
    world.network.partition([holder], [other])
    world.stores.change({ away: "refusing" }, { node: other })
    await pass(10_000)
    await on(holder, (all) => all.setMetadata(NAME, "changed"))
    world.crash(holder)
    world.stores.heal()
    await until(async () => (await entry(other))!.ref.node === other)
    assert.strictEqual((await entry(other))!.metadata, "changed")
  })

  it("a process type with the `replicas` option gets replicas, which restore its state if its stored row is missing", async () => {
    const wallet = await start({ options: { snapshot: { every: "call", replicas: 1 } } })
    await wallet.add("a", 1)
    assert.deepStrictEqual(await keptBy(wallet), [wallet.other])
    await wallet.pass(1000)
    await wallet.inStore((store) => store.remove("Wallets", NAME))
    wallet.world.crash(wallet.holder)
    await wallet.until(async () => (await wallet.coins(wallet.other)).join() === "1")
  })

  it.each(["by spread", "in place"])(
    "a user's wrapper around a store's methods sees all writes (wrapped %s)",
    async (how) => {
      let [seen, arrived] = [0, 0]
      const counted =
        <Args extends Array<unknown>, A>(write: (...args: Args) => A) => (...args: Args) => (seen++, write(...args))
      const { on, pass, pay, world } = await start({
        hasLog: true,
        store: (store) =>
          Object.assign(how === "in place" ? store : { ...store }, {
            put: counted(store.put),
            remove: counted(store.remove),
            fenced: { ...store.fenced!, put: counted(store.fenced!.put) }
          })
      })
      await pass(500)
      seen = 0
      world.stores.observe(({ method }) => void (/commit|put|remove/.test(method) && arrived++))
      await pay("a", 1, 2, 3, 4)
      await on("a", (all) => all.unregister(NAME))
      await pass(500)
      assert.isAbove(arrived, 5)
      assert.strictEqual(seen, arrived)
    }
  )

  it("an idle process with periodic snapshots stays in memory until a dead node is evicted", async () => {
    const { add, coins, holder, on, other, pass, run, until, world } = await start({
      options: { snapshot: { every: 1000 }, idleTimeout: 5000 }
    })
    const awake = () => on(holder, (all) => all.count())
    const findings = async () =>
      JSON.stringify(await run(holder, Effect.flatMap(inside, (node) => node.conditionsWithProblems)))
    await add(holder, 1)
    world.crash(other)
    await pass(90_000)
    assert.strictEqual(await awake(), 1)
    assert.include(await findings(), "Idle names stay in memory")
    await run(holder, Effect.flatMap(inside, (node) => node.forget(other)))
    await until(async () => await awake() === 0)
    assert.notInclude(await findings(), "Idle names stay in memory")
    assert.deepStrictEqual(await coins(holder), [1])
  })

  it.each(["memory", "durable"] as const)(
    "nodes that don't share a store log a warning, replicate their states, and lose nothing (%s names)",
    async (names) => {
      const stores = { a: SnapshotStore.makeMemory(), b: SnapshotStore.makeMemory() }
      const wallet = await start({
        names,
        store: (_, id) => transactions ? stores[id as "a"] : { ...stores[id as "a"] }
      })
      const { add, coins, holder, other, pass, until, world } = wallet
      await add(holder, 1)
      assert.include(warnings(wallet), "has another snapshot store")
      assert.deepStrictEqual(await keptBy(wallet), [other])
      world.crash(holder)
      await until(() => coins(other))
      await add(other, 2)
      // its store still has the first state
      world.start(holder, [other])
      await pass(10_000)
      world.crash(other)
      await until(() => coins(holder))
      assert.deepStrictEqual(await add(holder, 3), [1, 2, 3])
    }
  )
})
