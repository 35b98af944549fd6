// Two runs of one node id: one takes part, and the other waits until that one has ended.
import { assert, describe, it } from "@effect/vitest"
import { Exit } from "effect"
import { Town, type TownOptions } from "../../testCluster.ts"
import { Stage, Thing, type Things, thingsOf, TIMEOUT_MS } from "../../support.ts"

/** Hosts `a`, `a2`, `a3` run a node with the id `a` each. */
const townOf = (options: TownOptions = {}): Town<Things> =>
  new Town(thingsOf(new Stage(), { redistribution: "passive" }), { idOn: (host) => host.slice(0, 1), ...options })

const isSynced = (town: Town<Things>, host: string): boolean =>
  town.members(host).some(({ id, synced }) => id === host.slice(0, 1) && synced)

/** The boot of `a` that a node believes, and its status. */
const seenBy = (town: Town<Things>, host: string): string => {
  const a = town.members(host).find(({ id }) => id === "a")
  return `${a?.address} ${a?.status}`
}

const warningsOf = (town: Town<Things>, host: string): ReadonlyArray<string> =>
  town.world.nodes.get(host)!.machine.warnings.filter((line) => line.includes("stays outside"))

const names = ["one@a", "two@a", "three@a"]

const add = (town: Town<Things>, from: string, name: string): Promise<number> =>
  town.get(from, (things) => things.client(Thing, name).Add({ by: 1 }))

describe("a second node with the id of a running one", () => {
  it("stays out, logs that, and joins once the first has gone", async () => {
    const town = townOf()
    await town.form("a", "b", "c")
    for (const name of names) await town.get("b", (things) => things.register(name, Thing, { start: 7 }))
    town.start("a2")
    await town.always(
      "it stays outside, and the first is a member",
      () =>
        !isSynced(town, "a2") && isSynced(town, "a") &&
        ["b", "c"].every((host) => seenBy(town, host) === "virtual:a alive"),
      15_000
    )
    assert.lengthOf(warningsOf(town, "a2"), 1)
    assert.lengthOf(warningsOf(town, "a"), 0)
    assert.strictEqual(await add(town, "b", "one@a"), 8, "its processes have kept their states")
    assert.isTrue(Exit.isSuccess(await town.ask("a", (things) => things.register("four@a", Thing, { start: 0 }))))
    await town.leave("a")
    await town.until(
      "the second is a member",
      () => isSynced(town, "a2") && ["b", "c"].every((host) => seenBy(town, host) === "virtual:a2 alive")
    )
    for (const name of names) {
      assert.isAtLeast(await add(town, "a2", name), 8, "what the first had has not lost its state")
    }
  }, TIMEOUT_MS)
})

describe("a node whose id another one has taken", () => {
  it("stays out after it was suspended, and returns with its states when the other has gone", async () => {
    const town = townOf()
    await town.form("a", "b", "c")
    for (const name of names) await town.get("b", (things) => things.register(name, Thing, { start: 7 }))
    town.world.hold("a", true)
    town.start("a2")
    await town.until("the second is a member", () => isSynced(town, "a2") && seenBy(town, "b") === "virtual:a2 alive")
    town.world.hold("a", false)
    await town.until("the first knows", () => !isSynced(town, "a") && warningsOf(town, "a").length === 1)
    await town.always(
      "it stays outside",
      () => !isSynced(town, "a") && seenBy(town, "b") === "virtual:a2 alive",
      10_000
    )
    assert.match(warningsOf(town, "a")[0]!, /has taken the place of this one/)
    await town.get("b", (things) => things.unregister("two@a"))
    await town.leave("a2")
    await town.until(
      "the first is back",
      () => isSynced(town, "a") && ["b", "c"].every((host) => seenBy(town, host) === "virtual:a alive")
    )
    await town.untilLasting("one copy of each", () => town.isAgreed() && town.running().length === 2)
    assert.strictEqual(await add(town, "c", "one@a"), 8, "its state, and not that of the copy which began anew")
  }, TIMEOUT_MS)

  it("is the earlier of two that a split has separated", async () => {
    const town = townOf()
    await town.form("a", "b", "c")
    for (const name of names) await town.get("b", (things) => things.register(name, Thing, { start: 7 }))
    await town.part(["a", "b"], ["c"])
    town.world.network.partition(["a", "b"], ["a2"])
    town.start("a2")
    await town.until(
      "each side has one",
      () => isSynced(town, "a") && isSynced(town, "a2") && seenBy(town, "c") === "virtual:a2 alive"
    )
    town.world.network.heal()
    await town.until(
      "the later one is believed",
      () =>
        !isSynced(town, "a") && isSynced(town, "a2") &&
        ["b", "c"].every((host) => seenBy(town, host) === "virtual:a2 alive")
    )
    await town.always("and stays", () => isSynced(town, "a2") && !isSynced(town, "a"), 10_000)
    town.world.crash("a2")
    await town.until(
      "the first is back",
      () => isSynced(town, "a") && ["b", "c"].every((host) => seenBy(town, host) === "virtual:a alive")
    )
    await town.untilLasting("one copy of each", () => town.isAgreed() && town.running().length === 3)
    for (const name of names) assert.strictEqual(await add(town, "c", name), 8)
  }, TIMEOUT_MS)
})

describe("a node whose clock was set back", () => {
  it.each(["a", "a2"])("on %s: joins with a higher boot than before, and its data is kept", async (host) => {
    const town = townOf()
    await town.form("a", "b")
    town.world.crash("a")
    town.start(host)
    town.world.nodes.get(host)!.machine.jump(-3_600_000)
    await town.until("it is a member", () => isSynced(town, host) && seenBy(town, "b") === `virtual:${host} alive`)
    await town.get(host, (things) => things.register("one@b", Thing, { start: 7 }))
    await town.leave("b")
    assert.strictEqual(await add(town, host, "one@b"), 8)
  }, TIMEOUT_MS)
})
