// Nightly only.
// The rules of commits (docs/internals/storage.md).
import { assert, expect, it } from "@effect/vitest"
import { NAME, start } from "./wallets.ts"

it("a commit succeeds only if the stored row is the one that its instance has read, whatever the instance's epoch", async () => {
  const { add, entry, holder, inRun, other, row, split, until, world } = await start({
    options: { restartLimit: { max: 100, within: 1000 } }
  })
  await add(holder, 1)
  await split()
  await add(other, 2)
  const { epoch } = await row()
  world.stores.change({ away: "refusing" }, { node: holder })
  await until(async () => (await inRun(holder, "crash"), (await entry(holder))!.ref.epoch > epoch))
  world.stores.heal()
  await until(async () => (await row()).epoch > epoch)
  assert.deepStrictEqual(await add(holder, 3), [1, 2, 3])
})

it("a delayed commit is rejected if later commits of the same instance have reached the store", async () => {
  const { add, coins, pass, pay, restart, until, world } = await start({ nodes: ["a"] })
  await add("a", 1)
  await pass(500)
  world.stores.change({ delay: { minMs: 120_000, maxMs: 120_000 } }, { store: "snapshots" })
  world.timeline.at(world.timeline.nowMs + 50, () => world.stores.heal())
  await until(() => pay("a", 2, 3))
  const results: Array<unknown> = []
  world.stores.observe(({ method, result }) => void (method === "commit" && results.push(result)))
  await pass(120_000, () => results.length > 0)
  assert.deepStrictEqual(results, [false])
  await restart()
  assert.deepStrictEqual(await coins("a"), [1, 2, 3])
})

it("a rejected commit writes no part of a log", async () => {
  const { holder, logged, other, pay, split } = await start({ hasLog: true })
  await pay(holder, 1, 2)
  await split()
  await pay(other, 3, 4)
  await expect(pay(holder, 9)).rejects.toThrow()
  assert.deepStrictEqual(await logged(other), [1, 2, 3, 4])
})

it("setMetadata, join, alias, reset and unregister each commit a new version of the row", async () => {
  const { add, on, other, row } = await start({}, 60_000)
  await add(other, 1)
  const changes: Array<Parameters<typeof on<unknown>>[1]> = [
    (all) => all.setMetadata(NAME, "new"),
    (all) => all.join("g", NAME),
    (all) => all.alias("x", NAME),
    (all) => all.reset(NAME, { dropState: true }),
    (all) => all.unregister(NAME)
  ]
  for (const change of changes) {
    const { version } = (await row()).head
    await on(other, change)
    assert.isAbove((await row()).head.version, version, String(change))
  }
})

it.each(["stop", "crash"] as const)(
  "even if it is temporary, a process is not deleted if the `run` hook of an outdated instance ends that instance (by a %s)",
  async (task) => {
    const { add, coins, heal, holder, inRun, other, split, traces, until } = await start({
      options: { restart: "temporary" }
    })
    await add(holder, 1)
    await split()
    await add(other, 2)
    await inRun(holder, task)
    await heal()
    assert.deepStrictEqual(await coins(holder), [1, 2])
    // the same end holds for the copy that has the row
    for (const at of [holder, other]) await inRun(at, task)
    await until(async () => (await traces()).length === 0)
  }
)

it("a commit whose response is lost is acknowledged, and its handler runs once", async () => {
  const { add, entry, handled, holder, world } = await start({ nodes: ["a"] })
  await add(holder, 1)
  const before = await entry(holder)
  let lost = 0
  world.stores.change({ lostAnswers: 1 }, { store: "snapshots" })
  world.stores.observe(({ outcome }) => void (outcome === "answerLost" && ++lost === 2 && world.stores.heal()))
  assert.deepStrictEqual([await add(holder, 2), handled, lost], [[1, 2], [1, 2], 2])
  assert.deepStrictEqual(await entry(holder), before)
})

it("a commit whose response is lost fails with an unknown outcome if another instance has written since", async () => {
  const { add, coins, handled, heal, holder, other, world } = await start()
  await add(holder, 1)
  world.stores.change({ lostAnswers: 1 }, { node: holder })
  world.stores.observe(({ method, node }) => void (node === other && method === "commit" && world.stores.heal()))
  world.network.partition([holder], [other])
  await expect(add(holder, 2)).rejects.toMatchObject({ reason: "OutcomeUnknown" })
  await add(other, 3)
  await heal()
  assert.deepStrictEqual([await coins(holder), handled], [[1, 2, 3], [1, 2, 3]])
})

it("an outdated instance restarts from the newer stored state, even if that is the result of a reset", async () => {
  const { add, coins, holder, on, other, pay, split, until, world } = await start()
  await add(holder, 1)
  await split()
  await on(other, (all) => all.reset(NAME, { dropState: true }))
  await add(other, 2)
  world.crash(other)
  await until(() => pay(holder, 3))
  assert.deepStrictEqual(await coins(holder), [2, 3])
})

it("a process counts as deleted only if the store records its deletion, not if its row is just missing", async () => {
  const { add, coins, inStore, restart } = await start({ nodes: ["a"] })
  const remove = () => inStore((store) => store.remove("Wallets", NAME))
  await add("a", 1)
  await remove()
  await add("a", 2)
  await restart()
  assert.deepStrictEqual(await coins("a"), [1, 2])
  await restart(remove)
  assert.deepStrictEqual(await add("a", 3), [3])
})

it("of two instances of a process, the one with the lower epoch can't commit until the other has stopped writing", async () => {
  // A call that waits longer would itself outlast the time for which the other instance has to be quiet.
  const { add, coins, holder, other, pay, split, until, world } = await start({ callTimeout: 5000 })
  await add(holder, 1)
  await split()
  const expected = [1]
  let quietMs = 0
  for (const endMs = world.timeline.nowMs + 20_000; quietMs < endMs; expected.push(2)) {
    await add(other, 2)
    quietMs = world.timeline.nowMs
    await expect(pay(holder, 3)).rejects.toThrow()
  }
  await until(() => pay(holder, 3))
  assert.isAbove(world.timeline.nowMs - quietMs, 15_000)
  assert.deepStrictEqual(await coins(holder), [...expected, 3])
})
