// Nightly only.
// Draining a node, which remains a member.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit, Option, Stream } from "effect"
import { Handoff, type Memory, Placement } from "@sworm/sworm"
import { EngineCluster, failureOf, sameNames } from "../engineCluster.ts"
import { Stage, Thing, type Things, thingsOf, type ThingsOptions, TIMEOUT_MS } from "../support.ts"

const clusterOf = (options: ThingsOptions = {}, stage = new Stage()): EngineCluster<Things> =>
  new EngineCluster(thingsOf(stage, options))

const register = (cluster: EngineCluster<Things>, asked: string, name: string): Promise<unknown> =>
  cluster.get(asked, (things) => things.register(name, Thing, { start: 1 }))

const drain = (options?: Handoff.DrainOptions) => () =>
  Effect.flatMap(Handoff.Handoff, (handoff) => Stream.runCollect(handoff.drain(options)))

const final = async (
  cluster: EngineCluster<Things>,
  asked: string,
  options?: Handoff.DrainOptions
): Promise<Handoff.DrainProgress> => {
  const told = await cluster.get(asked, drain(options))
  assert.isTrue(told.slice(0, -1).every(({ isFinal }) => !isFinal))
  const last = told[told.length - 1]!
  assert.isTrue(last.isFinal)
  return last
}

const uncordon = (id: string) => (): Effect.Effect<void, unknown, Memory.Services> =>
  Effect.flatMap(Handoff.Handoff, (handoff) => handoff.uncordon(id))

const counts = ({ failed, left, moved }: Handoff.DrainProgress) => ({ failed, left, moved })

