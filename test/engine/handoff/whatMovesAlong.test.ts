// Data that moves with a process besides its state: waiting messages, and responses to earlier calls (PROTOCOL R6, H21).
import { assert, it } from "@effect/vitest"
import { Effect, Exit, Option } from "effect"
import { Placement } from "@sworm/sworm"
import { EngineCluster } from "../engineCluster.ts"
import { Stage, Thing, type Things, thingsOf, TIMEOUT_MS } from "../support.ts"

const clusterOf = (stage = new Stage()): EngineCluster<Things> =>
  new EngineCluster(thingsOf(stage, { redistribution: "passive" }))

it("[R6] casts that wait when their process moves are handled on the new node, once each and in order", async () => {
  const [onA, onB] = [new Stage(), new Stage()]
  const cluster = new EngineCluster((id) => thingsOf(id === "a" ? onA : onB, { redistribution: "passive" }))
  await cluster.form("a", "b")
  await cluster.get("a", (things) => things.register("one@a", Thing, { start: 0 }))
  const passing = cluster.begin("b", (things) => things.client(Thing, "one@a").Pass({ door: "door", then: "nothing" }))
  await cluster.until("it waits", () => onA.count("at door") === 1)
  const doors = ["1", "2", "3", "4", "5"]
  for (const door of doors) {
    for (const stage of [onA, onB]) Effect.runSync(stage.open(door))
    await cluster.get("a", (things) => things.cast(Thing, "one@a", "Pass", { door, then: "nothing" }))
  }
  const moving = cluster.moving("one@a", "b", "a")
  await cluster.pass(100)
  Effect.runSync(onA.open("door"))
  assert.isTrue(Exit.isSuccess(await cluster.ended(moving)))
  await cluster.ended(passing)
  await cluster.get("b", (things) => things.client(Thing, "one@a").Get())
  const handled = [onA, onB].map(({ lines }) => lines.filter((line) => line.startsWith("at ")))
  assert.deepStrictEqual(handled, [["at door"], doors.map((door) => `at ${door}`)])
}, TIMEOUT_MS)

it(
  "[R6] [H21] a call that is resent after a move gets its earlier response, and doesn't run again",
  async () => {
    const cluster = clusterOf()
    await cluster.form("a", "b", "c")
    await cluster.get("c", (things) => things.register("one@a", Thing, { start: 0 }))
    await cluster.until("all know it", () => ["b", "c"].every((id) => cluster.whereis(id, "one@a") === "a"))
    // both links to c are cut, so the response can't take a detour
    for (const from of ["a", "b"]) cluster.world.network.cut(from, "c")
    const calling = cluster.begin(
      "c",
      (things) => things.client(Thing, "one@a", { timeout: "20 seconds" }).Add({ by: 7 })
    )
    await cluster.pass(700)
    assert.isUndefined(calling.exit)
    const moving = cluster.moving("one@a", "b", "a")
    assert.isTrue(Exit.isSuccess(await cluster.ended(moving)))
    // the node that answered could repeat it, too
    cluster.world.crash("a")
    cluster.world.network.heal()
    assert.deepStrictEqual(await cluster.ended(calling), Exit.succeed(7))
    assert.strictEqual(await cluster.get("b", (things) => things.client(Thing, "one@a").Get()), 7)
  },
  TIMEOUT_MS
)

/** Sends a call from c whose response is lost. Meanwhile `end` ends the process on a, and a new one starts on d. */
const unheard = async (stage: Stage, end: (cluster: EngineCluster<Things>) => Promise<unknown>) => {
  const placement = Placement.make(
    "by caller",
    (_, candidates, context) => candidates.find(({ id }) => id === (context?.caller === "d" ? "d" : "a"))
  )
  const cluster = new EngineCluster<Things>(thingsOf(stage, { redistribution: "passive", placement }))
  await cluster.form("a", "b", "c", "d")
  await cluster.get("a", (things) => things.register("one", Thing, { start: 0 }))
  await cluster.until("all know it", () => ["b", "c", "d"].every((id) => cluster.whereis(id, "one") === "a"))
  const busy = cluster.begin("a", (things) => things.client(Thing, "one").Pass({ door: "first", then: "nothing" }))
  await cluster.until("it is busy", () => stage.count("at first") === 1)
  for (const from of ["a", "b"]) cluster.world.network.cut(from, "c")
  const calling = cluster.begin("c", (things) => things.client(Thing, "one", { timeout: "20 seconds" }).Add({ by: 7 }))
  // the caller sends the call again, under the same number
  await cluster.pass(700)
  await end(cluster)
  await cluster.ended(busy)
  await cluster.get("d", (things) => things.register("one", Thing, { start: 0 }))
  await cluster.until(
    "it is another one",
    () => cluster.running().join() === "one on d" && cluster.whereis("c", "one") === "d"
  )
  cluster.world.network.heal()
  const exit = await cluster.ended(calling)
  // the call belongs to the previous process
  assert.strictEqual(await cluster.get("b", (things) => things.client(Thing, "one").Get()), 0)
  return exit
}

