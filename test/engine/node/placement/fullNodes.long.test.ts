// Full nodes: processes that belong there go to others with room.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit, Option, Stream } from "effect"
import { Handoff, Placement, Supervisor } from "@sworm/sworm"
import { hash32 } from "../../../../src/protocol/rules/hash.ts"
import { EngineCluster, failureOf } from "../../engineCluster.ts"
import { Stage, steer, Thing, type Things, thingsOf, type ThingsOptions, TIMEOUT_MS } from "../../support.ts"

const weather = { delay: { minMs: 1, maxMs: 20 } }

/** Starts nodes with room for these numbers of processes. */
const clusterOf = (rooms: Readonly<Record<string, number>>, options: ThingsOptions = {}): EngineCluster<Things> => {
  const stage = new Stage()
  const apps = new Map(
    Object.entries(rooms).map(([id, maxChildren]) => [id, thingsOf(stage, { ...options, maxChildren })])
  )
  return new EngineCluster((id) => apps.get(id)!, { weather })
}

const register = (cluster: EngineCluster<Things>, asked: string, name: string) =>
  cluster.begin(asked, (things) => things.register(name, Thing, { start: 1 }))

const countOn = (cluster: EngineCluster<Things>, id: string): number => cluster.running(id).length

describe("a node that has no room for more processes is skipped", () => {
  const placements: ReadonlyArray<Placement.Placement> = [
    Placement.rendezvous,
    Placement.weighted(),
    Placement.ring(),
    Placement.boundedLoads(),
    Placement.leastLoaded,
    Placement.random,
    Placement.preferLocal(),
    Placement.spread({ of: (name) => ({ key: "all", index: Number(name.split("-")[1]) }) }),
    Placement.quorum(2, Placement.where("any", () => true)),
    Placement.keepMajority(Placement.deny(["c"])),
    Placement.make("the first", (_, [first]) => first),
    steer
  ]
  for (const placement of placements) {
    it(`by the placement strategy, until no node has room (${placement.name})`, async () => {
      const cluster = clusterOf({ a: 4, b: 6 }, { placement })
      await cluster.form("a", "b")
      const names = Array.from({ length: 10 }, (_, i) => `thing-${i}`)
      const all = names.map((name, i) => register(cluster, "ab"[i % 2]!, name))
      for (const one of all) assert.strictEqual(failureOf(await cluster.ended(one)), undefined)
      assert.deepStrictEqual([countOn(cluster, "a"), countOn(cluster, "b")], [4, 6])
      for (const id of ["a", "b"]) {
        const exit = await cluster.ended(register(cluster, id, "late"))
        const error = Option.getOrUndefined(Exit.findErrorOption(exit))
        assert.strictEqual(error?._tag, "TooManyProcesses")
        assert.include(error?.message, "no other node has room")
        assert.isFalse(cluster.isRegistered(id, "late"))
      }
      // room is available at once to the node that has made it
      await cluster.get("b", (things) => things.unregister("thing-3"))
      assert.strictEqual(failureOf(await cluster.ended(register(cluster, "b", "late"))), undefined)
    }, TIMEOUT_MS)
  }

  it("while processes that must be spread stay on different nodes", async () => {
    const placement = Placement.spread({
      of: (name) => ({ key: name.split("-")[0]!, index: Number(name.split("-")[1]) })
    })
    const nodes = ["a", "b", "c"].map((id) => ({ id, labels: {}, hash: hash32(id), load: 0 }))
    const [filling, key] = Array.from({ length: 50 }, (_, i) => `key${i}`)
      .filter((key) => placement.pick(`${key}-0`, nodes)?.id === "a")
    const cluster = clusterOf({ a: 1, b: 9, c: 9 }, { placement })
    await cluster.form("a", "b", "c")
    for (const name of [`${filling}-0`, `${key}-0`, `${key}-1`]) await cluster.ended(register(cluster, "b", name))
    assert.deepStrictEqual(["a", "b", "c"].map((id) => countOn(cluster, id)), [1, 1, 1])
  }, TIMEOUT_MS)

  it("unless the placement strategy allows no other node", async () => {
    const cluster = clusterOf({ a: 1, b: 1 }, { placement: Placement.pin(() => "a") })
    await cluster.form("a", "b")
    assert.strictEqual(failureOf(await cluster.ended(register(cluster, "b", "one"))), undefined)
    assert.strictEqual(failureOf(await cluster.ended(register(cluster, "b", "two"))), "TooManyProcesses")
    assert.strictEqual(countOn(cluster, "b"), 0)
  }, TIMEOUT_MS)

  it("in a failover, and each process starts where there is room", async () => {
    const cluster = clusterOf({ a: 1, b: 20, c: 20 })
    await cluster.form("a", "b", "c")
    const names = ["full@a", ...Array.from({ length: 10 }, (_, i) => `thing-${i}@c`)]
    for (const name of names) assert.isTrue(Exit.isSuccess(await cluster.ended(register(cluster, "a", name))))
    cluster.world.crash("c")
    await cluster.until("all run again", () => countOn(cluster, "b") === 10)
    assert.deepStrictEqual(cluster.running("a"), ["full@a on a"])
    for (const name of names) {
      assert.strictEqual(await cluster.get("a", (things) => things.client(Thing, name).Get()), 1)
    }
  }, TIMEOUT_MS)

  for (const how of ["leaves", "is drained"]) {
    it(`when another node gives up its processes (it ${how}), and each continues where there is room`, async () => {
      const cluster = clusterOf({ a: 3, b: 20, c: 20 })
      await cluster.form("a", "b", "c")
      const names = Array.from({ length: 12 }, (_, i) => `thing-${i}@c`)
      for (const name of names) {
        assert.isTrue(Exit.isSuccess(await cluster.ended(register(cluster, "a", name))))
        await cluster.get("a", (things) => things.client(Thing, name).Add({ by: 1 }))
      }
      if (how === "leaves") await cluster.leave("c")
      else await cluster.get("c", () => Effect.flatMap(Handoff.Handoff, ({ drain }) => Stream.runDrain(drain())))
      await cluster.until("all have gone", () => countOn(cluster, "a") + countOn(cluster, "b") === 12)
      assert.strictEqual(countOn(cluster, "a"), 3)
      for (const name of names) {
        assert.strictEqual(await cluster.get("a", (things) => things.client(Thing, name).Get()), 2)
      }
    }, TIMEOUT_MS)
  }

  it("and gets the processes that belong there some time after it has room again", async () => {
    const cluster = clusterOf({ a: 1, b: 5 })
    await cluster.form("a", "b")
    for (const name of ["one@a", "two@a"]) {
      assert.isTrue(Exit.isSuccess(await cluster.ended(register(cluster, "b", name))))
    }
    await cluster.always("both stay", () => countOn(cluster, "a") === 1 && countOn(cluster, "b") === 1, 5000)
    await cluster.get("b", (things) => things.client(Thing, "two@a").Add({ by: 1 }))
    await cluster.get("b", (things) => things.unregister("one@a"))
    await cluster.until("the other has come", () => cluster.running("a").join() === "two@a on a")
    assert.strictEqual(await cluster.get("b", (things) => things.client(Thing, "two@a").Get()), 2)
  }, TIMEOUT_MS)
})

