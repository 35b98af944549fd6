// On a strict backend, the claim of a durable process follows its start, and the record owns the name until then.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit, Latch, Option, Stream } from "effect"
import { Handoff } from "@sworm/sworm"
import { ANNOUNCEMENT_DELAY_MS } from "../../../../src/membership/strict/sections.ts"
import { failureOf } from "../../engineCluster.ts"
import { Lamp, NAME, openLamps, TRIP_MS } from "./lamps.ts"

it("the claims of processes that calls have started share a transaction, within the delay", async () => {
  for (const count of [3, 30]) {
    const { add, cluster } = await openLamps("strict")
    let transactions = 0
    cluster.world.stores.observe(({ method }) => void (method === "txn" && transactions++))
    for (let at = 0; at < count; at++) {
      add("b", `${at}@b`)
      await cluster.pass(1)
    }
    await cluster.pass(ANNOUNCEMENT_DELAY_MS + 4 * TRIP_MS - count)
    assert.deepStrictEqual([cluster.names("a").length, transactions], [count, 1])
  }
})

it("`register` returns only once the backend has the claim", async () => {
  const { cluster, withholdClaims } = await openLamps("strict")
  withholdClaims("b")
  const registering = cluster.begin("b", (lamps) => lamps.register(NAME, Lamp, { start: 0 }))
  await cluster.always("it waits", () => registering.exit === undefined, 1000)
  cluster.world.stores.heal()
  assert.isTrue(Exit.isSuccess(await cluster.ended(registering)))
})

describe.each(["new", "woken"])("a %s process whose claim is on its way", (how) => {
  /** Node `b` has acknowledged the second call, and no other node has its claim. */
  const open = async () => {
    const lamps = await openLamps("strict", ["a", "b", "c"])
    if (how === "woken") {
      await lamps.added("b")
      await lamps.asleep()
    }
    lamps.starts.length = 0
    lamps.withholdClaims("b")
    assert.strictEqual(await lamps.added("b", NAME, 1), 2)
    assert.isEmpty(lamps.cluster.names("a"))
    return lamps
  }

  it("is reached from other nodes, and keeps its name", async () => {
    const { cluster, starts } = await open()
    const call = cluster.begin("a", (lamps) => lamps.client(Lamp, NAME).Add())
    const registering = cluster.begin("c", (lamps) => lamps.register(NAME, Lamp, { start: 0 }))
    const lookup = cluster.begin("a", (lamps) => Effect.map(lamps.whereis(NAME, "linearizable"), ({ ref }) => ref))
    await cluster.pass(500)
    cluster.world.stores.heal()
    assert.deepStrictEqual(await cluster.ended(call), Exit.succeed(3))
    assert.strictEqual(failureOf(await cluster.ended(registering)), "NameTaken")
    assert.deepStrictEqual(await cluster.ended(lookup), Exit.succeed(Option.some({ sworm: "Lamps", ...starts[0]! })))
    assert.lengthOf(starts, 1)
  })

  it("stays with an owner that other nodes can't reach, for as long as it has its lease", async () => {
    const { add, cluster, starts } = await open()
    cluster.world.network.partition(["b"], ["a", "c"])
    const call = add("a")
    await cluster.always("it runs once", () => starts.length === 1, 3000)
    assert.deepStrictEqual(await cluster.ended(call), Exit.succeed(3))
    assert.isAbove(starts[1]!.epoch, starts[0]!.epoch)
  })

  it("fails over without a message if its node dies, and appears in a watch", async () => {
    const { added, cluster, starts } = await open()
    const watch = cluster.begin("a", (lamps) => Stream.runHead(lamps.watch({ name: NAME })))
    cluster.world.crash("b")
    await cluster.until("it runs again", () => starts.length === 2)
    assert.isAbove(starts[1]!.epoch, starts[0]!.epoch)
    assert.isTrue(Exit.isSuccess(await cluster.ended(watch)))
    assert.strictEqual(await added("c"), 3)
  })

  it.each(["all nodes restart", "its node gets a new lease"])("runs again without a message after %s", async (what) => {
    const { added, cluster, starts } = await open()
    if (what === "all nodes restart") {
      for (const id of "abc") cluster.world.crash(id)
      cluster.world.stores.heal()
      await cluster.form("a", "b", "c")
    } else {
      for (const id of "ac") cluster.world.crash(id)
      await cluster.pass(30_000)
      cluster.world.stores.heal()
    }
    await cluster.until("it runs again", () => starts.length === 2)
    assert.isAbove(starts[1]!.epoch, starts[0]!.epoch)
    assert.strictEqual(await added("b"), 3)
  })

  it("can be deleted and registered again", async () => {
    const { added, cluster } = await open()
    const deleting = cluster.begin("b", (lamps) => lamps.unregister(NAME))
    await cluster.pass(100)
    cluster.world.stores.heal()
    assert.isTrue(Exit.isSuccess(await cluster.ended(deleting)))
    assert.strictEqual(await added("a", NAME, 10), 11)
  })
})

