// Durable names beside a strict backend: they sleep, and come along when the backend changes.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit, Option, Stream } from "effect"
import type { StoreOptions } from "../../../../src/membership/strict/options.ts"
import { failureOf } from "../../engineCluster.ts"
import { TIMEOUT_MS } from "../../support.ts"
import { clusterOn, Room, Sleeper, Stores } from "./rooms.ts"

const STRICT: StoreOptions = {}
const NAME = "lobby@a"

/** A cluster whose nodes start with `backend`, which a test may change: `undefined` is gossip. */
const open = async (first: StoreOptions | undefined, ...ids: ReadonlyArray<string>) => {
  const stores = new Stores()
  const next = { backend: first }
  const cluster = clusterOn(stores, { strict: () => next.backend })
  await cluster.form(...ids)
  const say = (id: string, line: string, name = NAME) =>
    cluster.get(id, (rooms) => rooms.client(Sleeper, name).Say({ line }))
  const add = async (name = NAME): Promise<void> => {
    await cluster.get(ids[0]!, (rooms) => rooms.register(name, Sleeper, {}))
    await say(ids[0]!, "first", name)
  }
  const inMemory = (): ReadonlyArray<string> => [...new Set(cluster.world.ready.flatMap(({ id }) => cluster.names(id)))]
  const asleep = () => cluster.untilLasting("no name is in memory", () => inMemory().length === 0, 300)
  const restart = async (backend: StoreOptions | undefined, ...others: ReadonlyArray<string>): Promise<void> => {
    for (const { id } of cluster.world.running) cluster.world.crash(id)
    await cluster.pass(6000)
    next.backend = backend
    await cluster.form(...others)
  }
  const lines = (id: string, name = NAME) => cluster.ask(id, (rooms) => rooms.client(Sleeper, name).Lines())
  return { stores, cluster, say, add, inMemory, asleep, restart, lines }
}

describe("on a strict backend, an idle process", { timeout: TIMEOUT_MS }, () => {
  it("leaves memory, and starts once when all nodes call it", async () => {
    const { add, asleep, lines, cluster } = await open(STRICT, "a", "b", "c")
    await add()
    await asleep()
    const calls = ["a", "b", "c"].map((id) =>
      cluster.begin(id, (rooms) => rooms.client(Sleeper, NAME).Say({ line: id }))
    )
    const counts = []
    for (const call of calls) counts.push(await cluster.ended(call))
    assert.sameDeepMembers(counts, [2, 3, 4].map(Exit.succeed))
    assert.deepStrictEqual(cluster.running(), [`${NAME} on a`])
    await asleep()
    assert.isTrue(Exit.isSuccess(await lines("b")))
  })

  it("is woken by its timer and by its group, even after a restart of all nodes", async () => {
    const { add, asleep, inMemory, lines, restart, cluster } = await open(STRICT, "a", "b")
    await add()
    await cluster.get("a", (rooms) => rooms.client(Sleeper, NAME).Arm({ afterMs: 50_000 }))
    await cluster.get("a", (rooms) => rooms.join("all", NAME))
    await asleep()
    await restart(STRICT, "c")
    await cluster.always("it sleeps", () => inMemory().length === 0, 10_000)
    await cluster.until("its timer wakes it", () => inMemory().length === 1)
    await asleep()
    await cluster.get("c", (rooms) => rooms.publish(Sleeper, "all", "Say", { line: "to all" }))
    assert.deepStrictEqual(await lines("c"), Exit.succeed(["first", "rang", "to all"]))
  })

  it("keeps its name taken, and starts afresh after an unregister", async () => {
    const { add, asleep, lines, restart, cluster } = await open(STRICT, "a", "b")
    await add()
    await asleep()
    assert.strictEqual(failureOf(await cluster.ask("b", (rooms) => rooms.register(NAME, Sleeper, {}))), "NameTaken")
    await asleep()
    await cluster.get("b", (rooms) => rooms.unregister(NAME))
    await restart(STRICT, "a")
    assert.match(String(await lines("a")), /NotRegistered/)
    await add()
    assert.deepStrictEqual(await lines("a"), Exit.succeed(["first"]))
  })

  it("is unregistered with a definite outcome, even if that races with a call that wakes it", async () => {
    const { add, asleep, cluster } = await open(STRICT, "a", "b")
    const names = Array.from({ length: 12 }, (_, at) => `${at}@b`)
    for (const name of names) await add(name)
    await asleep()
    cluster.world.stores.change({ delay: { minMs: 2, maxMs: 2 } })
    for (const [headStartMs, name] of names.entries()) {
      const call = cluster.begin("b", (rooms) => rooms.client(Sleeper, name).Lines())
      await cluster.get("a", (rooms) => Effect.delay(rooms.unregister(name), headStartMs))
      await cluster.ended(call)
    }
    assert.deepStrictEqual(cluster.running(), [])
    assert.isEmpty(await cluster.get("b", (rooms) => Stream.runCollect(rooms.list())))
  })

  it("can be unregistered from another node while it sleeps, and leaves the name store", async () => {
    const { add, asleep, cluster } = await open(STRICT, "a", "b")
    const names = Array.from({ length: 12 }, (_, at) => `${at}@b`)
    for (const name of names) await add(name)
    await asleep()
    for (const name of names) await cluster.get("a", (rooms) => rooms.unregister(name))
    assert.isEmpty(await cluster.get("b", (rooms) => Stream.runCollect(rooms.list())))
  })

  it("is woken by its alias, which no other process can get meanwhile", async () => {
    const { add, asleep, lines, cluster } = await open(STRICT, "a", "b")
    await add()
    await cluster.get("a", (rooms) => rooms.alias("hall", NAME))
    await asleep()
    assert.deepStrictEqual(await lines("b", "hall"), Exit.succeed(["first"]))
    await asleep()
    assert.strictEqual(failureOf(await cluster.ask("a", (rooms) => rooms.register("hall", Room, {}))), "NameTaken")
    assert.deepStrictEqual(await lines("b", "hall"), Exit.succeed(["first"]))
  })
})

