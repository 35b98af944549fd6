// Nightly only.
// Stores that are changed by hand or wrapped.
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { NAME, type Opened, start } from "./wallets.ts"

const keptBy = async ({ holder, on }: Opened) => (await on(holder, (all) => all.explain(NAME))).keptBy
const warnings = ({ world }: Opened) => world.running.flatMap(({ machine }) => machine.warnings).join("\n")

it.each([["put", false], ["restore", false], ["put", true], ["restore", true]])(
  "a process keeps working after its stored row is replaced by a backup (by %s, while it runs: %s)",
  async (how, isRunning) => {
    const { add, bytes, coins, inStore, pay, restart, row, until } = await start({ nodes: ["a"] })
    await add("a", 1)
    const [backup, { head: { id, version } }] = [(await bytes())!, await row()]
    // `put` leaves the store's version as it is, further ahead than the first guess of a fence
    for (let turn = 0; turn < 20; turn++) await add("a", 2)
    const goBack = () =>
      inStore<unknown>(({ commit, put, remove }) =>
        how === "put" ? put("Wallets", NAME, backup) : Effect.andThen(
          remove("Wallets", NAME),
          commit({ sworm: "Wallets", name: NAME, version, id, over: undefined, data: backup, items: [] })
        )
      )
    await (isRunning ? goBack() : restart(goBack))
    await until(() => pay("a", 3), 5)
    await restart()
    assert.deepStrictEqual(await coins("a"), [1, ...Array(isRunning ? 20 : 0).fill(2), 3])
  }
)

it("a durable process has no replicas, and fails over from its stored row", async () => {
  const wallet = await start()
  await wallet.add("a", 1)
  assert.deepStrictEqual([await keptBy(wallet), warnings(wallet)], [[], ""])
  wallet.world.crash(wallet.holder)
  await wallet.until(async () => (await wallet.coins(wallet.other)).join() === "1")
})

it("a failover restores the stored metadata, of which its node has not heard", async () => {
  const { add, entry, holder, on, other, pass, until, world } = await start()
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
          commit: counted(store.commit)
        })
    })
    await pass(500)
    seen = 0
    world.stores.observe(({ method }) => void (/commit|put|remove/.test(method) && arrived++))
    await pay("a", 1, 2, 3, 4)
    await on("a", (all) => all.unregister(NAME))
    await pass(500)
    assert.isAtLeast(arrived, 5)
    assert.strictEqual(seen, arrived)
  }
)