describe("a process that wakes", () => {
  const open = async () => {
    const lamps = await openLamps("strict")
    await lamps.added("b")
    await lamps.asleep()
    lamps.starts.length = 0
    return lamps
  }

  it("starts only once, even if the start takes longer than a request's timeout", async () => {
    const { added, hooks, starts } = await open()
    hooks.start = () => Effect.sleep(4000)
    assert.deepStrictEqual([await added("a"), starts.length], [2, 1])
  })

  it("stays registered if it can't start, and the start is retried", async () => {
    const { add, cluster, hooks } = await open()
    hooks.start = () => Effect.die("no power")
    const call = add("a")
    await cluster.pass(200)
    assert.isTrue(cluster.isRegistered("a", NAME))
    hooks.start = () => Effect.void
    assert.deepStrictEqual(await cluster.ended(call), Exit.succeed(2))
  })

  it("goes to another node if its home is lost during the start", async () => {
    const { add, cluster, hooks } = await open()
    hooks.start = () => Effect.never
    const call = add("a")
    await cluster.pass(200)
    cluster.world.crash("b")
    hooks.start = () => Effect.void
    assert.deepStrictEqual(await cluster.ended(call), Exit.succeed(2))
  })

  it("doesn't start from an acquisition whose response arrives after its node has lost its lease", async () => {
    const { add, added, cluster, starts, withholdClaims } = await open()
    const unobserve = cluster.world.stores.observe(({ method, node }) => {
      if (method !== "acquire" || node !== "b") return
      unobserve()
      withholdClaims("b")
      cluster.world.hold("b", true)
    })
    const call = add("b")
    await cluster.until("b is gone", () => cluster.status("a", "b") !== "alive")
    assert.strictEqual(await added("a"), 2)
    cluster.world.stores.heal()
    cluster.world.hold("b", false)
    assert.deepStrictEqual(await cluster.ended(call), Exit.succeed(3))
    assert.strictEqual(starts[0]!.node, "a")
    for (const { epoch } of starts.slice(1)) assert.isAbove(epoch, starts[0]!.epoch)
  })
})

it("a node that has become the home of a name doesn't take it from an owner whose claim is on its way", async () => {
  const { add, added, cluster, requests, starts, withholdClaims } = await openLamps("strict")
  await cluster.get("b", () => Handoff.Handoff.use((handoff) => handoff.cordon()))
  await cluster.pass(10 * TRIP_MS)
  withholdClaims("a")
  await added("a")
  await cluster.get("b", () => Handoff.Handoff.use((handoff) => handoff.uncordon()))
  await cluster.pass(10 * TRIP_MS)
  requests.length = 0
  const call = add("b")
  await cluster.until("the home has tried to acquire the name", () => requests.includes("acquire"))
  await cluster.always("it runs once", () => starts.length === 1, 3000)
  cluster.world.stores.heal()
  assert.deepStrictEqual(await cluster.ended(call), Exit.succeed(2))
})

