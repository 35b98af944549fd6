// One statement acquires a durable name and stores its life, and the next commits the first turn.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit, Option } from "effect"
import { QUICK_REQUEST_TIMEOUT_MS } from "../../../../src/node/retries.ts"
import { encodeDurableName } from "../../../../src/protocol/rules/durableNames.ts"
import { failureOf } from "../../engineCluster.ts"
import { backends, Lamp, NAME, openLamps, TRIP_MS } from "./lamps.ts"

describe.each(backends)("on the %s backend", (backend) => {
  it("a first call and a wake each take two round trips, and wait for no claim", async () => {
    const { added, asleep, requests } = await openLamps(backend)
    for (const count of [1, 2]) {
      assert.strictEqual(await added("b"), count)
      assert.deepStrictEqual(requests, ["acquire", "commit"])
      await asleep()
      requests.length = 0
    }
  })

  it("a call to an absent name writes nothing", async () => {
    const { cluster, record } = await openLamps(backend)
    assert.isTrue(Exit.isFailure(await cluster.ask("a", (lamps) => lamps.client(Lamp, NAME).Add())))
    assert.deepStrictEqual(await record(), { owner: undefined, isRegistered: undefined })
  })

  it("a call leaves the record of a deleted process due, if an old release has yet to erase its row", async () => {
    const { cluster, names } = await openLamps(backend)
    const data = encodeDurableName({ epoch: 1, holder: "1/old", claim: undefined, ended: [] })
    const record = { sworm: "Lamps", name: NAME, data, aliases: [], groups: [], dueMs: 2 ** 50, endedMs: undefined }
    await cluster.get("a", () => names.write([{ ...record, revision: 1 }]))
    assert.match(String(await cluster.ask("b", (lamps) => lamps.client(Lamp, NAME).Add())), /NotRegistered/)
    await cluster.pass(1000)
    const [after] = await cluster.get("a", () => names.read("Lamps", [NAME]))
    assert.deepStrictEqual([after!.dueMs, after!.endedMs, after!.owner], [record.dueMs, undefined, undefined])
  })

  it("the record has an owner only while the process is in memory", async () => {
    const { added, asleep, cluster, record } = await openLamps(backend)
    await added("a")
    assert.strictEqual((await record()).owner, "b")
    await cluster.ended(cluster.moving(NAME, "a", "a"))
    await cluster.pass(10 * TRIP_MS)
    assert.strictEqual((await record()).owner, "a")
    await asleep()
    assert.deepStrictEqual(await record(), { owner: undefined, isRegistered: true })
    await cluster.get("a", (lamps) => lamps.unregister(NAME))
    await cluster.pass(1000)
    assert.deepStrictEqual(await record(), { owner: undefined, isRegistered: false })
  })

  it("a name is not registered during its first init", async () => {
    const { cluster, hooks, listed, record } = await openLamps(backend)
    hooks.start = () => Effect.sleep(2000)
    const registering = cluster.begin("a", (lamps) => lamps.register(NAME, Lamp, { start: 0 }))
    await cluster.pass(10 * TRIP_MS)
    assert.isTrue((await record()).isRegistered)
    for (const id of "ab") {
      assert.isFalse(await cluster.get(id, (lamps) => lamps.exists(NAME)))
      const { ref } = await cluster.get(
        id,
        (lamps) => lamps.whereis(NAME, backend === "strict" ? "linearizable" : "owner")
      )
      assert.isTrue(Option.isNone(ref))
      assert.deepStrictEqual(await listed(id), [])
      assert.strictEqual(await cluster.get(id, (lamps) => lamps.count()), 2)
    }
    assert.isUndefined(registering.exit)
    assert.isTrue(Exit.isSuccess(await cluster.ended(registering)))
    assert.deepStrictEqual(await listed("a"), [NAME])
  })

  it("a list waits only briefly for the silent owner of a new name, and includes the name", async () => {
    const { add, cluster, hooks, listed } = await openLamps(backend, ["a", "b", "c"])
    hooks.start = () => Effect.never
    add("b")
    await cluster.pass(10 * TRIP_MS)
    cluster.world.hold("b", true)
    const sinceMs = cluster.nowMs
    assert.deepStrictEqual(await listed("a"), [NAME])
    assert.isBelow(cluster.nowMs - sinceMs, QUICK_REQUEST_TIMEOUT_MS)
  })

  it("a name is listed on every node as soon as its first call has returned", async () => {
    const { added, listed, withholdClaims } = await openLamps(backend)
    withholdClaims("b")
    await added("b")
    assert.deepStrictEqual(await listed("a"), [NAME])
  })

  it("a failed init frees the name, and the next start has other args and a higher epoch", async () => {
    const { add, added, cluster, hooks, record, starts } = await openLamps(backend)
    hooks.start = () => Effect.die("no power")
    for (const id of "bab") {
      assert.strictEqual(failureOf(await cluster.ended(add(id))), "StartFailed")
      assert.isFalse((await record()).isRegistered)
    }
    hooks.start = () => Effect.void
    assert.strictEqual(await added("b", NAME, 10), 11)
    assert.lengthOf(starts, 4)
    for (const [at, { epoch }] of starts.entries()) assert.isAbove(epoch, starts[at - 1]?.epoch ?? 0)
  })

  it("a failed init frees the name once the store is back, and nothing wakes the process meanwhile", async () => {
    const { add, cluster, hooks, record, starts } = await openLamps(backend)
    const { stores } = cluster.world
    const loseStore = () =>
      (["names", "snapshots"] as const).map((store) => stores.change({ away: "refusing" }, { store, node: "b" }))
    hooks.start = () => Effect.andThen(Effect.sync(loseStore), Effect.die("no power"))
    assert.match(String(await cluster.ended(add("b"))), /Unavailable.*no power.*the name may not be free/s)
    const call = cluster.begin("a", (lamps) => lamps.client(Lamp, NAME).Add())
    await cluster.pass(3000)
    stores.heal()
    assert.match(String(await cluster.ended(call)), /NotRegistered/)
    assert.deepStrictEqual([(await record()).isRegistered, starts.length], [false, 1])
  })

  it.each(["is lost", "is late"])("a name stays free if the response to its acquisition %s", async (fault) => {
    const { added, cluster, record, starts } = await openLamps(backend)
    const condition = fault === "is lost" ? { lostAnswers: 1 } : { delay: { minMs: 1000, maxMs: 1000 } }
    cluster.world.stores.change(condition, { store: "names", node: "b" })
    const call = cluster.begin("b", (lamps) => lamps.ensure(Lamp, NAME, { start: 0 }, { timeout: 300 }).Add())
    const sinceMs = cluster.nowMs
    assert.isTrue(Exit.isFailure(await cluster.ended(call)))
    assert.isBelow(cluster.nowMs - sinceMs, 400)
    cluster.world.stores.heal()
    await cluster.pass(5000)
    assert.deepStrictEqual([(await record()).isRegistered, starts], [false, []])
    assert.strictEqual(await added("a", NAME, 10), 11)
  })

  it("a failed init frees the name if the store has repeated the acquisition", async () => {
    const { add, cluster, hooks, record, starts } = await openLamps(backend, ["a", "b"], {
      wrap: (store) => ({
        ...store,
        acquire: (request) => Effect.andThen(store.acquire(request), store.acquire(request))
      })
    })
    hooks.start = () => Effect.die("no power")
    assert.strictEqual(failureOf(await cluster.ended(add("b"))), "StartFailed")
    await cluster.pass(10_000)
    assert.deepStrictEqual([(await record()).isRegistered, starts.length], [false, 1])
  })

  it("a sleeping process keeps its state if the response to the acquisition of another registration is lost", async () => {
    const { added, asleep, cluster } = await openLamps(backend)
    await added("b")
    await asleep()
    cluster.world.stores.change({ lostAnswers: 1 }, { store: "names", node: "b" })
    const registered = await cluster.ask("b", (lamps) => lamps.register(NAME, Lamp, { start: 10 }))
    assert.strictEqual(failureOf(registered), "Unavailable")
    cluster.world.stores.heal()
    assert.strictEqual(await added("b", NAME, 10), 2)
  })

  it("a sleeping process keeps its name if the store leaves the row out of an acquisition", async () => {
    const { added, asleep, cluster } = await openLamps(backend, ["a", "b"], {
      wrap: (store) => ({ ...store, acquire: (request) => store.acquire({ ...request, withRow: false }) })
    })
    await added("b")
    await asleep()
    const registered = await cluster.ask("b", (lamps) => lamps.register(NAME, Lamp, { start: 10 }))
    assert.strictEqual(failureOf(registered), "NameTaken")
    assert.strictEqual(await added("b", NAME, 10), 2)
  })

  it("a name doesn't exist while the response to its acquisition is on its way", async () => {
    const { add, cluster, hooks } = await openLamps(backend)
    hooks.start = () => Effect.die("no power")
    cluster.world.stores.change({ delay: { minMs: 100, maxMs: 100 } }, { store: "names", node: "b" })
    for (const call = add("b"); call.exit === undefined; await cluster.pass(20)) {
      assert.isFalse(await cluster.get("a", (lamps) => lamps.exists(NAME)))
    }
  })

  it("a node that leaves during a first init frees the name", async () => {
    const { cluster, hooks, record } = await openLamps(backend)
    hooks.start = ({ node }) => node === "b" ? Effect.never : Effect.die("no power")
    const registering = cluster.begin("a", (lamps) => lamps.register(NAME, Lamp, { start: 0 }))
    await cluster.pass(10 * TRIP_MS)
    await cluster.leave("b")
    assert.strictEqual(failureOf(await cluster.ended(registering)), "StartFailed")
    assert.isFalse((await record()).isRegistered)
  })

  it("concurrent first calls from all nodes start the process once", async () => {
    const { add, cluster, hooks, starts } = await openLamps(backend, ["a", "b", "c"])
    hooks.start = () => Effect.sleep(100)
    const calls = [..."abcabc"].map((id) => add(id))
    const counts: Array<unknown> = []
    for (const call of calls) counts.push(await cluster.ended(call))
    assert.sameDeepMembers(counts, [1, 2, 3, 4, 5, 6].map((count) => Exit.succeed(count)))
    assert.lengthOf(starts, 1)
  })

  it("a name can't become an alias during its first init", async () => {
    const { added, cluster, hooks } = await openLamps(backend)
    await added("a", "other@a")
    hooks.start = () => Effect.sleep(500)
    const registering = cluster.begin("b", (lamps) => lamps.register(NAME, Lamp, { start: 0 }))
    await cluster.pass(10 * TRIP_MS)
    const aliasing = cluster.begin("a", (lamps) => lamps.alias(NAME, "other@a"))
    assert.strictEqual(failureOf(await cluster.ended(aliasing)), "NameTaken")
    assert.isTrue(Exit.isSuccess(await cluster.ended(registering)))
  })

  it("no process starts under a name that is an alias on a node whose claim is late", async () => {
    const { added, cluster, requests, starts } = await openLamps(backend)
    await added("a", "other@a")
    cluster.world.stores.change({ delay: { minMs: 300, maxMs: 300 } }, { store: "strict", node: "a" })
    cluster.begin("a", (lamps) => lamps.alias(NAME, "other@a"))
    await cluster.until("the name is reserved", () => requests.includes("acquire") && requests.length > 1)
    const registered = await cluster.ask("b", (lamps) => lamps.register(NAME, Lamp, { start: 0 }))
    assert.strictEqual(failureOf(registered), "NameTaken")
    assert.deepStrictEqual(starts.map(({ name }) => name), ["other@a"])
  })

  it("a name that has been an alias can be registered afterwards", async () => {
    const { added, cluster } = await openLamps(backend)
    await added("a", "other@a")
    await cluster.get("a", (lamps) => Effect.andThen(lamps.alias(NAME, "other@a"), lamps.unregister(NAME)))
    await cluster.until("b knows that the name is free", () => !cluster.isRegistered("b", NAME))
    assert.strictEqual(await added("b", NAME, 10), 11)
  })
})