describe("a full node", () => {
  const explain = (cluster: EngineCluster<Things>, id: string, name: string) =>
    cluster.get(id, (things) => things.explain(name))
  const plan = (change: Supervisor.PlanChange) =>
    Effect.flatMap(Supervisor.Supervisor, (supervisor) => supervisor.plan("Things", change))

  it("is named by `explain` as the reason why a process is elsewhere, or waits", async () => {
    const cluster = clusterOf({ a: 1, b: 1 })
    await cluster.form("a", "b")
    for (const name of ["one@a", "two@a"]) {
      assert.isTrue(Exit.isSuccess(await cluster.ended(register(cluster, "b", name))))
    }
    await cluster.until("both know", () => cluster.isAgreed())
    for (const id of ["a", "b"]) {
      const { holder, home, pendingMove, why } = await explain(cluster, id, "two@a")
      assert.deepStrictEqual([holder?.node, home, pendingMove], ["b", "a", undefined])
      assert.include(why, `"a", which is full`)
    }
    cluster.world.crash("b")
    await cluster.until("it waits", () => cluster.whereis("a", "two@a") === undefined)
    await cluster.until("b has certainly stopped", () => !cluster.why("a", "two@a").includes("a dead member"), 3000)
    const { status, why } = await explain(cluster, "a", "two@a")
    assert.strictEqual(status, "waiting")
    assert.include(why, "no node that may run it has room")
  }, TIMEOUT_MS)

  it("is assigned no more processes by `plan` than it has room for", async () => {
    for (const placement of [steer, Placement.rendezvous, Placement.leastLoaded]) {
      const cluster = clusterOf({ a: 4, b: 4, c: 8 }, { placement })
      await cluster.form("a", "b", "c")
      const all = Array.from({ length: 10 }, (_, i) => register(cluster, "a", `thing-${i}@c`))
      for (const one of all) assert.isTrue(Exit.isSuccess(await cluster.ended(one)))
      await cluster.until("all know", () => cluster.isAgreed())
      const planned = Option.getOrThrow(await cluster.get("a", () => plan({ without: ["c"] })))
      assert.deepStrictEqual([...planned.loads], [["a", 4], ["b", 4]])
      assert.lengthOf(planned.homeless, 2)
      const grown = Option.getOrThrow(await cluster.get("a", () => plan({ without: ["c"], with: [{ id: "d" }] })))
      assert.deepStrictEqual([grown.homeless.length, Math.max(...grown.loads.values())], [0, 4])
    }
  }, TIMEOUT_MS)
})