describe("draining a node", () => {
  for (const [title, asked] of [["of this node", "c"], ["of another node", "a"]] as const) {
    it(`moves every process away with its state, reports the moves, and keeps the node empty (${title})`, async () => {
      const stage = new Stage()
      const cluster = clusterOf({}, stage)
      await cluster.form("a", "b", "c")
      const names = Array.from({ length: 100 }, (_, i) => `thing-${i}@${"abc"[i % 3]}`)
      for (const name of names) await register(cluster, "a", name)
      for (const name of names) await cluster.get("b", (things) => things.client(Thing, name).Add({ by: 2 }))
      assert.strictEqual(cluster.running("c").length, 33)
      const { duties, ...last } = await final(cluster, asked, { node: "c" })
      assert.deepStrictEqual(last, { node: "c", moved: 33, left: 0, failed: 0, stays: [], isFinal: true })
      assert.deepStrictEqual(duties.map(({ isPassing, kind }) => [kind, isPassing]), [["vote", false]])
      assert.deepStrictEqual(cluster.running("c"), [])
      await cluster.until("all know", () => cluster.isAgreed())
      for (const name of names) {
        assert.strictEqual(await cluster.get("c", (things) => things.client(Thing, name).Get()), 3, name)
      }
      await register(cluster, "c", "late@c")
      await cluster.always("it stays empty", () => cluster.running("c").length === 0, 3000)
      assert.strictEqual(cluster.status("a", "c"), "alive")
      await cluster.get("b", uncordon("c"))
      await cluster.until("it gets its share again", () => cluster.running("c").length === 34)
    }, TIMEOUT_MS)
  }

  it("at the same time as another one moves no process to that one, and both end empty", async () => {
    const stage = new Stage()
    const cluster = clusterOf({ placement: Placement.rendezvous }, stage)
    await cluster.form("a", "b", "c", "d")
    for (let i = 0; i < 60; i++) await register(cluster, "a", `thing-${i}`)
    const toMove = cluster.running("b", "c").map((line) => line.split(" on ")[0]!)
    stage.lines.length = 0
    const both = [cluster.begin("a", drain({ node: "b" })), cluster.begin("a", drain({ node: "c" }))]
    for (const one of both) assert.isTrue(Exit.isSuccess(await cluster.ended(one)))
    assert.deepStrictEqual(cluster.running("b", "c"), [])
    assert.strictEqual(cluster.running("a", "d").length, 60)
    // A process that went through the other drained node would have started twice.
    sameNames(stage.lines.filter((line) => line.startsWith("init")), toMove.map((name) => `init ${name}`))
  }, TIMEOUT_MS)

  it("ends immediately if there is no other node, keeps all processes running, and reports why", async () => {
    const cluster = clusterOf()
    await cluster.form("a")
    for (const name of ["one", "two"]) await register(cluster, "a", name)
    const since = cluster.nowMs
    const last = await final(cluster, "a", { deadline: "1 hour" })
    assert.isBelow(cluster.nowMs - since, 1000)
    assert.deepStrictEqual(counts(last), { failed: 2, left: 2, moved: 0 })
    sameNames(last.stays.map(({ detail, name, sworm }) => `${sworm} ${name}: ${detail}`), [
      "Things one: placement accepts no other node for it",
      "Things two: placement accepts no other node for it"
    ])
    assert.strictEqual(await cluster.get("a", (things) => things.client(Thing, "one").Get()), 1)
  }, TIMEOUT_MS)

  it(
    "leaves a process in place if no other node is allowed or has room, or if the process refuses to move",
    async () => {
      for (
        const [options, detail] of [
          [{ placement: Placement.pin(() => "b") }, "placement accepts no other node for it"],
          [{ maxChildren: 1 }, '"a" has no room for it'],
          [{ stays: true }, "its process type answered ignore"]
        ] as const
      ) {
        const cluster = clusterOf({ ...options, redistribution: "passive" })
        await cluster.form("a", "b")
        if ("maxChildren" in options) await register(cluster, "a", "full@a")
        await register(cluster, "a", "one@b")
        const last = await final(cluster, "a", { node: "b" })
        assert.deepStrictEqual(counts(last), { failed: 1, left: 1, moved: 0 })
        assert.deepStrictEqual(last.stays, [{ sworm: "Things", name: "one@b", detail }])
        assert.include(cluster.running("b"), "one@b on b")
      }
    },
    TIMEOUT_MS
  )

  it("ends at its deadline, and a process that is busy for longer keeps running", async () => {
    const stage = new Stage()
    const cluster = clusterOf({}, stage)
    await cluster.form("a", "b")
    for (const name of ["one@b", "two@b"]) await register(cluster, "a", name)
    const passing = cluster.begin(
      "a",
      (things) => things.client(Thing, "one@b", { timeout: "20 seconds" }).Pass({ door: "door", then: "nothing" })
    )
    await cluster.until("it is at hand", () => stage.count("at door") === 1)
    const since = cluster.nowMs
    const told = await cluster.get("a", drain({ node: "b", deadline: "3 seconds" }))
    assert.isAtMost(cluster.nowMs - since, 3500)
    assert.isAbove(told.length, 5)
    const last = told[told.length - 1]!
    assert.deepStrictEqual(counts(last), { failed: 0, left: 1, moved: 1 })
    assert.deepStrictEqual(last.stays, [{ sworm: "Things", name: "one@b", detail: "no time was left for it" }])
    Effect.runSync(stage.open("door"))
    assert.isTrue(Exit.isSuccess(await cluster.ended(passing)))
    assert.strictEqual(await cluster.get("a", (things) => things.client(Thing, "one@b").Add({ by: 1 })), 2)
    assert.deepStrictEqual(cluster.running("b"), ["one@b on b"])
  }, TIMEOUT_MS)

  it("waits for a process that is starting, and then moves it", async () => {
    const stage = new Stage()
    const init = ({ handoff }: { readonly handoff: number | undefined }) =>
      handoff === undefined ? stage.pass("door") : Effect.void
    const cluster = clusterOf({ init }, stage)
    await cluster.form("a", "b")
    const registering = cluster.begin("a", (things) => things.register("one@b", Thing, { start: 7 }))
    await cluster.until("it starts", () => stage.count("at door") === 1)
    const draining = cluster.begin("b", drain())
    await cluster.pass(1000)
    assert.isUndefined(draining.exit)
    Effect.runSync(stage.open("door"))
    assert.isTrue(Exit.isSuccess(await cluster.ended(registering)))
    const told = Option.getOrThrow(Exit.getSuccess(await cluster.ended(draining)))
    assert.deepStrictEqual(counts(told[told.length - 1]!), { failed: 0, left: 0, moved: 1 })
    assert.deepStrictEqual(cluster.running(), ["one@b on a"])
  }, TIMEOUT_MS)

  it("ends when its node is uncordoned", async () => {
    const stage = new Stage()
    const cluster = clusterOf({}, stage)
    await cluster.form("a", "b")
    await register(cluster, "a", "one@b")
    const passing = cluster.begin(
      "a",
      (things) => things.client(Thing, "one@b", { timeout: "20 seconds" }).Pass({ door: "door", then: "nothing" })
    )
    await cluster.until("it is at hand", () => stage.count("at door") === 1)
    const draining = cluster.begin("a", drain({ node: "b", deadline: "1 minute" }))
    await cluster.pass(500)
    await cluster.get("a", uncordon("b"))
    await cluster.until("it has ended", () => draining.exit !== undefined, 1000)
    const told = Option.getOrThrow(Exit.getSuccess(await cluster.ended(draining)))
    assert.deepStrictEqual(told[told.length - 1]!.stays, [
      { sworm: "Things", name: "one@b", detail: "the node was uncordoned" }
    ])
    Effect.runSync(stage.open("door"))
    await cluster.ended(passing)
    await cluster.until("it is where it belongs", () => cluster.running().join() === "one@b on b")
    await cluster.always("it never left", () => stage.count("stop Moved") === 0, 1000)
  }, TIMEOUT_MS)

  it("fails with Unavailable if the node is unknown or dies during the drain", async () => {
    const stage = new Stage()
    const cluster = clusterOf({}, stage)
    await cluster.form("a", "b")
    await register(cluster, "a", "one@b")
    cluster.begin("a", (things) => things.client(Thing, "one@b").Pass({ door: "door", then: "nothing" }))
    await cluster.until("it is at hand", () => stage.count("at door") === 1)
    const draining = cluster.begin("a", drain({ node: "b" }))
    await cluster.pass(500)
    cluster.world.crash("b")
    assert.strictEqual(failureOf(await cluster.ended(draining)), "Unavailable")
    assert.strictEqual(failureOf(await cluster.ask("a", drain({ node: "nobody" }))), "Unavailable")
  }, TIMEOUT_MS)

  it("moves groups, metadata, aliases, leases and links along", async () => {
    // Without snapshots, a restart shows in the state.
    const cluster = clusterOf({ snapshot: false })
    await cluster.form("a", "b")
    await cluster.get("a", (things) =>
      Effect.gen(function* () {
        yield* things.register("one@b", Thing, { start: 1 }, { lease: "10 seconds", metadata: { colour: "red" } })
        yield* things.register("two@b", Thing, { start: 1 })
        yield* things.join("crew", "one@b")
        yield* things.alias("uno", "one@b")
        yield* things.link({ strategy: "one_for_all", names: ["one@b", "two@b"] })
      }))
    assert.deepStrictEqual(counts(await final(cluster, "a", { node: "b" })), { failed: 0, left: 0, moved: 2 })
    const entry = Option.getOrThrow(await cluster.get("b", (things) => things.running().entry("one@b")))
    assert.deepStrictEqual([entry.ref.node, entry.metadata, entry.groups, entry.names], [
      "a",
      { colour: "red" },
      ["crew"],
      ["one@b", "uno"]
    ])
    assert.strictEqual(await cluster.get("b", (things) => things.client(Thing, "uno").Add({ by: 1 })), 2)
    // the link has moved along: both processes restart together
    await cluster.get("b", (things) => things.client(Thing, "two@b").Add({ by: 9 }))
    await cluster.ask("b", (things) => things.client(Thing, "one@b").Crash({ bytes: 1 }))
    await cluster.until("both run", () => cluster.running().join() === "one@b on a,two@b on a")
    await cluster.pass(500)
    assert.strictEqual(await cluster.get("b", (things) => things.client(Thing, "two@b").Get()), 1)
    // the lease has moved along: the registration stays while it is renewed, and ends afterwards
    await cluster.get("b", (things) => things.renew("one@b"))
    await cluster.pass(6000)
    assert.strictEqual(cluster.whereis("b", "one@b"), "a")
    await cluster.until("its lease ends", () => cluster.whereis("b", "one@b") === undefined)
    assert.strictEqual(cluster.whereis("b", "two@b"), "a")
  }, TIMEOUT_MS)
})

