// Nightly only.
// Renewals, metadata, groups and aliases hold whichever copy gets them, and while the store is away.
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { NAME, type Opened, start } from "./wallets.ts"

const LEASE_MS = 10_000

const label = ({ on }: Opened, at: string, text: string) =>
  on(at, (all) => Effect.all([all.setMetadata(NAME, text), all.join(text, NAME), all.alias(text, NAME)]))

const relabel = async (wallet: Opened, at: string) => {
  await label(wallet, at, "new")
  await wallet.on(at, (all) => Effect.all([all.leave("old", NAME), all.unregister("old")]))
}

/** Makes the changes of `relabel` while they can't be stored. Each fails, and says that it may still take effect. */
const relabelUnstored = async ({ on }: Opened, at: string) => {
  const changes: ReadonlyArray<Parameters<typeof on<unknown>>[1]> = [
    (all) => all.setMetadata(NAME, "new"),
    (all) => all.join("new", NAME),
    (all) => all.alias("new", NAME),
    (all) => all.leave("old", NAME),
    (all) => all.unregister("old")
  ]
  for (const change of changes) {
    assert.include(String(await on(at, (all) => Effect.flip(change(all)))), "may still take effect")
  }
}

const assertRelabelled = async ({ coins, entry }: Opened, expected: Array<number>, at = "a") => {
  assert.deepStrictEqual(await coins(at), expected)
  const { groups, metadata, names } = (await entry(at))!
  assert.deepStrictEqual([metadata, groups, names], ["new", ["new"], [NAME, "new"]])
}

const renewForThreeLeases = ({ on }: Opened, at: string) =>
  on(at, (all) => Effect.replicateEffect(Effect.andThen(all.renew(NAME), Effect.sleep(LEASE_MS / 5)), 15))

describe.each(["holder", "other"] as const)("on one side of a partition (the %s's)", (side) => {
  it.each(["heal", "restart"] as const)(
    "changes to a registration survive a later turn and the end of the partition (ended by a %s)",
    async (then) => {
      const wallet = await start()
      await wallet.add("a", 1)
      await label(wallet, "a", "old")
      await wallet.split()
      await wallet.add(wallet.other, 2)
      // The side whose instance is rejected has to wait until the other is idle.
      await wallet.until(() => relabel(wallet, wallet[side]).then(() => true))
      await wallet.until(() => wallet.pay(wallet.other, 3))
      await wallet[then]()
      await assertRelabelled(wallet, [1, 2, 3])
    }
  )

  it("lease renewals override the expiry on the other side", async () => {
    const wallet = await start({}, LEASE_MS)
    await wallet.add("a", 1)
    await wallet.split()
    await wallet.add(wallet.other, 2)
    await renewForThreeLeases(wallet, wallet[side])
    wallet.world.network.heal()
    await renewForThreeLeases(wallet, wallet[side])
    assert.deepStrictEqual(await wallet.coins("a"), [1, 2])
    await wallet.until(async () => (await wallet.traces()).length === 0, 30)
  })

  it("unregister ends both instances", async () => {
    const wallet = await start()
    await wallet.add("a", 1)
    await wallet.split()
    await wallet.add(wallet.other, 2)
    await wallet.on(wallet[side], (all) => all.unregister(NAME))
    await wallet.until(async () => (await wallet.entry("a") ?? await wallet.entry("b")) === undefined)
    assert.isEmpty(await wallet.traces())
  })
})

it.each(["refusing", "silent"] as const)(
  "changes to a registration fail during a store outage (%s), and are stored later",
  async (away) => {
    const wallet = await start()
    await wallet.add("a", 1)
    await label(wallet, "a", "old")
    wallet.world.stores.change({ away }, { store: "snapshots" })
    await relabelUnstored(wallet, wallet.other)
    wallet.world.stores.heal()
    await wallet.until(async () => (await wallet.row()).head.details?.aliases.join() === "new")
    await wallet.restart()
    await assertRelabelled(wallet, [1])
  }
)

it("registration changes that aren't stored yet survive a failover", async () => {
  const wallet = await start()
  await wallet.add("a", 1)
  await label(wallet, "a", "old")
  wallet.world.stores.change({ away: "refusing" }, { node: wallet.holder, store: "snapshots" })
  await relabelUnstored(wallet, wallet.other)
  wallet.world.crash(wallet.holder)
  await wallet.until(() => wallet.coins(wallet.other))
  await assertRelabelled(wallet, [1], wallet.other)
})

it("a delayed write of a lease's expiry that reaches the store after a failover does not end the renewed lease", async () => {
  const wallet = await start({}, LEASE_MS)
  const { holder, other, world } = wallet
  await wallet.add("a", 1)
  await wallet.on(holder, (all) => all.renew(NAME))
  // the holder suspects nobody yet when the lease runs out
  await wallet.pass(LEASE_MS - 50)
  world.stores.change({ away: "refusing" }, { node: holder })
  await wallet.split()
  assert.isDefined(await wallet.entry(holder))
  await wallet.add(other, 2)
  world.stores.heal()
  await renewForThreeLeases(wallet, other)
  world.network.heal()
  await renewForThreeLeases(wallet, other)
  await wallet.restart()
  assert.deepStrictEqual(await wallet.coins("a"), [1, 2])
  await wallet.until(async () => (await wallet.traces()).length === 0)
})

it("a lease expires, although a lost instance has written its name record", async () => {
  const wallet = await start({}, LEASE_MS)
  await wallet.add("a", 1)
  await wallet.split()
  await renewForThreeLeases(wallet, wallet.other)
  wallet.world.crash(wallet.other)
  await wallet.until(async () => (await wallet.traces()).length === 0, 40)
})

it("while the store is unavailable, registration changes take effect and no lease expires", async () => {
  const wallet = await start({}, LEASE_MS)
  await wallet.add("a", 1)
  wallet.world.stores.change({ away: "refusing" })
  await wallet.on("a", (all) =>
    Effect.all([
      Effect.flip(all.setMetadata(NAME, "new")),
      Effect.flip(all.join("new", NAME)),
      Effect.delay(all.renew(NAME), LEASE_MS / 2)
    ], { concurrency: "unbounded" }))
  await renewForThreeLeases(wallet, wallet.other)
  await wallet.pass(2 * LEASE_MS)
  assert.deepInclude(await wallet.entry("a"), { metadata: "new", groups: ["new"] })
  wallet.world.stores.heal()
  await wallet.until(async () => (await wallet.traces()).length === 0, 30)
})