describe("switching the backend", { timeout: TIMEOUT_MS }, () => {
  it("keeps names, states and deletions: from gossip to strict, and back", async () => {
    const { add, lines, restart, say, cluster } = await open(undefined, "a", "b")
    await add()
    await add("ended@a")
    await restart(STRICT, "c")
    await say("c", "strict")
    await cluster.get("c", (rooms) => rooms.unregister("ended@a"))
    await cluster.get("c", (rooms) => rooms.register("new", Sleeper, {}))
    await restart(undefined, "d")
    await say("d", "gossip")
    assert.deepStrictEqual(await lines("d"), Exit.succeed(["first", "strict", "gossip"]))
    assert.deepStrictEqual(await lines("d", "new"), Exit.succeed([]))
    assert.match(String(await lines("d", "ended@a")), /NotRegistered/)
  })

  it("to a strict one that has outdated registry entries uses the data of the name store instead", async () => {
    const { restart, cluster } = await open(STRICT, "a")
    for (const name of [NAME, "ended@a"]) await cluster.get("a", (rooms) => rooms.register(name, Room, {}))
    const room = (id: string, line: string) => cluster.get(id, (rooms) => rooms.client(Room, NAME).Say({ line }))
    await room("a", "strict")
    await restart(undefined, "b")
    await room("b", "gossip")
    await cluster.get("b", (rooms) => rooms.unregister("ended@a"))
    await restart(STRICT, "c")
    await cluster.untilLasting("only one name is left", () => cluster.names("c").join() === NAME)
    assert.strictEqual(await room("c", "again"), 3)
  })

  it("back to a strict one starts no process from an outdated registry entry", async () => {
    const { lines, restart, say, cluster, stores } = await open(STRICT, "a")
    for (const name of ["anew", "changed", "ended"]) {
      await cluster.get("a", (rooms) => rooms.register(name, Room, {}, { metadata: "old" }))
    }
    await restart(undefined, "b")
    for (const name of ["anew", "ended"]) await cluster.get("b", (rooms) => rooms.unregister(name))
    await cluster.get("b", (rooms) => rooms.register("anew", Sleeper, {}, { metadata: "new" }))
    await say("b", "gossip", "anew")
    await cluster.get("b", (rooms) => rooms.setMetadata("changed", "new"))
    await cluster.get("b", (rooms) => rooms.join("all", "changed"))
    await cluster.pass(1000)
    // its row would have the changes, too
    Effect.runSync(stores.snapshots.remove("Rooms", "changed"))
    await restart(STRICT, "c")
    await cluster.until("the changed one runs", () => cluster.running().includes("changed on c"))
    assert.strictEqual(
      Option.getOrThrow(await cluster.get("c", (rooms) => rooms.running().entry("changed"))).metadata,
      "new"
    )
    await cluster.always("the ended name doesn't start", () => !cluster.running().includes("ended on c"), 5000)
    assert.deepStrictEqual(await lines("c", "anew"), Exit.succeed(["gossip"]))
    const listed = await cluster.get("c", (rooms) => Stream.runCollect(rooms.list()))
    assert.deepStrictEqual(listed.map(({ groups, metadata, name, type }) => [name, type, metadata, groups]), [
      ["anew", "Sleeper", "new", []],
      ["changed", "Room", "new", ["all"]]
    ])
  })
})