it("[H21] a resent call gets its response even if the process has been deleted since", async () => {
  const stage = new Stage()
  const exit = await unheard(stage, async (cluster) => {
    Effect.runSync(stage.open("first"))
    await cluster.pass(50)
    await cluster.get("b", (things) => things.unregister("one"))
  })
  assert.deepStrictEqual(exit, Exit.succeed(7))
}, TIMEOUT_MS)

it(
  "[H21] a resent call to a name that no longer exists fails as possibly executed if the process had moved first",
  async () => {
    const stage = new Stage()
    const exit = await unheard(stage, async (cluster) => {
      // the call waits, and moves with the process
      const moving = cluster.moving("one", "b", "a")
      await cluster.pass(50)
      Effect.runSync(stage.open("first"))
      assert.isTrue(Exit.isSuccess(await cluster.ended(moving)))
      await cluster.get("b", (things) => things.unregister("one"))
    })
    const error = Option.getOrThrow(Exit.findErrorOption(exit))
    assert.strictEqual((error as { readonly reason?: string }).reason, "OutcomeUnknown")
  },
  TIMEOUT_MS
)

it("the callers of a move don't hang if the requesting node leaves during the move", async () => {
  const stage = new Stage()
  const init = ({ handoff }: { readonly handoff: number | undefined }) =>
    handoff === undefined ? Effect.void : stage.pass("init")
  const cluster = new EngineCluster<Things>(thingsOf(stage, { redistribution: "passive", init }))
  await cluster.form("a", "b", "c")
  await cluster.get("a", (things) => things.register("one@a", Thing, { start: 0 }))
  await cluster.until("c knows it", () => cluster.whereis("c", "one@a") === "a")
  const moving = cluster.moving("one@a", "b", "c")
  await cluster.until("it is on its way", () => stage.count("at init") === 1)
  await cluster.leave("c")
  const error = Option.getOrThrow(Exit.findErrorOption(await cluster.ended(moving)))
  assert.strictEqual((error as { readonly _tag: string })._tag, "Unavailable")
  Effect.runSync(stage.open("init"))
  await cluster.until("it goes on without them", () => cluster.running().join() === "one@a on b")
}, TIMEOUT_MS)

it("[R6] a move that takes longer than handoffTimeout fails, and its process continues where it is", async () => {
  const stage = new Stage()
  const init = ({ handoff }: { readonly handoff: number | undefined }) =>
    handoff === undefined ? Effect.void : stage.pass("init")
  const app = thingsOf(stage, { redistribution: "passive", init })
  const cluster = new EngineCluster<Things>(app, { settings: { handoffTimeout: "1 second" } })
  await cluster.form("a", "b")
  await cluster.get("a", (things) => things.register("one@a", Thing, { start: 0 }))
  await cluster.get("a", (things) => things.client(Thing, "one@a").Add({ by: 7 }))
  const since = cluster.nowMs
  const error = Option.getOrThrow(Exit.findErrorOption(await cluster.ended(cluster.moving("one@a", "b", "a"))))
  assert.strictEqual((error as { readonly _tag: string })._tag, "HandoffError")
  assert.closeTo(cluster.nowMs - since, 1000, 100)
  assert.strictEqual(await cluster.get("b", (things) => things.client(Thing, "one@a").Get()), 7)
  Effect.runSync(stage.open("init"))
  await cluster.untilLasting(
    "one copy runs, where it was",
    () => cluster.running().join() === "one@a on a" && cluster.isAgreed()
  )
  assert.strictEqual(await cluster.get("b", (things) => things.client(Thing, "one@a").Get()), 7)
}, TIMEOUT_MS)
