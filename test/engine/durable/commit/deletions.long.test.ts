// Nightly only.
// An end erases all data of a name, and a kill between any two writes leaves it whole or absent.
import { assert, expect, it } from "@effect/vitest"
import { isEmptyRow } from "../../../../src/protocol/rules/rows.ts"
import { encodeRow } from "../../../../src/protocol/wire/rows.ts"
import { NAME, type Opened, start } from "./wallets.ts"

const ALONE = { nodes: ["a"], hasLog: true }
const COINS = [1, 2, 3, 4, 5, 6, 7]
const HOUR_MS = 3_600_000

const unregister = ({ on }: Opened) => on("a", (all) => all.unregister(NAME))
const close = (wallet: Opened) => wallet.close("a")

it.each<[string, (wallet: Opened) => Promise<unknown>, number?]>([
  ["unregister", unregister],
  ["a stop in a handler", close],
  ["a stop in run", ({ inRun }) => inRun("a", "stop")],
  ["a temporary crash", ({ inRun }) => inRun("a", "crash")],
  ["an expiry", ({ pass }) => pass(6000), 5000]
])(
  "a process is either intact or leaves no data if its node is killed at any write of its deletion (%s)",
  async (_, end, lease = undefined) => {
    const left: Array<string> = []
    for (let writes = 1, isKilled = true; isKilled; writes++) {
      const wallet = await start({ ...ALONE, options: { restart: "temporary" } }, lease)
      await wallet.pay("a", ...COINS)
      assert.deepStrictEqual(await wallet.traces(), ["answers", "log", "row"])
      isKilled = await wallet.killedAt(writes, () => end(wallet))
      assert.isTrue(isKilled || writes > 1)
      await wallet.restart()
      await wallet.pass(120_000)
      // the record is made due before a turn stores its `stop`
      if (writes === 1 && end === close) {
        assert.deepStrictEqual([await wallet.coins("a"), await wallet.logged("a")], [COINS, COINS])
        continue
      }
      left.push(...(await wallet.traces()).map((kind) => `${kind} after write ${writes}`))
      await expect(wallet.coins("a"), `write ${writes}`).rejects.toThrow()
      await wallet.until(async () => (await wallet.traces()).length === 0)
      await wallet.until(() => wallet.register("a"))
      await wallet.pay("a", 8)
      assert.deepStrictEqual([await wallet.coins("a"), await wallet.logged("a")], [[8], [8]])
    }
    assert.isEmpty(left, `left until the next message: ${left}`)
  }
)

it("a kill at any write of responses or logs loses, duplicates and orphans nothing", async () => {
  const left: Array<string> = []
  for (let writes = 1, isKilled = true; isKilled; writes++) {
    const wallet = await start(ALONE)
    isKilled = await wallet.killedAt(writes, () => wallet.pay("a", ...COINS))
    assert.isTrue(isKilled || writes > COINS.length)
    await wallet.restart()
    await wallet.pay("a", ...COINS)
    assert.deepStrictEqual([await wallet.coins("a"), await wallet.logged("a")], [COINS, COINS], `write ${writes}`)
    await unregister(wallet)
    await wallet.pass(60_000)
    left.push(...(await wallet.traces()).map((kind) => `${kind} after write ${writes}`))
  }
  assert.isEmpty(left, `left after the end: ${left}`)
})

it("a reset with dropState deletes the process's stored log and remembered responses", async () => {
  const { logged, on, pay, traces } = await start(ALONE)
  await pay("a", ...COINS)
  await on("a", (all) => all.reset(NAME, { dropState: true }))
  assert.deepStrictEqual([await traces(), await logged("a")], [["row"], []])
})

it("an unreadable state that a reset backs up is kept with its log until the process is deleted", async () => {
  const wallet = await start(ALONE)
  const { add, coins, inStore, on, pay, restart, row, traces, until } = wallet
  await pay("a", 1, 2, 3, 4)
  const stored = await row()
  // renames a field, so that the schema refuses the state
  const state = stored.state.with(String.fromCharCode(...stored.state).indexOf("coins"), "j".charCodeAt(0))
  await restart(() => inStore((store) => store.put("Wallets", NAME, encodeRow({ ...stored, state }, stored.head))))
  await expect(coins("a")).rejects.toThrow()
  await on("a", (all) => all.reset(NAME))
  assert.deepStrictEqual(await add("a", 9), [9])
  await restart()
  await add("a", 10)
  assert.deepStrictEqual(await traces(), ["log", "row", "unreadable"])
  await unregister(wallet)
  await until(async () => (await traces()).length === 0)
})

it("a process stays deleted after seven days, even if a kill left its name record outdated", async () => {
  const { add, coins, inRun, killedAt, pass, row, world } = await start(ALONE)
  await add("a", 1)
  await killedAt(2, () => inRun("a", "stop"))
  assert.isTrue(isEmptyRow(await row()))
  world.start("a", []).machine.jump(8 * 24 * HOUR_MS)
  await pass(120_000)
  await expect(coins("a")).rejects.toThrow(/NotRegistered/)
})

it.each([false, true])(
  "a deleted process's row is removed after seven days, only if its name is unused (registered again: %s)",
  async (isBack) => {
    const wallet = await start(ALONE)
    const { add, bytes, pass, register, row, traces, world } = wallet
    await add("a", 1)
    await unregister(wallet)
    if (isBack) await register("a").then(() => add("a", 2))
    const startAfter = (hours: number) => {
      world.crash("a")
      world.start("a", []).machine.jump(hours * HOUR_MS)
      return pass(5000)
    }
    await startAfter(7 * 24 - 0.5)
    assert.strictEqual(isEmptyRow(await row()), !isBack)
    await (!isBack ? pass(HOUR_MS) : startAfter(8 * 24))
    assert.strictEqual(await bytes() === undefined, !isBack)
    assert.notInclude(await traces(NAME), "sweep")
  }
)