it("a node whose watch lags doesn't start a process that the record's ended owner has passed on", async () => {
  const { cluster, record, requests } = await openLamps("strict", ["a", "d"], { leaseTtl: 60_000 })
  const { stores } = cluster.world
  // The watch of `a` gets stuck on one change. Since `a` misses that `b` joins, it takes itself for the name's home.
  stores.change({ delay: { minMs: 10_000, maxMs: 10_000 } }, { store: "strict", node: "a" })
  await cluster.get("d", (lamps) => lamps.register("other@d", Lamp, { start: 0 }))
  await cluster.pass(10 * TRIP_MS)
  stores.change(undefined, { store: "strict", node: "a" })
  cluster.start("b", "c")
  await cluster.until("b and c have joined", () => [..."bc"].every((id) => cluster.candidates(id).length === 4))
  await cluster.get("b", (lamps) => lamps.register(NAME, Lamp, { start: 0 }))
  await cluster.ended(cluster.moving(NAME, "c", "b"))
  await cluster.pass(10 * TRIP_MS)
  stores.change({ away: "refusing" }, { store: "names", node: "b" })
  await cluster.leave("c")
  assert.deepStrictEqual([(await record()).owner, cluster.statuses("a")], ["c", ["d alive"]])
  requests.length = 0
  const registering = cluster.begin("a", (lamps) => lamps.register(NAME, Lamp, { start: 10 }))
  await cluster.until("a has tried to acquire the name", () => requests.includes("acquire"))
  await cluster.always("it runs only on b", () => cluster.running("a", "b").join() === `${NAME} on b`, 500)
  assert.strictEqual(failureOf(await cluster.ended(registering)), "NameTaken")
})

it("an acquisition that was sent under an earlier lease doesn't start a life that has ended since", async () => {
  const response = Latch.makeUnsafe(true)
  const { add, added, cluster, starts, withholdClaims } = await openLamps("strict", ["a", "b"], {
    leaseTtl: 2000,
    wrap: (store) => ({
      ...store,
      acquire: (request) =>
        Effect.tap(store.acquire(request), request.owner.endsWith("/b") ? response.await : Effect.void)
    })
  })
  response.closeUnsafe()
  const call = add("b")
  await cluster.pass(10 * TRIP_MS)
  withholdClaims("b")
  await cluster.until("b is gone", () => cluster.status("a", "b") !== "alive")
  assert.strictEqual(await added("a"), 1)
  await cluster.get("a", (lamps) => lamps.unregister(NAME))
  cluster.world.stores.heal()
  await cluster.until("b is back", () => cluster.status("a", "b") === "alive")
  await cluster.pass(10 * TRIP_MS)
  response.openUnsafe()
  assert.deepStrictEqual(await cluster.ended(call), Exit.succeed(1))
  assert.deepStrictEqual(starts.map(({ node }) => node), ["a", "b"])
  assert.isAbove(starts[1]!.epoch, starts[0]!.epoch)
})

it("durable processes move in batches, and leave no copy of their states in the backend", async () => {
  const transactionsOf = async (count: number): Promise<number> => {
    const { add, cluster } = await openLamps("strict")
    const calls = Array.from({ length: count }, (_, at) => add("b", `${at}@b`))
    for (const call of calls) await cluster.ended(call)
    await cluster.until("all are announced", () => cluster.names("a").length === count)
    const written: Array<string> = []
    cluster.world.stores.observe(({ args, method }) => void (method === "txn" && written.push(JSON.stringify(args))))
    await cluster.leave("b")
    assert.lengthOf(cluster.running("a"), count)
    assert.notMatch(written.join(), /"put":"[^"]*x\//)
    return written.length
  }
  assert.isAtMost(await transactionsOf(20), await transactionsOf(2) + 2)
})