it("a node that leaves with 200 processes gets no new ones, and hands each over with its state", async () => {
  const stage = new Stage()
  const afresh: Array<string> = []
  const init = ({ handoff, name }: { readonly handoff: number | undefined; readonly name: string }) =>
    Effect.sync(() => void (handoff === undefined && afresh.push(name)))
  const cluster = clusterOf({ init }, stage)
  await cluster.form("a", "b", "c")
  const names = Array.from({ length: 200 }, (_, i) => `thing-${i}@c`)
  for (const name of names) await register(cluster, "a", name)
  for (const name of names) await cluster.get("c", (things) => things.client(Thing, name).Add({ by: 5 }))
  const leaving = cluster.world.leave("c")!
  await cluster.until("all see it leave", () => ["a", "b"].every((id) => cluster.status(id, "c") !== "alive"))
  for (const id of ["a", "b"]) assert.deepStrictEqual(cluster.candidates(id), ["a", "b"])
  const late = await cluster.get("b", (things) => things.register("late@c", Thing, { start: 1 }))
  assert.strictEqual(late.node, "a")
  await cluster.until("it has left", () => leaving.exit !== undefined)
  assert.strictEqual(cluster.running("a", "b").length, 201)
  sameNames(afresh, [...names, "late@c"])
  for (const name of names) assert.strictEqual(await cluster.get("b", (things) => things.client(Thing, name).Get()), 6)
}, TIMEOUT_MS)
