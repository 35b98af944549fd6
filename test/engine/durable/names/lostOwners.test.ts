// The owner of a durable name loses its lease on a strict backend, at a moment at which its record and its claim differ.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit, Option } from "effect"
import { failureOf } from "../../engineCluster.ts"
import { Lamp, NAME, openLamps } from "./lamps.ts"

const IDS = ["a", "b", "c"]

it.each(["new", "woken"])("the init of a %s process that kills its node is not repeated on all nodes", async (how) => {
  const { add, added, asleep, cluster, hooks } = await openLamps("strict", [...IDS, "d"])
  if (how === "woken") {
    await added("b")
    await asleep()
  }
  hooks.start = ({ node }) => Effect.andThen(Effect.sync(() => cluster.world.crash(node)), Effect.never)
  add("b")
  await cluster.pass(120_000)
  assert.lengthOf(cluster.world.running, how === "new" ? 3 : 2)
})

it("a record whose lost owner has committed nothing is freed, and its process sleeps on", async () => {
  const { add, added, asleep, cluster, hooks, record, starts } = await openLamps("strict", IDS)
  await added("b")
  await cluster.ended(cluster.moving(NAME, "c", "b"))
  await asleep()
  hooks.start = ({ node }) => Effect.andThen(Effect.sync(() => cluster.world.crash(node)), Effect.never)
  starts.length = 0
  add("b")
  await cluster.pass(30_000)
  assert.deepStrictEqual([await record(), starts.length], [{ owner: undefined, isRegistered: true }, 1])
})

describe("a failed first init frees the name", () => {
  it.each([1, 2, 3, 4])("after an outage of the database that outlasts the leases (seed %i)", async (seed) => {
    const { cluster, hooks, record, starts } = await openLamps("strict", IDS, { seed })
    const { stores } = cluster.world
    hooks.start = () => Effect.andThen(Effect.sync(() => stores.change({ away: "refusing" })), Effect.die("no power"))
    const registered = await cluster.ask("b", (lamps) => lamps.register(NAME, Lamp, { start: 0 }))
    assert.strictEqual(failureOf(registered), "Unavailable")
    await cluster.pass(15_000 + seed * 370)
    stores.heal()
    await cluster.pass(30_000)
    assert.deepStrictEqual([(await record()).isRegistered, starts.length], [false, 1])
  })

  it("if its node was frozen for longer than its lease", async () => {
    const { add, cluster, hooks, record } = await openLamps("strict", IDS)
    hooks.start = () => Effect.andThen(Effect.sleep(500), Effect.die("no power"))
    const call = add("b")
    await cluster.pass(100)
    cluster.world.hold("b", true)
    await cluster.until("b is gone", () => cluster.status("a", "b") === "dead")
    await cluster.pass(3000)
    cluster.world.hold("b", false)
    await cluster.ended(call)
    await cluster.pass(10_000)
    assert.isFalse((await record()).isRegistered)
  })
})

it("a first init that fails late doesn't delete the process that another node has woken meanwhile", async () => {
  const { add, added, cluster, hooks } = await openLamps("strict", IDS)
  hooks.start = ({ node }) => node === "b" ? Effect.delay(Effect.die("no power"), 500) : Effect.void
  const call = add("b")
  await cluster.pass(100)
  cluster.world.hold("b", true)
  await cluster.until("b is gone", () => cluster.status("a", "b") === "dead")
  assert.strictEqual(await added("a"), 1)
  hooks.start = () => Effect.void
  cluster.world.hold("b", false)
  assert.deepStrictEqual(await cluster.ended(call), Exit.succeed(2))
  assert.strictEqual(await added("c"), 3)
})

it("a failover gets the state with its acquisition, and nothing else reads it", async () => {
  const { added, cluster, starts } = await openLamps("strict", IDS)
  await added("b")
  await cluster.until("it is announced", () => cluster.isRegistered("a", NAME))
  const reads: Array<string> = []
  cluster.world.stores.observe(({ args, method }) => {
    if (["acquire", "get", "lookUp"].includes(method) && JSON.stringify(args).includes(NAME)) reads.push(method)
  })
  cluster.world.crash("b")
  await cluster.until("it runs again", () => starts.length === 2)
  await cluster.pass(500)
  // The first statement finds the lost owner, and the second replaces it.
  assert.deepStrictEqual(reads, ["acquire", "acquire"])
})

describe("the prepared instance of a move serves after the source's death", () => {
  it("if the source's record is ahead of its claim", async () => {
    const { added, cluster, hooks, starts, withholdClaims } = await openLamps("strict", IDS, { leaseTtl: 15_000 })
    await added("b")
    await cluster.pass(500)
    // The target's response is lost, so the move times out, and the source resumes.
    hooks.start = () => Effect.sync(() => starts.length === 2 && cluster.world.network.partition(["b"], ["a", "c"]))
    const move = cluster.moving(NAME, "a", "b")
    await cluster.pass(8000)
    withholdClaims("b")
    await cluster.ended(move)
    assert.strictEqual(await added("b"), 2)
    cluster.world.crash("b")
    assert.strictEqual(await added("a"), 3)
  })

  it("if the record still names an earlier holder", async () => {
    const { added, cluster, hooks, starts } = await openLamps("strict", IDS)
    await added("b")
    await cluster.pass(500)
    cluster.world.stores.change({ away: "refusing" }, { store: "names", node: "c" })
    await cluster.ended(cluster.moving(NAME, "c", "b"))
    await cluster.pass(500)
    hooks.start = () => Effect.sync(() => starts.length === 3 && cluster.world.crash("c"))
    cluster.moving(NAME, "a", "c")
    await cluster.until("the source has died", () => starts.length === 3)
    assert.strictEqual(await added("a"), 2)
  })
})

it("the next life of a name starts only once the backend has the end of the previous one", async () => {
  const { add, added, cluster, starts } = await openLamps("strict", IDS)
  await added("b")
  await cluster.pass(500)
  cluster.world.stores.change({ delay: { minMs: 500, maxMs: 500 } }, { store: "strict", node: "b" })
  cluster.begin("b", (lamps) => lamps.client(Lamp, NAME).Stop())
  await cluster.pass(50)
  assert.deepStrictEqual(await cluster.ended(add("b", NAME, 10)), Exit.succeed(11))
  const { ref } = await cluster.get("a", (lamps) => lamps.whereis(NAME, "linearizable"))
  assert.strictEqual(Option.getOrUndefined(ref)?.epoch, starts[1]!.epoch)
})
